internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import SQLSyntax
internal import StreamEngine
internal import StreamHost
internal import TableEngine

extension StatementContext {
    /// One step of a definition: again while others are in the way.
    func defining(
        _ control: StatementControl, _ body: (TableTransaction) async throws(LeibrixError) -> WriteOutcome
    ) async throws(LeibrixError) {
        _ = try await atomically(control) { (tables) async throws(LeibrixError) -> Attempt<Bool> in Attempt(try await body(tables), true) }
    }

    /// The transaction has changed definitions: plans from here on see them, and are its own.
    func noteDefinitions() { work.definitions = server.nextTransaction() }

    func run(_ statements: [String]) async throws(LeibrixError) { for sql in statements { _ = try await answer(to: sql) } }

    func requireStreams() throws(LeibrixError) -> StreamHost {
        if let streams = server.streams { return streams }
        throw LeibrixError(.notSupported, "this database has no streams", hint: "Connect to database \(SQLServerConfiguration.firstDatabase).")
    }

    /// Long work off the event loop, short work in place.
    func placed<T: Sendable>(rows: Int, _ body: @escaping @Sendable () throws(LeibrixError) -> T) async throws(LeibrixError) -> T {
        if rows <= SessionLimits.rowsInPlaceMax { return try body() }
        return try await server.engine.pool.run(body)
    }

    func requireBlock(_ command: String) throws(LeibrixError) {
        guard !transaction.isBlock else { return }
        throw LeibrixError(
            .noActiveTransaction, "\(command) can only be used in transaction blocks", hint: "BEGIN first.")
    }
}
