// A finished plan with slots for a statement's parameters, the clock and its policies' values (ADR 0052). Whenever it
// gives no answer, the statement is planned for its values, which also reports its errors.
internal import Backoff
internal import Base
internal import Columnar
internal import DuckDBKit

final class GenericPlan: QueryPlan {
    /// Why a statement has no generic plan. Other users may read it, so it is never the engine's own message.
    struct Obstacle: Error {
        static let needsValues = Obstacle(reason: "it cannot be planned without its values")
        static let cannotBeKept = Obstacle(reason: "it calls functions that run statements, or has large constants")

        let reason: String
    }

    /// The first runs lose while they earn the indexes that they need.
    private static let freeLosses: Int = 8
    private static let pauses: Backoff<Int> = Backoff(8...1_024)

    let prepared: CachedPlan
    /// It runs on one thread within an allowance of rows. Otherwise it has the fast paths of a plan for the values.
    let isSmall: Bool
    var named: ReferencedObjects
    var planningNanos: Int = 0
    /// For the next run.
    var policyValues = PolicyValues()
    private(set) var isOutdated: Bool = false
    private let ownFacts: QueryFacts
    private var runs: Int = 0
    private var losses: Int = 0
    private var pausedRuns: Int = 0

    var facts: QueryFacts? { ownFacts }
    var columns: [DataType.Field]? { prepared.columns }
    var parameterTypes: [Int: DataType?] { prepared.parameterTypes }
    var holdsValues: Bool { false }
    /// A warm-up has a plan for the values, which may never build an index that a small plan needs.
    var buildsIndexes: Bool { isSmall && runs > ExecutionLimits.genericDeferredRunsMax }

    /// `reference` are the facts of a run with a plan for the same values.
    init(
        _ prepared: CachedPlan, isSmall: Bool, _ parameters: QueryParameters, _ policyValues: PolicyValues,
        reference: QueryFacts?, on connection: Connection
    ) throws(Obstacle) {
        var (names, found): (ReferencedObjects, QueryFacts?) = (ReferencedObjects(), nil)
        var reason: String? = Obstacle.needsValues.reason
        try? connection.namesAsked(into: &names) { () throws(LeibrixError) in
            try connection.noteFacts(in: &found) { () throws(LeibrixError) in
                try prepared.withQuery(parameters) {
                    reason = $0.makeGeneric(policyValues, reference: reference, isSmall: isSmall)
                }
            }
        }
        let (calls, bytes): (Bool, Int) = (connection.takeCalls(), connection.takePlanConstants())
        if let reason { throw Obstacle(reason: reason) }
        guard let found, !calls, bytes <= ExecutionLimits.planConstantBytesMax,
            InvariantWatch.holds(found.folded.isSubset(of: [.minute, .clock]), "a generic plan holds no state"),
            InvariantWatch.holds(
                !isSmall || found.aggregates.isEmpty && !found.hasTemplates && !found.readsStoredSubquery,
                "a small plan reads no rows of earlier statements")
        else { throw .cannotBeKept }
        names.formUnion(prepared.named)
        (self.prepared, self.isSmall, named, ownFacts) = (prepared, isSmall, names, found)
    }

    /// The plan's guards: the parameters have the types of its slots, and the values that it holds as constants.
    func fits(_ parameters: QueryParameters) -> Bool {
        (try? prepared.withQuery(parameters) { $0.fitsGenericPlan }) == true
    }

    /// False while it pauses, after runs that failed or took longer than plans for their values.
    func takeTurn() -> Bool {
        defer { pausedRuns = max(pausedRuns - 1, 0) }
        return pausedRuns == 0
    }

    var isPaused: Bool { pausedRuns > 0 }

    func noteRun(hasWon: Bool) {
        losses = hasWon ? max(losses - 1, 0) : min(losses + 1, 2 * Self.freeLosses)
        if !hasWon, losses > Self.freeLosses { pausedRuns = Self.pauses.wait(doublings: losses - Self.freeLosses - 1) }
    }

    /// After `fits`, which has set the parameters.
    func bind(_: QueryParameters, tableRows: Int, on connection: Connection) throws(LeibrixError) -> QueryFacts? {
        runs += 1
        isOutdated = ownFacts.hasOutgrown(tableRows: tableRows) || !connection.storedChoicesHold(of: ownFacts)
        guard !isOutdated else { throw .stalePlan }
        guard !isSmall else { return ownFacts }
        let own: QueryFacts? = try prepared.withQuery(nil) {
            $0.instantiateGeneric(ownFacts, policyValues, on: connection, isOutdated: &isOutdated)
        }
        guard let own else { throw .stalePlan }
        connection.activate(own)
        return own
    }

    func execute() throws(LeibrixError) -> QueryResult {
        do throws(LeibrixError) {
            return isSmall ? try prepared.executeSmall(ownFacts.dependencies, policyValues) : try prepared.execute()
        } catch {
            isOutdated = error.isStalePlan
            throw error
        }
    }
}

/// The generic plans of one statement on one executor, and when a further one is worth making.
final class PlanVariants {
    /// Making a plan costs about as much as so many of its runs save. One that cannot be made counts for more.
    private static let planCost: Int = 4
    private static let failureCost: Int = 16
    private static let freeDebt: Int = 16
    private static let pauses: Backoff<Int> = Backoff(2...1_024)

    /// The small ones come first.
    private(set) var plans: [GenericPlan] = []
    /// Why its last attempt has given no plan or no answer, for EXPLAIN ROUTE.
    var obstacle: String?
    /// The CPU time of a run with a plan for its values. It follows a fall at once and a rise slowly, since one run
    /// may have built an index.
    private var customNanos: Int = .max / 2
    private var debt: Int = 0
    private var pausedRuns: Int = 1

    var wantsPlan: Bool { pausedRuns == 0 }

    func dropOutdated() { plans.removeAll { $0.isOutdated || $0.facts?.dependencies.hold != true } }

    func add(_ plan: GenericPlan?) {
        debt = min(debt + (plan == nil ? Self.failureCost : Self.planCost), 4 * Self.freeDebt)
        let doublings: Int = (debt - Self.freeDebt) / Self.planCost
        pausedRuns = plan == nil || doublings > 0 ? Self.pauses.wait(doublings: doublings + 1) : 0
        guard let plan else { return }
        if plans.count == ExecutionLimits.planVariantsMax { plans.removeLast() }
        plans.insert(plan, at: plan.isSmall ? 0 : plans.count(where: \.isSmall))
        InvariantWatch.holds(plans.count <= ExecutionLimits.planVariantsMax, "a statement has few generic plans")
    }

    func noteCustomRun(nanos: Int) {
        (customNanos, pausedRuns) = (min(nanos, customNanos + customNanos / 8), max(pausedRuns - 1, 0))
    }

    /// `nanos` is nil if it gave no answer.
    func noteRun(of plan: GenericPlan, nanos: Int?) {
        // The time of a plan for the values lacks what it does after its first rows.
        plan.noteRun(hasWon: nanos.map { $0 - $0 / 4 <= customNanos } ?? false)
        if nanos != nil { debt = max(debt - 1, 0) }
        obstacle = nanos == nil ? "its last runs have failed, or read too many rows" : nil
    }
}
