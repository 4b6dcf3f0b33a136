internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Mirrors
internal import Session

/// A tenant's SQL server, as its mirrors use it.
struct ServerStatements: MirrorStatements {
    /// It holds the mirrors.
    private weak var sql: SQLServer?
    private let engine: Database

    init(_ sql: SQLServer, engine: Database) {
        self.sql = sql
        self.engine = engine
    }

    private func server() throws(LeibrixError) -> SQLServer {
        guard let sql else { throw LeibrixError(.shuttingDown, "the server is shutting down") }
        return sql
    }

    func run(_ statements: [String], as user: String) async throws(LeibrixError) -> [Value] {
        try await server().runInBackground(statements, as: user, named: "follow schema")
    }

    func rows(of query: String, parameters: [[Value]], as user: String) async throws(LeibrixError) -> [[Value]] {
        try await MirrorSession(server(), user: user).rows(of: query, parameters: parameters)
    }

    func createView(
        _ sql: String, named name: DatasetName, replacing old: TableID?, as user: String,
        amend: @Sendable (ViewDefinition) throws(LeibrixError) -> ViewDefinition
    ) async throws(LeibrixError) {
        try await MirrorSession(server(), user: user).createView(sql, named: name, replacing: old, amend: amend)
    }

    func announceTypes(of new: TableCatalog, after old: TableCatalog) throws(LeibrixError) {
        try server().announce(new, after: old, on: try engine.connect())
    }
}
