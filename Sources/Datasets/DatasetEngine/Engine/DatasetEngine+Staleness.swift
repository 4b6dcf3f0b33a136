package import Base
package import Catalog
internal import Platform
internal import Synchronization

/// A dataset that serves rows while its refreshes fail.
public struct StaleDataset: Sendable {
    package let spec: DatasetSpec
    /// When its last refresh succeeded, and how long ago that is.
    package let sinceMicros: Int64
    package let ageSeconds: Int64
    package let failure: LeibrixError
}

extension DatasetEngine {
    /// Every query asks this, so it costs one atomic read while no refresh fails.
    package func staleDataset(_ key: @autoclosure () -> TenantName?) -> StaleDataset? {
        guard hasFailures.load(ordering: .relaxed), let key = key() else { return nil }
        let now: Int64 = nowMicros
        return state.withLock { state in
            guard let dataset = state.datasets[key], let since = dataset.staleSinceMicros, let failure = dataset.failure
            else { return nil }
            return StaleDataset(
                spec: dataset.spec, sinceMicros: since, ageSeconds: max(now - since, 0) / 1_000_000, failure: failure)
        }
    }
}

extension DatasetState {
    /// nil unless it serves rows while its refreshes fail. After a restart only the last change of its rows is known.
    var staleSinceMicros: Int64? {
        guard failure != nil, !hasOnlyFailedReplacement, published != nil else { return nil }
        return confirmedMicros ?? record.flippedMicros ?? shardedEpochs.compactMap(\.readyMicros).max()
    }

    /// Also while the refresh that was due at a resume has not ended: the tenant may be suspended before that fails.
    var shownStaleSinceMicros: Int64? {
        staleSinceMicros ?? (isResuming ? confirmedMicros ?? record.flippedMicros : nil)
    }
}
