internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

/// The time column and the granularity that an import picks for a large table.
struct EpochAdvice {
    private static let tableRowsMin: Int64 = 1_000_000
    private static let epochRowsMin: Int64 = 50_000
    private static let epochsMax: Int64 = 1_000
    /// With their hours.
    private static let granularities: KeyValuePairs<String, Int64> = [
        "hour": 1, "day": 24, "week": 7 * 24, "month": 30 * 24, "3 months": 91 * 24, "12 months": 365 * 24,
    ]
    /// Times that change later would move rows between epochs.
    private static let unlikely = ["update", "modif", "delete", "expir", "birth", "last_", "end_", "due"]
    private static let likely = ["event", "creat", "order", "occur"]

    let column: String
    let granularity: String

    /// The column that the source is partitioned by, else the likeliest by name and place, with the finest periods that
    /// still fill their epochs. nil for a small table, or one without such a column.
    init?(_ table: SourceTable, _ columns: [ColumnDefinition], _ connection: Connection) throws(LeibrixError) {
        let rows = table.rowsTotal ?? table.files.reduce(0) { $0 + ($1.rows ?? 0) }
        guard rows >= Self.tableRowsMin else { return nil }
        func rank(_ name: String) -> Int {
            if table.partitionColumns.contains(name) { return 0 }
            if Self.unlikely.contains(where: { name.contains($0) }) { return 3 }
            return Self.likely.contains { name.contains($0) } ? 1 : 2
        }
        let most = min(rows / Self.epochRowsMin, Self.epochsMax)
        let times = columns.filter { TimeKind($0.type) != nil }
        for candidate in times.sorted(by: { rank($0.foldedName) < rank($1.foldedName) }) {
            let possible = Self.granularities.dropFirst(candidate.type.base == .date ? 1 : 0)
            guard let hours = try Self.hours(of: candidate, table, connection),
                let fit = possible.first(where: { hours / $0.value < most })
            else { continue }
            // A dataset's 10,000 epochs are 416 days of hours, and almost seven years of six hours.
            (column, granularity) = (candidate.name, fit.key == "hour" ? "6 hours" : fit.key)
            return
        }
        return nil
    }

    /// From the first value to the last, by the source's statistics where it has them.
    private static func hours(of column: ColumnDefinition, _ table: SourceTable, _ connection: Connection)
        throws(LeibrixError) -> Int64?
    {
        if let span = table.ranges[column.foldedName]?.integerSpan {
            let ticksPerSecond: UInt128 =
                switch column.type.base {
                case .timestampSeconds: 1
                case .timestampMillis: 1_000
                case .timestampNanos: 1_000_000_000
                default: 1_000_000
                }
            return Int64(clamping: column.type.base == .date ? span * 24 : span / ticksPerSecond / 3_600)
        }
        let cell = sqlIdentifier(column.name)
        let sql = "SELECT date_diff('hour', min(\(cell))::TIMESTAMP, max(\(cell))::TIMESTAMP) FROM \(try table.whole())"
        return try connection.rows(sql).first?.first?.int64
    }
}
