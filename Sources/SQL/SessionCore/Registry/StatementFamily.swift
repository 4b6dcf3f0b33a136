package import Base
package import Catalog
package import Columnar
package import DuckDBKit

/// The statements that one target implements. A session asks the server's families in order, and knows none of them by
/// name. All requirements have defaults that do nothing.
package protocol StatementFamily: Sendable {
    /// nil leaves the statement to the next family. What none plans is a query, or a command for `perform`.
    func plan(
        _ parsed: ParsedQuery, _ text: StatementText, _ types: [DataType?], in session: SQLSession
    ) async throws(LeibrixError) -> PreparedStatement?

    /// Runs a command that needs no plan. nil leaves it to the next family.
    func perform(_ parsed: ParsedQuery, in session: SQLSession) async throws(LeibrixError) -> SQLExecution?

    /// Runs a function that a query has called, and gives its rows. nil leaves it to the next family.
    func call(
        _ function: FunctionDefinition, _ arguments: [String?], _ control: StatementControl, in session: SQLSession
    ) async throws(LeibrixError) -> [[Value]]?

    /// Registers functions in the engine when a server starts. `find` gives a session by its number.
    func install(into connection: Connection, _ find: @escaping @Sendable (Int32) -> SQLSession?) throws(LeibrixError)

    /// The last checks and writes of a transaction, if it has `TransactionWork.needsLastSteps`.
    func willCommit(in session: SQLSession) async throws(LeibrixError)

    /// After `willCommit`, for a transaction that has changed definitions of tables or views.
    func prepareCommit(in session: SQLSession) async throws(LeibrixError) -> (any PreparedCommit)?

    func didRollBack(to savepoint: TransactionState.Savepoint, in session: SQLSession) throws(LeibrixError)

    /// Drops the session's temporary relations, in a transaction that the session then commits.
    func dropTemporary(in session: SQLSession) async throws(LeibrixError)
}

/// Work outside the tables that waits for the outcome of their commit.
package protocol PreparedCommit {
    func finish(isCommitted: Bool) async
    /// The last step of a commit that has succeeded.
    func publish() async throws(LeibrixError)
}

extension StatementFamily {
    package func plan(
        _ parsed: ParsedQuery, _ text: StatementText, _ types: [DataType?], in session: SQLSession
    ) async throws(LeibrixError) -> PreparedStatement? { nil }

    package func perform(_ parsed: ParsedQuery, in session: SQLSession) async throws(LeibrixError) -> SQLExecution? {
        nil
    }

    package func call(
        _ function: FunctionDefinition, _ arguments: [String?], _ control: StatementControl, in session: SQLSession
    ) async throws(LeibrixError) -> [[Value]]? { nil }

    package func install(into connection: Connection, _ find: @escaping @Sendable (Int32) -> SQLSession?)
        throws(LeibrixError)
    {}

    package func willCommit(in session: SQLSession) async throws(LeibrixError) {}

    package func prepareCommit(in session: SQLSession) async throws(LeibrixError) -> (any PreparedCommit)? { nil }

    package func didRollBack(to savepoint: TransactionState.Savepoint, in session: SQLSession) throws(LeibrixError) {}

    package func dropTemporary(in session: SQLSession) async throws(LeibrixError) {}
}

/// The plan of a statement that a `StatementFamily` runs.
package final class FamilyPlan: Sendable {
    package typealias Body = @Sendable (SQLSession, [Value]) async throws(LeibrixError) -> SQLExecution

    /// Who may run the plan again.
    package enum Reuse: Sendable {
        case session
        case allSessions
        /// All sessions, but it is made of its text's constants: only the plan of its shape is worth keeping.
        case byShape
    }

    let parsed: ParsedQuery
    let reuse: Reuse
    /// Called inside the statement's transaction.
    let run: Body

    init(_ parsed: ParsedQuery, reuse: Reuse, run: @escaping Body) {
        (self.parsed, self.reuse, self.run) = (parsed, reuse, run)
    }
}

extension StatementPlan {
    package static func running(
        _ parsed: ParsedQuery, reuse: FamilyPlan.Reuse = .session, _ body: @escaping FamilyPlan.Body
    ) -> StatementPlan { .family(FamilyPlan(parsed, reuse: reuse, run: body)) }
}
