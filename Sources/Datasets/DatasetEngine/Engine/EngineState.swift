internal import Base
internal import Catalog
internal import Coordination
internal import DuckDBKit

/// Everything the engine holds in memory, behind one lock. Snapshots are never let go of under the lock: their release
/// callbacks take it.
struct EngineState: Sendable {
    struct Executor: Sendable {
        var catalog: RelationCatalog
        /// nil: the datasets of every tenant.
        var tenant: String?
        /// The latest run of the catalog's versions that differ only in datasets' rows.
        var alikeVersions: ClosedRange<UInt64> = 0...0
    }

    var catalogs: [TenantName: CatalogSpec] = [:]
    var datasets: [TenantName: DatasetState] = [:] { didSet { keptSummary = nil } }
    /// Out of every set, kept until nobody pins them. Versions are unique over all datasets.
    var retiring: [EpochVersion: ResidentEpoch] = [:]
    var loads: [LoadRecord] = []
    var nextLoadID: Int64 = 1
    private var lastGeneration: Int64 = 0
    private var largestID: Int64 = 0
    var executors: [Executor] = []
    var budgetBytes: Int64?
    /// Written by running loads, not yet an epoch's.
    var loadingBytes: Int64 = 0
    /// The `LoadMemory`s that have not ended.
    var countingLoads: Int = 0
    var overdraft: Overdraft = Overdraft()
    var isStopping = false
    /// Refreshes that have found something to load, and have not ended.
    var pendingLoads: Int = 0
    /// When recovered files are to be verified, if that was postponed.
    var verifyDueMS: Int64?
    /// Until when statements wait for datasets that are resuming.
    var resumeDeadlineMS: Int64 = 0
    /// The incoming versions for which a statement of this process waits.
    var awaitedVersions: Set<TenantName> = []
    /// nil if a dataset has changed since the last tick.
    private(set) var keptSummary: DatasetSummary?

    mutating func add(_ record: DatasetRecord, nowMS: Int64) {
        lastGeneration += 1
        largestID = max(largestID, record.id)
        datasets[record.spec.key] = DatasetState(record: record, generation: lastGeneration, nowMS: nowMS)
    }

    mutating func alter(_ spec: DatasetSpec, nowMS: Int64) {
        datasets[spec.key]?.record.spec = spec
        // A new schedule forgets that a failed load is to be tried again.
        guard datasets[spec.key]?.schedule.periodMS != spec.refreshMS else { return }
        datasets[spec.key]?.schedule = PollSchedule(periodMS: spec.refreshMS, nowMS: nowMS)
    }

    /// Reads `LastDatasetID` from the store's settings.
    mutating func noteUsedIDs(_ settings: [String: String]) {
        for (name, value) in settings where name.hasPrefix(LastDatasetID.prefix) {
            largestID = max(largestID, Int64(value) ?? 0)
        }
    }

    /// For a new dataset. A clock that stands still or is set back gives no id twice.
    mutating func makeID(nowMicros: Int64) -> Int64 {
        largestID = max(largestID + 1, nowMicros)
        return largestID
    }

    mutating func keepTotals() {
        for key in datasets.compactMap({ $1.keepsTotals ? nil : $0 }) { datasets[key]?.keepTotals() }
    }

    mutating func keepSummary() -> DatasetSummary {
        if let keptSummary { return keptSummary }
        keepTotals()
        let summary = DatasetSummary(datasets.values)
        keptSummary = summary
        return summary
    }

    var countedRetiring: [ResidentEpoch] { retiring.compactMap { overdraft.versions.contains($0) ? nil : $1 } }

    /// Bytes of all mapped segments, and of those being written, without the overdraft.
    var residentBytes: Int64 {
        let mapped: Int64 = keptSummary?.residentBytes ?? datasets.values.reduce(Int64(0)) { $0 + $1.residentBytes }
        return countedRetiring.reduce(mapped + loadingBytes) { $0 + $1.bytes }
    }

    func hasRoom(for bytes: Int64) -> Bool { budgetBytes.map { residentBytes + bytes <= $0 } ?? true }

    /// Throws `memoryBudget` when `bytes` more would pass the budget.
    func checkBudget(_ bytes: Int64, for what: String) throws(LeibrixError) {
        guard let budget = budgetBytes, !hasRoom(for: bytes) else { return }
        throw LeibrixError(
            .memoryBudget, "\(what) needs \(ByteSize.spelled(bytes)), which would pass the memory budget of \(ByteSize.spelled(budget))",
            detail: "\(ByteSize.spelled(residentBytes)) are resident.",
            hint: "Raise the budget, load a shorter range (start, end, retain), or drop a dataset.")
    }

    mutating func updateLoad(_ loadID: Int64, _ body: (inout LoadRecord) -> Void) {
        guard let index = loads.lastIndex(where: { $0.loadID == loadID }) else { return }
        body(&loads[index])
    }

    mutating func addLoad(_ load: LoadRecord) {
        loads.append(load)
        guard loads.count > DatasetLimits.loadsRememberedMax else { return }
        if let oldest = loads.firstIndex(where: { $0.finishedMicros != nil }) { loads.remove(at: oldest) }
    }
}
