internal import Base
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import QueryChecks
internal import QueryRouter
internal import Recipes
internal import Scheduling
internal import StoredSubqueries

/// A client's statement on its way through the engine: its CPU time, and what a rerun would need of it. Times are those
/// of the threads that plan it and run its tasks, so other statements do not disturb them. Used by one thread at a time.
final class ObservedRun: @unchecked Sendable {
    private let run: ShapeRun
    private let routed: RoutedQuery
    private let reruns: Reruns
    private let subqueries: SubqueryStore?
    private let learner: Learner?
    var recipes: RecipeKeeper?
    private let beganAt: UInt64 = Clock.system.monotonicNanos()
    private var statement: ClientStatement?
    /// Of all attempts.
    private var planningNanos: Int = 0
    private var taskNanos: Int = 0
    private var isExecuting: Bool = false
    private var route: String = ""
    private var kept: RerunInput?
    /// While the executor is held: the one that runs, or that a whole plan stands in for.
    private weak var template: CachedPlan?
    /// While an attempt runs that the learner could take up. It does not hold this object.
    private var learnable: EngineRequest?
    /// Of a run that was plain, or has left something to build.
    private var forLearner: RerunInput?

    init?(_ routed: RoutedQuery?, _ reruns: Reruns, _ subqueries: SubqueryStore?, _ learner: Learner?) {
        guard let routed, let run = routed.shape, run.isObserved, !run.plan.followsMismatch,
            !routed.inputs.isDryRun
        else { return nil }
        (self.run, self.routed, self.reruns, self.subqueries) = (run, routed, reruns, subqueries)
        self.learner = learner
    }

    /// After the bind, which began when the thread's clock read `boundAt`.
    func willExecute(
        _ request: EngineRequest, _ plan: any QueryPlan, _ facts: QueryFacts?, boundAt: Int, on connection: Connection
    ) {
        let madeNanos = exchange(&plan.planningNanos, with: 0)
        planningNanos += madeNanos + CPUClock.threadNanos() - boundAt
        (isExecuting, route, kept) = (true, routed.decision.route.rawValue, nil)
        _ = connection.takeTaskNanos()
        template = subqueries == nil ? nil : plan is SplitPlan ? plan.prepared : plan.prepared.slowTemplate
        statement = plan.prepared.kind == .select ? ClientStatement(request, tenant: run.origin.tenant) : nil
        (learnable, forLearner) = (learner != nil && facts.map(Learner.canLearn) == true ? request : nil, nil)
        learnable?.observed = nil
        connection.deferKernelBuilds(learnable != nil && (plan as? GenericPlan)?.buildsIndexes != true)
        guard run.plan == .accelerated, let facts, facts.volatility != .volatile,
            reruns.mayRerun(run, route: Self.checkedRoute(route, facts)), let tables = connection.pinTables(of: facts)
        else { return }
        // A rerun would read the current rows.
        guard facts.staleSince == nil else { return }
        let isRepeat = madeNanos == 0 && request.parameters.isEmpty && facts.volatility == .immutable
        kept = RerunInput(request, facts: facts.shared, tables: tables, countsPlanning: !isRepeat)
    }

    /// A shape's first answer on each of these is checked.
    static func checkedRoute(_ route: String, _ facts: QueryFacts?) -> String {
        facts?.readsStoredSubquery == true ? route + " over a stored subquery" : route
    }

    /// DuckDB bound it again as it started, perhaps over other versions.
    func boundLate() { kept = nil }

    func fetched(_ batches: [Batch]) { for batch in batches { kept?.answer.append(batch) } }

    /// The CPU time of planning, and of the tasks that any thread has finished so far.
    func spentNanos(on connection: Connection) -> Int {
        if isExecuting { taskNanos += connection.takeTaskNanos() }
        return planningNanos + taskNanos
    }

    /// An attempt has ended, however.
    func leaves(_ connection: Connection) {
        if isExecuting { taskNanos += connection.takeTaskNanos() }
        template?.isSlow = taskNanos > ExecutionLimits.templateRunNanosMax
        template = nil
        let hasDeferred = connection.deferKernelBuilds(false)
        guard let request = learnable.take(), let facts = routed.query,
            hasDeferred || facts.dependencies.awaitJoinIndex || run.plan != .accelerated,
            let tables = connection.pinTables(of: facts)
        else { return }
        forLearner = RerunInput(request, facts: facts.shared, tables: tables, countsPlanning: true)
    }

    /// After the last row.
    func finished() {
        guard exchange(&isExecuting, with: false), routed.cached == nil else { return }
        let (nanos, elapsed) = (planningNanos + taskNanos, Int(Clock.system.monotonicNanos() - beganAt))
        reruns.runner.account.deposit(statementNanos: nanos)
        // A missing replica goes first, since one statement cures it.
        let replica: String? = routed.query?.rewrites.compactMap(\.obstacle).first { $0.hasPrefix("a holder has no") }
        let obstacle = run.plan.reason ?? replica ?? routed.query?.declined
        reruns.count(.init(cpuNanos: nanos, elapsedNanos: elapsed, route: route, obstacle: obstacle), of: run)
        let input = forLearner.take()
        guard run.plan == .accelerated else {
            reruns.ranPlain(run, nanos: nanos)
            if let input { learner?.ranPlain(run, input, statement, nanos: taskNanos) }
            return
        }
        if let subqueries, let statement, let facts = routed.query, subqueries.wants(facts, nanos: taskNanos),
            input == nil || facts.readsStoredSubquery || reruns.shapes.withLock({ $0.staysCold(run.statement.shape) })
        {
            let (shape, constants) = (run.statement.shape.hashValue, run.statement.constants)
            let use = SubqueryUse(facts.subqueries, shape: shape, constants: constants, nanos: taskNanos)
            subqueries.observe(use, of: statement)
        }
        let usedIndex: Bool = (routed.scannedRows ?? 0) < (routed.estimatedRows ?? 0) / 2
        if let recipes, let statement, let facts = routed.query, Learner.canLearn(from: facts) {
            // However quick it is, only its recipe brings back the index that it has used or asked for.
            let cost: RecipeBook.Run = RecipeBook.Run(
                nanos: max(taskNanos, usedIndex || input != nil ? RecipeLimits.nanosMin : 0),
                readsStoredSubquery: facts.readsStoredSubquery, readsRollup: routed.decision.route == .rollup,
                readsOnlyDatasets: facts.readsOnlyDatasets)
            recipes.note(cost, of: run, statement)
        }
        // The same plan twice would only use up the funds.
        let differs = routed.query?.isRewritten == true || usedIndex || planningNanos > taskNanos
        reruns.ranAccelerated(
            run, route: Self.checkedRoute(route, routed.query), nanos: nanos, kept.take(), isCold: input != nil,
            differsFromPlain: differs)
        let isFromRows: Bool = routed.decision.route != .rollup && routed.query?.readsStoredSubquery != true
        learner?.ranAccelerated(run, cold: input, nanos: nanos, isFromRows: isFromRows)
    }

    /// The plain plan may exceed a limit that the accelerated one keeps. Returns whether to go back to that.
    func givesUpPlainPlan(after error: LeibrixError) -> Bool {
        guard case .plain = run.plan, ![.serializationFailure, .brokenInvariant].contains(error.code) else {
            return false
        }
        reruns.ranPlain(run, nanos: nil)
        (run.plan, planningNanos, taskNanos, isExecuting) = (.accelerated, 0, 0, false)
        return true
    }
}
