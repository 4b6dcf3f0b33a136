internal import Acceleration
package import Base
internal import Caching
internal import DuckDBKit
internal import Platform
internal import QueryExecution
internal import Scheduling
internal import StoredSubqueries

/// What a stage reads at this worker.
struct StageRows: Sendable {
    /// By their names in the stage.
    var relations: [String: StageRun.Relation] = [:]
    /// Each statement asks for other periods of a spread dataset, so nothing is stored over them.
    var isShare: Bool = false
}

/// Of all parts that this worker has run.
package struct PartCounters: Sendable {
    let planned: Counter
    let kept: Counter
    let stored: Counter

    package init(_ metrics: MetricsRegistry) {
        planned = metrics.counter("leibrix_parts_planned_total", "Parts of statements that this holder has planned.")
        kept = metrics.counter("leibrix_part_plan_hits_total", "Parts whose plan this holder had kept.")
        stored = metrics.counter("leibrix_part_stored_reads_total", "Parts that have read a stored subquery here.")
    }
}

/// A stage with what accelerates it. Its calls block, and come one at a time.
final class RunningStage: @unchecked Sendable {
    let run: StageRun
    private let statement: PartStatement
    private let own: Executor
    private let rows: StageRows
    private let instance: StageEngine.Instance
    private let accelerator: Accelerator
    private let counters: PartCounters
    private var isStarted: Bool = false
    private var plan: PartPlan?
    /// A part's aggregates may give their rows until its last piece.
    private var aggregates: [AggregatePlan] = []

    init(
        _ run: StageRun, _ statement: PartStatement, _ own: Executor, _ rows: StageRows,
        _ instance: StageEngine.Instance, _ accelerator: Accelerator, _ counters: PartCounters
    ) {
        (self.run, self.statement, self.own, self.rows) = (run, statement, own, rows)
        (self.instance, self.accelerator, self.counters) = (instance, accelerator, counters)
    }

    deinit {
        // Their results must not be collected while threads still write them.
        if !aggregates.isEmpty { own.connection.endQuery() }
        finishAggregates()
    }

    func next() throws(LeibrixError) -> (piece: [UInt8], isLast: Bool) {
        let watch = InvariantWatch()
        let piece: [UInt8]
        do throws(LeibrixError) {
            if !exchange(&isStarted, with: true) { try start() }
            piece = try run.next() ?? []
            try watch.check()
        } catch {
            let error: LeibrixError = watch.failure ?? error
            plan?.noteRun(nanos: nil)
            if error.code == .brokenInvariant { dropDerivedState() }
            throw error
        }
        if run.isFinished {
            instance.runner.account.deposit(statementNanos: run.cpuNanos)
            plan?.noteRun(nanos: run.cpuNanos)
            finishAggregates()
            reportSubqueries()
        }
        return (piece, run.isFinished)
    }

    private func start() throws(LeibrixError) {
        let subqueries: SubqueryStore? = rows.isShare ? nil : instance.subqueries
        let sent: [EpochAggregate] = try run.plan(admitting: accelerator.makeAdmission(stored: subqueries?.stored))
        guard let part = run.part else { return startAggregates(sent) }
        if !rows.isShare { instance.relations.follow(rows.relations.values.map(\.listedName)) }
        let skipsStoredRows: Bool = subqueries?.isHarmed(part.shape) == true
        if skipsStoredRows { own.connection.skipStoredSubqueries() }
        let plan: PartPlan = try own.plan(of: part, variant: skipsStoredRows ? " alone" : "")
        (plan.isKept ? counters.kept : counters.planned).add()
        if plan.facts.readsStoredSubquery { counters.stored.add() }
        self.plan = plan
        startAggregates(plan.facts.aggregates)
        try plan.prepared.execute(asPartOf: run)
    }

    private func startAggregates(_ found: [EpochAggregate]) {
        aggregates = found.map(accelerator.plan)
        for plan in aggregates { accelerator.start(plan) }
    }

    private func finishAggregates() {
        for plan in exchange(&aggregates, with: []) { accelerator.finish(plan) }
    }

    private func dropDerivedState() {
        // The connection is then closed with its plans, and not used again.
        run.interrupt()
        own.connection.endQuery()
        finishAggregates()
        let relations = rows.relations.values.map { MemoryLedger.Relation(schema: "public", name: $0.listedName) }
        instance.subqueries?.discard(derivedFrom: relations)
        DerivedData(accelerator, tenant: statement.tenant).discard(derivedFrom: relations)
    }

    private func reportSubqueries() {
        guard !rows.isShare, let subqueries = instance.subqueries, let facts = plan?.facts, let part = run.part,
            subqueries.wants(facts, nanos: run.cpuNanos)
        else { return }
        let use: SubqueryUse = SubqueryUse(
            facts.subqueries, shape: part.shape, constants: statement.request.hashValue, nanos: run.cpuNanos)
        subqueries.observe(use, of: statement)
    }
}
