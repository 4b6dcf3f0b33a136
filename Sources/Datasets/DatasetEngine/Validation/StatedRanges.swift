// Statistics that a source keeps as texts, a row for each file and column, summed up by DuckDB: one statement a table, however many
// files it has.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

struct StatedRanges {
    /// A query of `column`, `rows`, `nulls`, `low`, `high` (texts), and `size` in bytes.
    let statistics: String
    /// Of the snapshot.
    let rowsTotal: Int64
    /// Files without a column have NULLs in its place; otherwise nothing is known of them.
    let absentIsNull: Bool

    /// By folded name; columns without statistics, or of types whose bounds are not read, are left out.
    func read(_ columns: [ColumnDefinition], _ connection: Connection) throws(LeibrixError) -> [String: SourceRange] {
        let stated = columns.filter { ColumnBound.isStated(for: $0.type) }
        let queries = Dictionary(grouping: stated, by: \.type).map { type, columns in query(type, columns.map(\.foldedName)) }
        guard !queries.isEmpty else { return [:] }
        let types = Dictionary(stated.map { ($0.foldedName, $0.type) }, uniquingKeysWith: { first, _ in first })
        var ranges: [String: SourceRange] = [:]
        for row in try connection.rows("WITH s AS MATERIALIZED (\(statistics)) " + queries.joined(separator: " UNION ALL ")) {
            guard let name = row[0].text, let type = types[name], let rows = row[1].int64, rows <= rowsTotal else { continue }
            let absent = rowsTotal - rows
            guard absent == 0 || absentIsNull else { continue }
            let bound = { (text: Value) in row[5] == .boolean(true) ? text.text.flatMap { ColumnBound($0, type) } : nil }
            var range = SourceRange([
                .init(
                    rows: rows, nulls: row[2].int64, min: bound(row[3]), max: bound(row[4]),
                    rounding: SourceRange.Rounding(of: type))
            ])
            if absent > 0 { range.add(.init(rows: absent, nulls: absent)) }
            range.bytes = row[6].int64
            ranges[name] = range
        }
        return ranges
    }

    /// `sum` of NULLs is NULL where one file does not tell them; so are the bounds' worth.
    private func query(_ type: DataType, _ names: [String]) -> String {
        """
        SELECT lower("column"), sum("rows")::BIGINT, CASE WHEN count(*) = count(nulls) THEN sum(nulls)::BIGINT END,
          min(TRY_CAST(low AS \(type)))::VARCHAR, max(TRY_CAST(high AS \(type)))::VARCHAR,
          bool_and((TRY_CAST(low AS \(type)) IS NOT NULL AND TRY_CAST(high AS \(type)) IS NOT NULL) OR nulls IS NOT DISTINCT FROM "rows"),
          sum(size)::BIGINT
        FROM s WHERE lower("column") IN (\(names.map(sqlString).joined(separator: ", "))) GROUP BY 1
        """
    }
}
