internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

/// What a database can do for a refresh without sending its table's rows.
struct ServerTable: Sendable {
    let adapter: ServerAdapter
    /// As the server spells it.
    let name: String
    /// Where filters on the table's relation do not reach the server: the relation with a condition that does.
    var filtered: (@Sendable (_ condition: String) -> String)?

    /// Counts the rows of each epoch at the server, for a dataset that keeps all rows. MySQL counts beside the load's
    /// transaction, so there the rows from `recentMS` on, which change all the time, are counted in it.
    func survey(_ table: SourceTable, _ keys: EpochKeys, recentMS: Int64, _ connection: Connection)
        throws(LeibrixError) -> Survey?
    {
        guard keys.keepsAllRows, keys.encodedTime == nil, let column = keys.timeColumn, let time = keys.time,
            let granularity = keys.granularity
        else { return nil }
        var survey = Survey(epochs: [:], rowsOutside: 0)
        let counts = counts(of: column, isZoned: keys.kind == .timestampTZ, isHourly: granularity.unit == .hour)
        let rows = try connection.rows(
            """
            SELECT \(keys.expression), sum(__lbx_rows)::BIGINT, epoch_us(min(\(time))),
              epoch_us(max(CASE WHEN (\(time)) IS NOT NULL THEN TRY_CAST(__lbx_high AS TIMESTAMP) END))
            FROM (SELECT low AS \(sqlIdentifier(column)), high AS __lbx_high, n AS __lbx_rows FROM \(counts)) GROUP BY 1
            """)
        for row in rows {
            guard let key = row[0].int64 else { continue }
            survey.epochs[key] = Survey.Epoch(rows: row[1].int64 ?? 0, minMicros: row[2].int64, maxMicros: row[3].int64)
        }
        guard adapter.dialect == .mysql else { return survey }
        var recent = table
        recent.relation = "(SELECT * FROM \(table.relation) WHERE \(keys.predicate(from: recentMS, to: nil)))"
        survey.epochs = survey.epochs.filter { keys.slot($0.key).range.map { $0.startMS < recentMS } ?? true }
        survey.epochs.merge(try Survey.take(recent, keys, known: [:], connection).epochs) { $1 }
        return survey
    }

    /// A FROM item with the first time, the last time and the rows of each day or hour in UTC.
    private func counts(of column: String, isZoned: Bool, isHourly: Bool) -> String {
        let time = adapter.spelled(column)
        let (function, group) =
            switch adapter.dialect {
            case .postgres:
                (
                    "postgres_query",
                    "date_trunc('\(isHourly ? "hour" : "day")', \(time)\(isZoned ? " AT TIME ZONE 'UTC'" : "::timestamp"))"
                )
            case .mysql: ("mysql_query", "DATE(\(time))" + (isHourly ? ", HOUR(\(time))" : ""))
            }
        let sql = "SELECT min(\(time)) AS low, max(\(time)) AS high, count(*) AS n FROM \(name) GROUP BY \(group)"
        return "\(function)(\(sqlString(adapter.attached)), \(sqlString(sql)))"
    }
}
