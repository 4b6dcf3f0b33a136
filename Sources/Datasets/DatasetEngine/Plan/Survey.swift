// Counts the rows of every epoch in one pass over the time and dimension columns of the snapshot: which epochs there are,
// and the row counts and bounds that what is written must agree with. Files are not read whose own statistics say that all their rows are of one epoch, or
// whose rows are all in epochs that are known to be as they were.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

struct Survey: Sendable {
    struct Epoch: Sendable, Equatable {
        var rows: Int64
        /// Microseconds since 1970; nil without rows of a finite time.
        var minMicros: Int64?
        var maxMicros: Int64?
        /// Some of the bounds are a file's own statement, which need only enclose its rows.
        var hasStatedBounds = false

        mutating func add(_ other: Epoch) {
            rows += other.rows
            hasStatedBounds = hasStatedBounds || other.hasStatedBounds
            if let low = other.minMicros { minMicros = min(minMicros ?? low, low) }
            if let high = other.maxMicros { maxMicros = max(maxMicros ?? high, high) }
        }
    }

    /// By key, as `EpochKeys` makes them.
    var epochs: [Int64: Epoch]
    /// Rows that the dataset leaves out.
    var rowsOutside: Int64
    /// Rows of each combination of the values of `SourceTable.partitions`.
    var partitions: [[String?]: Int64] = [:]
    /// `partitions` are of the rows that were read.
    var isPartial = false
    /// The rows of files that were read only as far as they reach into the dataset's range of time.
    var uncountedRowsMax: Int64 = 0
    var rowsTotal: Int64 { epochs.values.reduce(rowsOutside) { $0 + $1.rows } }

    /// `known`: epochs that hold what the source has still.
    static func take(_ table: SourceTable, _ keys: EpochKeys, known: [Int64: Epoch], _ connection: Connection) throws(LeibrixError) -> Survey {
        var survey = Survey(epochs: known, rowsOutside: 0)
        survey.isPartial = !known.isEmpty
        guard let relation = try survey.rest(of: table, keys, known) else { return survey }
        let time = keys.time ?? "NULL::TIMESTAMP"
        let partitions = (table.partitions?.columns ?? []).enumerated().map { "CAST(\(sqlIdentifier($1)) AS VARCHAR) AS p\($0)" }
        let more = partitions.indices.map { ", p\($0)" }.joined()
        let rows = try connection.rows(
            """
            SELECT key, count(*), epoch_us(min(t)), epoch_us(max(t))\(more)
            FROM (SELECT \((["\(keys.expression) AS key", "\(time) AS t"] + partitions).joined(separator: ", ")) FROM \(relation))
            GROUP BY key\(more)
            """)
        for row in rows {
            let count = row[1].int64 ?? 0
            if !partitions.isEmpty { survey.partitions[row[4...].map(\.text), default: 0] += count }
            guard let key = row[0].int64 else {
                survey.rowsOutside += count
                continue
            }
            if known[key] != nil { continue }
            survey.epochs[key, default: Epoch(rows: 0)].add(Epoch(rows: count, minMicros: row[2].int64, maxMicros: row[3].int64))
        }
        return survey
    }

    /// Counts the files that tell enough. Returns what reads the others; nil when there are none.
    private mutating func rest(of table: SourceTable, _ keys: EpochKeys, _ known: [Int64: Epoch]) throws(LeibrixError) -> String? {
        // The rows that are written are checked against this count, so a pass to count them again adds nothing.
        if keys.isWhole, table.hasCountedRows {
            let rows = table.files.reduce(0) { $0 + ($1.rows ?? 0) }
            if rows > 0 { epochs[0] = Epoch(rows: rows) }
            return nil
        }
        guard let granularity = keys.granularity, keys.keepsAllRows, !table.files.isEmpty else { return try table.whole() }
        let files = table.files.filter { !Self.isHeld($0, by: known, granularity) }
        if files.isEmpty { return nil }
        guard let part = table.part else { return Self.relation(table.relation, files, keys, known) }
        var rest: [SourceFile] = []
        for file in files {
            guard let times = file.times, let rows = file.rows, let key = Self.period(times.lowerBound, granularity),
                key == Self.period(times.upperBound, granularity)
            else {
                rest.append(file)
                continue
            }
            let stated = Epoch(
                rows: rows, minMicros: times.lowerBound, maxMicros: times.upperBound, hasStatedBounds: true)
            if known[key] == nil { epochs[key, default: Epoch(rows: 0)].add(stated) }
        }
        guard !rest.isEmpty else { return nil }
        let relation: String = try rest.count == table.files.count ? table.whole() : part(rest)
        // A part of an Iceberg table has all files of its manifests.
        return table.isReadByParts ? relation : Self.relation(relation, rest, keys, known)
    }

    /// Whether all of a file's rows are in epochs that are known.
    private static func isHeld(_ file: SourceFile, by known: [Int64: Epoch], _ granularity: Granularity) -> Bool {
        guard !known.isEmpty, let bounds = file.timeBounds, bounds.minMS > .min, bounds.maxMS < .max else { return false }
        if file.mayHaveNullTimes, known[EpochKeys.nullBase] == nil { return false }
        // Bounds lie a millisecond outside; before 1970 they were rounded inwards.
        let first = granularity.period(holding: bounds.minMS >= 0 ? bounds.minMS + 1 : bounds.minMS)
        let last = granularity.period(holding: bounds.maxMS > 0 ? bounds.maxMS - 1 : bounds.maxMS)
        return last - first < Int64(known.count) && (first...max(first, last)).allSatisfy { known[$0] != nil }
    }

    /// The table, of the time that some files are of: sources skip the others by it.
    private static func relation(_ table: String, _ files: [SourceFile], _ keys: EpochKeys, _ known: [Int64: Epoch])
        -> String
    {
        let bounds = files.compactMap(\.timeBounds)
        guard !known.isEmpty, bounds.count == files.count, let start = bounds.map(\.minMS).min(), let end = bounds.map(\.maxMS).max(),
            start > .min, end < .max, known[EpochKeys.nullBase] != nil || !files.contains(where: \.mayHaveNullTimes)
        else { return table }
        return "(SELECT * FROM \(table) WHERE \(keys.predicate(from: start, to: end + 1)))"
    }

    private static func period(_ micros: Int64, _ granularity: Granularity) -> Int64? {
        granularity.period(holding: micros.flooredDivision(by: 1_000).quotient)
    }

    /// What was read must be what the source's metadata says is there. Throws `validationFailed`.
    func check(against table: SourceTable) throws(LeibrixError) {
        let hint = "The source's metadata and its data disagree: repair the table, and it is loaded again by itself."
        if let expected = table.rowsTotal, expected < rowsTotal || expected > rowsTotal + uncountedRowsMax {
            if let level = table.looseIsolation { throw SourceAdapters.changedWhileRead(isolation: level) }
            throw LeibrixError(.validationFailed, "\(expected) rows by \(table.rowsTotalOrigin), but reading finds \(rowsTotal)", hint: hint)
        }
        if let reason = table.partitions?.disagreement(partitions, isPartial: isPartial) {
            throw LeibrixError(.validationFailed, "by \(table.rowsTotalOrigin) \(reason)", hint: hint)
        }
    }
}
