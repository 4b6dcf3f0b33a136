// Learns from statements in the background, so that no client waits for it.
//
// - A warm-up runs a statement again with acceleration, and builds the ids, indexes and join indexes that the client's
//   run did without. Its rows are dropped.
// - A report plans a statement that ran plain once more, with acceleration, and tells the advisors of rollups and of
//   stored subqueries what that plan would have needed.
internal import Acceleration
internal import Base
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import QueryChecks
internal import QueryRouter
internal import Scheduling
internal import StoredSubqueries

final class Learner: Sendable {
    let reruns: Reruns
    let accelerator: Accelerator
    let aggregates: AggregateAdmission
    let subqueries: SubqueryStore?
    private let warmUps: Counter
    private let reports: Counter

    init(
        reruns: Reruns, accelerator: Accelerator, aggregates: AggregateAdmission,
        subqueries: SubqueryStore?, _ metrics: MetricsRegistry
    ) {
        (self.reruns, self.accelerator) = (reruns, accelerator)
        (self.aggregates, self.subqueries) = (aggregates, subqueries)
        warmUps = metrics.counter(
            "leibrix_warm_ups_total", "Statements that ran again in the background to build ids and indexes.")
        reports = metrics.counter(
            "leibrix_demand_reports_total", "Plain statements that were planned again to learn what they need.")
    }

    /// It reads only rows that are in this process.
    static func canLearn(from facts: QueryFacts) -> Bool {
        facts.volatility != .volatile && !facts.isSharded && !facts.relations.contains(where: \.isPartial)
    }

    /// `cold` is set if the run has left something to build. `isFromRows`: it has read no rollup or stored subquery, so
    /// what it has gained since the shape's last cold run is due to ids and indexes.
    func ranAccelerated(_ run: ShapeRun, cold: RerunInput?, nanos: Int, isFromRows: Bool) {
        let (shape, isCold, item) = (run.statement.shape, cold != nil, LearningItem(.warmUp, of: run))
        let (estimate, coldNanos): (Int?, Int?) = reruns.shapes.withLock {
            ($0.ordersWarmUp(of: shape, isCold: isCold, nanos: nanos), $0.coldNanos(of: shape))
        }
        if !isCold, isFromRows, let coldNanos { reruns.runner.account.credit(savedNanos: coldNanos - nanos, to: item) }
        guard let estimate, let cold else { return }
        // Its dependencies fail as soon as it has built a join index.
        let deadline: UInt64 = Reruns.deadlineNanos
        let isQueued = reruns.runner.submit(.warmUp, learning: item, estimateNanos: estimate) { [self] job in
            guard reruns.shapes.withLock({ $0.needsWarmUp(shape) }) else {
                return reruns.shapes.withLock { $0.warmUpEnded(of: shape) }
            }
            // What it has built by then is kept, and the next one goes on from there.
            let hasOverdrawn: @Sendable (Int) -> Bool = { $0 > estimate && job.account.isOverdrawn }
            let ran = reruns.runAgain(job, over: cold.tables, until: deadline, hasSpentEnough: hasOverdrawn) {
                (connection) throws(LeibrixError) in try warmUp(cold, on: connection)
            }
            Log.debug(
                "warm_up.ended", .text("fingerprint", run.origin.fingerprint), .number("cpu_us", ran.nanos / 1_000),
                .text("outcome", ran.result != nil ? "complete" : "stopped"))
            let overdrawnAt: Int? = ran.result == nil && hasOverdrawn(ran.nanos) ? ran.nanos : nil
            reruns.shapes.withLock { $0.warmUpEnded(of: shape, overdrawnAtNanos: overdrawnAt) }
            warmUps.add()
        }
        if !isQueued { reruns.shapes.withLock { $0.warmUpEnded(of: shape) } }
    }

    /// `nanos` are those of executing it.
    func ranPlain(_ run: ShapeRun, _ input: RerunInput, _ sample: ClientStatement?, nanos: Int) {
        let statement = run.statement
        guard let runs = reruns.shapes.withLock({ $0.ordersReport(of: statement.shape, plainNanos: nanos) }) else {
            return
        }
        let (deadline, item) = (Reruns.deadlineNanos, LearningItem(.demandReport, of: run))
        let isQueued = reruns.runner.submit(.demandReport, learning: item, estimateNanos: 0) { [self] job in
            let ran = reruns.runAgain(job, over: input.tables, until: deadline) {
                (connection) throws(LeibrixError) -> String? in
                let (plan, facts) = try bind(input, on: connection)
                defer { extendLifetime(plan) }
                if let sample { reportSubqueries(of: facts, statement, sample, nanos: nanos, runs: runs) }
                let hasRollup = reportAggregates(of: facts, tenant: run.origin.tenant, runs: runs)
                return hasRollup ? ObservedRun.checkedRoute(Route.rollup.rawValue, facts) : nil
            }
            reruns.shapes.withLock {
                $0.reportEnded(statement, nanos: ran.nanos, rollupRoute: ran.result.flatMap(\.self))
            }
            reports.add()
        }
        if !isQueued { reruns.shapes.withLock { $0.reportEnded(statement, nanos: 0, rollupRoute: nil) } }
    }

    /// No steps are assigned, so it reads the rows whose partials the client's run has cached.
    private func warmUp(_ input: RerunInput, on connection: Connection) throws(LeibrixError) {
        let (plan, facts) = try bind(input, on: connection)
        defer { extendLifetime(facts) }
        try Self.drain(plan)
    }

    static func drain(_ plan: any QueryPlan) throws(LeibrixError) {
        var result = try plan.prepared.execute()
        while try result.next() != nil {}
    }

    func bind(_ input: RerunInput, on connection: Connection) throws(LeibrixError) -> (
        plan: any QueryPlan, facts: QueryFacts
    ) {
        var profile = input.profile
        profile.setMode(accelerates: true, isReference: false)
        // The client's run may have kept the tenant's limit only with rollups and partials.
        profile.scanRowsMax = nil
        let executor = Executor(number: 0, connection: connection, admission: aggregates)
        try executor.apply(profile)
        connection.setMoment(input.momentMicros)
        let plan = try executor.plan(input.sql, input.replan).plan
        plan.prepared.needsValues()
        guard let facts = try plan.bind(input.parameters, tableRows: 1, on: connection), Self.canLearn(from: facts),
            !plan.prepared.callsSession
        else { throw .stalePlan }
        return (plan, facts)
    }

    /// Returns whether a rollup would serve one of them.
    func reportAggregates(of facts: QueryFacts, tenant: String, runs: Int) -> Bool {
        var hasRollup = false
        for aggregate in facts.aggregates {
            accelerator.follow(aggregate, tenant: tenant)
            let plan = accelerator.plan(aggregate)
            accelerator.noteDemand(of: plan, runs: runs)
            hasRollup = hasRollup || !plan.summary.rollups.isEmpty
        }
        return hasRollup
    }

    private func reportSubqueries(
        of facts: QueryFacts, _ statement: ShapedStatement, _ sample: ClientStatement, nanos: Int, runs: Int
    ) {
        // The plain run has read no stored rows, so it must not count as a use of them.
        guard let subqueries, !facts.readsStoredSubquery, subqueries.wants(facts, nanos: nanos) else { return }
        let use = SubqueryUse(
            facts.subqueries, shape: statement.shape.hashValue, constants: statement.constants, nanos: nanos)
        for _ in 0..<runs { subqueries.observe(use, of: sample) }
    }
}
