// Drives a database's `ShapeTable`: has the statements that it orders run again without acceleration, until they have
// their result or overdraw the tenant's account.
internal import Base
internal import Caching
internal import Columnar
internal import DuckDBKit
internal import Platform
package import QueryChecks
internal import QueryRouter
internal import Scheduling
internal import Synchronization
package import Usage

package final class Reruns: Sendable {
    package struct Options: Sendable {
        /// Of the statements' CPU time. 0: nothing runs again.
        let checkPercent: Int
        /// Whether a shape runs with its plain plan where that is cheaper, and leaves costly builds to warm-ups.
        let choosesPlans: Bool
        /// Grows when a dataset is published.
        let publications: @Sendable () -> UInt64
        /// Whether no load can lack the memory of the epochs that a background statement keeps mapped.
        let hasRoomForRetiredEpochs: @Sendable () -> Bool
        /// Gets the totals of shapes.
        package var usage: UsageLog?

        package init(
            checkPercent: Int, choosesPlans: Bool, publications: @escaping @Sendable () -> UInt64,
            hasRoomForRetiredEpochs: @escaping @Sendable () -> Bool
        ) {
            (self.checkPercent, self.choosesPlans) = (checkPercent, choosesPlans)
            (self.publications, self.hasRoomForRetiredEpochs) = (publications, hasRoomForRetiredEpochs)
        }
    }

    /// Making a connection and applying settings, which a client's run does not pay for.
    private static let setupNanos: Int = 5_000_000

    let runner: BackgroundRunner
    let shapes: Lock<ShapeTable>
    private let results: ResultCache
    /// It is weak since it holds the stored subqueries, which report to this.
    private weak let ledger: MemoryLedger?
    private let options: Options
    private let counters: RerunCounters
    private let savedDistrust: Lock<(shapes: [ShapeName: Distrust], hasChanged: Bool)> = Lock(([:], false))

    init(
        _ runner: BackgroundRunner, results: ResultCache, ledger: MemoryLedger, _ options: Options,
        _ metrics: MetricsRegistry
    ) {
        (self.runner, self.ledger, self.options) = (runner, ledger, options)
        (self.results, counters) = (results, RerunCounters(metrics))
        shapes = Lock(ShapeTable(choosesPlans: options.choosesPlans))
        runner.account.reserveForChecks(percent: options.checkPercent)
    }

    private static var now: UInt64 { Scheduler.now }

    /// By the monotonic clock, for a statement that has just ended.
    static var deadlineNanos: UInt64 { now + UInt64(CheckLimits.rerunLifeMS) * 1_000_000 }

    /// Runs a client's statement again, from within a job. It is stopped at the deadline, and soon after
    /// one of `dependencies` is defined anew. The result is nil then, and after an error.
    func runAgain<Result>(
        _ job: BackgroundJob, over tables: PinnedTables, until deadlineNanos: UInt64, dependencies: Dependencies? = nil,
        hasSpentEnough: @escaping @Sendable (Int) -> Bool = { _ in false },
        _ body: (Connection) throws(LeibrixError) -> Result
    ) -> BackgroundRunner.Run<Result> {
        guard Self.now < deadlineNanos, dependencies?.keepDefinitions ?? true else { return BackgroundRunner.Run() }
        let published: UInt64 = options.publications()
        let deadline: Atomic<UInt64> = Atomic(deadlineNanos)
        let isOver: @Sendable (Int) -> Bool = { [options] nanos in
            // Its snapshot keeps the epochs of all datasets mapped, also of those that it does not read.
            let isInTheWay: Bool = options.publications() != published && !options.hasRoomForRetiredEpochs()
            if isInTheWay || dependencies?.keepDefinitions == false {
                deadline.min(Self.now + UInt64(CheckLimits.outdatedMS) * 1_000_000, ordering: .relaxed)
            }
            return Self.now >= deadline.load(ordering: .relaxed) || hasSpentEnough(nanos)
        }
        return runner.run(job, over: tables, isOver: isOver) { try? body($0) }
    }

    private var funds: RerunFunds {
        let spareNanos: Int = options.checkPercent > 0 ? runner.account.funds(for: .measurement) : 0
        return RerunFunds(checkNanos: runner.account.funds(for: .check), spareNanos: spareNanos)
    }

    /// What was measured no longer holds, since their plans have new rows to read.
    func forgetCosts(ofShapes hashValues: [Int]) { shapes.withLock { $0.forgetCosts(ofShapes: hashValues) } }

    package var distrustsAnyShape: Bool { shapes.withLock { $0.distrustsAnyShape } }

    var distrusted: [ShapeName: Distrust] { savedDistrust.withLock { $0.shapes } }

    /// Whether `distrusted` has changed since the last call.
    func takeDistrustChange() -> Bool { savedDistrust.withLock { exchange(&$0.hasChanged, with: false) } }

    func restore(distrusted: [ShapeName: Distrust]) {
        savedDistrust.withLock { $0.shapes = distrusted }
        for (name, distrust) in distrusted { shapes.withLock { $0.restore(distrust, of: name.shape) } }
    }

    private func saveDistrust(of run: ShapeRun) {
        let distrust: Distrust? = shapes.withLock { $0.distrust(of: run.statement.shape) }
        savedDistrust.withLock { saved in
            guard saved.shapes.count < CheckLimits.distrustedShapesMax else { return }
            (saved.shapes[run.name], saved.hasChanged) = (distrust, true)
        }
    }

    /// `constants` are nil before the parameters are known.
    package func plan(of shape: Shape, constants: Int?) -> ShapePlan {
        shapes.withLock { $0.plan(of: shape, constants: constants) }
    }

    func count(_ cost: ShapeTotals.Run, of run: ShapeRun) {
        options.usage?.count(cost, of: run)
    }

    func mayRerun(_ run: ShapeRun, route: String) -> Bool {
        shapes.withLock { [funds] in $0.mayRerun(run.statement, route: route, funds: funds) }
            && (runner.hasRoom(for: .check) || runner.hasRoom(for: .measurement))
    }

    func ranPlain(_ run: ShapeRun, nanos: Int?) {
        if nanos != nil { counters.plainRuns.add() }
        if let nanos, case .plain(_, let acceleratedNanos) = run.plan {
            runner.account.credit(savedNanos: acceleratedNanos - nanos, to: LearningItem(.planChoice, of: run))
        }
        shapes.withLock { $0.ranPlain(run.statement, nanos: nanos) }
    }

    func ranAccelerated(
        _ run: ShapeRun, route: String, nanos: Int, _ input: RerunInput?, isCold: Bool, differsFromPlain: Bool
    ) {
        let (funds, isKept) = (funds, input != nil)
        let order = shapes.withLock {
            $0.ranAccelerated(run.statement, route: route, nanos: nanos, isKept: isKept, isCold: isCold, funds: funds)
        }
        guard let order, let input else { return }
        let rerun = Rerun(order: order, run: run, input: input, deadlineNanos: Self.deadlineNanos)
        if differsFromPlain, submit(rerun, attempt: 1) { return }
        shapes.withLock { _ = $0.rerunEnded(order, RerunOutcome()) }
    }

    private func submit(_ rerun: Rerun, attempt: Int) -> Bool {
        let item = LearningItem(rerun.order.isInvestment ? .planChoice : .answerCheck, of: rerun.run)
        return runner.submit(rerun.kind, learning: item) { self.perform(rerun, $0, attempt: attempt) }
    }

    private func perform(_ rerun: Rerun, _ job: BackgroundJob, attempt: Int) {
        let (outcome, gaveWay) = outcome(of: rerun, job)
        // The scheduler holds it back until memory is no longer short.
        if gaveWay, outcome.verdict == nil, rerun.order.checks, attempt < CheckLimits.attemptsMax,
            submit(rerun, attempt: attempt + 1)
        {
            return counters.count(outcome, isCheck: false)
        }
        Log.debug(
            "rerun.ended", .text("fingerprint", rerun.run.origin.fingerprint),
            .number("accelerated_us", (rerun.order.acceleratedNanos ?? 0) / 1_000),
            .number("plain_us", (outcome.plainNanos ?? 0) / 1_000),
            .number("cpu_us", outcome.spentNanos / 1_000),
            .text("outcome", rerun.summary(of: outcome, gaveWay: gaveWay)))
        let hasLostTrust = shapes.withLock { $0.rerunEnded(rerun.order, outcome) }
        if hasLostTrust { saveDistrust(of: rerun.run) }
        let isWrong: Bool = outcome.verdict == .mismatch && outcome.ruling != .accelerated
        // Other shapes read the same stored subqueries and join indexes, and with the same bound plan the same results.
        if isWrong { ledger?.discard(derivedFrom: rerun.input.facts.relations.map(\.ledgerName)) }
        if hasLostTrust || isWrong { results.removeAll() }
        if outcome.verdict == .mismatch {
            let origin = rerun.run.origin
            Log.error(
                "answer.mismatch", .text("tenant", origin.tenant), .text("user", origin.role),
                .text("fingerprint", origin.fingerprint), .text("route", rerun.order.route),
                .text("reference_agrees_with", outcome.ruling?.rawValue ?? "no verdict"),
                .text("fast_paths", FastPaths(rerun.input.facts.rewrites).taken.joined(separator: ", ")))
        }
        counters.count(outcome, isCheck: rerun.order.checks)
        rerun.run.verdict = outcome.verdict
    }

    private func outcome(of rerun: Rerun, _ job: BackgroundJob) -> (RerunOutcome, gaveWay: Bool) {
        let order = rerun.order
        let isOverdrawn: @Sendable () -> Bool = { job.account.funds(for: rerun.kind) < -AccountLimits.overdraftNanos }
        guard !isOverdrawn() else { return (RerunOutcome(hasOverdrawn: true), false) }
        // Without a check it is enough to know that the plain plan is no cheaper.
        let enoughNanos = order.acceleratedNanos.map { $0 + Self.setupNanos } ?? .max
        let hasOverdrawn: @Sendable (Int) -> Bool = { $0 > order.estimateNanos + Self.setupNanos && isOverdrawn() }
        let run: BackgroundRunner.Run<RerunOutcome> = runAgain(
            job, over: rerun.input.tables, until: rerun.deadlineNanos, dependencies: rerun.input.facts.dependencies,
            hasSpentEnough: { hasOverdrawn($0) || !order.checks && $0 > enoughNanos }, rerun.perform)
        let (finished, spent): (RerunOutcome?, Int) = (run.result, run.nanos)
        var outcome =
            finished ?? RerunOutcome(plainNanos: spent > enoughNanos ? spent : nil, hasOverdrawn: hasOverdrawn(spent))
        outcome.spentNanos = spent
        return (outcome, run.gaveWay)
    }
}

extension LearningItem {
    init(_ kind: Kind, of run: ShapeRun) { self.init(kind, name: run.origin.fingerprint) }
}

private struct RerunCounters: Sendable {
    let plainRuns: Counter
    private let verdicts: [Verdict: Counter]
    private let unfinished: Counter
    private let mismatches: Counter
    private let micros: Counter

    init(_ metrics: MetricsRegistry) {
        func checks(_ verdict: String) -> Counter {
            metrics.counter(
                "leibrix_answer_checks_total", "Statements run again without acceleration, by verdict.",
                labels: [("verdict", verdict)])
        }
        verdicts = Dictionary(uniqueKeysWithValues: Verdict.allCases.map { ($0, checks($0.rawValue)) })
        unfinished = checks("unfinished")
        mismatches = metrics.counter(
            "leibrix_answer_mismatches_total", "Accelerated answers that differed from the plain plan's.")
        micros = metrics.counter("leibrix_rerun_cpu_microseconds_total", "CPU time of statements that ran again.")
        plainRuns = metrics.counter(
            "leibrix_plain_plans_total", "Statements that ran without acceleration because that measured as cheaper.")
    }

    func count(_ outcome: RerunOutcome, isCheck: Bool) {
        micros.add(outcome.spentNanos / 1_000)
        if outcome.verdict == .mismatch { mismatches.add() }
        if isCheck { (outcome.verdict.flatMap { verdicts[$0] } ?? unfinished).add() }
    }
}
