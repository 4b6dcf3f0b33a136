internal import Base
internal import Catalog
internal import Columnar
internal import ControlStore
internal import DuckDBKit
internal import Platform

extension DatasetEngine {
    /// `replaced`: names whose records are those of newer datasets by now, and stay.
    func drop(_ key: TenantName, replaced: Set<TenantName> = []) throws(LeibrixError) {
        var gone: DatasetState?
        try committing { () throws(LeibrixError) in
            let dataset = try requireDataset(key)
            var writes: [ControlWrite] = ([key] + dataset.spec.shards.map(\.key)).filter { !replaced.contains($0) }.map { .delete(.dataset($0)) }
            for epoch in dataset.epochs.values {
                guard epoch.machine.state == .ready else {
                    writes.append(.delete(.epoch(key, epochID: epoch.record.epochID, version: epoch.record.version)))
                    continue
                }
                writes.append(.put(.epoch(Self.retired(epoch.record, "its dataset was dropped"))))
            }
            try store.commit(writes)
            gone = takeAway(key)
        }
        gone?.running?.interrupt()
        for waiter in gone?.lane.abandoned() ?? [] {
            waiter(.failure(LeibrixError(.undefinedDataset, "dataset \"\(key.name)\" was dropped", hint: "CREATE DATASET makes it anew.")))
        }
        // Their records went with this one; their epochs are left.
        for shard in gone?.spec.shards ?? [] { try? drop(shard.key, replaced: replaced) }
        gone = nil
        Log.info("dataset.dropped", .text("tenant", key.tenant), .text("dataset", key.name))
    }

    static func retired(_ record: EpochRecord, _ reason: String) -> EpochRecord {
        var record = record
        record.state = .retiring
        record.reason = reason
        return record
    }

    /// Out of memory and out of the attached instances; a load that runs finds it gone.
    private func takeAway(_ key: TenantName) -> DatasetState? {
        var gone: DatasetState?
        var unpinned: [EpochVersion] = []
        publishing.withLock { _ in
            state.withLock { state in
                gone = state.datasets.removeValue(forKey: key)
                for (version, epoch) in gone?.epochs ?? [:] where epoch.machine.state == .ready {
                    if Self.retire(version, epoch, "its dataset was dropped", &state) { unpinned.append(version) }
                }
            }
            announce(nil, of: gone?.spec)
        }
        startDeleting(unpinned)
        return gone
    }

    /// Moves an epoch among the retiring; true when its files can go at once.
    static func retire(_ version: EpochVersion, _ epoch: ResidentEpoch, _ reason: String, _ state: inout EngineState) -> Bool {
        var epoch = epoch
        let actions = epoch.machine.handle(.superseded(pins: epoch.pins))
        epoch.record = retired(epoch.record, reason)
        state.retiring[version] = epoch
        return actions.contains(.deleteFiles)
            && Invariant.holds(epoch.pins == 0, "an epoch's files are deleted at once only if it has no reader")
    }
}
