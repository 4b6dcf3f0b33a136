// A holder's part in datasets that are spread by date. Every key here is that of the dataset's shard.
package import Base
package import Catalog
package import DuckDBKit
internal import Platform
internal import RemoteCalls

/// Some periods of a spread dataset at one of its states, as one worker has them.
package struct HeldShare: Sendable {
    /// If there are any, this worker cannot answer for the share.
    package let lacking: Set<Int64>
    fileprivate let periods: Set<Int64>
    fileprivate let held: HeldPeriods

    package func rows() throws(LeibrixError) -> RelationSnapshot { try held.rows(of: periods) }
    package func summary() throws(LeibrixError) -> ShareSummary { try held.summary(of: periods) }
}

extension DatasetEngine {
    /// nil unless this worker has that state. Periods without rows at it are ignored.
    package func share(_ periods: Set<Int64>, of key: TenantName, createdMicros: Int64, mark: String) -> HeldShare? {
        let held = state.withLock { state -> HeldPeriods? in
            guard state.datasets[key]?.record.createdMicros == createdMicros else { return nil }
            if state.datasets[key]?.record.sourceMark == mark { return state.datasets[key]?.heldPeriods() }
            return state.datasets[key]?.earlier.last { $0.mark == mark }?.periods
        }
        return held.map { HeldShare(lacking: $0.lacking(periods), periods: periods, held: $0) }
    }

    /// Whether it is not at the cluster's candidate, or has other periods than are placed here.
    func lagsBehindPlacement(_ dataset: DatasetState) -> Bool {
        let key = dataset.spec.key
        guard dataset.published != nil else { return true }
        if let candidate = configuration.readyMark(key), candidate != dataset.record.sourceMark { return true }
        guard let placed = configuration.placedPeriods(key) else { return false }
        return placed.intersection(dataset.spec.rowsByPeriod(dataset.ready).keys) != dataset.residentPeriods
    }

    /// Begins a load if one is needed. After a failure the dataset's schedule decides, unless another holder was just
    /// faster.
    package func followPlacement(_ key: TenantName) {
        guard configuration.loads(key), let dataset = try? requireDataset(key), !dataset.lane.isRunning,
            dataset.failure == nil || dataset.failure?.code == .serializationFailure, lagsBehindPlacement(dataset)
        else { return }
        request(key, isForced: false, waiter: nil)
    }

    /// Returns when this worker has its periods at the cluster's candidate. Throws what fails a load.
    package func awaitPlacement(_ key: TenantName) async throws(LeibrixError) {
        try? await waitForRefresh(tenant: key.tenant, name: key.name)
        guard lagsBehindPlacement(try requireDataset(key)) else { return }
        let never: StopCheck = {}
        try await RemoteCall.wait(check: never) { (finish: @escaping RefreshLane.Waiter) in
            request(key, isForced: false, waiter: finish)
        }
    }
}
