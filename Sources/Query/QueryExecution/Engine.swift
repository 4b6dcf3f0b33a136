// The way of a statement through the engine: one hop to a thread, where an executor is taken, brought to the session's
// settings, the plan found or made, the parameters bound, the query started and its first batches fetched. A result that
// ends there costs nothing more; a larger one keeps its executor and is fetched in further hops. A query that
// fails before its first rows runs again within that first hop, as `QueryRetries` says.
package import Acceleration
package import Base
package import Caching
package import Columnar
internal import Doorway
package import DuckDBKit
internal import Platform
internal import QueryChecks
package import QueryRouter
internal import Scheduling
package import StoredSubqueries
internal import Synchronization

package final class Engine: Sendable {
    package let executors: ExecutorPool
    package let admission: Admission
    package let memoryQueue: MemoryQueue
    package let planHits: Counter
    package let planMisses: Counter
    private let genericRuns: Counter
    private let genericPlans: Counter
    package let replans: Counter
    package let background: BackgroundAccount
    package let ledger: MemoryLedger
    let scheduled: ScheduledEngine
    package let reruns: Reruns
    /// nil where none are stored.
    package let subqueries: SubqueryStore?
    /// nil where plans are not chosen by their cost.
    private let learner: Learner?
    /// nil without an accelerator.
    let relearning: (learner: Learner, database: Database)?
    private let results: ResultCache
    private let database: Database

    package init(
        database: Database, limits: (running: Int, queued: Int, executors: Int), results: ResultCache,
        accelerator: Accelerator?, storesSubqueries: Bool, reruns options: Reruns.Options,
        background: BackgroundAccount, _ metrics: MetricsRegistry
    ) {
        (self.results, self.database) = (results, database)
        let binds = metrics.counter("leibrix_binds_total", "Statements that DuckDB has bound on executors.")
        let optimizerRuns: Counter = metrics.counter(
            "leibrix_optimizer_runs_total", "Plans that DuckDB's optimizer has worked on, on executors.")
        let queueFull: LeibrixError = LeibrixError(
            .queueFull, "\(limits.queued) statements are waiting already",
            hint: "Try again later, or raise max_queued_statements.")
        // A statement waits for a thread, but fails without an executor.
        let runningMax: Int = min(limits.running, limits.executors)
        let admission: Admission = Admission(
            name: "engine", priority: .queries, runningMax: runningMax, queueMax: limits.queued, queueFull: queueFull)
        self.admission = admission
        (self.background, ledger) = (background, MemoryLedger(tenant: background.tenant))
        let runner: BackgroundRunner = BackgroundRunner(
            background.scheduler, database: database, tenant: background.tenant)
        let reruns = Reruns(runner, results: results, ledger: ledger, options, metrics)
        let subqueries = (storesSubqueries ? accelerator : nil).map { accelerator in
            SubqueryStore(
                database: database, accelerator: accelerator, runner: runner,
                mayHoldEpochs: options.hasRoomForRetiredEpochs
            ) {
                reruns.forgetCosts(ofShapes: $0)
            }
        }
        (self.reruns, self.subqueries) = (reruns, subqueries)
        let aggregates =
            accelerator?.makeAdmission(stored: subqueries?.stored, tenant: background.tenant)
            ?? AggregateAdmission { _ in "this server has no accelerator" }
        let anyLearner: Learner? = accelerator.map {
            Learner(reruns: reruns, accelerator: $0, aggregates: aggregates, subqueries: subqueries, metrics)
        }
        (learner, relearning) = (options.choosesPlans ? anyLearner : nil, anyLearner.map { ($0, database) })
        executors = ExecutorPool(
            database: database, executorsMax: limits.executors, keptMax: limits.running, admission: aggregates,
            defersJoinIndexes: learner != nil, binds: binds, optimizerRuns: optimizerRuns)
        memoryQueue = MemoryQueue(metrics) { [executors] in
            let (counts, memory) = (executors.counts, database.memoryUse)
            return MemoryQueue.Load(
                isIdle: admission.counts.running == 0 && counts.idle == counts.made, usedBytes: memory.usedBytes,
                limitBytes: memory.limitBytes)
        }
        planHits = metrics.counter("leibrix_plan_cache_hits_total", "Statements whose plan an executor had.")
        replans = metrics.counter(
            "leibrix_replans_total", "Statements planned again because a relation was published while they began.")
        planMisses = metrics.counter("leibrix_plan_cache_misses_total", "Statements that an executor had to plan.")
        genericRuns = metrics.counter(
            "leibrix_generic_plan_runs_total", "Statements that a generic plan has answered, without any planning.")
        genericPlans = metrics.counter("leibrix_generic_plans_total", "Attempts to make a generic plan.")
        scheduled = ScheduledEngine(background, admission: admission, ledger: ledger, executors: executors)
        ledger.register(JoinCaches(monitor: background.monitor))
        ledger.register(SharedPartCaches(monitor: background.monitor))
        if let subqueries { ledger.register(subqueries) }
        if let accelerator { ledger.register(DerivedData(accelerator, tenant: background.tenant)) }
        ledger.register(PlanCaches(executors: executors))
        ledger.register(self.results)
        background.scheduler.attach(scheduled)
    }

    package struct Started: Sendable {
        package let stream: EngineStream
        package let batches: [Batch]
        package let isFinished: Bool
        package let isOfSource: Bool

        package init(stream: EngineStream, batches: [Batch], isFinished: Bool, isOfSource: Bool = false) {
            (self.stream, self.batches, self.isFinished, self.isOfSource) = (stream, batches, isFinished, isOfSource)
        }
    }

    /// Starts a query and fetches its first rows. `held` is the executor of a transaction that keeps one.
    package func start(
        _ request: EngineRequest, held: HeldExecutor?, preferring number: Int?, _ control: StatementControl
    ) async throws(LeibrixError) -> Started {
        try await admission.run(control) { () throws(LeibrixError) -> Started in
            try self.startNow(request, held, number, control)
        }
    }

    /// `shape` is the hash of a statement's shape.
    package func isSlowerWithStoredSubqueries(_ shape: Int) -> Bool { subqueries?.isHarmed(shape) == true }

    package func patchReport(of facts: QueryFacts) -> [(String, String)] { subqueries?.patchReport(of: facts) ?? [] }

    func startNow(
        _ request: EngineRequest, _ held: HeldExecutor?, _ number: Int?, _ control: StatementControl
    ) throws(LeibrixError) -> Started {
        var (request, policy) = (request, QueryRetries())
        request.observed = ObservedRun(request.routed, reruns, subqueries, learner)
        request.observed?.recipes = scheduled.recipes.withLock { $0 }
        if let shape = request.routed?.shape, shape.plan == .accelerated, request.profile.accelerates,
            isSlowerWithStoredSubqueries(shape.statement.shape.hashValue)
        {
            request.profile.skipStoredSubqueries()
            request.routed?.skipsStoredSubqueries = true
        }
        if request.profile.accelerates, request.routed?.shape?.plan.followsMismatch != true {
            request.genericProfile = GenericProfile(request.profile, request.policySlots, choosesByCost: learner != nil)
        }
        if let shape = request.routed?.shape, shape.plan != .accelerated {
            request.profile.setMode(accelerates: false, isReference: shape.plan == .reference)
        }
        while true {
            do throws(LeibrixError) {
                try control.check()
                return try attempt(request, held, number, control)
            } catch {
                request.genericProfile = nil
                if request.observed?.givesUpPlainPlan(after: error) == true {
                    request.profile.accelerates = true
                    continue
                }
                let isRewritten = request.routed?.isRewritten ?? false
                var runsAgain = false
                while !runsAgain {
                    guard request.calls?.awaitAnswers != true,
                        let retry = policy.retry(after: error, isRewritten: isRewritten)
                    else { throw request.text.located(policy.reported(error)) }
                    runsAgain = prepare(&request, for: retry, after: error, holdsExecutor: held != nil)
                }
                // Side effects happen once: the next run gets the values that this one drew.
                _ = request.replay?.rewind()
                request.calls?.restart()
            }
        }
    }

    /// False if this kind of retry cannot help.
    private func prepare(
        _ request: inout EngineRequest, for retry: QueryRetries.Retry, after error: LeibrixError, holdsExecutor: Bool
    ) -> Bool {
        switch retry {
        case .replan:
            replans.add()
            request.plansAnew = true
        case .withoutAcceleration:
            request.profile.accelerates = false
            request.routed?.abandonAcceleration(after: error.sqlState)
        case .afterFreeingMemory:
            let hadRerun = reruns.runner.giveUpMemory()
            return !holdsExecutor && ledger.giveUpMemory() || hadRerun
        case .withOptions(let replan): request.replan = replan
        }
        return true
    }

    private func attempt(
        _ request: EngineRequest, _ held: HeldExecutor?, _ number: Int?, _ control: StatementControl
    ) throws(LeibrixError) -> Started {
        let stream = try open(request, held: held, preferring: number, control)
        var group = try stream.fetchGroup(control, wholeBytesMax: request.routed?.cachedBytesMax ?? 0)
        if !group.isFinished, let calls = request.calls, stream.callsSession || calls.wereMade {
            group = (try group.batches + stream.fetchRest(control, bytesMax: calls.resultBytesMax), true)
        }
        return Started(
            stream: stream, batches: request.routed?.cached?.batches ?? group.batches, isFinished: group.isFinished)
    }

    /// On a pool thread.
    private func open(
        _ request: EngineRequest, held: HeldExecutor?, preferring number: Int?, _ control: StatementControl
    ) throws(LeibrixError) -> EngineStream {
        let executor: Executor
        let (routed, observed, isRestricted) = (request.routed, request.observed, !request.profile.rowPolicies.isEmpty)
        let giveBack: @Sendable (Executor) -> Void = { [self] executor in
            observed?.leaves(executor.connection)
            executor.givesWay = false
            let scannedRows: Int = executor.connection.takeScannedRows()
            routed?.ended(scannedRows: scannedRows)
            control.note(scannedRows: scannedRows, isShown: !isRestricted)
            if exchange(&executor.hasBrokenInvariant, with: false) { dropDerivedState(of: routed?.query, executor) }
            if held == nil { executors.giveBack(executor) }
        }
        if let held {
            executor = try held.begin(self, request.profile)
        } else {
            executor = try executors.checkOut(preferring: number, request.profile, lane: control.lane)
        }
        let watch = InvariantWatch()
        do throws(LeibrixError) {
            try control.enter(executor.connection)
            defer { control.leave() }
            control.sampleMemory(executor.connection)
            defer { control.sampleMemory(executor.connection) }
            let holdsForCheck: Bool = request.isTable != nil && held == nil
            if holdsForCheck { executor.connection.holdSnapshot(true) }
            defer { if holdsForCheck { executor.connection.holdSnapshot(false) } }
            let stream: EngineStream = try execute(request, executor, control, isHeld: held != nil, giveBack)
            try watch.check()
            return stream
        } catch {
            let error: LeibrixError = watch.failure ?? control.translated(error)
            executor.hasBrokenInvariant = error.code == .brokenInvariant
            executor.settle()
            giveBack(executor)
            throw error
        }
    }

    /// After a broken invariant nobody knows which of the things that the statement has used is wrong.
    private func dropDerivedState(of facts: QueryFacts?, _ executor: Executor) {
        executor.forgetPlans()
        ledger.discard(derivedFrom: facts?.relations.map(\.ledgerName) ?? [])
        results.removeAll()
    }

    private func execute(
        _ request: EngineRequest, _ executor: Executor, _ control: StatementControl, isHeld: Bool,
        _ giveBack: @escaping @Sendable (Executor) -> Void
    ) throws(LeibrixError) -> EngineStream {
        let (damageBefore, isDryRun): (UInt64, Bool) = (MappedFile.damageCount, request.routed?.inputs.isDryRun == true)
        executor.connection.setScanToken(request.scanToken)
        executor.connection.setMoment(request.momentMicros)
        executor.connection.setSession(request.session, replay: request.replay)
        executor.connection.revive()
        executor.givesWay = control.givesWay.load(ordering: .relaxed)
        if !isDryRun, let profile = request.genericProfile,
            var result = try runGenericPlan(request, profile, executor, control)
        {
            if isHeld { try request.requireDescribedColumns(of: executor.lastGenericPlan, result?.columns) }
            planHits.add()
            genericRuns.add()
            let check: PlanCheck? = try planCheck(executor.lastGenericPlan, isHit: true, request, executor)
            let stream: EngineStream = EngineStream(
                result.take(), isPlanHit: true, callsSession: false, on: executor, damageBefore: damageBefore,
                giveBack: giveBack)
            (stream.observed, stream.check, stream.hasGenericPlan) = (request.observed, check, true)
            return stream
        }
        try executor.apply(request.profile)
        let began: Int = CPUClock.threadNanos()
        let (plan, isHit) = try findPlan(request, executor)
        if request.plansAnew { plan.prepared.isUnsplittable = true }
        (isHit ? planHits : planMisses).add()
        let miss: PlanMiss? = executor.takeMiss()
        // Its description has made it.
        let earlierNanos: Int = isHit ? plan.planningNanos : 0
        var result = try run(plan, request, executor)
        if isDryRun, let reason = PlanMiss.explain(miss, of: plan) {
            request.routed?.planMiss =
                request.genericProfile.map { executor.explain(reason, request.text.sql, $0, request.parameters) }
                ?? reason
        }
        if isHeld { try request.requireDescribedColumns(of: plan, result?.columns) }
        // Made before a relation of that name was another one.
        if isHit, let expected = request.expected, !Self.describes(expected, result?.columns ?? expected) {
            result = nil
            throw .stalePlan
        }
        if let expected = request.expected {
            try Self.check(expected, result?.columns ?? request.routed?.cached?.fields ?? expected)
        }
        if executor.connection.takeCalls() { plan.prepared.callsSession = true }
        if !isDryRun, request.genericProfile != nil, result != nil {
            let nanos: Int = request.spentNanos(since: began + executor.genericNanos, on: executor.connection)
            executor.noteCustomRun(plan, isRepeat: miss == nil, request, nanos: earlierNanos + nanos)
        }
        let check: PlanCheck? = try planCheck(plan, isHit: isHit, request, executor)
        let stream = EngineStream(
            result, isPlanHit: isHit, callsSession: plan.prepared.callsSession, on: executor,
            damageBefore: damageBefore, giveBack: giveBack)
        (stream.observed, stream.check) = (request.observed, check)
        return stream
    }

    private func planCheck(_ plan: (any QueryPlan)?, isHit: Bool, _ request: EngineRequest, _ executor: Executor)
        throws(LeibrixError) -> PlanCheck?
    {
        guard request.isTable != nil, request.routed?.cached == nil, let plan else { return nil }
        return try PlanCheck(plan, isHit: isHit, request, beside: executor, database)
    }

    private func findPlan(_ request: EngineRequest, _ executor: Executor) throws(LeibrixError) -> (
        plan: any QueryPlan, isHit: Bool
    ) {
        // No warm-up follows a statement that cannot run again, so it builds its join indexes itself.
        let defers = learner != nil && request.observed != nil
        executor.connection.deferJoinIndexes(defers)
        let maySplit = request.routed != nil && request.profile.accelerates && !request.plansAnew
        let found = try executor.plan(
            request.text.sql, request.replan, isAnew: request.plansAnew,
            parameters: maySplit ? request.parameters : nil)
        guard !defers, found.plan.facts?.dependencies.awaitJoinIndex == true else { return found }
        return try executor.plan(request.text.sql, request.replan, isAnew: true)
    }

    /// Executing may bind the statement anew. Its error may show a value, so that is kept back, too.
    func run(_ plan: any QueryPlan, _ request: EngineRequest, _ executor: Executor) throws(LeibrixError)
        -> QueryResult?
    {
        guard let requireReadable = request.requireReadable else { return try route(plan, request, executor) }
        try requireReadable(plan.named)
        var names = ReferencedObjects()
        defer { if !plan.named.covers(names) { plan.named = names } }
        do throws(LeibrixError) {
            let result = try executor.connection.namesAsked(into: &names) { () throws(LeibrixError) in
                try route(plan, request, executor)
            }
            try requireReadable(names)
            // A part that it shares may have been bound again by another statement.
            if plan is SplitPlan { try requireReadable(plan.named) }
            return result
        } catch {
            try requireReadable(names)
            throw error
        }
    }

    /// nil for a dry run, and if the router has a cached result.
    private func route(_ plan: any QueryPlan, _ request: EngineRequest, _ executor: Executor) throws(LeibrixError)
        -> QueryResult?
    {
        let tableRows = request.routed?.inputs.tableRows ?? 0
        var began = request.observed == nil ? 0 : CPUClock.threadNanos()
        var facts = try plan.bind(request.parameters, tableRows: tableRows, on: executor.connection)
        if try executor.makeDueGenericPlan(beside: plan, facts, request) {
            // Later statements gain from that time, so it is not this plan's cost.
            began += executor.genericNanos
            genericPlans.add()
            facts = try plan.bind(request.parameters, tableRows: tableRows, on: executor.connection)
        }
        defer { extendLifetime(facts) }
        var late: QueryFacts?
        guard let routed = request.routed else {
            // A plan that holds values is bound for each run anyway.
            defer { plan.prepared.wasBoundLate = late != nil && !plan.prepared.hasParameters && !plan.holdsValues }
            return try executor.connection.noteFacts(in: &late) { () throws(LeibrixError) in try plan.execute() }
        }
        if let facts { routed.bound(facts) }
        guard !routed.inputs.isDryRun else { return nil }
        switch routed.nextStep {
        case .execute: break
        case .serve: return nil
        case .findFallback(let refusal), .fail(let refusal): throw refusal.error
        case .askSources: throw LeibrixError(.internal, "a query for the sources was started on an executor")
        }
        request.observed?.willExecute(request, plan, facts, boundAt: began, on: executor.connection)
        defer { if late != nil { request.observed?.boundLate() } }
        defer { if facts == nil || late != nil { routed.boundLate(late) } }
        return try executor.connection.noteFacts(in: &late) { () throws(LeibrixError) in try plan.execute() }
    }

    package static func check(_ expected: [DataType.Field], _ columns: [DataType.Field]) throws(LeibrixError) {
        guard !describes(expected, columns) else { return }
        throw .columnsChanged(of: "A relation")
    }

    /// Whether clients were told these columns: numeric is one type, whatever its digits. A column may have been
    /// renamed, but not moved: its values would stand under another's name.
    package static func describes(_ expected: [DataType.Field], _ columns: [DataType.Field]) -> Bool {
        expected.count == columns.count
            && zip(expected, columns).allSatisfy { told, now in
                (told.type == now.type || (told.type.isDecimal && now.type.isDecimal))
                    && (told.name == now.name || !columns.contains { $0.name == told.name })
            }
    }

    /// Runs something on an executor of nobody's, for the server's own questions.
    package func withExecutor<T: Sendable>(
        _ profile: ExecutionProfile, scanToken: UInt64 = 0, momentMicros: Int64 = 0, session: Int32 = 0,
        _ control: StatementControl,
        _ body: @escaping @Sendable (Executor) throws(LeibrixError) -> T
    ) async throws(LeibrixError) -> T {
        try await admission.run(control) { () throws(LeibrixError) -> T in
            try self.borrow(profile, scanToken, momentMicros, session, control, body)
        }
    }

    private func borrow<T>(
        _ profile: ExecutionProfile, _ scanToken: UInt64, _ momentMicros: Int64, _ session: Int32,
        _ control: StatementControl,
        _ body: (Executor) throws(LeibrixError) -> T
    ) throws(LeibrixError) -> T {
        let executor = try executors.checkOut(preferring: nil, profile, isBorrowed: true)
        defer { executors.giveBack(executor) }
        let watch = InvariantWatch()
        do throws(LeibrixError) {
            try control.enter(executor.connection)
            defer { control.leave() }
            try executor.apply(profile)
            executor.connection.setScanToken(scanToken)
            executor.connection.setMoment(momentMicros)
            executor.connection.setSession(session)
            let result: T = try body(executor)
            try watch.check()
            return result
        } catch {
            let error: LeibrixError = watch.failure ?? control.translated(error)
            if error.code == .brokenInvariant {
                executor.settle()
                dropDerivedState(of: nil, executor)
            }
            throw error
        }
    }
}

extension DataType {
    package var isDecimal: Bool {
        if case .decimal = base { return true }
        return self == .numeric
    }
}
