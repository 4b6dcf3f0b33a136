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
        let byTenant: [String?: [ControlWrite]] = Dictionary(grouping: writes, by: \.key.definingTenant)
        for case (let tenant?, let own) in byTenant { follow(own, of: tenant) }
    }

    /// As one publication, since the writes may be those of one transaction.
    private func follow(_ writes: [ControlWrite], of tenant: String) {
        var (dropped, put): ([TenantName], [DatasetRecord]) = ([], [])
        var catalogs: [TenantName: CatalogSpec?] = [:]
        for write in writes {
            switch write {
            case .put(.catalog(let spec)): catalogs[spec.key] = spec
            case .delete(.catalog(let key)): catalogs[key] = .some(nil)
            case .put(.dataset(let record)): put.append(record)
            case .delete(.dataset(let key)): dropped.append(key)
            default: break
            }
        }
        let replacesCatalog: Bool = catalogs.contains { key, spec in catalog(key).map { $0 != spec } == true }
        func adopt(_ state: inout EngineState) {
            for (key, spec) in catalogs { state.catalogs[key] = spec }
            for record in put { state.follow(record, nowMS: steadyMS) }
        }
        if dropped.isEmpty {
            redefine(in: tenant, adopt)
        } else {
            var gone: [DatasetState] = []
            try? committing {
                // If this fails, the next start finds epochs without a dataset, and deletes them.
                if case let epochs = epochWrites(dropping: dropped), !epochs.isEmpty { _ = try? store.commit(epochs) }
                gone = redefine(in: tenant, removing: dropped, adopt)
            }
            endWork(of: gone)
        }
        if replacesCatalog { loader.forget(tenant: tenant) }
        for record in put { catchUp(record.spec.key) }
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

    /// Asks the source of a dataset that is to be held here whether there is something newer.
    public func catchUp(_ key: TenantName) {
        let isIdle = state.withLock { state in
            // A failed load is tried again by itself, unless it was a joint one that somebody had asked for.
            state.datasets[key].map {
                !$0.lane.isRunning && ($0.failure == nil || $0.isInGroup && $0.schedule.failures == 0)
            }
                ?? false
        }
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

extension EngineState {
    fileprivate mutating func follow(_ record: DatasetRecord, nowMS: Int64) {
        let key: TenantName = record.spec.key
        guard let known = datasets[key], known.record.id == record.id else { return add(record, nowMS: nowMS) }
        guard known.spec != record.spec || known.schedule.periodMS != record.spec.refreshMS else { return }
        // What failed was the old definition.
        if known.spec.revision != record.spec.revision { datasets[key]?.failure = nil }
        datasets[key]?.record.spec = record.spec
        datasets[key]?.schedule = PollSchedule(periodMS: record.spec.refreshMS, nowMS: nowMS)
    }
}
