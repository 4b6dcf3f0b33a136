// What one refresh will do to a dataset: which epochs to load from which snapshot, which to keep, which to retire.
internal import Base
internal import Catalog
internal import Columnar

struct LoadPlan: Sendable {
    var dataset: TenantName
    var table: SourceTable
    var keys: EpochKeys
    /// What the dataset serves once the plan is done.
    var columns: [ColumnDefinition]
    /// To be written, by key.
    var loads: [PlannedEpoch]
    /// READY versions that stay as they are.
    var kept: [EpochRecord]
    /// READY versions that are replaced, are gone from the source, or are past the window; with the reason.
    var retired: [(record: EpochRecord, reason: String)]
    /// Set where only new files are read.
    var append: Append?
    /// The source has epochs that are neither in `loads` nor in `kept`.
    var isPartial = false
    /// Of a spread dataset with `retain`: where its window begins.
    var sinceMS: Int64?
    /// By epoch id: the marks of kept epochs whose rows now come from other files.
    var newMarks: [String: String] = [:]
    /// By key, for the loads that only add rows.
    var bases: [Int64: EpochBase] = [:]
    /// The dataset's only epoch, where it is compared with what has been written instead of with the source.
    var comparedLater: EpochRecord?
    /// The source's columns that choose rows, and are not among `columns`.
    var filterColumns: [ColumnDefinition] = []

    /// The files of earlier loads that the dataset will still have.
    var keptSegments: [SegmentRecord] { kept.flatMap(\.segments) + loads.flatMap(\.inherited) }

    /// Rows to write.
    var rows: Int64 { loads.reduce(0) { $0 + $1.rowsToWrite } }
}

struct PlannedEpoch: Sendable {
    var key: Int64
    var slot: EpochSlot
    /// What the source says of exactly these rows.
    var expected: Survey.Epoch
    var sourceMark: String
    /// Files of the READY version that the new one begins with.
    var inherited: [SegmentRecord] = []

    var rowsToWrite: Int64 { inherited.reduce(expected.rows) { $0 - $1.rows } }
}

extension LoadPlan {
    /// Bytes that the epochs will take at most, roughly: the widths of the columns, 16 bytes for a value without one.
    static func estimatedBytes(rows: Int64, columns: [ColumnDefinition]) -> Int64 {
        rows * columns.reduce(Int64(0)) { $0 + Int64(width($1.type)) }
    }

    /// The same by what the source says of its values: integers are stored as narrow as their span allows, and a text's column takes about
    /// what it takes in the source's own pages. It costs nothing and may be off by half or double: `SizeSample` is nearer.
    var roughBytes: Int64 {
        let share = Double(rows) / Double(max(table.rowsTotal ?? rows, 1))
        return columns.reduce(Int64(0)) { sum, column in
            let plain = Self.estimatedBytes(rows: rows, columns: [column])
            guard let range = table.ranges[column.foldedName] else { return sum + plain }
            if let width = range.integerWidth { return sum + min(rows * Int64(width), plain) }
            return sum + (range.bytes.map { Int64(Double($0) * share) } ?? plain)
        }
    }

    private static func width(_ type: DataType) -> Int {
        switch type.base {
        case .structure(let fields), .union(let fields): fields.reduce(0) { $0 + width($1.type) }
        case .array(let element, let size): width(element) * size
        case .list(let element): 8 + width(element) * 2
        case .map(let key, let value): 8 + (width(key) + width(value)) * 2
        case .varchar, .blob, .bit: 12
        default: type.physicalWidth
        }
    }

    /// Loads put together so that each group is one statement over the source: small neighbours share a scan, and no
    /// group holds more unsealed rows than memory allows.
    func groups(threads: Int, memoryBytes: Int, rowGroupRows: Int64 = Int64(rowGroupRowsMax)) -> [[PlannedEpoch]] {
        let stagedBytesMax = min(DatasetLimits.stagedBytesMax, Int64(memoryBytes))
        let width = max(Self.estimatedBytes(rows: 1, columns: columns), 1)
        var groups: [[PlannedEpoch]] = []
        var rows: Int64 = 0
        var staged: Int64 = 0
        for epoch in loads.sorted(by: { (sinceAge($0), $0.key) < (sinceAge($1), $1.key) }) where epoch.rowsToWrite > 0 {
            let own = min(epoch.rowsToWrite, Int64(threads) * rowGroupRows) * width
            let isFull = rows >= DatasetLimits.groupRowsMin && !sharesFiles(groups.last?.last, epoch)
            if groups.isEmpty || isFull || skipsRows(groups.last?.last, epoch) || staged + own > stagedBytesMax
                || groups[groups.count - 1].count >= DatasetLimits.groupEpochsMax
                || sinceAge(groups[groups.count - 1][0]) != sinceAge(epoch)
            {
                groups.append([])
                rows = 0
                staged = 0
            }
            groups[groups.count - 1].append(epoch)
            rows += epoch.rowsToWrite
            staged += own
        }
        return groups
    }

    /// Older files are not read for this epoch. It is the same throughout a group.
    private func sinceAge(_ epoch: PlannedEpoch) -> Int64 { bases[epoch.key]?.sinceAge ?? .min }

    /// The files that may have rows of the epochs to be written.
    var filesToRead: [SourceFile] {
        let written: [PlannedEpoch] = loads.filter { $0.rowsToWrite > 0 }
        guard let oldest = written.map(sinceAge).min() else { return [] }
        let ranges: [TimeRange] = written.compactMap(\.slot.range)
        let periods: SortedPeriods? =
            keys.timeColumn != nil && ranges.count == written.count ? SortedPeriods(ranges) : nil
        return (append?.table ?? table).files.filter {
            $0.age >= oldest && periods?.overlapping($0.timeBounds).isEmpty != true
        }
    }

    /// Whether one statement for both would have a database send a good part of its table in vain.
    private func skipsRows(_ earlier: PlannedEpoch?, _ later: PlannedEpoch) -> Bool {
        guard table.server != nil, let start = later.slot.range?.startMS, let earlier else { return false }
        let end = earlier.slot.range?.endMS ?? .min
        let between = kept.filter { $0.range.map { $0.startMS >= end && $0.endMS <= start } ?? false }
        return between.reduce(0) { $0 + $1.rows } > (table.rowsTotal ?? 0) / DatasetLimits.databaseScansMax
    }

    /// Whether some file holds rows of both, so that loading them apart would read it twice.
    private func sharesFiles(_ a: PlannedEpoch?, _ b: PlannedEpoch) -> Bool {
        guard let first = a?.slot.range, let second = b.slot.range, !table.files.isEmpty else { return true }
        return table.files.contains { file in
            guard let bounds = file.timeBounds else { return true }
            return bounds.overlaps(first) && bounds.overlaps(second)
        }
    }

    /// The dataset's columns in order, as the source's table gives them.
    var selection: String { Self.selection(columns, of: table) }

    static func selection(_ columns: [ColumnDefinition], of table: SourceTable) -> String {
        let names = Dictionary(table.columns.map { ($0.foldedName, $0) }, uniquingKeysWith: { first, _ in first })
        let picked = columns.map { column in
            guard let source = names[column.foldedName] else { return "NULL::\(column.type) AS \(sqlIdentifier(column.name))" }
            if let form = source.storedForm { return "\(form.sql) AS \(sqlIdentifier(column.name))" }
            let name = sqlIdentifier(source.name)
            return source.type == column.type ? name : "CAST(\(name) AS \(column.type)) AS \(sqlIdentifier(column.name))"
        }
        return picked.joined(separator: ", ")
    }

    /// The rows of the dataset as one query of the source.
    func wholeQuery() throws(LeibrixError) -> String {
        "SELECT \(selection) FROM \(try table.whole())" + (keys.keepsAllRows ? "" : " WHERE (\(keys.expression)) IS NOT NULL")
    }

    /// The statement that reads a group: the dataset's columns, then the key.
    func query(_ group: [PlannedEpoch]) throws(LeibrixError) -> String {
        let condition = "(\(predicate(group))) AND \(keys.rowFilter ?? "true")"
        return "SELECT \(selection), \(keys.expression) AS __lbx_key FROM \(try relation(of: group)) WHERE \(condition)"
    }

    /// The rows of one epoch and no others, without their key.
    func query(of epoch: PlannedEpoch) throws(LeibrixError) -> String {
        "SELECT \(selection) FROM \(try relation(of: [epoch])) WHERE (\(predicate([epoch]))) AND (\(keys.expression)) = \(epoch.key)"
    }

    /// The files that hold rows of the group, where they can be told and read apart: opening one costs as much as reading many rows.
    private func relation(of group: [PlannedEpoch]) throws(LeibrixError) -> String {
        var table = append?.table ?? table
        if let age = group.first.map(sinceAge), age > .min {
            table.files.removeAll { $0.age < age }
            table.isReadByParts = true
        }
        let ranges = group.compactMap(\.slot.range)
        if let filtered = table.server?.filtered, keys.timeColumn != nil, keys.encodedTime == nil,
            // PostgreSQL spells the years before 1 in a way of its own.
            ranges.count == group.count, ranges.allSatisfy({ $0.startMS >= -62_135_596_800_000 })
        {
            return filtered(keys.predicate(from: ranges.map(\.startMS).min(), to: ranges.map(\.endMS).max()))
        }
        guard let part = table.part, keys.timeColumn != nil, ranges.count == group.count else { return try table.whole() }
        let periods: SortedPeriods = SortedPeriods(ranges)
        let touching = table.files.filter { file in
            !periods.overlapping(file.times.map(TimeBounds.init(micros:)) ?? file.timeBounds).isEmpty
        }
        return try touching.isEmpty || touching.count == table.files.count ? table.whole() : part(touching)
    }

    /// Skips files and row groups by time. What is left of rows outside the group has a key that the router does not know.
    private func predicate(_ group: [PlannedEpoch]) -> String {
        let isAll = group.count == loads.count && kept.isEmpty && !isPartial && keys.filter.isOpen
        let ranges = group.compactMap(\.slot.range)
        guard !isAll, keys.timeColumn != nil, let start = ranges.map(\.startMS).min(), let end = ranges.map(\.endMS).max() else {
            return "true"
        }
        let inside = keys.predicate(from: start, to: end)
        return ranges.count == group.count ? inside : "(\(inside)) OR (\(keys.time ?? "NULL")) IS NULL"
    }
}
