// Any database with a JDBC driver. JDBC tells of no changes, so a table is read anew at intervals.
//
// A load is one statement, and so one snapshot wherever the source has them, without a stricter isolation level that
// would lock the source's rows:
//
//     SELECT "ID", "NAME", (SELECT COUNT(*) FROM "HR"."STAFF") FROM "HR"."STAFF"
//
// The bridge writes the rows to small files, which are moved into a temporary table one by one. The survey then
// compares that table with the source's count.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform

final class JDBCAdapter: SourceAdapter {
    /// A column that is fetched.
    private struct Field: Sendable {
        let name: String
        let sourceSQL: String
        let mapping: JDBCColumn.Mapping
    }

    let catalog: CatalogSpec
    private let runtime: JDBCRuntime?
    /// An adapter lasts for one request, and so does its Java process.
    private let session = Lock<JDBCSession?>(nil)
    /// What `describe` found, for `fetched`.
    private let described = Lock<(sourceSQL: String, fields: [Field])?>(nil)

    init(catalog: CatalogSpec, runtime: JDBCRuntime?) { (self.catalog, self.runtime) = (catalog, runtime) }

    var extensions: [String] { [] }
    var readsInTransaction: Bool { false }
    var mayChangeWhileReading: Bool { false }
    var marksAreExact: Bool { false }

    private func connected(_ connection: Connection) throws(LeibrixError) -> JDBCSession {
        if let known = session.withLock({ $0 }) { return known }
        guard let runtime else { throw JDBCRuntime.absent }
        let made = try JDBCSession(catalog, runtime, folder: try LoaderDatabase.notes(of: connection))
        session.withLock { $0 = made }
        return made
    }

    func tables(_ connection: Connection) throws(LeibrixError) -> [[String]] { try tables(in: [], connection) }

    func tables(in namespace: [String], _ connection: Connection) throws(LeibrixError) -> [[String]] {
        try connected(connection).tables(in: namespace)
    }

    func keys(of table: [String], _ connection: Connection) throws(LeibrixError) -> [DatasetConstraint] {
        try connected(connection).keys(of: table)
    }

    func poll(_ table: [String], pinned: String?, _ connection: Connection) throws(LeibrixError) -> SourcePoll {
        try SourceAdapters.refuseSnapshot(pinned, catalog)
        return .uncertain(location: "")
    }

    func describe(_ table: [String], _ poll: SourcePoll, for use: SourceUse, _ connection: Connection)
        throws(LeibrixError) -> SourceTable
    {
        let (source, options) = (try connected(connection), try JDBCOptions(catalog))
        let found = try source.find(table)
        let name: String = source.spelled(found)
        let answer = try source.bridge.ask(["describe", "SELECT * FROM \(name) WHERE 1 = 0", found.schema, found.name])
        let columns = Self.needed((answer["columns"]?.array ?? []).map { JDBCColumn($0) }, by: use.spec)
        var names: Set<String> = []
        let fields = try columns.map { (column) throws(LeibrixError) -> Field in
            let hint = "Load a view without it, or one that converts it."
            guard names.insert(ColumnDefinition.folded(column.name)).inserted else {
                throw ServerAdapter.unfit(column.name, "differs from another only in case", hint: hint)
            }
            let servesNanos = use.columns.contains {
                $0.name == source.shown(column.name) && $0.type == .timestampNanos
            }
            guard let mapping = column.mapping(options, product: source.product, servesNanos: servesNanos) else {
                throw ServerAdapter.unfit(column.name, "is of type \(column.typeName), which is not read", hint: hint)
            }
            return Field(name: source.shown(column.name), sourceSQL: source.quoted(column.name), mapping: mapping)
        }
        guard !fields.isEmpty else { throw LeibrixError(.notSupported, "the source's table \(name) has no columns") }
        described.withLock { $0 = (name, fields) }
        let cells = fields.map { "NULL::\($0.mapping.type) AS \(sqlIdentifier($0.name))" }
        let empty = "(SELECT \(cells.joined(separator: ", ")) LIMIT 0)"
        var result = SourceTable(
            snapshotID: poll.snapshotID, mark: poll.mark, relation: empty,
            columns: try SourceAdapters.columns(of: empty, connection), rowsTotalOrigin: "count(*) at the source",
            sharedMark: poll.mark)
        result.comments = SourceComments(
            (answer["comments"]?.array ?? []).map { ($0["name"]?.string ?? "", $0["text"]?.string) })
        return result
    }

    /// The columns that the dataset lists, and those that its other options may name.
    private static func needed(_ columns: [JDBCColumn], by spec: DatasetSpec?) -> [JDBCColumn] {
        guard let spec, !spec.selection.columns.isEmpty else { return columns }
        let found = columns.filter { spec.mayRead($0.name) }
        // The error for an unknown name lists all columns.
        let known: Set<String> = Set(found.map { ColumnDefinition.folded($0.name) })
        return spec.namedColumns.isSubset(of: known) ? found : columns
    }

    func fetched(_ table: SourceTable, _ path: [String], _ poll: SourcePoll, _ connection: Connection)
        throws(LeibrixError) -> SourceTable
    {
        guard let (name, fields) = described.withLock({ $0 }) else {
            throw LeibrixError(.internal, "a JDBC table is fetched before it is described")
        }
        let (bridge, options) = (try connected(connection).bridge, try JDBCOptions(catalog))
        // The source is not kept waiting while the epochs are written.
        defer { _ = session.withLock { $0.take() } }
        var found = table
        let copy = "__lbx_jdbc_\(String(Random.integer(UInt64.self), radix: 16))"
        try connection.execute("CREATE TEMPORARY TABLE \(copy) AS FROM \(table.relation)")
        found.relation = "temp.main.\(copy)"

        let count = "SELECT COUNT(*) FROM \(name)"
        let query = "SELECT \(fields.map(\.sourceSQL).joined(separator: ", ")), (\(count)) FROM \(name)"
        let request = ["read", query, count, "\(options.fetchSize)", "\(options.allowsRounding)"]
        var answer = try bridge.ask(request + fields.map(\.mapping.reader))
        var bytes: Int64 = 0
        while let file = answer["file"]?.string {
            bytes += answer["bytes"]?.integer ?? 0
            guard bytes <= DatasetLimits.fetchedBytesMax else {
                throw LeibrixError(
                    .outOfReach, "the source's table \(name) has more than \(DatasetLimits.fetchedBytesMax >> 30) GB",
                    hint: "List fewer columns, or load a view with fewer rows.")
            }
            let rows = Self.rows(of: file, fields, rowBytesMax: answer["longest"]?.integer ?? 0)
            try connection.execute("INSERT INTO \(found.relation) \(rows)")
            answer = try bridge.ask(["next"])
        }
        guard let total = answer["count"]?.integer else { throw LoaderService.unknown(answer) }
        found.rowsTotal = total
        return found
    }

    /// The query of a file that has a line `{"0":"12","2":"abc"}` for each row, without the NULLs.
    private static func rows(of file: String, _ fields: [Field], rowBytesMax: Int64) -> String {
        let texts = fields.enumerated().map { "'\($0)': 'VARCHAR\($1.mapping.reader == "array" ? "[]" : "")'" }
        let cells = fields.enumerated().map {
            $1.mapping.type == "BLOB" ? "from_base64(\"\($0)\")" : "CAST(\"\($0)\" AS \($1.mapping.type))"
        }
        return """
            SELECT \(cells.joined(separator: ", "))
            FROM read_json(\(SQLText.files([file])), format = 'newline_delimited',
              records = true, hive_partitioning = false, columns = {\(texts.joined(separator: ", "))},
              maximum_object_size = \(rowBytesMax + 1_024))
            """
    }
}
