internal import Catalog

/// What the tick asks of all datasets together. It is kept until one of them changes, so a tick that only statements
/// have caused costs the same for any number of datasets.
struct DatasetSummary: Sendable {
    private(set) var residentBytes: Int64 = 0
    private(set) var hasEarlierShards: Bool = false
    /// The earliest poll of those that are not being refreshed, and of those among them that are not sharded.
    private(set) var nextPollMS: Int64?
    private(set) var nextOwnPollMS: Int64?
    /// When those that are partly evicted may be rebalanced.
    private(set) var rebalancesMS: [Int64] = []

    init(_ datasets: some Sequence<DatasetState>) {
        for dataset in datasets {
            residentBytes += dataset.residentBytes
            if !dataset.earlier.isEmpty { hasEarlierShards = true }
            guard !dataset.lane.isRunning else { continue }
            if dataset.isPartial { rebalancesMS.append(dataset.rebalanceDueMS) }
            guard let poll = dataset.schedule.nextPollMS else { continue }
            nextPollMS = min(poll, nextPollMS ?? poll)
            if !dataset.spec.isSharded { nextOwnPollMS = min(poll, nextOwnPollMS ?? poll) }
        }
    }
}
