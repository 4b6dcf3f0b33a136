// A worker's engine follows definitions that were made through others, and lets go of what others hold now.
internal import Base
public import Catalog
public import ControlStore
internal import DuckDBKit
internal import Platform

extension DatasetEngine {
    /// Brings the engine to records that others changed and that are in the store already. Blocks.
    public func follow(_ writes: [ControlWrite]) {
        followBindings(writes)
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

    /// All changes of names come first and at once, since one version may take the name that another gives up.
    private func followBindings(_ writes: [ControlWrite]) {
        var (rebound, dropped): ([DatasetSpec], [DatasetSpec]) = ([], [])
        for write in writes {
            switch write {
            case .put(.dataset(let new)):
                guard let old = record(new.spec.key), old.id == new.id, old.spec.binding != new.spec.binding else {
                    break
                }
                rebound.append(new.spec)
            case .delete(.dataset(let key)):
                guard var spec = record(key)?.spec else { break }
                spec.binding.standing = .outgoing
                dropped.append(spec)
            default: break
            }
        }
        if !rebound.isEmpty { rebind(dropped + rebound) }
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
            guard known.spec != record.spec || known.schedule.periodMS != record.spec.refreshMS else { return }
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
            let spec = state.withLock { state -> DatasetSpec? in
                guard var dataset = state.datasets[key],
                    !dataset.epochs.isEmpty || dataset.record.flippedMicros != nil || dataset.published != nil
                else { return nil }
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
                return old == nil ? nil : dataset.spec
            }
            announce(nil, of: spec)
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

    /// Versions that were replaced. No new statement reads them.
    package var outgoing: Set<TenantName> {
        shown { Set($0.datasets.filter { $1.record.spec.binding.standing == .outgoing }.keys) }
    }

    /// All datasets there are, of every tenant.
    public var known: [TenantName] { state.withLock { $0.datasets.keys.sorted() } }
}
