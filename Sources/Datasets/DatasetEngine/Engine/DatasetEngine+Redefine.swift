// Changes to a dataset that keep its rows: options, comments and a new name.
public import Base
public import Catalog
internal import ColumnBinding
internal import ControlStore
internal import DuckDBKit
internal import Platform

extension DatasetEngine {
    /// Changes what the epochs do not depend on.
    func update(
        _ key: TenantName, _ change: @escaping @Sendable (DatasetSpec) throws(LeibrixError) -> DatasetSpec
    ) async throws(LeibrixError) {
        try await ddlPool.run { [self] () throws(LeibrixError) in
            try revising { () throws(LeibrixError) in
                try committing { () throws(LeibrixError) in try save(change(requireWhole(key))) }
            }
        }
    }

    func revising(_ body: () throws(LeibrixError) -> Void) throws(LeibrixError) {
        defer { ProcessActivity.note() }
        try recordVersions.withLock { _ in Self.caught(body) }.get()
    }

    func save(_ spec: DatasetSpec) throws(LeibrixError) {
        guard try requireDataset(spec.key).replacement == nil else { throw Self.beingReplaced(spec.key) }
        var writes: [ControlWrite] = []
        for spec in [spec] + spec.shards {
            var record = try requireDataset(spec.key).record
            record.spec = spec
            writes.append(.put(.dataset(record)))
        }
        try store.commit(writes)
        state.withLock { for spec in [spec] + spec.shards { $0.alter(spec, nowMS: steadyMS) } }
    }

    /// Without a column, on the dataset itself. A nil text removes the comment.
    public func comment(
        on key: TenantName, column: String?, text: String?, in draft: DefinitionDraft? = nil,
        check: @escaping @Sendable () throws(LeibrixError) -> Void = {}
    ) async throws(LeibrixError) {
        // Columns are known once the first load is over.
        if column != nil, try requireRecord(key, in: draft).columns.isEmpty {
            try await waitForRefresh(tenant: key.tenant, name: key.name, check: check)
        }
        let record: DatasetRecord = try requireRecord(key, in: draft)
        let name = try column.map { name throws(LeibrixError) in try EpochKeys.column(name, record.columns).name }
        let change = DefinitionChange.alter(record) { record, _ in record.spec.comments[name ?? ""] = text }
        try await stage(change, of: key.tenant, in: draft)
    }

    /// pg_catalog is cached until the next publication.
    func announceDescriptions(of tenant: String) {
        for executor in state.withLock({ $0.executors(of: tenant) }) { _ = try? executor.catalog.publish([]) }
    }

    static func beingReplaced(_ key: TenantName) -> LeibrixError {
        LeibrixError(.objectInUse, "dataset \"\(key.name)\" is being replaced", hint: "Wait for that statement to end.")
    }

    /// Gives a single server's dataset the key of its new name, after a running refresh has ended.
    public func renameDataset(
        _ key: TenantName, to name: String,
        check: @escaping @Sendable () throws(LeibrixError) -> Void = {}
    ) async throws(LeibrixError) {
        let target = TenantName(key.tenant, name)
        try await holdLane(key, check: check)
        try await ddlPool.run { [self] () throws(LeibrixError) in
            var holder = key
            defer { releaseLane(holder) }
            try committing { () throws(LeibrixError) in try move(key, to: target) }
            holder = target
            announceDescriptions(of: key.tenant)
        }
    }

    /// Waits until no refresh runs, and keeps others from starting.
    func holdLane(_ key: TenantName, check: @escaping @Sendable () throws(LeibrixError) -> Void)
        async throws(LeibrixError)
    {
        while try !tryHoldLane(key) {
            try? await waitForRefresh(tenant: key.tenant, name: key.name, check: check)
            try check()
        }
    }

    /// Starts the refreshes that were asked for meanwhile.
    func releaseLane(_ key: TenantName) {
        let waiters = state.withLock { $0.datasets[key]?.lane.abandoned() } ?? []
        for waiter in waiters { request(key, isForced: true, waiter: waiter) }
    }

    private func tryHoldLane(_ key: TenantName) throws(LeibrixError) -> Bool {
        _ = try requireWhole(key)
        return state.withLock { state in
            state.datasets[key]?.lane.isRunning == false
                && state.datasets[key]?.lane.request(isForced: false, waiter: nil) == true
        }
    }

    private func move(_ key: TenantName, to target: TenantName) throws(LeibrixError) {
        let old = try requireDataset(key)
        guard old.replacement == nil else { throw Self.beingReplaced(key) }
        guard record(target) == nil else { throw Self.duplicate(target.name) }
        let new = old.renamed(target.name)
        var writes: [ControlWrite] = old.epochs.keys.map {
            .delete(.epoch(key, epochID: $0.epochID, version: $0.version))
        }
        writes +=
            [.delete(.dataset(key)), .put(.dataset(new.record))] + new.epochs.values.map { .put(.epoch($0.record)) }
        // A snapshot has its dataset's identity, which includes the name.
        let ready = new.epochs.filter { $0.value.machine.state == .ready }
        let renamed = old.published == nil ? nil : try makeSnapshot(new.record, Array(ready.values))
        state.withLock {
            for version in ready.keys where renamed != nil { $0.datasets[key]?.epochs[version]?.pins += 1 }
        }
        defer { withExtendedLifetime((old, renamed)) { updateAccelerator() } }
        try store.commit(writes)
        publishing.withLock { _ in
            let (snapshot, executors) = state.withLock { state in
                // Not `new`: pins and waiters have changed since.
                var moved = state.datasets.removeValue(forKey: key)?.renamed(target.name)
                if moved?.published != nil { moved?.published = renamed }
                state.datasets[target] = moved
                return (moved?.published, state.executors(of: key.tenant))
            }
            guard let snapshot else { return }
            for executor in executors {
                publish([.drop(dataset: key.name), .put(dataset: target.name, snapshot)], to: executor)
            }
        }
    }
}

extension DatasetSpec {
    /// The current spec wins over the one that a flip was prepared with, unless that is its replacement.
    func reconciled(with flipped: DatasetRecord) -> DatasetSpec {
        guard flipped.spec.revision > revision else { return self }
        var next = replaced(by: flipped.spec, revision: flipped.spec.revision)
            .following(flipped.spec.checkedColumns)
        next.keepIndexes(on: flipped.columns)
        return next
    }
}

extension DatasetState {
    fileprivate func renamed(_ name: String) -> DatasetState {
        var dataset = self
        dataset.record.spec.name = name
        for version in epochs.keys { dataset.epochs[version]?.record.dataset = name }
        return dataset
    }
}

extension EngineState {
    /// A snapshot knows the name that its dataset had when it was made.
    func dataset(holding version: EpochVersion, formerly key: TenantName) -> TenantName {
        guard datasets[key]?.epochs[version] == nil, retiring[version] == nil else { return key }
        return datasets.first { $0.value.epochs[version] != nil }?.key ?? key
    }
}
