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

    var isHeldByLoads: Bool { loads > 0 }
    var isHeldByReaders: Bool { loads == 0 && !versions.isEmpty }

    mutating func take(for dataset: TenantName?, replacing replaced: [EpochVersion]) -> Bool {
        guard holder == dataset || loads == 0 && versions.isEmpty else { return false }
        (holder, loads) = (dataset, loads + 1)
        versions.formUnion(replaced)
        return true
    }

    /// After a load that has failed, its epochs are not among the `retiring` ones.
    mutating func endLoad(retiring: [EpochVersion]) {
        if Invariant.holds(loads > 0, "a load that gives the overdraft back has it") { loads -= 1 }
        versions.formIntersection(retiring)
    }

    mutating func forget(_ deleted: [EpochVersion]) { versions.subtract(deleted) }
}

/// The memory of one load. Only that load's thread uses it.
///
/// 1. Writing: `reserve` precedes each row group. Every reserved byte is counted, or is credited by the overdraft.
/// 2. Given back: `giveBack` has taken all its bytes out of the count. It may be called again.
/// 3. Ended: the overdraft is left to the readers of the replaced epochs. Once no load runs, none is counted.
final class LoadMemory {
    private enum Phase { case writing, givenBack, ended }

    /// How long a load that waits for readers keeps another one from its thread.
    private static let blockingMSMax: Int = 3_000

    /// What the overdraft would take out of the count: the epochs to be replaced, and earlier ones that still have readers.
    let replacedBytes: Int64

    private let engine: DatasetEngine
    private let plan: LoadOutline
    /// Loads that are published together share the overdraft, or the second would wait for the first for ever.
    private let overdraftHolder: TenantName
    private var countedBytes: Int64 = 0
    /// What may still be written without being counted, once the load has the overdraft.
    private var creditBytes: Int64
    private var hasOverdraft: Bool = false
    private var phase: Phase = .writing
    private let initialCreditBytes: Int64
    private var reservedBytes: Int64 = 0

    init(_ engine: DatasetEngine, _ plan: LoadOutline, overdraftHolder: TenantName) {
        (self.engine, self.plan, self.overdraftHolder) = (engine, plan, overdraftHolder)
        let retired: Int64 = engine.state.withLock { state in
            plan.retired.reduce(0) { $0 + (state.datasets[plan.dataset]?.epochs[$1.version]?.bytes ?? 0) }
        }
        creditBytes = max(plan.inherited.reduce(retired) { $0 - $1.bytes }, 0)
        initialCreditBytes = creditBytes
        engine.state.withLock { $0.countingLoads += 1 }
        let retiring: Int64 = engine.state.withLock { state in
            state.countedRetiring.reduce(0) { $0 + ($1.record.datasetKey == plan.dataset ? $1.bytes : 0) }
        }
        replacedBytes = creditBytes + retiring
        // Otherwise the load would first take all spare memory from other loads and from derived data.
        if replacedBytes > 0, !engine.state.withLock({ $0.hasRoom(for: plan.bytes) }) { takeOverdraft() }
    }

    /// May wait for the overdraft. Throws `memoryBudget`, and `objectInUse` if another dataset keeps the overdraft.
    func reserve(_ bytes: Int64) throws(LeibrixError) {
        try Invariant.require(phase == .writing && bytes >= 0, "a load reserves memory only while it writes")
        try countOrWait(bytes)
        reservedBytes += bytes
        let credited: Int64 = initialCreditBytes - creditBytes
        try Invariant.require(reservedBytes == countedBytes + credited, "each byte of a load is counted or credited")
        try Invariant.require(
            creditBytes >= 0 && (credited == 0 || hasOverdraft),
            "only the overdraft credits bytes, and at most those replaced")
    }

    private func countOrWait(_ bytes: Int64) throws(LeibrixError) {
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
                    Invariant.audit(state.hasRoom(for: 0), "a load is counted only within the budget")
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
            let holder: TenantName? = state.datasets[plan.dataset]?.spec.isShard == true ? nil : overdraftHolder
            return state.overdraft.take(for: holder, replacing: earlier + plan.retired.map(\.version))
        }
    }

    /// The bytes written are the epochs' from now on, or deleted.
    func giveBack() {
        let bytes: Int64 = exchange(&countedBytes, with: 0)
        if Invariant.holds(phase != .ended, "a load gives its memory back before it ends") { phase = .givenBack }
        engine.state.withLock { state in
            state.loadingBytes -= bytes
            if !Invariant.holds(state.loadingBytes >= 0, "a load gives back no more than was counted") {
                state.loadingBytes = 0
            }
        }
        engine.releaseFromLoad(bytes, of: plan.dataset.tenant)
    }

    /// Called once, after the flip or the failure.
    func end() {
        guard Invariant.holds(phase != .ended, "a load ends once") else { return }
        if !Invariant.holds(countedBytes == 0, "a load has given its memory back when it ends") { giveBack() }
        phase = .ended
        engine.state.withLock { state in
            if hasOverdraft { state.overdraft.endLoad(retiring: Array(state.retiring.keys)) }
            state.countingLoads -= 1
            let isBalanced: Bool = state.countingLoads > 0 || state.loadingBytes == 0 && !state.overdraft.isHeldByLoads
            if !Invariant.holds(isBalanced, "without a load, no bytes and no overdraft are a load's") {
                (state.loadingBytes, state.overdraft) = (0, Overdraft())
            }
        }
    }
}
