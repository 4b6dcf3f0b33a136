// PostgreSQL, and MySQL with those that speak its protocol (StarRocks), attached read-only through DuckDB's scanners.
// Survey, counts and load share one transaction, which the scanners run as one repeatable-read snapshot.
//
// What marks a table, and what becomes of each type, stands in ServerAdapter+Postgres and ServerAdapter+MySQL. Marks of servers are
// never exact (PostgreSQL's counters arrive within a second of a commit, MySQL's times have whole seconds), so REFRESH reads anew.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

struct ServerAdapter: SourceAdapter {
    enum Dialect: Sendable { case postgres, mysql }

    let catalog: CatalogSpec
    let dialect: Dialect
    /// nil where rows are never read by Arrow Flight SQL.
    var flightDriverDirectory: String?
    var flightPort: String?

    var extensions: [String] { [dialect == .postgres ? "postgres_scanner" : "mysql_scanner"] }
    var readsInTransaction: Bool { true }
    var mayChangeWhileReading: Bool { false }
    var marksAreExact: Bool { false }
    var marksShowEveryChange: Bool { dialect == .postgres }
    /// The MySQL scanner ends the process when two of an instance's connections use it at once; and an attachment that waits for a
    /// server that has stopped keeps all others of its instance waiting.
    var needsOwnInstance: Bool { true }

    /// The attachment's name in the loader's instance. It changes with the password, which an attachment keeps.
    var attached: String { "lbx_src_\(catalog.name)_\(connectionText.hashValue.magnitude)" }
    private var defaultSchema: String { dialect == .postgres ? "public" : serverOption(["database", "db"]) ?? "" }

    func setup(table: [String]) -> [String] {
        let type = dialect == .postgres ? "postgres" : "mysql"
        let attach: String =
            "ATTACH IF NOT EXISTS \(sqlString(connectionText)) AS \(sqlIdentifier(attached)) (TYPE \(type), READ_ONLY)"
        // Columns that were added at the server are seen only after the cache is cleared: see also `renewDefinitions`.
        return dialect == .postgres ? [attach] : mysqlSettings + [attach, "CALL mysql_clear_cache()"]
    }

    private var connectionText: String {
        if let uri = catalog["uri"] { return dialect == .postgres ? Self.bounded(uri) : uri }
        let names: [(option: String, word: String)] =
            dialect == .postgres
            ? [("host", "host"), ("port", "port"), ("user", "user"), ("password", "password"), ("database", "dbname"), ("sslmode", "sslmode")]
            : [("host", "host"), ("port", "port"), ("user", "user"), ("password", "passwd"), ("database", "database"), ("sslmode", "ssl_mode")]
        let parts = names.compactMap { name in catalog[name.option].map { "\(name.word)=\(quoted($0))" } }
        return (parts + (dialect == .postgres ? ["connect_timeout=\(Self.connectSeconds)"] : [])).joined(separator: " ")
    }

    /// A server that takes connections and does not answer is given up after this long.
    private static let connectSeconds = 10

    static func bounded(_ uri: String) -> String {
        guard !uri.contains("connect_timeout") else { return uri }
        guard uri.contains("://") else { return uri + " connect_timeout=\(connectSeconds)" }
        return uri + (uri.contains("?") ? "&" : "?") + "connect_timeout=\(connectSeconds)"
    }

    /// libpq reads single quotes, the MySQL scanner double ones; both escape by a backslash.
    private func quoted(_ text: String) -> String {
        text.enclosedWithBackslashes(in: dialect == .postgres ? "'" : "\"")
    }

    func parts(_ table: [String]) -> (schema: String, name: String) {
        table.count == 1 ? (defaultSchema, table[0]) : (table[table.count - 2], table[table.count - 1])
    }

    func tables(_ connection: Connection) throws(LeibrixError) -> [[String]] {
        // duckdb_tables() asks every server that is attached, with this one's settings, and fails if any does.
        let servers = try connection.rows(
            "SELECT database_name FROM duckdb_databases() WHERE type IN ('mysql', 'postgres')")
        for case let name? in servers.map({ $0[0].text }) where name != attached {
            try connection.execute("DETACH \(sqlIdentifier(name))")
        }
        try renewDefinitions(connection)
        let rows = try connection.rows(
            """
            SELECT schema_name, table_name FROM duckdb_tables() WHERE database_name = \(sqlString(attached))
              AND schema_name NOT IN ('pg_catalog', 'information_schema', 'mysql', 'performance_schema', 'sys') ORDER BY 1, 2
            """)
        return rows.compactMap { row in
            guard let schema = row[0].text, let name = row[1].text else { return nil }
            return schema == defaultSchema ? [name] : [schema, name]
        }
    }

    func tables(in namespace: [String], _ connection: Connection) throws(LeibrixError) -> [[String]] {
        let all = try tables(connection)
        return namespace.isEmpty
            ? all : all.map(parts).filter { [$0.schema] == namespace }.map { [$0.schema, $0.name] }
    }

    func poll(_ table: [String], pinned: String?, _ connection: Connection) throws(LeibrixError) -> SourcePoll {
        try SourceAdapters.refuseSnapshot(pinned, catalog)
        guard let found = try poll(all: [table], connection)[0] else { throw try SourceAdapters.noTable(table, catalog, tables(connection)) }
        return found
    }

    func poll(all tables: [[String]], _ connection: Connection) throws(LeibrixError) -> [SourcePoll?] {
        let found = try dialect == .postgres ? postgresPolls(tables.map(parts), connection) : mysqlPolls(tables.map(parts), connection)
        return tables.indices.map { place in
            guard var poll = found[Int64(place)] else { return nil }
            poll.snapshotID = MarkHash.of([poll.mark])
            return poll
        }
    }

    /// `storage` changes when the table is truncated, rewritten or replaced, and `changes` with any of its rows.
    static func mark(storage: String, changes: String) -> String { "\(MarkHash.of([storage]))/\(changes)" }

    /// This is false for the marks of releases before 0.6, whose comparison of epochs could miss a change.
    static func hasSameStorage(_ mark: String, as earlier: String?) -> Bool {
        mark.prefix { $0 != "/" } == earlier?.prefix { $0 != "/" }
    }

    func describe(_ table: [String], _ poll: SourcePoll, for use: SourceUse, _ connection: Connection) throws(LeibrixError) -> SourceTable {
        let (schema, name) = parts(table)
        try renewDefinitions(connection)
        let relation = SQLText.names([attached, schema, name])
        var found = SourceTable(
            snapshotID: poll.snapshotID, mark: poll.mark, relation: relation, columns: try SourceAdapters.columns(of: relation, connection),
            rowsTotalOrigin: "count(*) at the server", sharedMark: poll.mark)
        found.server = ServerTable(adapter: self, name: "\(spelled(schema)).\(spelled(name))")
        switch dialect {
        case .postgres: try describePostgres(&found, schema, name, use, connection)
        case .mysql: try describeMySQL(&found, schema, name, use, connection)
        }
        if delegates(use) { found.remote = try remoteTable(schema, name, found.columns, connection) }
        if !use.delegates, [.postgres, .mysql].contains(catalog.type) {
            let query = dialect == .postgres ? SourceComments.postgresQuery : SourceComments.mysqlQuery
            found.comments = SourceComments(
                try remote(query(schema, name), connection).map { ($0[0].text ?? "", $0[1].text) })
        }
        return found
    }

    func explained(_ error: LeibrixError, _ table: [String], _ connection: Connection) -> LeibrixError {
        if dialect == .postgres, let refusal = error.refusalByPostgres { return refusal }
        guard dialect == .mysql, error.shows(.dateOutOfRange) else { return error }
        return (try? mysqlPlace(of: error, table, connection)) ?? error
    }

    /// Runs SQL at the server itself: of PostgreSQL inside the connection's transaction, of MySQL beside it.
    func remote(_ sql: String, _ connection: Connection) throws(LeibrixError) -> [[Value]] {
        let function = dialect == .postgres ? "postgres_query" : "mysql_query"
        return try connection.rows("SELECT * FROM \(function)(\(sqlString(attached)), \(sqlString(sql)))")
    }

    /// A name as the server reads it.
    func spelled(_ name: String) -> String {
        dialect == .postgres ? sqlIdentifier(name) : "`" + name.map { $0 == "`" ? "``" : String($0) }.joined() + "`"
    }

    /// The relation with other expressions in the place of some columns.
    static func replacing(_ expressions: [(column: String, sql: String)], in relation: String) -> String {
        guard !expressions.isEmpty else { return relation }
        let parts = expressions.map { "\($0.sql) AS \(sqlIdentifier($0.column))" }
        return "(SELECT * REPLACE (\(parts.joined(separator: ", "))) FROM \(relation))"
    }

    static func unfit(_ column: String, _ what: String, hint: String) -> LeibrixError {
        LeibrixError(.notSupported, "column \"\(column)\" \(what)", hint: hint)
    }
}
