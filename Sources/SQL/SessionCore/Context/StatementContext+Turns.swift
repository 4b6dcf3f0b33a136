// What a session contributes to the sharing of the engine's threads and memory.
package import Base
internal import Catalog
package import Columnar
internal import Platform
internal import TableEngine

extension StatementContext {
    /// max_result_rows, for rows that can reach the client. A function may hand its cursor to the client.
    func resultRowsLimit(isCursor: Bool) -> Int? {
        isCursor || isClientStatement ? session.usage.quotas.resultRowsLimit : nil
    }

    /// Runs a statement whose rows do not reach the client.
    package func enclosing<T>(_ body: () async throws(LeibrixError) -> T) async throws(LeibrixError) -> T {
        session.staleReads.enclosingStatements += 1
        defer { session.staleReads.enclosingStatements -= 1 }
        return try await body()
    }

    /// Applies max_result_rows to a statement that writes or locks. Call it while the statement can still be undone.
    package func limitResult<T>(of attempt: Attempt<T>, isCursor: Bool = false, rows: (T) -> Int)
        throws(LeibrixError) -> Attempt<T>
    {
        guard let limit = resultRowsLimit(isCursor: isCursor), case .done(let result) = attempt, rows(result) > limit
        else { return attempt }
        throw .resultTooLarge(rowsMax: limit)
    }

    /// Runs a blocking part of the current statement on one of the engine's threads. A cancel request or
    /// statement_timeout ends the wait for it.
    package func takeTurn<T: Sendable>(_ body: @escaping @Sendable () throws(LeibrixError) -> T)
        async throws(LeibrixError) -> T
    {
        try await tracked { (control) async throws(LeibrixError) in try await takeTurn(control, body) }
    }

    /// The same for a statement that has a control already.
    package func takeTurn<T: Sendable>(
        _ control: StatementControl, _ body: @escaping @Sendable () throws(LeibrixError) -> T
    ) async throws(LeibrixError) -> T {
        try await server.engine.admission.run(control, isUnderWay: true, body)
    }

    /// All rows of a query that the server asks on behalf of the current statement.
    package func rows(of plan: EnginePlan) async throws(LeibrixError) -> [Batch] {
        try await tracked { (control) async throws(LeibrixError) in try await rows(of: plan, [], control) }
    }

    /// A transaction that reads one snapshot would keep the reserve's executor until it ends.
    func lane(isMonitoring: @autoclosure () -> Bool) -> Admission.Lane {
        user.isAdministrator && !transaction.holdsSnapshot && isMonitoring() ? .reserve : .statements
    }

    /// Whether a query that ran out of memory can wait without holding locks, and run again unnoticed.
    func mayWaitForMemory(_ plan: EnginePlan) -> Bool {
        server.configuration.memoryWaitMS > 0 && !plan.description.isVolatile && !derived.hasVolatilePolicy
            && !transaction.isBlock && session.nesting.depth == 0 && session.tables?.hasWritten != true
    }
}
