package import Base
package import Catalog
internal import Collations
package import Columnar
internal import ControlStore
package import DatasetEngine
package import DuckDBKit
package import Mirrors
package import Session

/// A tenant's SQL server, as its mirrors use it.
package struct ServerStatements: MirrorStatements {
    /// It holds the mirrors.
    private weak var sql: SQLServer?
    private let engine: Database
    private let datasets: DatasetEngine
    private let tenant: String

    package init(_ sql: SQLServer, engine: Database, _ datasets: DatasetEngine, tenant: String) {
        self.sql = sql
        (self.engine, self.datasets, self.tenant) = (engine, datasets, tenant)
    }

    private func server() throws(LeibrixError) -> SQLServer {
        guard let sql else { throw LeibrixError(.shuttingDown, "the server is shutting down") }
        return sql
    }

    package func run(_ statements: [String], as user: String) async throws(LeibrixError) -> [Value] {
        try await server().runInBackground(statements, as: user, named: "follow schema")
    }

    package func rows(of query: String, parameters: [[Value]], as user: String) async throws(LeibrixError) -> [[Value]]
    {
        try await MirrorSession(server(), user: user).rows(of: query, parameters: parameters)
    }

    package func createView(
        _ sql: String, named name: DatasetName, replacing old: TableID?, as user: String,
        amend: @Sendable (ViewDefinition) throws(LeibrixError) -> ViewDefinition
    ) async throws(LeibrixError) {
        try await MirrorSession(server(), user: user).createView(sql, named: name, replacing: old, amend: amend)
    }

    package func replaceFunctions(
        named name: DatasetName, by statements: [String], origin: MirrorOrigin?, isPublic: Bool, as user: String
    ) async throws(LeibrixError) {
        try await MirrorSession(server(), user: user)
            .replaceFunctions(named: name, by: statements, origin: origin, isPublic: isPublic)
    }

    package func datasets(of catalog: String) -> [LocalDataset] {
        datasets.datasets(tenant: tenant).filter { $0.spec.source[0] == catalog }.map {
            LocalDataset($0, isLoading: $0.flippedMicros == nil && datasets.failure(of: $0.spec.key) == nil)
        }
    }

    package func isAdministrator(_ user: String) -> Bool { sql?.principals.user(user)?.isAdministrator == true }

    package var standsInForSource: Bool { sql?.databaseAlias != nil }

    package func collations(of catalog: String) -> Set<String> {
        sql?.collations.current.flatMap { $0.catalog == catalog ? $0.verified : nil } ?? []
    }

    package func announceTypes(of new: TableCatalog, after old: TableCatalog) throws(LeibrixError) {
        try server().announce(new, after: old, on: try engine.connect())
    }
}
