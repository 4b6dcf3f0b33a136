public import Base
internal import Catalog
internal import DuckDBKit
internal import Residency

/// A dataset in this process.
struct DatasetState: Sendable {
    var record: DatasetRecord
    var epochs: [EpochVersion: ResidentEpoch] = [:] { didSet { keptTotals = nil } }
    private var keptTotals: EpochTotals?
    /// What the attached instances see; nil until the first whole set is READY.
    var published: RelationSnapshot? { didSet { periods = nil } }
    /// `published` by period, once a stage has asked for it.
    private var periods: HeldPeriods?
    var lane = RefreshLane()
    var schedule: PollSchedule
    /// The refreshes that have ended in this process, with whatever result.
    var polls: Int64 = 0
    /// Of the last refresh; nil after one that succeeded.
    var failure: LeibrixError?
    /// An instance has rejected `published`, and shows an older snapshot or none.
    var isUnpublished: Bool = false
    /// `failure` is that of a new definition, and says nothing of the rows that are served.
    var hasOnlyFailedReplacement: Bool = false
    /// When a refresh last succeeded in this process.
    var confirmedMicros: Int64?
    /// Its refresh was due when the tenant resumed, and has not ended.
    var isResuming: Bool = false
    /// Why its tail table keeps rows that it should not.
    var tailProblem: String?
    /// Differs from that of a dataset that had this name before: a load that began for one never ends in another.
    let generation: Int64
    /// Reads the source for the running load.
    var running: LoaderWorker?
    /// The source cannot tell that it changed: it is read anew, at intervals.
    var isReread = false
    /// When it may be read anew, by the steady clock.
    var rereadDueMS: Int64 = 0
    /// The source's mark at which a second reading did not give the rows of the cluster's READY set either.
    var markOfDifferingCopies: String?
    /// How long its last load took.
    var loadMS: Int64 = 0
    /// Counts of REFRESH … FULL on a single server. While they differ, a refresh reads everything.
    var fullRefreshes = (asked: 0, done: 0)
    var residency = ResidencyPolicy()
    var rebalanceDueMS: Int64 = 0
    /// A READY set whose files were damaged or missing: nothing is served until a load has made it whole.
    var needsReload = false
    /// Its next refresh only checks what an earlier release has loaded: see `RefreshRun.isUpgradeCheck`.
    var awaitsUpgradeCheck: Bool = false
    /// The definition that CREATE OR REPLACE is loading. It is stored by the flip that makes its epochs READY.
    var replacement: DatasetSpec?
    /// Of a shard: states that were replaced here while stages may still ask for them, the oldest first.
    var earlier: [(mark: String, snapshot: RelationSnapshot, untilMS: Int64, periods: HeldPeriods?)] = []
    /// Of a sharded dataset: the epochs that its shards have together.
    var shardedEpochs: [EpochRecord] = []
    /// Of a sharded dataset: makes `published` again, for another name.
    var makeShardedSnapshot: (@Sendable (_ name: String) throws(LeibrixError) -> RelationSnapshot)?
    var primaryMark = PrimaryMark()

    init(record: DatasetRecord, generation: Int64, nowMS: Int64) {
        self.record = record
        self.generation = generation
        schedule = PollSchedule(periodMS: record.spec.refreshMS, nowMS: nowMS)
    }

    /// Before `published` or its mark becomes another.
    mutating func keepForStages(nowMS: Int64) {
        guard spec.isShard, let mark = record.sourceMark, let published else { return }
        let periods = heldPeriods()
        earlier.append((mark, published, nowMS + DatasetLimits.shardGraceMS, periods))
    }

    /// nil unless it is the shard of a spread dataset, and published.
    mutating func heldPeriods() -> HeldPeriods? {
        guard periods == nil, spec.isSpread, spec.isShard, let published else { return periods }
        periods = HeldPeriods(published, record, epochs.values.filter { $0.machine.state == .ready })
        return periods
    }

    var totals: EpochTotals { keptTotals ?? EpochTotals(epochs.values) }
    var keepsTotals: Bool { keptTotals != nil }

    /// Every tick asks for `totals` several times. This keeps them until an epoch changes.
    mutating func keepTotals() { keptTotals = totals }

    var needsFullRefresh: Bool { fullRefreshes.asked != fullRefreshes.done || record.awaitsReload }
    var spec: DatasetSpec { record.spec }
    var ready: [EpochRecord] { epochs.values.compactMap { $0.machine.state == .ready ? $0.record : nil } }
    var readyCount: Int { totals.readyCount }
}

/// What a statement that names a dataset may expect.
public enum DatasetReadiness: Sendable, Hashable {
    /// No dataset has this name.
    case unknown
    case ready
    /// Its first whole set is not READY; the error is what a statement gets, unless the source answers it.
    case notReady(LeibrixError, fallback: Bool)
}
