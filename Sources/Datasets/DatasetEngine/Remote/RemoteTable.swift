// A table at an engine that is made for large queries. Filters, joins, aggregates and limits over `relation` run there (ADR 0028).
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

struct RemoteTable: Sendable {
    /// The query that gives here, in these types, what `sql` gives at the engine. `folder` is for files that it needs.
    typealias Read = @Sendable (_ sql: String, _ types: [String], _ folder: String) throws(LeibrixError) -> String

    let relation: String
    private let catalog: String
    private let columns: [ColumnDefinition]
    private let read: Read

    /// `cells`, one a column, and `name` are in the engine's own SQL.
    init(_ catalog: CatalogSpec, dialect: String, name: String, cells: [String], columns: [ColumnDefinition], read: @escaping Read) {
        let sql = "SELECT \(cells.enumerated().map { "\($1) AS c\($0)" }.joined(separator: ", ")) FROM \(name)"
        let arguments = [catalog.name, dialect, sql].map(sqlString) + [SQLText.list(columns.map { "\($0.type)" })]
        relation = "lbx_remote(\(arguments.joined(separator: ", "))) AS remote(\(columns.map { sqlIdentifier($0.name) }.joined(separator: ", ")))"
        (self.catalog, self.columns, self.read) = (catalog.name, columns, read)
    }

    static func execute(_ query: borrowing PreparedQuery, over tables: [RemoteTable], _ connection: Connection) throws(LeibrixError) -> QueryResult {
        guard !tables.isEmpty else { return try query.execute(streaming: true) }
        let folder = try LoaderDatabase.notes(of: connection)
        return try connection.execute(query) { (catalog, sql, types) throws(LeibrixError) in
            guard let table = tables.first(where: { $0.catalog == catalog }) else { throw LeibrixError(.internal, "catalog \"\(catalog)\" is not among those read") }
            return try table.read(sql, types, folder)
        }
    }

    private func number(_ sql: String, _ connection: Connection) throws(LeibrixError) -> Int64? {
        var result = try Self.execute(try connection.prepare(sql), over: [self], connection)
        return try result.next()?.row(0).first?.int64
    }

    /// A FROM item with the rows that a dataset has of it: by its filter, dimensions and retention.
    func rows(of spec: DatasetSpec, nowMS: Int64, _ connection: Connection) throws(LeibrixError) -> String {
        let keys = try EpochKeys(spec: spec, filter: spec.filter, columns: columns)
        var chosen = keys.dimensions.map {
            " AND CAST(\(sqlIdentifier($0.column)) AS VARCHAR) IN (\($0.values.map(sqlString).joined(separator: ", ")))"
        }
        if let filter = keys.rowFilter { chosen.append(" AND " + filter) }
        let from = "FROM \(relation) WHERE \(keys.predicate(from: spec.filter.startMS, to: spec.filter.endMS))\(chosen.joined())"
        guard let retain = spec.retain, let granularity = spec.granularity, let time = keys.timeValue,
            let newest = try number("SELECT epoch_us(max(\(time))) \(from)", connection)
        else { return "(\(from))" }
        let endMS = granularity.range(ofPeriod: granularity.period(holding: newest.flooredDivision(by: 1_000).quotient)).endMS
        return "(\(from) AND \(keys.predicate(from: LoadPlanner.cutoff(retain, granularity: granularity, newestEndMS: endMS, nowMS: nowMS), to: nil)))"
    }

    /// The same in a temporary table, from one query and so of one snapshot. Throws `outOfReach` before it fetches too much.
    func copy(of spec: DatasetSpec, nowMS: Int64, _ connection: Connection) throws(LeibrixError) -> String {
        let rows = try rows(of: spec, nowMS: nowMS, connection)
        let count = try number("SELECT count(*) FROM \(rows)", connection) ?? 0
        guard count <= DatasetLimits.fetchedBytesMax / max(LoadPlan.estimatedBytes(rows: 1, columns: columns), 1) else {
            throw LeibrixError(
                .outOfReach, "\(count) rows of \(spec.sourceName) are too many to fetch",
                hint: "Keep fewer by retain or a range of time. With fallback = true its engine answers queries meanwhile.")
        }
        let table = "__lbx_fetched"
        _ = try number("CREATE OR REPLACE TEMPORARY TABLE \(table) AS FROM \(rows)", connection)
        return "temp.main.\(table)"
    }
}
