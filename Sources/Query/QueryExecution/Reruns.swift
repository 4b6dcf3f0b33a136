// Drives a database's `ShapeTable`: runs the statements that it orders again, one at a time on a thread of low priority.
// A timer stops a rerun that overdraws the budget, has its result, or is in the way.
internal import Base
internal import Columnar
internal import DuckDBKit
internal import Platform
package import QueryChecks
internal import QueryRouter

package final class Reruns: Sendable {
    package struct Options: Sendable {
        /// The budget. 0: nothing runs again.
        let cpuNanosPerSecond: Int
        /// Whether a shape runs with its plain plan where that is cheaper.
        let choosesPlans: Bool
        /// Grows when a dataset is published.
        let publications: @Sendable () -> UInt64

        package init(cpuNanosPerSecond: Int, choosesPlans: Bool, publications: @escaping @Sendable () -> UInt64) {
            (self.cpuNanosPerSecond, self.choosesPlans) = (cpuNanosPerSecond, choosesPlans)
            self.publications = publications
        }
    }

    private struct Running: Sendable {
        let number: Int
        let connection: Connection
        let publications: UInt64
        /// Comes closer when the catalog changes.
        var deadlineNanos: UInt64
        var hasOverdrawn: Bool = false
    }

    private struct State {
        var waiting: [Rerun] = []
        var running: Running?
        var started: Int = 0
        var isClosed: Bool = false
    }

    private static let watchMS: Int = 10
    /// Making a connection and applying settings, which a client's run does not pay for.
    private static let setupNanos: Int = 5_000_000
    /// A busy tenant is checked too.
    private static let idleWaitMS: Int = 500
    private static let stopWaitMS: Int = 2_000
    private static let timer = Deadlines()

    private let database: Database
    private let results: ResultCache
    private let admission: Admission
    private let publications: @Sendable () -> UInt64
    private let counters: RerunCounters
    private let shapes: Lock<ShapeTable>
    private let state = Lock(State())
    private let totals: Lock<ShapeTotals> = Lock(ShapeTotals())
    private let pool = BlockingPool(name: "reruns", threads: 1, priority: .rollups)

    init(database: Database, results: ResultCache, admission: Admission, _ options: Options, _ metrics: MetricsRegistry)
    {
        self.admission = admission
        (self.database, self.results, publications) = (database, results, options.publications)
        counters = RerunCounters(metrics)
        let budget = RerunBudget(nanosPerSecond: options.cpuNanosPerSecond, now: Self.now)
        shapes = Lock(ShapeTable(budget: budget, choosesPlans: options.choosesPlans))
    }

    private static var now: UInt64 { Clock.system.monotonicNanos() }

    package func setBudget(cpuNanosPerSecond: Int) {
        shapes.withLock { $0.budget.setRate(nanosPerSecond: cpuNanosPerSecond, at: Self.now) }
    }

    /// What was measured no longer holds, since plans have new rows to read.
    func forgetCosts() { shapes.withLock { $0.forgetCosts() } }

    package var distrustsAnyShape: Bool { shapes.withLock { $0.distrustsAnyShape } }

    /// `constants` are nil before the parameters are known.
    package func plan(of shape: Shape, constants: Int?) -> ShapePlan {
        shapes.withLock { $0.plan(of: shape, constants: constants) }
    }

    package var shapeTotals: ShapeTotals { totals.withLock { $0 } }

    func count(_ cost: ShapeTotals.Run, of run: ShapeRun) {
        totals.withLock { $0.add(cost, of: run.origin, text: run.text) }
    }

    func mayRerun(_ run: ShapeRun, route: String) -> Bool {
        shapes.withLock { $0.mayRerun(run.statement, route: route, at: Self.now) }
            && state.withLock { $0.waiting.count < CheckLimits.waitingRerunsMax }
    }

    func ranPlain(_ run: ShapeRun, nanos: Int?) {
        if nanos != nil { counters.plainRuns.add() }
        shapes.withLock { $0.ranPlain(run.statement, nanos: nanos) }
    }

    func ranAccelerated(_ run: ShapeRun, route: String, nanos: Int, _ input: RerunInput?, differsFromPlain: Bool) {
        let (now, isKept) = (Self.now, input != nil)
        let order = shapes.withLock {
            $0.ranAccelerated(run.statement, route: route, nanos: nanos, isKept: isKept, at: now)
        }
        guard let order, let input else { return }
        let deadline = now + UInt64(CheckLimits.rerunLifeMS) * 1_000_000
        let rerun = Rerun(order: order, run: run, input: input, deadlineNanos: deadline)
        let isQueued = state.withLock { state in
            guard differsFromPlain, !state.isClosed, state.waiting.count < CheckLimits.waitingRerunsMax else {
                return false
            }
            state.waiting.append(rerun)
            return true
        }
        guard isQueued else { return shapes.withLock { _ = $0.rerunEnded(order, RerunOutcome(), at: now) } }
        pool.start { self.performNext() }
    }

    /// Stops the rerun that is running, and waits for its memory. Returns whether there was one.
    func giveWay() -> Bool {
        let stopped = state.withLock { state -> Int? in
            state.running?.deadlineNanos = 0
            return state.running?.number
        }
        guard let stopped else { return false }
        for _ in 0..<Self.stopWaitMS {
            guard state.withLock({ $0.running?.number }) == stopped else { break }
            Pause.milliseconds(1)
        }
        return true
    }

    /// Nothing runs again from now on. Blocks for as long as a rerun takes to stop.
    package func close() {
        let dropped = state.withLock { state -> [Rerun] in
            state.isClosed = true
            return exchange(&state.waiting, with: [])
        }
        extendLifetime(dropped)
        _ = giveWay()
    }

    private func performNext() {
        guard let rerun = state.withLock({ $0.waiting.isEmpty ? nil : $0.waiting.removeFirst() }) else { return }
        let began = CPUClock.threadNanos()
        awaitIdleEngine()
        var outcome = perform(rerun)
        outcome.spentNanos += CPUClock.threadNanos() - began
        Log.debug(
            "rerun.ended", .text("fingerprint", rerun.run.origin.fingerprint),
            .number("accelerated_us", (rerun.order.acceleratedNanos ?? 0) / 1_000),
            .number("plain_us", (outcome.plainNanos ?? 0) / 1_000))
        let hasLostTrust = shapes.withLock { [outcome] in $0.rerunEnded(rerun.order, outcome, at: Self.now) }
        // Other shapes with the same bound plan share its entries.
        if hasLostTrust || (outcome.verdict == .mismatch && outcome.ruling != .accelerated) { results.removeAll() }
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

    /// A worker of DuckDB's that takes a rerun's task is lost to clients until that ends.
    private func awaitIdleEngine() {
        for _ in 0..<Self.idleWaitMS / Self.watchMS {
            guard admission.counts.running > 0 else { return }
            Pause.milliseconds(Self.watchMS)
        }
    }

    /// The outcome's `spentNanos` are those of DuckDB's workers alone.
    private func perform(_ rerun: Rerun) -> RerunOutcome {
        guard Self.now < rerun.deadlineNanos, rerun.input.facts.dependencies.hold, balanceNanos > 0,
            let connection = try? database.connect(), !connection.isMemoryShort
        else { return RerunOutcome() }
        connection.beginRerun(over: rerun.input.tables)
        let began = CPUClock.threadNanos()
        defer { connection.endRerun() }
        let published = publications()
        let number = state.withLock { state -> Int? in
            guard !state.isClosed else { return nil }
            state.started += 1
            state.running = Running(
                number: state.started, connection: connection, publications: published,
                deadlineNanos: rerun.deadlineNanos)
            return state.started
        }
        guard let number else { return RerunOutcome() }
        // Without a check it is enough to know that the plain plan is no cheaper.
        let enoughNanos = rerun.order.acceleratedNanos.map { $0 + Self.setupNanos }
        watch(number, rerun.input.facts.dependencies, rerun.order.checks ? nil : enoughNanos)
        let finished = try? rerun.perform(on: connection)
        // DuckDB frees an interrupted query's memory when the next begins.
        if finished == nil || finished?.verdict == .mismatch { try? connection.execute("SELECT 1") }
        let ended = state.withLock { $0.running.take() }
        let hasOverdrawn = ended?.hasOverdrawn == true
        let spent = connection.rerunCPUNanos
        let isEnough = spent > (enoughNanos ?? .max)
        var outcome = finished ?? RerunOutcome(plainNanos: isEnough ? spent : nil, hasOverdrawn: hasOverdrawn)
        outcome.spentNanos = max(spent - (CPUClock.threadNanos() - began), 0)
        return outcome
    }

    private var balanceNanos: Int { shapes.withLock { $0.budget.balance(at: Self.now) } }

    /// DuckDB forgets an interrupt between planning and running, so this goes on until the rerun has ended.
    private func watch(_ number: Int, _ dependencies: Dependencies, _ enoughNanos: Int?) {
        _ = Self.timer.arm(milliseconds: Self.watchMS) { [self] in
            guard let running = state.withLock({ $0.running }), running.number == number else {
                return
            }
            let (now, spent) = (Self.now, running.connection.rerunCPUNanos)
            let hasOverdrawn = spent > balanceNanos
            let isOver = hasOverdrawn || spent > (enoughNanos ?? .max) || running.connection.isMemoryShort
            let isOutdated = publications() != running.publications || !dependencies.hold
            let latest: UInt64 = isOver ? 0 : isOutdated ? now + UInt64(CheckLimits.outdatedMS) * 1_000_000 : .max
            state.withLock { state in
                guard var own = state.running, own.number == number else { return }
                (own.deadlineNanos, own.hasOverdrawn) = (
                    min(own.deadlineNanos, latest), own.hasOverdrawn || hasOverdrawn
                )
                state.running = own
            }
            if now >= min(running.deadlineNanos, latest) { running.connection.interrupt() }
            watch(number, dependencies, enoughNanos)
        }
    }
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
