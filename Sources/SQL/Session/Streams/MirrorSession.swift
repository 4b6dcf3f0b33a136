package import Base
package import Catalog
package import Columnar
internal import Doorway
internal import DuckDBKit
internal import QueryExecution
internal import TableEngine

/// What mirrors have a session do for them, beyond plain statements.
package struct MirrorSession: Sendable {
    private let server: SQLServer
    private let user: String

    package init(_ server: SQLServer, user: String) { (self.server, self.user) = (server, user) }

    /// Each parameter is an array of texts.
    package func rows(of query: String, parameters: [[Value]]) async throws(LeibrixError) -> [[Value]] {
        let session = try server.sinkSession("generated columns", of: user)
        var rows: [[Value]] = []
        do throws(LeibrixError) {
            let types = parameters.map { _ in DataType.list(.varchar) }
            let statement = try await session.prepare(StatementText(sql: query), parameterTypes: types)
            let execution = try await session.execute(statement, parameters: parameters.map { .list($0) }).finished()
            while let batch = try await execution.next() {
                for row in 0..<batch.rowCount { rows.append(batch.row(row)) }
            }
            await execution.close().finished()
        } catch {
            await session.close()
            throw error
        }
        await session.close()
        return rows
    }

    /// Runs a CREATE VIEW, and commits what `amend` makes of its view. That takes the place of `old`, whatever its
    /// columns are.
    package func createView(
        _ sql: String, named name: DatasetName, replacing old: TableID?,
        amend: @Sendable (ViewDefinition) throws(LeibrixError) -> ViewDefinition
    ) async throws(LeibrixError) {
        let session = try server.sinkSession("import views", of: user)
        do throws(LeibrixError) {
            if let old { try await drop(old, session) }
            _ = try await session.answer(to: sql)
            let catalog = session.context.tableCatalog
            guard let id = catalog.lookup(schema: name.schema, exactly: name.name)?.id, let made = catalog.view(id)
            else { throw LeibrixError(.undefinedRelation, "view \"\(name.name)\" was not created") }
            let view = try amend(made)
            if view.id != id { try await drop(id, session) }
            try await session.context.defining(StatementControl()) { (tables) async throws(LeibrixError) in
                try tables.put(view)
            }
            try await session.commitTables()
        } catch {
            await session.close()
            throw error
        }
        await session.close()
    }

    /// Runs statements that create all overloads of a function, gives those the origin, and drops the imported ones
    /// that they have not replaced.
    package func replaceFunctions(
        named name: DatasetName, by statements: [String], origin: MirrorOrigin?, isPublic: Bool
    )
        async throws(LeibrixError)
    {
        let session: SQLSession = try server.sinkSession("import functions", of: user)
        func overloads() -> [FunctionDefinition] {
            session.context.tableCatalog.functions(named: name.name, in: [name.schema])
        }
        func signature(_ function: FunctionDefinition) -> String {
            "FUNCTION \(name.sql)(\(function.arguments.map(\.type).joined(separator: ", ")))"
        }
        do throws(LeibrixError) {
            try await session.context.run(statements)
            try await session.context.run(overloads().filter { $0.mirror != nil }.map { "DROP " + signature($0) })
            if !isPublic {
                try await session.context.run(overloads().map { "REVOKE EXECUTE ON \(signature($0)) FROM PUBLIC" })
            }
            for var function in overloads() {
                function.mirror = origin
                try await session.context.defining(StatementControl()) {
                    [function] (tables) async throws(LeibrixError) in
                    try tables.put(function)
                }
            }
            try await session.commitTables()
        } catch {
            await session.close()
            throw error
        }
        await session.close()
    }

    private func drop(_ view: TableID, _ session: SQLSession) async throws(LeibrixError) {
        try await session.context.defining(StatementControl()) { (tables) async throws(LeibrixError) in
            // Or its replacement would undo a user's DROP.
            guard tables.catalog.view(view) != nil else {
                throw LeibrixError(.undefinedRelation, "the view was dropped while it was imported")
            }
            return try tables.drop(view)
        }
        session.context.noteDefinitions()
    }
}
