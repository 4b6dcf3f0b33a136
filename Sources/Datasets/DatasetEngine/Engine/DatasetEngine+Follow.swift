// A worker's engine follows definitions that were made through others, and lets go of what others hold now.
internal import Base
public import Catalog
public import ControlStore
internal import DuckDBKit
internal import Platform

extension DatasetEngine {
    /// Brings the engine to records that others changed and that are in the store already. Blocks.
    public func follow(_ writes: [ControlWrite]) {
        for write in writes {
            switch write {
            case .put(.catalog(let spec)): follow(spec.key, spec)
            case .delete(.catalog(let key)): follow(key, nil)
            case .put(.dataset(let record)): follow(record)
            case .delete(.dataset(let key)):
                // The records are gone already, and the names may be those of newer datasets by now.
                let replaced = Set([key] + (record(key)?.spec.shards.map(\.key) ?? []))
                // Its own DROP may have been faster.
                _ = Self.caught { () throws(LeibrixError) in try drop(key, replaced: replaced) }
            default: break
            }
        }
    }

    private func follow(_ key: TenantName, _ spec: CatalogSpec?) {
        let old = state.withLock { state in
            defer { state.catalogs[key] = spec }
            return state.catalogs[key]
        }
        if let old, old != spec { loader.forget(tenant: key.tenant) }
    }

    private func follow(_ record: DatasetRecord) {
        let key = record.spec.key
        redefine(in: key.tenant) { state in
            guard let known = state.datasets[key], known.record.createdMicros == record.createdMicros else { return state.add(record, nowMS: steadyMS) }
            guard known.spec != record.spec else { return }
            // What failed was the old definition.
            if known.spec.revision != record.spec.revision { state.datasets[key]?.failure = nil }
            state.datasets[key]?.record.spec = record.spec
            state.datasets[key]?.schedule = PollSchedule(periodMS: record.spec.refreshMS, nowMS: steadyMS)
        }
        catchUp(key)
    }

    /// Asks the source of a dataset that is to be held here whether there is something newer.
    public func catchUp(_ key: TenantName) {
        let isIdle = state.withLock { $0.datasets[key].map { !$0.lane.isRunning && $0.failure == nil } ?? false }
        if isIdle, configuration.loads(key) { request(key, isForced: false, waiter: nil) }
    }

    /// Lets go of a dataset's epochs. It stays known, and its source answers for it. Blocks.
    public func vacate(_ key: TenantName) {
        var old: RelationSnapshot?
        var retired: [ControlWrite] = []
        var unpinned: [EpochVersion] = []
        publishing.withLock { _ in
            let executors = state.withLock { state -> [EngineState.Executor] in
                guard var dataset = state.datasets[key], !dataset.epochs.isEmpty || dataset.record.flippedMicros != nil || dataset.published != nil else { return [] }
                dataset.keepForStages(nowMS: steadyMS)
                for (version, epoch) in dataset.epochs where epoch.machine.state == .ready {
                    retired.append(.put(.epoch(Self.retired(epoch.record, "other workers hold it"))))
                    if Self.retire(version, epoch, "other workers hold it", &state) { unpinned.append(version) }
                }
                old = dataset.published
                dataset.published = nil
                (dataset.epochs, dataset.shardedEpochs) = ([:], [])
                dataset.record = DatasetRecord(spec: dataset.spec, createdMicros: dataset.record.createdMicros)
                state.datasets[key] = dataset
                retired.append(.put(.dataset(dataset.record)))
                return old == nil ? [] : state.executors.filter { $0.tenant == nil || $0.tenant == key.tenant }
            }
            for executor in executors {
                _ = Self.caught { () throws(LeibrixError) in
                    _ = try executor.catalog.publish([.drop(dataset: key.name)])
                }
            }
        }
        guard !retired.isEmpty else { return }
        if case .failure(let error) = Self.caught({ () throws(LeibrixError) in _ = try store.commit(retired) }) {
            // After a restart it is held again, and let go of again.
            Log.warning("dataset.vacate", .text("tenant", key.tenant), .text("dataset", key.name), .text("error", error.description))
        }
        startDeleting(unpinned)
        old = nil
        Log.info("dataset.vacated", .text("tenant", key.tenant), .text("dataset", key.name))
    }

    /// Datasets that can be read here, each with the source's mark of what is read.
    public var published: [(dataset: TenantName, mark: String?)] {
        shown { $0.datasets.values.filter { $0.published != nil }.map { ($0.spec.key, $0.record.sourceMark) } }
    }

    /// All datasets there are, of every tenant.
    public var known: [TenantName] { state.withLock { $0.datasets.keys.sorted() } }
}
