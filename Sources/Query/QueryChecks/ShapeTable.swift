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
    /// It measures a costly shape, and is paid like a build.
    package let isInvestment: Bool
    /// What it may spend even if that overdraws the account.
    package let estimateNanos: Int
}

/// What the tenant's account has for reruns.
package struct RerunFunds: Sendable {
    var checkNanos: Int
    /// What other learning leaves.
    var spareNanos: Int

    package init(checkNanos: Int, spareNanos: Int) { (self.checkNanos, self.spareNanos) = (checkNanos, spareNanos) }

    fileprivate mutating func add(_ nanos: Int, for order: RerunOrder) {
        if order.isInvestment { spareNanos += nanos } else { checkNanos += nanos }
    }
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
    private let choosesPlans: Bool
    /// The estimates of the orders that have not ended.
    private var promised = RerunFunds(checkNanos: 0, spareNanos: 0)
    private var records = LRUCache<Shape, ShapeRecord>(countMax: CheckLimits.shapesMax)
    /// The hash values of shapes whose records start again at their next use.
    private var forgotten: Set<Int> = []
    /// Apart, so that other statements do not push them out.
    private var distrusted = LRUCache<Shape, Distrust>(countMax: CheckLimits.distrustedShapesMax)

    package init(choosesPlans: Bool) { self.choosesPlans = choosesPlans }

    package var distrustsAnyShape: Bool { distrusted.count > 0 }

    package mutating func distrust(of shape: Shape) -> Distrust? { distrusted.value(for: shape) }

    /// As it was before a restart.
    package mutating func restore(_ distrust: Distrust, of shape: Shape) { distrusted.insert(distrust, for: shape) }

    /// `constants` are nil before the parameters are known.
    package mutating func plan(of shape: Shape, constants: Int?) -> ShapePlan {
        if distrusted.count > 0, let distrust = distrusted.value(for: shape) { return distrust.plan }
        return knownRecord(of: shape)?[constants].plan ?? .accelerated
    }

    /// The shapes with these hash values run accelerated again, and are checked and measured anew, unless distrusted.
    package mutating func forgetCosts(ofShapes hashValues: [Int]) {
        forgotten.formUnion(hashValues)
        guard forgotten.count > CheckLimits.shapesMax else { return }
        records.removeAll()
        forgotten = []
    }

    private mutating func knownRecord(of shape: Shape) -> ShapeRecord? {
        if !forgotten.isEmpty, forgotten.remove(shape.hashValue) != nil { records.insert(ShapeRecord(), for: shape) }
        return records.value(for: shape)
    }

    /// Before an accelerated run: whether to keep what a rerun would need.
    package mutating func mayRerun(_ statement: ShapedStatement, route: String, funds: RerunFunds) -> Bool {
        let record = knownRecord(of: statement.shape) ?? ShapeRecord()
        let measures = choosesPlans && record[statement.constants].measuresNextRun
        return measures && record.mayMeasureNextRun && funds.spareNanos - promised.spareNanos > CheckLimits.costlyNanos
            || order(statement, route, record, acceleratedNanos: measures ? 0 : nil, funds) != nil
    }

    /// After it. `isKept`: what a rerun needs is there. `isCold`: it has left work to a warm-up.
    /// Each order must be followed by `rerunEnded`.
    package mutating func ranAccelerated(
        _ statement: ShapedStatement, route: String, nanos: Int, isKept: Bool, isCold: Bool = false, funds: RerunFunds
    ) -> RerunOrder? {
        var record = knownRecord(of: statement.shape) ?? ShapeRecord()
        let warmNanos = choosesPlans ? record[statement.constants].ranAccelerated(nanos: nanos, isCold: isCold) : nil
        record.lastNanos = nanos
        let ordered = isKept ? order(statement, route, record, acceleratedNanos: warmNanos, funds) : nil
        (record.runs, record.route) = (record.runs + 1, route)
        if let ordered { promised.add(ordered.estimateNanos, for: ordered) }
        if let warmNanos, ordered?.acceleratedNanos == nil { record.judgeByLastCheck(statement, warmNanos: warmNanos) }
        if ordered?.checks == true { record.isChecking = true }
        if ordered?.acceleratedNanos != nil { record.isMeasuring = true }
        records.insert(record, for: statement.shape)
        return ordered
    }

    /// After a run with the plan that was measured as cheaper. `nanos` is nil if it failed.
    package mutating func ranPlain(_ statement: ShapedStatement, nanos: Int?) {
        guard var record = knownRecord(of: statement.shape) else { return }
        if record[statement.constants].ranPlain(nanos: nanos) { record.dependsOnConstants = true }
        records.insert(record, for: statement.shape)
    }

    /// After each accelerated run that took `nanos`: the estimate of the warm-up that follows, if one does.
    /// `warmUpEnded` must follow then.
    package mutating func ordersWarmUp(of shape: Shape, isCold: Bool, nanos: Int) -> Int? {
        update(shape) { $0.learning.ranAccelerated(isCold: isCold, nanos: nanos) }.flatMap(\.self)
    }

    /// False once a later run has found all that it needs, which another shape's warm-up may have built.
    package mutating func needsWarmUp(_ shape: Shape) -> Bool { knownRecord(of: shape)?.learning.coldRuns != 0 }

    /// Whether warm-ups have had their chance to make the shape cheap, and have not.
    package mutating func staysCold(_ shape: Shape) -> Bool {
        knownRecord(of: shape)?.learning.coldRuns ?? 0 >= CheckLimits.unstoredColdRuns
    }

    /// `overdrawnAtNanos` is its cost if it was stopped for lack of funds.
    package mutating func warmUpEnded(of shape: Shape, overdrawnAtNanos: Int? = nil) {
        update(shape) { $0.learning.warmUpEnded(overdrawnAtNanos: overdrawnAtNanos) }
    }

    /// What the shape's last run took that did without ids or indexes.
    package mutating func coldNanos(of shape: Shape) -> Int? { knownRecord(of: shape)?.learning.coldNanos }

    /// After each plain run: for how many runs to report what acceleration would need. `reportEnded` must follow.
    package mutating func ordersReport(of shape: Shape, plainNanos: Int) -> Int? {
        update(shape) { $0.learning.ranPlain(nanos: plainNanos) }.flatMap(\.self)
    }

    /// `rollupRoute` is set if a rollup would serve the statement.
    package mutating func reportEnded(_ statement: ShapedStatement, nanos: Int, rollupRoute: String?) {
        update(statement.shape) { record in
            record.learning.reportEnded(nanos: nanos)
            if let rollupRoute, rollupRoute != record.route { record[statement.constants].retryAcceleration() }
        }
    }

    @discardableResult
    private mutating func update<Result>(_ shape: Shape, _ change: (inout ShapeRecord) -> Result) -> Result? {
        guard var record = knownRecord(of: shape) else { return nil }
        defer { records.insert(record, for: shape) }
        return change(&record)
    }

    /// Returns whether a plan of the shape has lost its trust, so that cached results may be wrong.
    @discardableResult
    package mutating func rerunEnded(_ order: RerunOrder, _ outcome: RerunOutcome) -> Bool {
        let shape = order.statement.shape
        promised.add(-order.estimateNanos, for: order)
        update(shape) { $0.rerunEnded(order, outcome) }
        guard outcome.verdict == .mismatch else { return false }
        let before = distrusted.value(for: shape) ?? []
        let after = before.union(Distrust(after: outcome.ruling))
        distrusted.insert(after, for: shape)
        return after != before
    }

    private func order(
        _ statement: ShapedStatement, _ route: String, _ record: ShapeRecord, acceleratedNanos: Int?,
        _ funds: RerunFunds
    ) -> RerunOrder? {
        let (run, balance) = (record.runs + 1, funds.checkNanos - promised.checkNanos)
        let wanted = record.mayMeasureNextRun ? acceleratedNanos : nil
        let isFunded = run >= record.pausedUntilRun && balance >= CheckLimits.rerunNanosMin
        let isNewRoute = !record.checkedRoutes.contains(route)
        let estimate = max(record.neededNanos, record.lastNanos, CheckLimits.rerunNanosMin)
        // Cheap samples keep the funds low, so the first checks of a costly shape would never find their estimate.
        let needed =
            isNewRoute || record.checkedRun <= CheckLimits.firstWarmRun
            ? min(estimate, CheckLimits.reservedNanos)
            : min(CheckLimits.reservedNanos + estimate, CheckLimits.sampleNanosMax)
        let checks = isFunded && !record.isChecking && (isNewRoute || run >= record.checkedRun) && balance >= needed
        let isInvestment =
            !checks
            && wanted.map { $0 > CheckLimits.costlyNanos && $0 <= funds.spareNanos - promised.spareNanos } == true
        let measured = wanted.flatMap { checks || isInvestment || isFunded && $0 <= balance ? $0 : nil }
        guard checks || measured != nil else { return nil }
        return RerunOrder(
            statement: statement, route: route, checks: checks, acceleratedNanos: measured, isInvestment: isInvestment,
            estimateNanos: max(checks ? estimate : 0, measured ?? 0, CheckLimits.rerunNanosMin))
    }
}

/// The plans of a shape that have given an answer which the reference mode did not confirm.
package struct Distrust: OptionSet, Sendable {
    static let accelerated = Distrust(rawValue: 1)
    static let plain = Distrust(rawValue: 2)

    package let rawValue: UInt8

    package init(rawValue: UInt8) { self.rawValue = rawValue }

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
    /// Of the last of them.
    var route: String = ""
    var lastNanos: Int = 0
    var learning: LearningSchedule = LearningSchedule()
    var checkedRoutes: [String] = []
    /// The next run to check.
    var checkedRun: Int = 1
    /// A rerun is on its way.
    var isChecking: Bool = false
    var isMeasuring: Bool = false
    /// After reruns without a result, ever longer. A check that failed does not delay an investment.
    var pausedUntilRun: Int = 0
    private var pauseRuns: Int = 0
    private var hasMeasurementFailed: Bool = false
    /// What the last check took, or twice that if the funds ran out.
    var neededNanos: Int = 0
    /// The plain plan was chosen for some constants, and was wrong for others.
    var dependsOnConstants: Bool = false
    /// What the plain plan cost in the last check that measured nothing.
    private var lastCheck: (constants: Int, plainNanos: Int)?
    private var choice = PlanChoice()
    private var variants: [Int: PlanChoice] = [:]

    var mayMeasureNextRun: Bool { !isMeasuring && (!hasMeasurementFailed || runs + 1 >= pausedUntilRun) }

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

    /// Where the funds allow no measurement.
    mutating func judgeByLastCheck(_ statement: ShapedStatement, warmNanos: Int) {
        guard !isMeasuring, let check = lastCheck.take() else { return }
        guard !dependsOnConstants || check.constants == statement.constants else { return }
        self[statement.constants].measured(plainNanos: check.plainNanos, acceleratedNanos: warmNanos)
    }

    mutating func rerunEnded(_ order: RerunOrder, _ outcome: RerunOutcome) {
        var hasFailed = false
        lastCheck = outcome.plainNanos.flatMap { order.acceleratedNanos == nil ? (order.statement.constants, $0) : nil }
        // A record that was made after `forgetCosts` has not asked for this.
        if let acceleratedNanos = order.acceleratedNanos, isMeasuring {
            hasFailed = outcome.plainNanos == nil
            (isMeasuring, hasMeasurementFailed) = (false, hasFailed)
            if let plainNanos = outcome.plainNanos {
                self[order.statement.constants].measured(plainNanos: plainNanos, acceleratedNanos: acceleratedNanos)
            }
        }
        if order.checks {
            (isChecking, hasFailed) = (false, hasFailed || outcome.verdict == nil)
            neededNanos = outcome.spentNanos * (outcome.hasOverdrawn ? 2 : 1)
        }
        if order.checks, outcome.verdict != nil {
            if !checkedRoutes.contains(order.route) { checkedRoutes.append(order.route) }
            checkedRun = checkedRun == 1 ? CheckLimits.firstWarmRun : runs + CheckLimits.sampleInterval
        }
        pauseRuns = hasFailed ? Backoff(1...CheckLimits.measureIntervalMax).wait(after: pauseRuns) : 0
        pausedUntilRun = runs + pauseRuns
    }
}
