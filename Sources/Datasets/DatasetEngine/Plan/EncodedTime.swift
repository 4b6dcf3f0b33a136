internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

/// A time column that holds Unix time or text. It is served as it is; only its epoch is computed from it.
struct EncodedTime: Sendable {
    private static let sampleRows = 1_000

    private let column: ColumnDefinition
    private let format: String?
    /// The value as a TIMESTAMP. One that is no time fails the load: it would silently be in no period.
    let sql: String

    /// nil for a column of another type. Throws `invalidOption` for a `time_format` that does not suit the type.
    init?(_ column: ColumnDefinition, _ selection: SourceSelection) throws(LeibrixError) {
        (self.column, format) = (column, selection.timeFormat)
        let cell = sqlIdentifier(column.name)
        let isNumber = [.integer, .bigInt, .unsignedInteger, .unsignedBigInt, .double].contains(column.type.base)
        let isText = column.type == .varchar
        if isNumber, let unit = selection.unixUnitMicros {
            let number = column.type == .double ? cell : "\(cell)::BIGINT"
            sql = "make_timestamp((\(number) * \(unit))::BIGINT)"
        } else if isNumber || isText, let format, selection.unixUnitMicros == nil {
            sql = "strptime(nullif(\(cell)::VARCHAR, ''), \(sqlString(format)))::TIMESTAMP"
        } else if let format {
            throw LeibrixError(
                .invalidOption,
                "time_format '\(format)' does not suit column \"\(column.name)\" of type \(column.type)",
                hint: "Unix units are for numbers, patterns for text; dates and timestamps need no format.")
        } else if isText {
            // The cast alone would read 01/02/03 as the year 1.
            let iso = "regexp_matches(\(cell), '^\\d{4}\\D')"
            sql = "CASE WHEN \(iso) THEN \(cell)::TIMESTAMP ELSE strptime(nullif(\(cell), ''), '%Y%m%d') END"
        } else {
            return nil
        }
    }

    /// Looks at the first rows, so that CREATE DATASET refuses ids, names and milliseconds. Throws `typeMismatch`.
    func check(_ table: SourceTable, _ connection: Connection) throws(LeibrixError) {
        guard table.remote == nil else { return }
        let cell = sqlIdentifier(column.name)
        let isSeconds = format == nil && column.type != .varchar
        let rows = try connection.rows(
            """
            SELECT v
            FROM (SELECT \(cell)::VARCHAR AS v, TRY(\(sql)) AS t FROM \(table.whole()) LIMIT \(Self.sampleRows))
            WHERE v <> '' QUALIFY t IS NULL OR \(isSeconds) AND year(max(t) OVER ()) NOT BETWEEN 1973 AND 9999 LIMIT 1
            """)
        guard let value = rows.first?.first?.text else { return }
        throw LeibrixError(
            .typeMismatch,
            "time column \"\(column.name)\" is of type \(column.type), and '\(value.prefix(40))' is no time",
            hint: "It must be a DATE or a TIMESTAMP, Unix seconds or an ISO date. "
                + "For other values give time_format: 'unix_ms', 'unix_us', or a pattern such as '%d/%m/%Y'.")
    }
}
