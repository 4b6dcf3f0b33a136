internal import Base
internal import Catalog
internal import Columnar
internal import ControlStore
internal import DuckDBKit
internal import Platform

extension DatasetEngine {
    func drop(_ key: TenantName) throws(LeibrixError) {
        var gone: [DatasetState] = []
        try committing { () throws(LeibrixError) in
            let keys: [TenantName] = [key] + (try requireDataset(key).spec.shards.map(\.key))
            try store.commit(keys.map { .delete(.dataset($0)) } + epochWrites(dropping: keys))
            gone = redefine(in: key.tenant, removing: keys) { _ in }
        }
        endWork(of: gone)
    }

    /// READY epochs stay recorded until their last reader ends.
    func epochWrites(dropping keys: [TenantName]) -> [ControlWrite] {
        let epochs: [ResidentEpoch] = state.withLock { state in
            keys.flatMap { state.datasets[$0].map { Array($0.epochs.values) } ?? [] }
        }
        return epochs.map { epoch in
            let record: EpochRecord = epoch.record
            guard epoch.machine.state == .ready else {
                return .delete(.epoch(record.datasetKey, epochID: record.epochID, version: record.version))
            }
            return .put(.epoch(Self.retired(record, "its dataset was dropped")))
        }
    }

    /// Ends the loads of dropped datasets, and the statements that wait for them.
    func endWork(of gone: [DatasetState]) {
        for var dataset in gone {
            let key: TenantName = dataset.spec.key
            dataset.running?.interrupt()
            let error = LeibrixError(
                .undefinedDataset, "dataset \"\(key.name)\" was dropped", hint: "CREATE DATASET makes it anew.")
            for waiter in dataset.lane.abandoned() { waiter(.failure(error)) }
            Log.info("dataset.dropped", .text("tenant", key.tenant), .text("dataset", key.name))
        }
    }

    static func retired(_ record: EpochRecord, _ reason: String) -> EpochRecord {
        var record = record
        record.state = .retiring
        record.reason = reason
        return record
    }

    /// Removes datasets and makes another change, as one step of the state. Returns the removed ones; a load that runs
    /// finds them gone.
    func redefine(in tenant: String, removing keys: [TenantName], _ change: (inout EngineState) -> Void)
        -> [DatasetState]
    {
        var gone: [DatasetState] = []
        var unpinned: [EpochVersion] = []
        publishing.withLock { _ in
            // The rows go first: without its record, a relation would have no grants and policies.
            let (specs, executors) = state.withLock { state in
                (keys.compactMap { state.datasets[$0]?.spec }.filter(\.isNamed), state.executors(of: tenant))
            }
            for executor in executors where !specs.isEmpty {
                publish(specs.map { .drop(dataset: $0.name) }, to: executor)
            }
            state.withLock { state in
                gone = keys.compactMap { state.datasets.removeValue(forKey: $0) }
                for (version, epoch) in gone.flatMap(\.epochs) where epoch.machine.state == .ready {
                    if Self.retire(version, epoch, "its dataset was dropped", &state) { unpinned.append(version) }
                }
                change(&state)
                staleness.renew(state)
            }
            announceDescriptions(of: tenant)
        }
        ProcessActivity.note()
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
