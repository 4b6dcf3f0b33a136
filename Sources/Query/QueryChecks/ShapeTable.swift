// What is known of a database's shapes, and which statements run again. No I/O and no clock: the caller reports runs,
// performs the orders, and reports their outcomes.
internal import Backoff
internal import Caching

/// Run a statement again without acceleration.
package struct RerunOrder: Sendable {
    package let statement: ShapedStatement
    package let route: String
    /// Whether the answers are to be compared.
    package let checks: Bool
    /// The cost to beat, if the plain plan is to be measured.
    package let acceleratedNanos: Int?
}

package struct RerunOutcome: Sendable {
    package var verdict: Verdict?
    /// After a mismatch. nil if the reference mode gave no answer.
    package var ruling: Ruling?
    /// If it was stopped after it had cost more than the accelerated run: its cost until then.
    package var plainNanos: Int?
    /// With the comparison.
    package var spentNanos: Int
    package var hasOverdrawn: Bool

    package init(verdict: Verdict? = nil, plainNanos: Int? = nil, spentNanos: Int = 0, hasOverdrawn: Bool = false) {
        (self.verdict, self.plainNanos) = (verdict, plainNanos)
        (self.spentNanos, self.hasOverdrawn) = (spentNanos, hasOverdrawn)
    }
}

package struct ShapeTable: Sendable {
    package var budget: RerunBudget
    private let choosesPlans: Bool
    private var records = LRUCache<Shape, ShapeRecord>(countMax: CheckLimits.shapesMax)
    /// Apart, so that other statements do not push them out.
    private var distrusted = LRUCache<Shape, Distrust>(countMax: CheckLimits.distrustedShapesMax)

    package init(budget: RerunBudget, choosesPlans: Bool) { (self.budget, self.choosesPlans) = (budget, choosesPlans) }

    package var distrustsAnyShape: Bool { distrusted.count > 0 }

    /// `constants` are nil before the parameters are known.
    package mutating func plan(of shape: Shape, constants: Int?) -> ShapePlan {
        if distrusted.count > 0, let distrust = distrusted.value(for: shape) { return distrust.plan }
        return records.value(for: shape)?[constants].plan ?? .accelerated
    }

    /// Every shape runs accelerated again, and is checked and measured anew, unless it is distrusted.
    package mutating func forgetCosts() { records.removeAll() }

    /// Before an accelerated run: whether to keep what a rerun would need.
    package mutating func mayRerun(_ statement: ShapedStatement, route: String, at now: UInt64) -> Bool {
        let record = records.value(for: statement.shape) ?? ShapeRecord()
        let measures = choosesPlans && record[statement.constants].measuresNextRun
        return order(statement, route, record, acceleratedNanos: measures ? 0 : nil, at: now) != nil
    }

    /// After it. `isKept`: what a rerun needs is there. Each order must be followed by `rerunEnded`.
    package mutating func ranAccelerated(
        _ statement: ShapedStatement, route: String, nanos: Int, isKept: Bool, at now: UInt64
    ) -> RerunOrder? {
        var record = records.value(for: statement.shape) ?? ShapeRecord()
        let warmNanos = choosesPlans ? record[statement.constants].ranAccelerated(nanos: nanos) : nil
        let ordered = isKept ? order(statement, route, record, acceleratedNanos: warmNanos, at: now) : nil
        record.runs += 1
        if let warmNanos, ordered?.acceleratedNanos == nil { record.judgeByLastCheck(statement, warmNanos: warmNanos) }
        if ordered?.checks == true { record.isChecking = true }
        if ordered?.acceleratedNanos != nil { record.isMeasuring = true }
        records.insert(record, for: statement.shape)
        return ordered
    }

    /// After a run with the plan that was measured as cheaper. `nanos` is nil if it failed.
    package mutating func ranPlain(_ statement: ShapedStatement, nanos: Int?) {
        guard var record = records.value(for: statement.shape) else { return }
        if record[statement.constants].ranPlain(nanos: nanos) { record.dependsOnConstants = true }
        records.insert(record, for: statement.shape)
    }

    /// Returns whether a plan of the shape has lost its trust, so that cached results may be wrong.
    @discardableResult
    package mutating func rerunEnded(_ order: RerunOrder, _ outcome: RerunOutcome, at now: UInt64) -> Bool {
        let shape = order.statement.shape
        budget.spend(outcome.spentNanos, at: now)
        if var record = records.value(for: shape) {
            record.rerunEnded(order, outcome)
            records.insert(record, for: shape)
        }
        guard outcome.verdict == .mismatch else { return false }
        let before = distrusted.value(for: shape) ?? []
        let after = before.union(Distrust(after: outcome.ruling))
        distrusted.insert(after, for: shape)
        return after != before
    }

    private func order(
        _ statement: ShapedStatement, _ route: String, _ record: ShapeRecord, acceleratedNanos: Int?, at now: UInt64
    ) -> RerunOrder? {
        let (run, balance) = (record.runs + 1, budget.balance(at: now))
        guard run >= record.pausedUntilRun, balance >= CheckLimits.rerunNanosMin else { return nil }
        let isEarly = record.checkedRun <= CheckLimits.firstWarmRun
        let isNewRoute = !record.checkedRoutes.contains(route)
        let reserve = isEarly || isNewRoute ? 0 : budget.nanosPerSecond * CheckLimits.reservedSeconds
        let isAffordable = balance >= min(reserve + record.neededNanos, budget.nanosMax)
        let checks = !record.isChecking && (isNewRoute || run >= record.checkedRun) && isAffordable
        let measured = record.isMeasuring ? nil : acceleratedNanos.flatMap { $0 <= balance ? $0 : nil }
        guard checks || measured != nil else { return nil }
        return RerunOrder(statement: statement, route: route, checks: checks, acceleratedNanos: measured)
    }
}

/// The plans of a shape that have given an answer which the reference mode did not confirm.
private struct Distrust: OptionSet, Sendable {
    static let accelerated = Distrust(rawValue: 1)
    static let plain = Distrust(rawValue: 2)

    let rawValue: UInt8

    init(rawValue: UInt8) { self.rawValue = rawValue }

    init(after ruling: Ruling?) {
        switch ruling {
        case .accelerated: self = .plain
        case .plain, nil: self = .accelerated
        case .neither: self = [.accelerated, .plain]
        }
    }

    /// Whatever the plans cost.
    var plan: ShapePlan { !contains(.accelerated) ? .accelerated : contains(.plain) ? .reference : .distrusted }
}

private struct ShapeRecord: Sendable {
    /// Accelerated ones.
    var runs: Int = 0
    var checkedRoutes: [String] = []
    /// The next run to check.
    var checkedRun: Int = 1
    /// A rerun is on its way.
    var isChecking: Bool = false
    var isMeasuring: Bool = false
    /// After reruns without a result, ever longer.
    var pausedUntilRun: Int = 0
    private var pauseRuns: Int = 0
    /// Twice what a rerun had used when the budget ran out.
    var neededNanos: Int = 0
    /// The plain plan was chosen for some constants, and was wrong for others.
    var dependsOnConstants: Bool = false
    /// What the plain plan cost in the last check that measured nothing.
    private var lastCheck: (constants: Int, plainNanos: Int)?
    private var choice = PlanChoice()
    private var variants: [Int: PlanChoice] = [:]

    subscript(constants: Int?) -> PlanChoice {
        get { dependsOnConstants ? constants.flatMap { variants[$0] } ?? PlanChoice() : choice }
        set {
            guard dependsOnConstants, let constants else {
                choice = newValue
                return
            }
            if variants[constants] == nil, variants.count >= CheckLimits.variantsMax {
                variants.remove(at: variants.firstIndex { $0.value.plan == .accelerated } ?? variants.startIndex)
            }
            variants[constants] = newValue
        }
    }

    /// Where the budget allows no measurement. It allows none of the slowest statements, which need one most.
    mutating func judgeByLastCheck(_ statement: ShapedStatement, warmNanos: Int) {
        guard !isMeasuring, let check = lastCheck.take() else { return }
        guard !dependsOnConstants || check.constants == statement.constants else { return }
        self[statement.constants].measured(plainNanos: check.plainNanos, acceleratedNanos: warmNanos)
    }

    mutating func rerunEnded(_ order: RerunOrder, _ outcome: RerunOutcome) {
        var hasFailed = false
        lastCheck = outcome.plainNanos.flatMap { order.acceleratedNanos == nil ? (order.statement.constants, $0) : nil }
        if let acceleratedNanos = order.acceleratedNanos {
            (isMeasuring, hasFailed) = (false, outcome.plainNanos == nil)
            if let plainNanos = outcome.plainNanos {
                self[order.statement.constants].measured(plainNanos: plainNanos, acceleratedNanos: acceleratedNanos)
            }
        }
        if order.checks {
            (isChecking, hasFailed) = (false, hasFailed || outcome.verdict == nil)
            neededNanos = outcome.hasOverdrawn ? 2 * outcome.spentNanos : 0
        }
        if order.checks, outcome.verdict != nil {
            if !checkedRoutes.contains(order.route) { checkedRoutes.append(order.route) }
            checkedRun = checkedRun == 1 ? CheckLimits.firstWarmRun : runs + CheckLimits.sampleInterval
        }
        pauseRuns = hasFailed ? Backoff(1...CheckLimits.measureIntervalMax).wait(after: pauseRuns) : 0
        pausedUntilRun = runs + pauseRuns
    }
}
