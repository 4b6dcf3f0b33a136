// A statement that writes or locks, from its mark to its end. It is atomic: what it did is undone when it fails, and before
// it waits for another transaction or runs again on a newer snapshot.
//
//   READ COMMITTED   a row that was changed since the snapshot: undo, new snapshot, run again
//   the others       the engine of tables throws 40001 instead
package import Base
package import Catalog
package import Columnar
internal import DuckDBKit
internal import Platform
internal import SQLSyntax
internal import Synchronization
package import TableEngine

extension SQLSession {
    /// Runs `body` as one atomic statement, again for as long as others are in the way; one that is known to be is waited for first.
    func atomically<T: Sendable>(
        _ control: StatementControl, after other: TransactionID? = nil,
        _ body: (TableTransaction) async throws(LeibrixError) -> Attempt<T>
    ) async throws(LeibrixError) -> T {
        let tables = try tableTransaction()
        transaction.hasRead = true
        if let other {
            try await wait(for: other, tables, control)
            try control.check()
        }
        tables.beginStatement()
        let mark = tables.mark()
        while true {
            let attempt: Attempt<T>
            do throws(LeibrixError) {
                attempt = try await body(tables)
            } catch {
                tables.rollBack(to: mark)
                throw error
            }
            switch attempt {
            case .done(let value): return value
            case .blocked(let other):
                tables.rollBack(to: mark)
                try await wait(for: other, tables, control)
            case .changed:
                tables.rollBack(to: mark)
                if work.definesAnew != nil {
                    work.definesAnew = .now
                    throw LeibrixError(.serializationFailure, "what the statement was made of has changed", hint: "Run it again.")
                }
            }
            try control.check()
            tables.beginStatement()
        }
    }

    /// Waits for another transaction's end. Cancel requests, statement_timeout and lock_timeout end the wait.
    package func wait(for other: TransactionID, _ tables: TableTransaction, _ control: StatementControl)
        async throws(LeibrixError)
    {
        let (engine, id): (TableEngine, TransactionID) = (try requireTables(), tables.id)
        guard control.wait({ engine.cancelWait(of: id, LeibrixError(.cancelled, "canceling statement due to user request")) }) else {
            return try control.check()
        }
        defer { _ = control.wait(nil) }
        let timeoutMS = settings.integer("lock_timeout")
        do throws(LeibrixError) {
            try await server.tenants.withoutPlaces(of: usage, control) { () async throws(LeibrixError) in
                try await engine.wait(for: other, by: tables, timeoutMS: timeoutMS > 0 ? timeoutMS : nil)
            }
        } catch {
            throw control.translated(error)
        }
    }

    /// Runs a statement of the session's own with its record, its timeout and the way to cancel it.
    func recorded<T: Sendable>(
        _ parsed: ParsedQuery, route: String, shown: String? = nil, _ body: (StatementControl) async throws(LeibrixError) -> T
    ) async throws(LeibrixError) -> T {
        let record = begin(parsed, shown: shown)
        record.update { $0.route = route }
        let control = StatementControl()
        let finish = ending(record, arm(control), control)
        expose(control)
        do throws(LeibrixError) {
            try control.check()
            let value = try await body(control)
            finish(SQLExecution.End(rows: 0, bytes: 0, error: nil, isPartial: false))
            return value
        } catch {
            let error = context.planner.explained(error)
            finish(SQLExecution.End(rows: 0, bytes: 0, error: error, isPartial: true))
            throw error
        }
    }

    /// Starts a query of the server's own, at the transaction's snapshot. The caller reads it to its end, or releases it.
    func startRows(
        of plan: EnginePlan, _ parameters: [Value], _ control: StatementControl, exempt: [TableID]
    ) async throws(LeibrixError) -> Engine.Started {
        try await context.awaitCurrentDatasets(plan)
        try context.privileges.requireReadable(plan, except: exempt)
        context.privileges.noteReads(plan, try tableTransaction())
        let resolved = try resolve(plan.rewritten.references, parameters)
        var request = EngineRequest(
            text: plan.text { resolved[$0] ?? "NULL" }, profile: context.profile(for: plan.scope),
            parameters: bound(plan, parameters),
            expected: plan.description.columns, scanToken: try tableTransaction().scanToken, requireReadable: context.privileges.lateCheck(plan, except: exempt))
        if case let inputs = routerInputs(plan), plan.routedFacts(inputs) != nil {
            request.routed = RoutedQuery(inputs, cache: server.results, accelerator: server.datasets?.accelerator)
        }
        let places: [ConcurrencyLimit] = try await takePlaces(control, ofRolesOnly: true)
        defer { leave(places) }
        let started: Engine.Started
        do throws(LeibrixError) {
            started = try await QueryResumer(session: self).run(control) { () async throws(LeibrixError) in
                try await start(request, control)
            }
        } catch {
            throw error.inAssignment()
        }
        lastExecutor = started.stream.executorNumber
        noteForStatement(warnings(plan))
        return started
    }

    /// All rows of such a query.
    package func rows(
        of plan: EnginePlan, _ parameters: [Value], _ control: StatementControl, exempt: [TableID] = []
    ) async throws(LeibrixError) -> [Batch] {
        let started = try await startRows(of: plan, parameters, control, exempt: exempt)
        guard !started.isFinished else { return started.batches }
        let stream = started.stream
        let first = started.batches
        let fetchAll: @Sendable () throws(LeibrixError) -> [Batch] = { () throws(LeibrixError) in
            var batches = first
            var bytes = batches.reduce(0) { $0 + $1.compactBytes }
            while true {
                let group = try stream.fetchGroup(control)
                batches += group.batches
                bytes += group.batches.reduce(0) { $0 + $1.compactBytes }
                guard bytes <= SessionLimits.changeBytesMax else {
                    throw LeibrixError(
                        .limitExceeded, "a statement changes more than \(SessionLimits.changeBytesMax) bytes", hint: "Change the rows in several statements.")
                }
                if group.isFinished { return batches }
            }
        }
        do throws(LeibrixError) { return try await context.takeTurn(control, fetchAll) } catch {
            await server.engine.admission.complete { stream.release() }
            throw error
        }
    }
}
