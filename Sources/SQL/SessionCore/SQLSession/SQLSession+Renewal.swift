// A prepared statement means what its text means now, as in PostgreSQL: it is planned again once definitions or search_path have changed. Drivers prepare
// by themselves, so a program with a schema for each customer relies on this without knowing it.
internal import Base
internal import Columnar
internal import Platform

extension SQLSession {
    /// nil where the statement has to be planned again.
    func validPlan(_ statement: PreparedStatement) throws(LeibrixError) -> StatementPlan? {
        let own = try Self.own(statement)
        guard let made = own.source?.basis, case let basis = derived.basis, made != basis else { return own.plan }
        return own.successor.withLock { $0?.basis == basis ? $0?.plan : nil }
    }

    func renewedPlan(_ statement: PreparedStatement) async throws(LeibrixError) -> StatementPlan {
        plannedNanos = statement.takePlanningNanos()
        if let plan = try validPlan(statement) { return plan }
        let own = try Self.own(statement)
        guard let source = own.source else { return own.plan }
        let text = StatementText(sql: source.sql)
        var fresh = try await knownOrPlanned(text, source.clientTypes)
        // Values come in the types that the client was told.
        if fresh.parameterTypes != statement.parameterTypes { fresh = try await knownOrPlanned(text, statement.parameterTypes) }
        try statement.columns.requireAlike(fresh.columns)
        plannedNanos += fresh.takePlanningNanos()
        let made = try Self.own(fresh)
        if let basis = made.source?.basis, made.plan.isForAll || !own.plan.isForAll {
            // The one before it is freed outside the lock.
            _ = own.successor.withLock { exchange(&$0, with: (basis, made.plan)) }
        }
        return made.plan
    }

    private static func own(_ statement: PreparedStatement) throws(LeibrixError) -> SessionPlan {
        guard let own = statement.object as? SessionPlan else { throw LeibrixError(.internal, "the statement was prepared by another server") }
        return own
    }
}
