package import DuckDBKit
internal import Platform
internal import ScanKernels
internal import Scheduling

/// A dataset as its engine tells it to the accelerator.
package struct DatasetStatus: Sendable {
    package let id: String
    package let tenant: String
    package let name: String
    /// Weak, so that retired epochs are released at once. nil while the dataset is not served here.
    package weak var snapshot: RelationSnapshot?
    /// Without packing, so that the budgets of derived data do not depend on how well the rows compress.
    package var bytes = 0
    /// Its share of the memory that no epoch needs.
    package var spareBytes = Int.max / 4
    /// Stored definitions by name.
    package var declared: [String: String] = [:]
    /// Columns by the name of their index.
    package var declaredIndexes: [String: String] = [:]
    /// The columns that its source has indexed.
    package var sourceIndexes: [String] = []
    /// Of a table or a stored subquery: the epochs that have not changed for a while. Only they are worth a part of a
    /// rollup.
    package var settledEpochs: Set<UInt64>?
    /// Most row groups of a table keep changing, so their partials would not be used again.
    var isChurning: Bool = false

    package init(id: String, tenant: String, name: String) { (self.id, self.tenant, self.name) = (id, tenant, name) }
}

/// What is derived from one dataset. Queries read and count under the lock; only maintenance changes the rollups.
final class AcceleratedDataset: Sendable {
    struct State {
        var status: DatasetStatus
        var rollups: [Rollup] = []
        var partials = PartialCache()
        var demands: [RollupNeed: Demand] = [:]
        /// Rollups that the dataset's other replicas have, until the next maintenance.
        var suggested: Set<RollupDefinition> = []
        var checks: [RollupCheck] = []
        var partialCheck: PartialCheck?
        var partialHits: Int = 0
        /// Set once a cached partial was found wrong. None is cached from then on.
        var distrustsPartials: Bool = false
        /// Its snapshot or its declared rollups changed since the last maintenance.
        var hasChanged = true
        var hasNewDemand = false
        var advisedAt: Double
        /// The funds that advice, and the cheapest next step of a paused rollup, wait for.
        var adviceNanos: Int?
        var pausedNanos: [JobKind: Int] = [:]
        /// The signatures of the indexed columns, as they are on disk.
        var savedIndexes: Set<String> = []

        /// Of its tenant's largest dataset or table.
        var largestBytes: Int = 0

        func rollupBytes(declared: Bool) -> Int {
            rollups.reduce(0) { $0 + ($1.isDeclared == declared ? $1.bytes : 0) }
        }

        /// For automatic rollups and partials together.
        var budget: Int {
            let share = max(
                AccelerationLimits.memoryBytesMin, Int(Double(status.bytes) * AccelerationLimits.memoryShare))
            return max(0, min(share, status.spareBytes - rollupBytes(declared: true)))
        }

        /// For partials and the kernels together: what rollups leave of the budget of all derived data.
        private var cacheBudget: Int {
            let own: Int = Int(Double(status.bytes) * AccelerationLimits.derivedShare)
            let lent: Int = min(
                status.bytes * AccelerationLimits.joinedDerivedFactor,
                Int(Double(largestBytes) * AccelerationLimits.derivedShare / 2))
            let share: Int = max(2 * AccelerationLimits.memoryBytesMin, own, lent)
            return max(0, min(share, status.spareBytes - rollupBytes(declared: true)) - rollupBytes(declared: false))
        }

        /// Ids save far more for each byte than partials, which keep only a small share against them.
        var kernelBudget: Int { cacheBudget - min(partials.bytes, cacheBudget / 16) }

        func partialBudget(kernelBytes: Int) -> Int {
            let left = max(cacheBudget - kernelBytes, cacheBudget / 16)
            return distrustsPartials ? 0 : min(budget, left + rollupBytes(declared: false))
        }

        func needsAdvice(at now: Double, funds: Int) -> Bool {
            let isPending: Bool = hasNewDemand || adviceNanos != nil
            let pause = isPending ? AccelerationLimits.adviceSeconds : AccelerationLimits.reviewSeconds
            let isCovered: Bool = !isPending || funds > adviceNanos ?? 0
            return !demands.isEmpty && now - advisedAt >= pause && isCovered || rollupBytes(declared: false) > budget
        }
    }

    let state: Lock<State>
    let kernels: KernelCache = KernelCache()

    let account: LearningAccount

    init(_ status: DatasetStatus, _ account: LearningAccount, now: Double) {
        state = Lock(State(status: status, advisedAt: now))
        self.account = account
    }

    /// Returns whether maintenance is due.
    func update(_ status: DatasetStatus, largestBytes: Int, now: Double) -> Bool {
        let (old, new) = (state.withLock { $0.status }, status.snapshot)
        // Compared outside the lock: the last reference to a snapshot runs its owner's callback.
        let (isReplaced, kernelBytes) = (old.snapshot !== new, kernels.bytes)
        let (isDue, kernelBudget) = state.withLock { state in
            state.hasChanged =
                state.hasChanged || isReplaced || old.declared != status.declared
                || old.settledEpochs != status.settledEpochs || old.sourceIndexes != status.sourceIndexes
            (state.status, state.largestBytes) = (status, largestBytes)
            let budget = new == nil ? 0 : state.partialBudget(kernelBytes: kernelBytes)
            state.partials.share(budget, withRollupBytes: state.rollupBytes(declared: false))
            let hasChecks = (!state.checks.isEmpty || state.partialCheck != nil) && !account.isOverdrawn
            let canResume: Bool = state.pausedNanos.contains { account.funds(for: $0) > $1 }
            let hasWork = state.hasChanged || hasChecks || canResume || !state.suggested.isEmpty
            return (hasWork || state.needsAdvice(at: now, funds: account.funds(for: .rollups)), state.kernelBudget)
        }
        kernels.declareIndexes(on: Set(status.declaredIndexes.values))
        kernels.adviseIndexes(on: Set(status.sourceIndexes))
        kernels.limit(to: new == nil ? 0 : kernelBudget)
        return new != nil && (isDue || kernels.indexSignatures != state.withLock { $0.savedIndexes })
    }

    func noteDemand(_ plan: AggregatePlan) {
        guard plan.provenRows > 0, !plan.aggregate.isFinal, let key = RollupNeed(plan.aggregate, isComplete: false),
            let need = state.withLock({ $0.demands[key]?.need }) ?? RollupNeed(plan.aggregate, isComplete: true)
        else { return }
        let share = Double(plan.provenRows) / Double(plan.aggregate.slices[...].rows.count)
        state.withLock { state in
            var demand = state.demands.removeValue(forKey: need) ?? Demand(need: need)
            if state.demands.count >= AccelerationLimits.demandsMax,
                let coldest = state.demands.values.min(by: { $0.heat < $1.heat })
            {
                state.demands[coldest.need] = nil
            }
            // A need that no rollup pays for asks for advice less and less often.
            if plan.uses.isEmpty, Int(demand.heat.rounded()).nonzeroBitCount <= 1 { state.hasNewDemand = true }
            demand.heat += 1
            demand.scans += share
            state.demands[need] = demand
        }
    }

    func noteUse(ofPartial hit: AggregatePlan.CachedStep, by aggregate: EpochAggregate) {
        let isSampled = state.withLock { state in
            state.partialHits += 1
            return state.partialHits % AccelerationLimits.checkInterval == 1
        }
        guard isSampled, aggregate.isPortable else { return }
        let replaced = state.withLock { exchange(&$0.partialCheck, with: PartialCheck(hit: hit, aggregate: aggregate)) }
        extendLifetime(replaced)
    }

    func noteUse(_ use: AggregatePlan.Use, by aggregate: EpochAggregate) {
        // The time of a row is measured without the kernels, which would have been faster.
        let rows: Int = use.savedRows / (aggregate.hasKernel ? AccelerationLimits.rollupRowCost : 1)
        let (isSampled, savedNanos): (Bool, Int) = use.rollup.usage.counts.withLock { counts in
            counts.hits += 1
            counts.savedRows += rows
            return (counts.hits % AccelerationLimits.checkInterval == 1, Int(Double(rows) * counts.nanosPerRow))
        }
        if let item = use.rollup.item(of: state.withLock { $0.status.name }) {
            account.credit(savedNanos: savedNanos, to: item)
        }
        guard isSampled, let check = RollupCheck(use, of: aggregate) else { return }
        state.withLock { if $0.checks.count <= $0.rollups.count { $0.checks.append(check) } }
    }
}
