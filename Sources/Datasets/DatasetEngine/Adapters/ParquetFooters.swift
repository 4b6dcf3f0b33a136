// What Parquet footers say: rows, bounds of the time column, and the values of all columns. Footers are read once.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

/// The footers of some files. Their statistics can be asked for until the connection's next footers are made.
struct ParquetFooters {
    private let connection: Connection
    /// By `bytewise` path.
    private(set) var forms: [String: KnownFooters.Form] = [:]

    init(_ files: [SourceFile], _ lakes: LakeContext, _ connection: Connection) throws(LeibrixError) {
        self.connection = connection
        forms.reserveCapacity(files.count)
        for case let form? in try lakes.footers(in: connection).forms(of: files, connection) {
            forms[form.path.bytewise] = form
        }
    }

    /// A FROM item with a row for each column of each row group.
    private var statistics: String {
        let ids: String = SQLText.unnested(forms.values.map { .integer($0.id) }, "BIGINT", "id")
        return "(FROM \(KnownFooters.table) WHERE id IN (SELECT \(ids)))"
    }

    /// The files, with copies in the place of those that DuckDB does not read as they are.
    func readable(_ paths: [String]) throws(LeibrixError) -> [String] {
        try paths.map { path throws(LeibrixError) in
            forms[path.bytewise]?.needsRewrite == true ? try ParquetRewrite.copy(path, connection) : path
        }
    }

    /// The names of each file's columns, by path; none for a file that only a copy makes readable.
    func columnNames() -> [String: [String]] {
        var bySchema: [String: [String]] = [:]
        for form in forms.values where bySchema[form.schema] == nil {
            bySchema[form.schema] = columns(of: form.path).map(\.name)
        }
        return forms.compactMapValues { bySchema[$0.schema] }.filter { !$0.value.isEmpty }
    }

    private func columns(of path: String) -> [ColumnDefinition] {
        let relation = "read_parquet(\(SQLText.files([path])), hive_partitioning = false)"
        return (try? SourceAdapters.columns(of: relation, connection)) ?? []
    }

    /// Throws where a column is floating-point because of one file, and another has integers that this would round.
    func refuseRounding(to columns: [ColumnDefinition]) throws(LeibrixError) {
        let floats = columns.filter { $0.type == .double || $0.type == .real }
        let types = Dictionary(floats.map { ($0.foldedName, $0.type) }) { first, _ in first }
        guard !types.isEmpty else { return }
        let integers: [DataType] = [.integer, .unsignedInteger, .bigInt, .unsignedBigInt]
        for paths in Dictionary(grouping: forms.values.map(\.path).sorted(), by: { forms[$0.bytewise]?.schema }).values
        {
            for column in self.columns(of: paths[0]) where integers.contains(column.type) {
                guard let type = types[column.foldedName] else { continue }
                let (cell, exact) = (sqlIdentifier(column.name), 1 << (type == .double ? 53 : 24))
                let rows = try connection.rows(
                    """
                    SELECT __lbx_file, \(cell)::VARCHAR
                    FROM read_parquet(\(SQLText.files(try readable(paths))), filename = '__lbx_file', hive_partitioning = false)
                    WHERE \(cell) NOT BETWEEN -\(exact) AND \(exact) AND \(cell)::\(type)::HUGEINT <> \(cell) LIMIT 1
                    """)
                guard let found = rows.first?.map({ $0.text ?? "" }) else { continue }
                throw LeibrixError(
                    .incompatibleSchema,
                    "\(found[0]): \(found[1]) in column \(cell) would lose digits as \(type), "
                        + "its type in another file", hint: "Write the column with one type in all files.")
            }
        }
    }

    /// Throws where some files still have a column in the served type, and another file would turn it into a type that
    /// has other values.
    func refuseStrayTypes(in columns: [ColumnDefinition], served: [ColumnDefinition]) throws(LeibrixError) {
        let retyped: [ColumnDefinition] = served.filter { old in
            columns.contains { $0.foldedName == old.foldedName && !Self.keepsValues(of: old, as: $0) }
        }
        guard !retyped.isEmpty else { return }
        let bySchema = Dictionary(grouping: forms.values.map(\.path).sorted()) { forms[$0.bytewise]?.schema }
        let examples = bySchema.values.map { $0[0] }.sorted().map { (path: $0, columns: self.columns(of: $0)) }
        for old in retyped {
            let types = examples.compactMap { example in
                example.columns.first { $0.foldedName == old.foldedName }.map { (path: example.path, column: $0) }
            }
            guard types.contains(where: { $0.column.type == old.type }),
                let stray = types.first(where: { !Self.keepsValues(of: old, as: $0.column) })
            else { continue }
            throw LeibrixError(
                .incompatibleSchema,
                "\(stray.path): column \(sqlIdentifier(old.name)) changed from \(old.type) to \(stray.column.type), but not in all files",
                hint: "Write the column with one type in all files, or accept it with CREATE OR REPLACE DATASET.")
        }
    }

    /// `refuseRounding` has looked at the integers that become floating-point numbers.
    private static func keepsValues(of old: ColumnDefinition, as new: ColumnDefinition) -> Bool {
        let integers: [DataType] = [
            .tinyInt, .smallInt, .integer, .bigInt, .unsignedTinyInt, .unsignedSmallInt, .unsignedInteger,
            .unsignedBigInt,
        ]
        switch (old.type, new.type) {
        case (.date, .timestamp): return true
        case (.decimal(let width, let scale), .decimal(let newWidth, let newScale)):
            return newScale >= scale && newWidth - newScale >= width - scale || newScale == scale
        case (_, .double), (_, .real): if integers.contains(old.type) { return true }
        default: break
        }
        if case .incompatible = SchemaChange.between(dataset: [old], source: [new]) { return false }
        return true
    }

    /// Rows, and time bounds, of each file. With `readsFolders`, a folder's name may tell the time.
    func fill(_ files: inout [SourceFile], timeColumn: String?, readsFolders: Bool = true) throws(LeibrixError) {
        let bounds = try timeColumn.map { column throws(LeibrixError) in try self.bounds(column) } ?? [:]
        for index in files.indices {
            files[index].rows = forms[files[index].uri.bytewise]?.rows ?? 0
            var found: Bounds? = bounds[files[index].uri.bytewise]
            if readsFolders, let timeColumn { found = Self.widened(found, byFolderOf: files[index].uri, timeColumn) }
            guard let found else { continue }
            files[index].timeBounds = found.bounds
            files[index].mayHaveNullTimes = found.nulls
            files[index].times = found.nulls ? nil : found.times
        }
    }

    func ranges(_ columns: [ColumnDefinition], rowsTotal: Int64) throws(LeibrixError) -> [String: SourceRange] {
        try StatedRanges(statistics: "FROM \(statistics)", rowsTotal: rowsTotal, absentIsNull: true)
            .read(columns, connection)
    }

    /// Of these folded names of folders' columns, those that some file has too, and perhaps with other values.
    func contradicted(_ folders: Set<String>) throws(LeibrixError) -> Set<String> {
        guard !folders.isEmpty else { return [] }
        let rows: [[Value]] = try connection.rows(
            """
            SELECT DISTINCT "column" FROM \(statistics)
            WHERE (low = high AND nulls = 0 AND contains(file_name, '/' || "column" || '=' || low || '/')) IS NOT TRUE
            """)
        return folders.intersection(rows.compactMap { $0[0].text.map(ColumnDefinition.folded) })
    }

    /// Of a column that is a folder's name (`day=2024-02-29`): with a day to both sides, whatever the value's time zone.
    static func partition(_ path: String, _ column: String) -> Bounds? {
        let prefix = ColumnDefinition.folded(column) + "="
        guard let folder = path.split(separator: "/").dropLast().last(where: { ColumnDefinition.folded(String($0)).hasPrefix(prefix) }),
            let instant = Instant.parse(String(folder.dropFirst(prefix.count)))
        else { return nil }
        return (TimeBounds(minMS: instant - 86_400_000, maxMS: instant + 86_400_000), nil, false)
    }

    /// A folder's value may replace a file's own column of that name, so the file's bounds must cover it too.
    private static func widened(_ own: Bounds?, byFolderOf path: String, _ column: String) -> Bounds? {
        guard let own else { return partition(path, column) }
        guard path.utf8.contains(UInt8(ascii: "=")),
            ParquetAdapter.partitions(path[...]).contains(ColumnDefinition.folded(column))
        else { return own }
        guard let named = partition(path, column)?.bounds else { return nil }
        let (low, high): (Int64, Int64) = (own.bounds.minMS, own.bounds.maxMS)
        let value: Int64 = (named.minMS + named.maxMS) / 2
        if low < value, value < high { return own }
        return (TimeBounds(minMS: min(low, value - 1), maxMS: max(high, value + 1)), nil, own.nulls)
    }

    typealias Bounds = (bounds: TimeBounds, times: ClosedRange<Int64>?, nulls: Bool)

    /// A file whose row groups do not all have statistics has none, which is to say all time.
    private func bounds(_ column: String) throws(LeibrixError) -> [String: Bounds] {
        let sql = """
            SELECT file_name, min(epoch_ms(TRY_CAST(low AS TIMESTAMP))), max(epoch_ms(TRY_CAST(high AS TIMESTAMP))),
              count(*) = count(TRY_CAST(low AS TIMESTAMP)) AND count(*) = count(TRY_CAST(high AS TIMESTAMP)),
              coalesce(sum(coalesce(nulls, 1)), 1) > 0, epoch_us(min(TRY_CAST(low AS TIMESTAMP))), epoch_us(max(TRY_CAST(high AS TIMESTAMP))),
              coalesce(bool_or(is_cut), false)
            FROM \(statistics) WHERE "column" = \(sqlString(column)) GROUP BY file_name
            """
        var found: [String: Bounds] = [:]
        for row in try connection.rows(sql) {
            guard let name = row[0].text?.bytewise else { continue }
            guard let low = row[1].int64, let high = row[2].int64, row[3] == .boolean(true) else {
                found[name] = (TimeBounds(minMS: .min, maxMS: .max), nil, true)
                continue
            }
            var times: ClosedRange<Int64>?
            // Infinite times are in no epoch.
            if let first = row[5].int64, let last = row[6].int64, first <= last, max(first.magnitude, last.magnitude) < 1 << 62 { times = first...last }
            // An epoch that stays at the source answers min and max by these.
            if row[7] == .boolean(true) { times = nil }
            found[name] = (TimeBounds(minMS: low - 1, maxMS: high + 1), times, row[4] != .boolean(false))
        }
        return found
    }

    /// The sum of the footers' row counts.
    static func rows(_ paths: [String], _ connection: Connection) throws(LeibrixError) -> Int64 {
        guard !paths.isEmpty else { return 0 }
        let rows = try connection.rows("SELECT sum(num_rows) FROM parquet_file_metadata(\(SQLText.files(paths)))")
        return rows.first?.first?.int64 ?? 0
    }
}
