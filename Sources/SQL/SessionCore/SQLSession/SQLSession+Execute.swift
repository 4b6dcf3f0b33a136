public import Base
internal import Caching
internal import Catalog
public import Columnar
internal import ControlStore
internal import DuckDBKit
internal import Platform
internal import PostgresInput
internal import SQLSyntax
internal import TableEngine

extension SQLSession {
    public func execute(_ statement: PreparedStatement, parameters: [Value]) throws(LeibrixError) -> Step<SQLExecution> {
        try execute(statement, parameters: parameters, replanning: nil)
    }

    /// Done at once: what never waits, and what waits for other transactions only, as long as none is in the way.
    public func execute(
        _ statement: PreparedStatement, parameters: [Value], replanning: Replanning?
    ) throws(LeibrixError) -> Step<SQLExecution> {
        let isOfClient: Bool = nesting.depth == 0 && staleReads.enclosingStatements == 0
        if isOfClient { staleReads.beginStatement() }
        let counted: SessionUsage.Statement? = isOfClient ? usage.begin(statement.kind, application: application) : nil
        let first: Step<SQLExecution>
        do throws(LeibrixError) {
            if let error = counted?.refusal { throw error }
            // Its connection may read a statement before it learns that the session and its rights have ended.
            if login.isAdministrator, isTerminated { throw StatementControl.Stop.cancelled.error }
            first = try attempt(statement, parameters)
        } catch  where error.isRightsChange || server.defaults.isWritePause(error) {
            first = .goesOn { () async throws(LeibrixError) in throw error }
        } catch {
            auditIfDenied(error, statement.text.sql)
            failed()
            countFailure(counted, of: statement.text.sql, error)
            throw error
        }
        if case .done = first {
            if let counted { usage.endInPlace(counted) }
            return first
        }
        status.withLock { $0.isBusy = true }
        return .goesOn { [self] () async throws(LeibrixError) in
            try await guarded(statement.text.sql) { () async throws(LeibrixError) in
                var runner = StatementRunner(self, statement, parameters, replanning)
                let execution: SQLExecution
                do throws(LeibrixError) { execution = try await runner.run(first) } catch {
                    countFailure(counted, of: statement.text.sql, error)
                    throw error
                }
                if let counted {
                    usage.isRunning = false
                    execution.whenEnded { [usage] in usage.end(counted, error: $0) }
                }
                if isOfClient {
                    execution.add(notices: context.wanted(execution.takeNotices() + takeFunctionNotices()))
                }
                return execution
            }
        }
    }

    /// One attempt at a statement.
    func attempt(_ statement: PreparedStatement, _ parameters: [Value]) throws(LeibrixError) -> Step<SQLExecution> {
        ProcessActivity.note()
        try requireValues(statement, parameters)
        guard rights.renew(for: self) else {
            return .goesOn { [self] () async throws(LeibrixError) in
                try await rights.awaitRenewal(for: self)
                return try await attempt(statement, parameters).finished()
            }
        }
        // What others have committed meanwhile may be a new view in the place of the one that a change goes through.
        tables?.renewDefinitions()
        if let replica {
            return .goesOn { [self] () async throws(LeibrixError) in
                try await replica.run(statement, parameters, in: self)
            }
        }
        guard let plan = try validPlan(statement) else {
            return .goesOn { [self] () async throws(LeibrixError) in
                try await run(try await renewedPlan(statement), parameters)
            }
        }
        let (inner, values, lifted): (StatementPlan, [Value], LiftedStatement?) = plan.unwrapped(parameters)
        switch inner {
        case .point(let point): return try step(point, values, shown: lifted?.original)
        case .local(let parsed):
            guard case .transaction(.begin(let modes, let isStart)) = parsed.statement else { break }
            try refuseInFailedBlock(parsed.statement)
            return .done(try begin(modes, tag: isStart ? "START TRANSACTION" : "BEGIN"))
        case .engine(let query) where query.isPlain && query.description.datasetFacts?.readsOnlyDatasets == true:
            // Looking for its cached result changes nothing that a restart would have to undo, and never waits.
            guard server.configuration.cluster == nil, server.datasets?.resumingDatasets.isEmpty != false else { break }
            if case .cursor = query.parsed.statement { break }
            plannedNanos = statement.takePlanningNanos()
            try enterTransaction(query.parsed)
            return try beginQuery(query, values, tag: .rows(query.tag), isInner: false, isCursor: false, lifted)
        default: break
        }
        plannedNanos = statement.takePlanningNanos()
        return .goesOn { [self] () async throws(LeibrixError) in try await run(plan, parameters) }
    }

    private func step(_ point: PointStatement, _ parameters: [Value], shown: String?) throws(LeibrixError) -> Step<SQLExecution> {
        try enterTransaction(point.parsed)
        let tried = try attempt(point, parameters, shown: shown)
        if case .answered(let execution) = tried { return .done(execution) }
        return .goesOn { [self] () async throws(LeibrixError) in
            if case .declined = tried { return try await self.point(point, parameters, shown: shown) }
            return try await goOn(from: tried, point, parameters, shown)
        }
    }

    private func requireValues(_ statement: PreparedStatement, _ parameters: [Value]) throws(LeibrixError) {
        guard parameters.count == statement.parameterTypes.count else {
            throw LeibrixError(
                .protocolViolation,
                "the statement has \(statement.parameterTypes.count) parameters but \(parameters.count) values were bound",
                hint: "Bind one value a parameter.")
        }
    }

    func run(_ plan: StatementPlan, _ parameters: [Value]) async throws(LeibrixError) -> SQLExecution {
        let (plan, parameters, lifted): (StatementPlan, [Value], LiftedStatement?) = plan.unwrapped(parameters)
        switch plan {
        case .empty, .lifted: return SQLExecution(tag: .fixed(""))
        case .local(let parsed):
            try refuseInFailedBlock(parsed.statement)
            return try await performAudited(parsed)
        case .engine(let plan):
            try enterTransaction(plan.parsed)
            if case .cursor(.declare(let name, _, let scroll, let hold, _)) = plan.parsed.statement {
                return try await declare(plan, parameters, name, isScroll: scroll, isHold: hold)
            }
            return try await query(plan, parameters, tag: .rows(plan.tag), lifted: lifted)
        case .point(let statement):
            try enterTransaction(statement.parsed)
            return try await point(statement, parameters, shown: lifted?.original)
        case .gathered(let plan, let lists): return try await run(plan, lists.values(parameters))
        case .family(let plan):
            try enterTransaction(plan.parsed)
            defer { staleReads.noteEnd(of: plan.parsed.statement) }
            return try await plan.run(self, parameters)
        case .named(let statement, let arguments):
            return try await runNamed(statement, arguments)
        }
    }

    /// Every statement but transaction control begins an implicit transaction when there is none.
    func enterTransaction(_ parsed: ParsedQuery) throws(LeibrixError) {
        try refuseInFailedBlock(parsed.statement)
        if transaction.enter() { settings.beginTransaction() }
    }

    private func runNamed(_ statement: PreparedStatement, _ arguments: [EnginePlan]) async throws(LeibrixError) -> SQLExecution {
        var values: [Value] = []
        for argument in arguments {
            let execution = try await query(argument, [], tag: .rows("SELECT"), isInner: true)
            guard let batch = try await execution.next() else {
                throw LeibrixError(.internal, "an argument of EXECUTE has no value")
            }
            values.append(batch.value(row: 0, column: 0))
            await execution.close().finished()
        }
        return try await run(try await renewedPlan(statement), values)
    }

    /// Runs a query: from the cache of exact results, or in one hop to the engine.
    package func query(
        _ plan: EnginePlan, _ parameters: [Value], tag: SQLExecution.Tag, isInner: Bool = false, isCursor: Bool = false,
        lifted: LiftedStatement? = nil
    ) async throws(LeibrixError) -> SQLExecution {
        try await context.awaitCurrentDatasets(plan)
        let execution: SQLExecution =
            try await beginQuery(plan, parameters, tag: tag, isInner: isInner, isCursor: isCursor, lifted).finished()
        // The client gets the execution of the statement around it.
        if isInner || isCursor { noteForStatement(execution.takeNotices()) }
        return execution
    }

    /// A result that is cached under the query's text is returned at once.
    private func beginQuery(
        _ plan: EnginePlan, _ parameters: [Value], tag: SQLExecution.Tag, isInner: Bool, isCursor: Bool,
        _ lifted: LiftedStatement?
    ) throws(LeibrixError) -> Step<SQLExecution> {
        let staleness = isInner || isCursor ? nil : staleness(of: plan.parsed, plan)
        let token = try beginReading(plan)
        let resolved = try resolve(plan.rewritten.references, parameters)
        let text = plan.text { resolved[$0] ?? "NULL" }
        let record = isInner ? nil : begin(plan.parsed, shown: lifted?.original)
        let routed = routed(plan, text, parameters) { ($0.waitsForWholeResult, $0.staleness) = (!isCursor, staleness) }
        routed.findByText()
        if case .serve(let result) = routed.nextStep, plan.columns.areAlike(result.columns) {
            record?.note(routed)
            if routed.claimRefresh() {
                let request = request(plan, text, parameters, 0, routed)
                server.engine.refresh(routed, request, of: plan, timeoutMS: timeoutMS, tables: server.tables)
            }
            server.results.count(isHit: true)
            return .done(
                SQLExecution(
                    columns: plan.columns, batches: result.batches, tag: tag, notices: warnings(plan),
                    onEnd: ending(record)))
        }
        return .goesOn { [self] () async throws(LeibrixError) in
            defer { if routed.caching != nil { server.results.count(isHit: routed.cached != nil) } }
            findShape(of: routed, plan, parameters)
            var request: EngineRequest = self.request(plan, text, parameters, token, routed)
            if server.configuration.checksKeptPlans {
                request.isTable = { [tables] in tables?.hasTable(schema: $0.schema, engineName: $0.name) == true }
            }
            do throws(LeibrixError) {
                return try await runUncached(plan, request, routed, record, tag: tag, isCursor: isCursor)
            } catch { throw lifted?.located(error, in: plan.parsed.sql) ?? error }
        }
    }

    /// `record` is nil for a query inside another statement.
    private func runUncached(
        _ plan: EnginePlan, _ request: EngineRequest, _ routed: RoutedQuery, _ record: QueryRecord?,
        tag: SQLExecution.Tag, isCursor: Bool
    ) async throws(LeibrixError) -> SQLExecution {
        let lane: Admission.Lane = context.lane(isMonitoring: plan.description.isMonitoring && !isCursor)
        let measuresCPU: Bool = request.routed != nil || record != nil && routed.inputs.readsRelations
        let control = StatementControl(isLong: plan.isLong, measuresCPU: measuresCPU, lane: lane)
        let deadline = arm(control)
        let finish: @Sendable (SQLExecution.End) -> Void = { [end = ending(record, deadline, control)] in
            if !$0.isPartial { record?.note(routed) }
            end($0)
        }
        do throws(LeibrixError) {
            defer { record?.note(routed) }
            let first = try await joinEqualQuery(routed, control)
            defer { if let first { server.results.running.end(first, with: ()) } }
            if case .serve(let result) = routed.nextStep {
                // Another session may have cached the same text after the relation got other columns.
                try plan.columns.requireAlike(result.columns)
                return SQLExecution(
                    columns: plan.columns, batches: result.batches, tag: tag, notices: warnings(plan), onEnd: finish)
            }
            let places: [ConcurrencyLimit] = try await takePlaces(control)
            defer { leave(places) }
            // What a view has asked of this session is no answer for others.
            var hasAsked = false
            let resumer = QueryResumer(session: self, hasSnapshot: needsSnapshot(plan))
            let started = try await resumer.run(control) { () async throws(LeibrixError) in
                defer { hasAsked = calls.withLock { $0.isUsed } }
                return try await startOnRoute(plan, request, control, routed) { record?.note(routed) }
            }
            if !started.isOfSource { lastExecutor = started.stream.executorNumber }
            // A cursor's time is that of each FETCH, not of its life.
            if isCursor { deadline.map(server.deadlines.disarm) }
            let notices = takeFunctionNotices() + (routed.notice.map { [$0] } ?? []) + warnings(plan)
            let (isHit, isGeneric): (Bool, Bool) = (started.stream.isPlanHit, started.stream.hasGenericPlan)
            record?.update { ($0.isPlanCached, $0.hasGenericPlan) = (isHit, isGeneric) }
            if started.isFinished, !started.isOfSource, !hasAsked { routed.store(plan.columns, started.batches) }
            let isPortal: Bool = transaction.isBlock && record != nil && !isCursor && nesting.depth == 0
            let willRead: (@Sendable () -> Void)? = isPortal ? openPortal(control, deadline: deadline) : nil
            let execution = SQLExecution(
                columns: plan.columns, started, tag: tag, engine: server.engine, control: control,
                rowsMax: context.resultRowsLimit(isCursor: isCursor),
                notices: notices, willRead: willRead, onEnd: finish)
            if !started.isFinished { work.openQueries.add(execution) }
            if held != nil && !started.isFinished { openOnHeld = execution }
            return execution
        } catch {
            let error = context.planner.explained(error)
            finish(SQLExecution.End(rows: 0, bytes: 0, error: error, isPartial: true))
            throw error
        }
    }

    private func needsSnapshot(_ plan: EnginePlan) -> Bool {
        let usesSequences = plan.rewritten.references.contains { if case .sequence = $0 { true } else { false } }
        // A table that is newer than the transaction's catalog was not recognized as one.
        if tables?.keepsOlderCatalog == true, plan.description.datasetFacts?.readsOnlyDatasets != true { return true }
        return (plan.description.readsTables || usesSequences || pinsTails) && server.tables != nil
    }

    /// A new snapshot of the tables for a query that names some, and the right to read them.
    func beginReading(_ plan: EnginePlan) throws(LeibrixError) -> UInt64 {
        try context.privileges.requireReadable(plan)
        guard needsSnapshot(plan) else {
            // What describes definitions shows a transaction its own.
            return work.definitions == 0 ? 0 : try tableTransaction().scanToken
        }
        let tables = try tableTransaction()
        tables.beginStatement()
        context.privileges.noteReads(plan, tables)
        return tables.scanToken
    }

    func start(_ request: EngineRequest, _ control: StatementControl) async throws(LeibrixError) -> Engine.Started {
        if transaction.holdsSnapshot, held == nil { held = HeldExecutor() }
        transaction.hasRead = true
        if let open = openOnHeld {
            // One query at a time on a connection: what an open cursor has left goes to memory.
            try await materialize(open)
            openOnHeld = nil
        }
        expose(control)
        var request = request
        request.momentMicros = transaction.moment(server.clock.wallMicros())
        (request.session, request.replay) = (cancelKey.processID, calls.withLock { $0.replay })
        request.calls = RunningCalls(session: self)
        return try await server.engine.start(
            request, held: transaction.holdsSnapshot ? held : nil, preferring: lastExecutor, control)
    }

    /// By the engine's numbers.
    func bound(_ plan: EnginePlan, _ parameters: [Value]) -> [Int: (value: Value, type: DataType)] {
        var bound: [Int: (value: Value, type: DataType)] = [:]
        for number in plan.rewritten.parameters where number <= parameters.count {
            let type = plan.description.bindTypes[number] ?? plan.description.parameterTypes[number - 1]
            bound[plan.rewritten.engineNumber(number)] = Self.unrounded(parameters[number - 1], type)
        }
        return bound
    }

    /// A client's numeric is held as a text, which the engine would round to the decimal beside it before it compares.
    private static func unrounded(_ value: Value, _ type: DataType) -> (value: Value, type: DataType) {
        guard case .decimal = type, case .string(let text) = value else { return (value, type) }
        if let decimal = try? DecimalInput.value(text) { return (decimal, type) }
        return (try? NumericInput.text(text)).map { (.string($0), .numeric) } ?? (value, type)
    }

    func limitCPU(of control: StatementControl) {
        control.charge(to: usage.meter, scans: usage.scans)
        if let limit = usage.quotas.cpuTimeMSMax { control.limitCPU(milliseconds: limit) }
    }

    /// Arms statement_timeout.
    package func arm(_ control: StatementControl, waitsForLoad: Bool = false) -> UInt64? {
        limitCPU(of: control)
        // The tenant's limit is meant for queries: a load may take much longer.
        let milliseconds = waitsForLoad ? derived.statementTimeoutMS : timeoutMS
        guard milliseconds > 0 else { return nil }
        return server.deadlines.arm(milliseconds: milliseconds) { control.stop(.timeout(milliseconds: milliseconds)) }
    }

    /// The session's statement_timeout, or its tenant's or a role's if that is shorter.
    var timeoutMS: Int { usage.quotas.timeoutMS(own: derived.statementTimeoutMS) }

    /// Waits for a place within each limit of concurrency. The caller passes the result to `leave`.
    package func takePlaces(_ control: StatementControl, ofRolesOnly: Bool = false) async throws(LeibrixError)
        -> [ConcurrencyLimit]
    {
        guard usage.quotas.limitsConcurrency, usage.places.isEmpty, control.lane != .reserve else { return [] }
        let limits: [ConcurrencyLimit] = usage.quotas.concurrency.filter { !ofRolesOnly || $0.kind == .role }
        expose(control)
        try await server.tenants.enter(limits, queueMax: server.configuration.queueMax, control)
        usage.places = limits
        return limits
    }

    package func leave(_ places: [ConcurrencyLimit]) {
        guard !places.isEmpty else { return }
        server.tenants.leave(exchange(&usage.places, with: []))
    }

    /// Runs `body` with a control that cancel requests and statement_timeout reach.
    package func tracked<T: Sendable>(
        waitsForLoad: Bool = false, lane: Admission.Lane = .statements,
        _ body: (StatementControl) async throws(LeibrixError) -> T
    ) async throws(LeibrixError) -> T {
        let control = StatementControl(measuresCPU: planning != nil, lane: lane)
        planning?.pause()
        defer { planning?.resume(addingNanos: control.cpuNanos ?? 0) }
        let deadline = arm(control, waitsForLoad: waitsForLoad)
        // A plan may be made in the middle of a statement: whoever ends the session's work means that afterwards.
        let outer = expose(control)
        defer {
            deadline.map(server.deadlines.disarm)
            status.withLock { $0.control = outer }
        }
        let value = try await body(control)
        // A cancel request that came too late for this is for what follows.
        if control.isCancelled { if let outer { outer.stop(.cancelled) } else { status.withLock { $0.isCancelPending = true } } }
        return value
    }
}

extension StatementPlan {
    /// The plan that runs, and its parameters.
    fileprivate func unwrapped(_ parameters: [Value]) -> (StatementPlan, [Value], LiftedStatement?) {
        if case .lifted(let inner, let own) = self {
            (inner, own.parameters(parameters), own)
        } else {
            (self, parameters, nil)
        }
    }
}
