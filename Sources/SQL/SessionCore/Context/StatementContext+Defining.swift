package import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import SQLSyntax
internal import StreamEngine
package import StreamHost
package import TableEngine

extension StatementContext {
    /// One step of a definition: again while others are in the way.
    package func defining(
        _ control: StatementControl, _ body: (TableTransaction) async throws(LeibrixError) -> WriteOutcome
    ) async throws(LeibrixError) {
        _ = try await atomically(control) { (tables) async throws(LeibrixError) -> Attempt<Bool> in Attempt(try await body(tables), true) }
    }

    /// The transaction has changed definitions: plans from here on see them, and are its own.
    package func noteDefinitions() { work.definitions = server.nextTransaction() }

    package func run(_ statements: [String]) async throws(LeibrixError) {
        for sql in statements { _ = try await answer(to: sql) }
    }

    package func requireStreams() throws(LeibrixError) -> StreamHost {
        if let streams = server.streams { return streams }
        throw LeibrixError(.notSupported, "this database has no streams", hint: "Connect to database \(SQLServerConfiguration.firstDatabase).")
    }

    /// Long work off the event loop, short work in place.
    package func placed<T: Sendable>(
        rows: Int, _ control: StatementControl, _ body: @escaping @Sendable () throws(LeibrixError) -> T
    ) async throws(LeibrixError) -> T {
        if rows <= SessionLimits.rowsInPlaceMax { return try body() }
        return try await takeTurn(control, body)
    }

    package func requireBlock(_ command: String) throws(LeibrixError) {
        guard !transaction.isBlock else { return }
        throw LeibrixError(
            .noActiveTransaction, "\(command) can only be used in transaction blocks", hint: "BEGIN first.")
    }
}

extension StatementContext {
    /// The notices that client_min_messages lets through.
    package func wanted(_ notices: [LeibrixError]) -> [LeibrixError] {
        guard !notices.isEmpty else { return [] }
        let least = settings.value("client_min_messages")
        return notices.filter { $0.level == .info || least != "error" && (least != "warning" || $0.level == .warning) }
    }
}
