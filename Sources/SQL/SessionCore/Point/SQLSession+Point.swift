// Running point statements. Reads run where they are called and never wait; writes wait for other transactions only. Both
// leave the commit to the transaction around them.
internal import Base
internal import Catalog
package import Columnar
internal import ControlStore
internal import Platform
internal import PostgresInput
package import SQLPlanning
internal import SQLSyntax
internal import TableEngine

/// What came of running a point statement without waiting. In all cases but the first nothing is changed.
enum PointAttempt {
    case answered(SQLExecution)
    /// It was not begun.
    case declined
    /// More rows than an index should fetch, or larger values than are computed here.
    case tooManyRows
    /// Another transaction is in the way; nil: it changed the rows.
    case blocked(by: TransactionID?)
}

extension SQLSession {
    /// `shown` is the client's text where the statement's own has its constants lifted.
    func point(_ statement: PointStatement, _ parameters: [Value], shown: String? = nil) async throws(LeibrixError) -> SQLExecution {
        if statement.version != planVersion { return try await pointAnew(statement, parameters) }
        if case .select = statement.plan, usage.quotas.limitsConcurrency { try await passGate() }
        return try await goOn(from: try attempt(statement, parameters, shown: shown, isAdmitted: true), statement, parameters, shown)
    }

    func goOn(
        from attempt: PointAttempt, _ statement: PointStatement, _ parameters: [Value], _ shown: String?
    ) async throws(LeibrixError) -> SQLExecution {
        if case .answered(let execution) = attempt { return execution }
        guard case .blocked(let other) = attempt, let scalars = statement.scalars(parameters) else {
            return try await general(statement, parameters)
        }
        let context = ScalarContext(parameters: scalars, nowMicros: transaction.moment(server.clock.wallMicros()))
        return try await pointWrite(statement, context, parameters, shown, after: other)
    }

    /// Runs a point statement where it is called.
    func attempt(
        _ statement: PointStatement, _ parameters: [Value], shown: String? = nil, isAdmitted: Bool = false
    ) throws(LeibrixError) -> PointAttempt {
        guard statement.version == planVersion, !statement.usesLocalTime || derived.isUTC, !statement.readsAllRows || readsFewRows else { return .declined }
        // A block with a snapshot takes it with its first query, whatever that is.
        if statement.tables.isEmpty ? transaction.holdsSnapshot : derived.profile.isReference { return .declined }
        if !user.isAdministrator {
            try context.privileges.requirePrivileges(statement)
            if statement.tables.contains(where: { self.context.rowRules(on: $0.id) != nil }) { return .declined }
        }
        if statement.needsCollation(server.collations) { return .declined }
        if statement.hasFixedLengths, parameters.contains(where: \.endsWithBlank) { return .declined }
        guard let scalars = statement.scalars(parameters) else { return .declined }
        let start = PointStart(micros: server.clock.wallMicros(), nanos: server.clock.monotonicNanos())
        var context = ScalarContext(parameters: scalars, nowMicros: transaction.moment(start.micros))
        context.declinesLargeTexts = true
        guard case .select(let plan) = statement.plan else { return try attemptWrite(statement, context, start, shown) }
        let quotas: SessionQuotas = usage.quotas
        guard isAdmitted || !quotas.limitsConcurrency else { return .declined }
        let tables = try tablesForStatement()
        // The snapshot may have brought newer definitions.
        guard statement.version == planVersion else { return .declined }
        transaction.hasRead = true
        var run = PointRun(tables, context)
        do throws(LeibrixError) {
            let found: Batch?
            if let view = nesting.callerView {
                found = try view.lookingUp { () throws(LeibrixError) in try run.select(plan, statement.layout) }
            } else {
                found = try run.select(plan, statement.layout)
            }
            guard let batch = found, batch.rowCount <= quotas.resultRowsMax else { return .tooManyRows }
            note(statement, shown, start, rows: batch.rowCount, bytes: batch.compactBytes)
            return .answered(
                SQLExecution(
                    columns: statement.columns, batches: [batch], tag: .rows("SELECT"), notices: warnings(statement)))
        } catch {
            if error.code == .limitExceeded { return .tooManyRows }
            note(statement, shown, start, rows: 0, bytes: 0, error: error)
            throw error
        }
    }

    private func attemptWrite(
        _ statement: PointStatement, _ context: ScalarContext, _ start: PointStart, _ shown: String?
    ) throws(LeibrixError) -> PointAttempt {
        guard case .change(let general) = statement.general, !isStopping else { return .declined }
        if case .insert(let plan) = statement.plan, plan.hasForeignKeys,
            self.context.settings.value("session_replication_role") == "replica"
        {
            return .declined
        }
        if isReadOnly { try refuseReadOnly(general.statement.command) }
        let tables = try tablesForStatement()
        transaction.hasRead = true
        let mark = tables.mark()
        let attempt: Attempt<PointChange>
        do throws(LeibrixError) {
            attempt = try self.context.limitResult(of: try statement.change(tables, context), rows: \.returnedRows)
        } catch {
            tables.rollBack(to: mark)
            if error.code == .limitExceeded { return .tooManyRows }
            let error = self.context.planner.explained(error)
            note(statement, shown, start, rows: 0, bytes: 0, error: error)
            throw error
        }
        switch attempt {
        case .done(let change) where !change.isTooMany:
            note(statement, shown, start, rows: 0, bytes: 0)
            return .answered(pointAnswer(statement, general, change))
        case .done: return .tooManyRows
        case .blocked(let other):
            tables.rollBack(to: mark)
            return .blocked(by: other)
        case .changed:
            tables.rollBack(to: mark)
            return .blocked(by: nil)
        }
    }

    private func pointAnswer(_ statement: PointStatement, _ general: GeneralChange, _ change: PointChange)
        -> SQLExecution
    {
        let tag = change.rows == 1 ? statement.tagOfOneRow : PointStatement.tag(general, rows: change.rows)
        return SQLExecution(columns: statement.columns, batches: change.returned.map { [$0] } ?? [], tag: .fixed(tag))
    }

    /// Somebody has asked to end what the session runs.
    private var isStopping: Bool { status.withLock { $0.isCancelPending || $0.isAbandoned } }

    /// Waits for a place within the limits of concurrency. It is given back at once: what follows is short and never waits.
    private func passGate() async throws(LeibrixError) {
        try await tracked { (control) async throws(LeibrixError) in
            leave(try await takePlaces(control))
            try control.check()
        }
    }

    /// The definitions have changed since the statement began.
    private func pointAnew(_ statement: PointStatement, _ parameters: [Value]) async throws(LeibrixError) -> SQLExecution {
        let version = planVersion
        let prepared = try await plan(statement.parsed, statement.text, statement.clientTypes)
        guard let plan = prepared.sessionPlan, planVersion == version else { return try await general(statement, parameters) }
        try statement.columns.requireAlike(prepared.columns)
        return try await run(plan, parameters)
    }

    private func general(_ statement: PointStatement, _ parameters: [Value]) async throws(LeibrixError) -> SQLExecution {
        switch statement.general {
        case .query(let plan?): try await query(plan, parameters, tag: .rows(plan.tag))
        case .query(nil): try await query(try await lateQuery(statement), parameters, tag: .rows("SELECT"))
        case .change(let change): try await run(change.plan, parameters)
        }
    }

    private func lateQuery(_ statement: PointStatement) async throws(LeibrixError) -> EnginePlan {
        let profile = derived.profile
        if let known = statement.lateQuery.withLock({ $0 }), known.profile == profile { return known.plan }
        let plan = try await context.planner.enginePlan(statement.parsed, statement.clientTypes, tag: "SELECT")
        try statement.columns.requireAlike(plan.columns)
        if statement.version == planVersion { statement.lateQuery.withLock { $0 = (profile, plan) } }
        return plan
    }

    /// Whether a small table is read without the engine. Only the engine counts rows against a tenant's max_scan_rows.
    var readsFewRows: Bool { derived.scansRows && profile.scanRowsMax ?? .max >= PointRun.versionsMax }

    /// A change with others in its way: `other` is waited for first.
    private func pointWrite(
        _ statement: PointStatement, _ context: ScalarContext, _ parameters: [Value], _ shown: String?, after other: TransactionID?
    ) async throws(LeibrixError) -> SQLExecution {
        guard case .change(let general) = statement.general else { throw LeibrixError(.internal, "a change was planned as a query") }
        let change = try await recorded(statement.parsed, route: "point", shown: shown) { (control) async throws(LeibrixError) -> PointChange in
            try await atomically(control, after: other) { (tables) async throws(LeibrixError) -> Attempt<PointChange> in
                // Whom it has waited for may have altered the table: then it is planned again.
                guard statement.version == planVersion else { return .done(PointChange(isTooMany: true)) }
                return try self.context.limitResult(of: try statement.change(tables, context), rows: \.returnedRows)
            }
        }
        if change.isTooMany { return try await self.general(statement, parameters) }
        return pointAnswer(statement, general, change)
    }
}

extension PointStatement {
    /// One attempt at a change.
    func change(_ tables: TableTransaction, _ context: ScalarContext) throws(LeibrixError) -> Attempt<PointChange> {
        var run = PointRun(tables, context)
        switch plan {
        case .update(let plan): return try run.update(plan, layout)
        case .delete(let plan): return try run.delete(plan, layout)
        case .insert(let plan): return try run.insert(plan, layout)
        case .select: throw LeibrixError(.internal, "a query was run as a change")
        }
    }

    /// The parameters, decimals in the scale of their planned type. nil when one has digits behind that scale, or another type was
    /// planned: the engine plans for what it is given.
    package func scalars(_ parameters: [Value]) -> [Scalar]? {
        var scalars: [Scalar] = []
        scalars.reserveCapacity(parameters.count)
        for (value, type) in zip(parameters, parameterTypes) {
            if case .alias = type, type == .numeric, !value.isNull {
                guard let given = value.numericText, let text = try? NumericInput.text(given) else { return nil }
                scalars.append(.string(text))
                continue
            }
            guard case .decimal(let digits, _, let scale) = value else {
                scalars.append(Scalar(value))
                continue
            }
            guard case .decimal(let width, let wanted) = type.base, scale <= wanted else { return nil }
            let (scaled, overflow) = (scale..<wanted).reduce((digits, false)) { result, _ in
                let (next, overflow) = result.0.multipliedReportingOverflow(by: 10)
                return (next, overflow || result.1)
            }
            guard !overflow, scaled.magnitude < (0..<width).reduce(UInt128(1), { power, _ in power * 10 }) else { return nil }
            scalars.append(.wide(scaled))
        }
        return scalars.count == parameters.count ? scalars : nil
    }
}
