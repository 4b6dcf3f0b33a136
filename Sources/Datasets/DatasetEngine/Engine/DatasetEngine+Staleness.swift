package import Base
package import Catalog
internal import Platform
internal import RefreshRules
internal import Synchronization

/// A dataset that serves rows while its refreshes fail, or beyond its `fresh_within`.
public struct StaleDataset: Sendable {
    package let spec: DatasetSpec
    /// When its last refresh succeeded or, without a `failure`, when its rows last changed; and how long ago that is.
    package let sinceMicros: Int64
    package let ageSeconds: Int64
    package let failure: LeibrixError?

    init(_ spec: DatasetSpec, sinceMicros: Int64, nowMicros: Int64, failure: LeibrixError?) {
        (self.spec, self.sinceMicros, self.failure) = (spec, sinceMicros, failure)
        ageSeconds = max(nowMicros - sinceMicros, 0) / 1_000_000
    }
}

/// The time before which no dataset is stale. It is written under the lock of the engine's state.
final class StalenessGate: Sendable {
    private let earliestMicros: Atomic<Int64> = Atomic(.max)

    func renew(_ state: EngineState) {
        earliestMicros.store(state.datasets.values.lazy.map(Self.earliest).min() ?? .max, ordering: .relaxed)
    }

    func note(_ dataset: DatasetState) { _ = earliestMicros.min(Self.earliest(dataset), ordering: .relaxed) }

    /// Reads the clock only if some dataset can be stale.
    func isOpen(at nowMicros: @autoclosure () -> Int64) -> Bool {
        let earliest: Int64 = earliestMicros.load(ordering: .relaxed)
        return earliest != .max && earliest <= nowMicros()
    }

    private static func earliest(_ dataset: DatasetState) -> Int64 {
        dataset.failure == nil ? dataset.freshUntilMicros ?? .max : .min
    }
}

extension DatasetEngine {
    /// Every query asks this, so it takes no lock while no dataset is stale.
    package func staleDataset(_ key: @autoclosure () -> TenantName?) -> StaleDataset? {
        guard staleness.isOpen(at: nowMicros), let key = key() else { return nil }
        let now: Int64 = nowMicros
        return state.withLock { $0.datasets[key]?.staleness(nowMicros: now) }
    }
}

extension DatasetState {
    /// nil unless it serves rows while its refreshes fail. After a restart only the last change of its rows is known.
    var staleSinceMicros: Int64? {
        guard failure != nil, !hasOnlyFailedReplacement, published != nil else { return nil }
        return confirmedMicros ?? refreshedMicros
    }

    /// When its READY set was published.
    var refreshedMicros: Int64? { record.flippedMicros ?? shardedEpochs.compactMap(\.readyMicros).max() }
    /// What the age of its rows counts from.
    var changedMicros: Int64? { record.changedMicros ?? refreshedMicros }

    fileprivate var freshUntilMicros: Int64? {
        guard let within = record.spec.quality.freshWithin, published != nil else { return nil }
        return changedMicros.map { Freshness.deadlineMicros(changedMicros: $0, within: within) }
    }

    func staleness(nowMicros now: Int64) -> StaleDataset? {
        if let since = staleSinceMicros {
            return StaleDataset(spec, sinceMicros: since, nowMicros: now, failure: failure)
        }
        guard let until = freshUntilMicros, until <= now, let since = changedMicros else { return nil }
        return StaleDataset(spec, sinceMicros: since, nowMicros: now, failure: nil)
    }

    /// Also while the refresh that was due at a resume has not ended: the tenant may be suspended before that fails.
    func shownStaleSinceMicros(nowMicros: Int64) -> Int64? {
        staleness(nowMicros: nowMicros)?.sinceMicros ?? (isResuming ? confirmedMicros ?? record.flippedMicros : nil)
    }
}
