// A load's bytes are counted against the budget as they are written. Where the old and the new epochs do not fit
// together, the load takes the overdraft, and only its growth counts. That is safe because both are files: new segments
// are not read before they are published, and the kernel can drop the pages of retiring ones and read them again.
internal import Base
internal import Catalog
internal import Platform

/// Lets the epochs that a dataset replaces lie outside the budget. One dataset has it at a time.
///
/// All shards count as one, whose name is nil. A shard's old epochs stay until the others have loaded, here and at
/// other workers, so shards that waited for each other would wait for ever.
struct Overdraft: Sendable {
    private var holder: TenantName?
    private var loads: Int = 0
    /// These do not count once they retire.
    private(set) var versions: Set<EpochVersion> = []

    var isHeldByReaders: Bool { loads == 0 && !versions.isEmpty }

    mutating func take(for dataset: TenantName?, replacing replaced: [EpochVersion]) -> Bool {
        guard holder == dataset || loads == 0 && versions.isEmpty else { return false }
        (holder, loads) = (dataset, loads + 1)
        versions.formUnion(replaced)
        return true
    }

    /// After a load that has failed, its epochs are not among the `retiring` ones.
    mutating func endLoad(retiring: [EpochVersion]) {
        loads -= 1
        versions.formIntersection(retiring)
    }

    mutating func forget(_ deleted: [EpochVersion]) { versions.subtract(deleted) }
}

/// The memory of one load. Only that load's thread uses it.
final class LoadMemory {
    /// How long a load that waits for readers keeps another one from its thread.
    private static let blockingMSMax: Int = 3_000

    /// What the overdraft would take out of the count: the epochs to be replaced, and earlier ones that still have readers.
    let replacedBytes: Int64

    private let engine: DatasetEngine
    private let plan: LoadOutline
    private var countedBytes: Int64 = 0
    /// What may still be written without being counted, once the load has the overdraft.
    private var creditBytes: Int64
    private var hasOverdraft: Bool = false

    init(_ engine: DatasetEngine, _ plan: LoadOutline) {
        (self.engine, self.plan) = (engine, plan)
        let retired: Int64 = engine.state.withLock { state in
            plan.retired.reduce(0) { $0 + (state.datasets[plan.dataset]?.epochs[$1.version]?.bytes ?? 0) }
        }
        creditBytes = max(plan.inherited.reduce(retired) { $0 - $1.bytes }, 0)
        let retiring: Int64 = engine.state.withLock { state in
            state.countedRetiring.reduce(0) { $0 + ($1.record.datasetKey == plan.dataset ? $1.bytes : 0) }
        }
        replacedBytes = creditBytes + retiring
        // Otherwise the load would first take all spare memory from other loads and from derived data.
        if replacedBytes > 0, !engine.state.withLock({ $0.hasRoom(for: plan.bytes) }) { takeOverdraft() }
    }

    /// May wait for the overdraft. Throws `memoryBudget`, and `objectInUse` if another dataset keeps the overdraft.
    func reserve(_ bytes: Int64) throws(LeibrixError) {
        let deadlineMS: Int64 = engine.steadyMS + DatasetLimits.overdraftWaitMS
        var blockingMS: Int = 0
        while true {
            do throws(LeibrixError) { return try count(bytes) } catch {
                guard error.code == .memoryBudget, replacedBytes > 0, !hasOverdraft else { throw error }
            }
            takeOverdraft()
            if hasOverdraft { continue }
            let isEnded: Bool = engine.state.withLock { state in
                state.datasets[plan.dataset]?.generation != plan.generation
                    || state.datasets[plan.dataset]?.running?.isInterrupted == true
            }
            guard !isEnded else { throw LeibrixError(.cancelled, "the load was ended") }
            // Readers may stay for hours, and a load that waits for this thread may need no overdraft.
            let isBlocking: Bool = engine.loadPool.queued > 0 && engine.state.withLock { $0.overdraft.isHeldByReaders }
            blockingMS = isBlocking ? blockingMS + DatasetLimits.tickMS : 0
            guard engine.steadyMS < deadlineMS, blockingMS < Self.blockingMSMax else {
                throw LeibrixError(
                    .objectInUse,
                    "dataset \"\(plan.dataset.name)\" waits for memory that another dataset's replaced epochs still take",
                    hint: "It is tried again by itself. End long transactions, or raise dataset_memory.")
            }
            Pause.milliseconds(DatasetLimits.tickMS)
        }
    }

    private func count(_ bytes: Int64) throws(LeibrixError) {
        let credited: Int64 = hasOverdraft ? min(bytes, creditBytes) : 0
        if case let more = bytes - credited, more > 0 {
            try engine.claimForLoad(more, of: plan.dataset.tenant) { () throws(LeibrixError) in
                try engine.state.withLock { state throws(LeibrixError) in
                    try state.checkBudget(more, for: "the next row group of dataset \"\(plan.dataset.name)\"")
                    state.loadingBytes += more
                }
            }
            countedBytes += more
        }
        creditBytes -= credited
    }

    private func takeOverdraft() {
        hasOverdraft = engine.state.withLock { state in
            let earlier: [EpochVersion] = state.retiring.filter { $0.value.record.datasetKey == plan.dataset }.map(
                \.key)
            let holder: TenantName? = state.datasets[plan.dataset]?.spec.isShard == true ? nil : plan.dataset
            return state.overdraft.take(for: holder, replacing: earlier + plan.retired.map(\.version))
        }
    }

    /// The bytes written are the epochs' from now on, or deleted.
    func giveBack() {
        let bytes: Int64 = exchange(&countedBytes, with: 0)
        engine.state.withLock { $0.loadingBytes -= bytes }
        engine.releaseFromLoad(bytes, of: plan.dataset.tenant)
    }

    /// Called once, after the flip or the failure.
    func end() {
        guard hasOverdraft else { return }
        engine.state.withLock { $0.overdraft.endLoad(retiring: Array($0.retiring.keys)) }
    }
}
