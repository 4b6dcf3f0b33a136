// Datasets that exceed their memory. Only the holder of a dataset's refresh lane changes which epochs are resident.
internal import Base
package import Catalog
internal import ControlStore
internal import Platform
internal import Residency

/// Where the epochs of a time range are.
public struct EpochPlaces: Sendable {
    package var resident: Int = 0
    package var evicted: Int = 0
    /// Whether the source can tell that it still has the resident epochs' snapshot.
    package var canSplit: Bool = false

    package init() {}
}

extension DatasetEngine {
    /// `heats`: a query has needed the rows of this range.
    package func places(of key: TenantName, in micros: ClosedRange<Int64>, heats: Bool) -> EpochPlaces {
        var places = EpochPlaces()
        let bounds = TimeBounds(micros: micros)
        guard let dataset = try? requireDataset(key) else { return places }
        let read = dataset.ready.filter { $0.rows > 0 && $0.range.map(bounds.overlaps) == true }
        places.evicted = read.count { $0.eviction != nil }
        places.resident = read.count - places.evicted
        places.canSplit =
            catalog(dataset.spec.catalog).map { SourceAdapters.make($0, configuration).marksAreExact } == true
        let starts = Set(read.compactMap(\.range?.startMS))
        let missed = Double(places.evicted) / Double(max(read.count, 1))
        if heats { state.withLock { $0.datasets[key]?.residency.noteRead(of: starts, missed: missed) } }
        return places
    }

    /// A predicate for the newest periods that have at most `rowsMax` rows and half of all, and at least for one.
    package func recentRows(of key: TenantName, rowsMax: Int64) -> String? {
        guard let dataset = try? requireDataset(key),
            let keys = try? EpochKeys(spec: dataset.spec, filter: dataset.spec.filter, columns: dataset.record.columns)
        else { return nil }
        let periods = Occupancy(dataset.ready + dataset.shardedEpochs).periods.sorted { $0.start > $1.start }
        var left = min(rowsMax, periods.reduce(0) { $0 + $1.rows } / 2)
        let fitting = periods.prefix { period in
            left -= period.rows
            return left >= 0
        }
        return (fitting.last ?? periods.first).map { keys.predicate(from: $0.start, to: nil) }
    }

    func room(for key: TenantName, takingAll: Bool = false) -> Int64 {
        let quota = configuration.tenantBytesMax(key.tenant)
        return state.withLock { $0.room(for: key, tenantQuota: quota, takingAll: takingAll) }
    }

    /// The starts of the periods of a partial dataset that should be at the source alone.
    func wantedEvictions(_ dataset: DatasetState) -> Set<Int64> {
        guard dataset.isPartial, dataset.spec.fallback else { return [] }
        return Occupancy(dataset.ready).evictions(dataset.residency, room: room(for: dataset.spec.key))
    }

    /// Refreshes the partial datasets whose heat or memory has changed enough.
    func rebalance() {
        let now = steadyMS
        let rested = state.withLock { state in
            state.datasets.values.filter {
                !$0.lane.isRunning && $0.failure == nil && $0.rebalanceDueMS <= now && $0.isPartial
            }
        }
        for dataset in rested where wantedEvictions(dataset) != dataset.evictedStarts {
            request(dataset.spec.key, isForced: false, waiter: nil)
        }
    }

    /// Takes epochs out of memory in one flip, without asking the source.
    func evict(from key: TenantName, generation: Int64, where isEvicted: (EpochRecord) -> Bool) throws(LeibrixError) {
        var gone: [EpochVersion] = []
        try revising { () throws(LeibrixError) in
            let dataset = try requireDataset(key, generation: generation)
            let ready = dataset.epochs.values.filter { $0.machine.state == .ready }
            let victims = ready.filter { $0.bytes > 0 && $0.record.range != nil && isEvicted($0.record) }
            guard !victims.isEmpty, dataset.published != nil else { return }
            gone = victims.map(\.record.versionKey)
            let version = try store.nextVersion()
            let plan = LoadOutline(
                dataset: key, generation: generation, snapshotID: dataset.record.snapshotID,
                mark: dataset.record.sourceMark ?? "", columns: dataset.record.columns, loads: [],
                kept: Array(Set(ready.map(\.record.versionKey)).subtracting(gone)),
                retired: gone.map { ($0, "evicted") }, bytes: 0, reusesRows: true, isEviction: true)
            let flip = try Flip(plan, fresh: victims.map { $0.evicted(from: dataset.spec, version: version) }, in: self)
            _ = try Flip.commit([flip], in: self) {}
        }
        // Running statements hold the memory until they end. A load that comes too early fails, and is tried again.
        for _ in 0..<DatasetLimits.evictionWaitMS {
            guard state.withLock({ [gone] state in gone.contains { state.retiring[$0] != nil } }) else { return }
            Pause.milliseconds(1)
        }
    }

    /// Shrinks other partial datasets until a load of `bytes` for `key` fits, as far as they can.
    func reclaim(_ bytes: Int64, for key: TenantName) {
        let quota = configuration.tenantBytesMax(key.tenant)
        for other in state.withLock({ $0.datasets.filter { $0.key != key && $0.value.isPartial }.map(\.key) }) {
            let taken = state.withLock { state -> (dataset: DatasetState, lacking: Int64)? in
                var lacking = state.budgetBytes.map { state.residentBytes + bytes - $0 } ?? 0
                if let quota, other.tenant == key.tenant {
                    let own = state.datasets.values.filter { $0.spec.tenant == key.tenant }
                    lacking = max(lacking, own.reduce(bytes - quota) { $0 + $1.residentBytes })
                }
                guard lacking > 0, var dataset = state.datasets[other], !dataset.lane.isRunning else { return nil }
                _ = dataset.lane.request(isForced: false, waiter: nil)
                // It must not grow back before the load has the memory.
                dataset.rebalanceDueMS = steadyMS + DatasetLimits.reclaimPauseMS
                state.datasets[other] = dataset
                dataset.published = nil
                return (dataset, lacking)
            }
            guard let (dataset, lacking) = taken else { continue }
            let held = dataset.ready.filter { $0.eviction == nil }
            let starts = Occupancy(held).evictions(dataset.residency, room: held.reduce(-lacking) { $0 + $1.bytes })
            let result = Self.caught { () throws(LeibrixError) in
                try evict(from: other, generation: dataset.generation) { starts.containsStart(of: $0.range) }
            }
            ended(other, dataset.generation, result, keepsSnapshot: true)
        }
    }
}
