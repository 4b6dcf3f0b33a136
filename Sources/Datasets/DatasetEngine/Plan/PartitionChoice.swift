// Which partitions may have rows of a dataset. Only conditions on the partition columns themselves decide, and DuckDB
// evaluates them as it does for the rows. A partition for which that fails is kept.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

struct PartitionChoice {
    /// A column whose value is the same throughout each partition.
    struct Key {
        let column: ColumnDefinition
        /// There is one for each partition.
        let values: [String?]
    }

    /// Each poll searches for the newest rows. After so many times with files but no such rows, `retain` drops nothing.
    private static let probesMax: Int = 16

    /// The places of the partitions that may have rows, in order.
    private(set) var wanted: [Int]

    private let spec: DatasetSpec
    private let epochKeys: EpochKeys
    /// By place, where the time column is a key and its value is a finite time.
    private var timesMS: [Int: Int64] = [:]
    /// Whether the dataset has all rows of a wanted partition.
    private var isExact: Bool

    /// `columns` are all of the table. Returns nil for a dataset that wants all rows.
    init?(_ spec: DatasetSpec, _ keys: [Key], columns: [ColumnDefinition], _ connection: Connection)
        throws(LeibrixError)
    {
        guard let count = keys.first?.values.count, count > 0, spec.leavesRowsOut else { return nil }
        let names: Set<String> = Set(keys.map(\.column.foldedName))
        (self.spec, epochKeys) = (spec, try EpochKeys(spec: spec, filter: spec.filter, columns: columns))
        let isTimeKey: Bool = spec.timeColumn.map { names.contains(ColumnDefinition.folded($0)) } ?? false
        let dimensions: [DatasetSpec.Dimension] = spec.dimensions.filter {
            names.contains(ColumnDefinition.folded($0.column))
        }
        var conditions: [String] = dimensions.map {
            "list_contains(\(SQLText.list($0.values)), CAST(\(sqlIdentifier($0.column)) AS VARCHAR))"
        }
        conditions.append(isTimeKey ? epochKeys.predicate(from: spec.filter.startMS, to: spec.filter.endMS) : "true")
        isExact = dimensions.count == spec.dimensions.count
        if let filter = spec.selection.filter {
            let implied: [String] = try RowFilter(columns: columns).conjuncts(of: filter, on: names, connection)
            (conditions, isExact) = (conditions + implied, isExact && implied == [filter])
        }
        let time: String = (isTimeKey ? epochKeys.time : nil) ?? "NULL::TIMESTAMP"
        let rows: [[Value]] = try connection.rows(
            """
            SELECT __lbx_place, TRY(epoch_us(\(time))) FROM (\(Self.relation(keys, count: count)))
            WHERE __lbx_invalid OR coalesce(TRY((\(conditions.map { "(\($0)\n)" }.joined(separator: " AND "))) IS TRUE), true)
            ORDER BY 1
            """)
        wanted = rows.map { Int($0[0].int64 ?? 0) }
        for (place, row) in zip(wanted, rows) { timesMS[place] = row[1].int64?.flooredDivision(by: 1_000).quotient }
    }

    private static func relation(_ keys: [Key], count: Int) -> String {
        let texts: [String] = keys.enumerated().map {
            SQLText.unnested($1.values.map { .optional($0) }, "VARCHAR", "__lbx_p\($0)")
        }
        let casts: [String] = keys.enumerated().map { "TRY_CAST(__lbx_p\($0) AS \($1.column.type))" }
        let cells: [String] = zip(casts, keys).map { "\($0) AS \(sqlIdentifier($1.column.name))" }
        let invalid: [String] = casts.enumerated().map { "__lbx_p\($0) IS NOT NULL AND \($1) IS NULL" }
        return """
            SELECT __lbx_place, \(invalid.joined(separator: " OR ")) AS __lbx_invalid, \(cells.joined(separator: ", "))
            FROM (SELECT unnest(range(\(count))) AS __lbx_place, \(texts.joined(separator: ", ")))
            """
    }

    /// Drops the partitions before the window of `retain`. It counts from the newest rows that the dataset keeps, so
    /// `open` is asked for the partitions of one time after another, the newest first. It returns nil where they have no files.
    mutating func applyRetention(
        nowMS: Int64, _ connection: Connection, open: ([Int]) throws(LeibrixError) -> SourceTable?
    ) throws(LeibrixError) {
        // Each shard has newest rows of its own, and the holders of a spread dataset follow one holder's clock.
        guard let retain = spec.retain, let granularity = spec.granularity, spec.sharding == nil else { return }
        let times: [Int: Int64] = timesMS
        var probes: Int = 0
        for (time, places) in Dictionary(grouping: times.keys, by: { times[$0] ?? 0 }).sorted(by: { $0.key > $1.key }) {
            guard probes < Self.probesMax, let table = try open(places.sorted()) else { continue }
            probes += 1
            guard try hasRows(table, connection) else { continue }
            let endMS: Int64 = granularity.range(ofPeriod: granularity.period(holding: time)).endMS
            let cutoff: Int64? = LoadPlanner.cutoff(retain, granularity: granularity, newestEndMS: endMS, nowMS: nowMS)
            return wanted.removeAll { (times[$0] ?? .max) < min(cutoff ?? .min, time) }
        }
    }

    private func hasRows(_ table: SourceTable, _ connection: Connection) throws(LeibrixError) -> Bool {
        if let rows = table.rowsTotal, rows == 0 || isExact { return rows > 0 }
        return try !connection.rows(
            "SELECT 1 FROM \(table.whole()) WHERE (\(epochKeys.expression)) IS NOT NULL LIMIT 1"
        ).isEmpty
    }
}

extension DatasetSpec {
    /// Whether all of its shards together may have fewer rows than its source.
    var leavesRowsOut: Bool { !filter.isOpen || retain != nil || selection.filter != nil || !dimensions.isEmpty }
}
