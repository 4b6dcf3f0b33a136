public import Base
public import Catalog
internal import Columnar
internal import ControlStore
internal import DuckDBKit
internal import Platform
internal import RemoteCalls

extension DatasetEngine {
    /// Makes a dataset and begins its first load. Returns when the source's table and columns have been checked, or with
    /// `wait` when the first set is READY. In a draft, the load begins after the commit.
    ///
    /// Throws `duplicateRelation`, `undefinedCatalog`, `undefinedSourceTable`, `undefinedColumn`, `invalidOption`,
    /// `sourceUnavailable`; with `wait` also what failed the load (the dataset then exists, and is tried again).
    public func createDataset(
        tenant: String, name: String, source: [String], options: [SpecOption], wait: Bool = false,
        picksEpochs: Bool = false, dependsOnRowsOnly: Bool = false, in draft: DefinitionDraft? = nil,
        check: @escaping @Sendable () throws(LeibrixError) -> Void = {}
    ) async throws(LeibrixError) {
        let spec = try DatasetSpec.make(tenant: tenant, name: name, source: source, options: options)
        guard record(named: name, tenant: tenant, in: draft) == nil else { throw Self.duplicate(name) }
        let catalog = try requireCatalog(spec.catalog, in: draft)
        try requireSnapshots(for: spec, catalog)
        let asked = withDialect(spec, catalog)
        let found = try await loader.call(check: check) { [loader] (call) throws(LeibrixError) in
            try loader.check(asked, catalog, suggestsEpochs: picksEpochs && spec.timeColumn == nil, call)
        }
        // Only imports pick epochs.
        if picksEpochs { try found.protection.requireSameRowsForAll() }
        var complete = try DatasetSpec.make(
            tenant: tenant, name: name, source: source, options: options + found.epochOptions)
        complete.dialect = asked.dialect
        complete.adopt(found.schema)
        complete.checkedColumns = found.columns
        complete.acceptsFilteredRows = asked.acceptsFilteredRows
        complete.dependsOnRowsOnly = dependsOnRowsOnly
        found.protection.apply(to: &complete, options: options)
        complete.setFirstReaders(by: options)
        complete.selection.widensColumns = asked.selection.widensColumns
        let id: Int64 = try await reserveID(tenant: tenant)
        // A dataset that was renamed or replaced may have kept this key.
        if record(complete.key)?.spec.binding.changes ?? 0 > 0 { complete.binding.storageName = "\(name)@\(id)" }
        var created = DatasetRecord(spec: complete, columns: found.columns.columns, createdMicros: id)
        created.origins = found.columns.origins
        try await stage(.create(created), of: tenant, in: draft)
        if wait { try await waitForLoad(of: complete.key, check: check) }
    }

    /// The first load has begun already, and may have ended.
    private func waitForLoad(of key: TenantName, check: @escaping StopCheck) async throws(LeibrixError) {
        try await waitForRefresh(tenant: key.tenant, name: key.name, check: check)
        if let failure = failure(of: key) { throw failure }
    }

    func requireSnapshots(for spec: DatasetSpec, _ catalog: CatalogSpec) throws(LeibrixError) {
        guard spec.sharding != nil, !SourceAdapters.make(catalog, configuration).marksAreExact else { return }
        throw LeibrixError(
            .notSupported, "several workers cannot read one snapshot of a \(catalog.type.rawValue) catalog",
            hint: "Shard or spread tables of iceberg, delta and parquet catalogs.")
    }

    /// Runs `body`, which admits a dataset or a version, under `committing`. It gets a number that no id or key has had,
    /// and runs again with a larger one if another worker has been faster. Blocks.
    func withNewID(_ body: (Int64) throws(LeibrixError) -> Void) throws(LeibrixError) {
        for attempt in 1... {
            let now: Int64 = nowMicros
            do throws(LeibrixError) {
                return try committing { () throws(LeibrixError) in
                    try body(state.withLock { $0.makeID(nowMicros: now) })
                }
            } catch  where error.code == .serializationFailure && attempt < DatasetLimits.newIDAttemptsMax {
                Pause.milliseconds(Int(Random.integer(UInt64.self) % UInt64(10 * attempt)))
                let settings: [String: String] = try store.load().settings
                state.withLock { $0.noteUsedIDs(settings) }
            }
        }
    }

    private func withDialect(_ spec: DatasetSpec, _ catalog: CatalogSpec) -> DatasetSpec {
        var spec = spec
        spec.dialect = spec.dialect ?? catalog.dialect ?? configuration.dialect(spec.tenant)
        spec.selection.widensColumns = catalog.type == .files
        if catalog.type == .postgres { spec.acceptsFilteredRows = spec.acceptsFilteredRows ?? false }
        return spec
    }

    static func duplicate(_ name: String) -> LeibrixError {
        LeibrixError(
            .duplicateRelation, "dataset \"\(name)\" already exists",
            hint: "DROP DATASET takes it away, CREATE OR REPLACE DATASET redefines it.")
    }

    /// `newID` comes from `withNewID`. Another version of a dataset keeps that one's id.
    func admit(_ spec: DatasetSpec, newID: Int64, versionOf id: Int64? = nil) throws(LeibrixError) {
        let records = ([spec] + spec.shards).map { DatasetRecord(spec: $0, createdMicros: id ?? newID) }
        let lastID: ControlRecord = .lastDatasetID(newID, tenant: spec.tenant)
        let refused = state.withLock { state -> String? in
            if spec.isNamed, state.key(named: TenantName(spec.tenant, spec.name)) != nil { return spec.name }
            if let taken = records.first(where: { state.datasets[$0.spec.key] != nil || state.catalogs[spec.catalog] == nil }) { return taken.spec.name }
            for record in records { state.add(record, nowMS: steadyMS) }
            return nil
        }
        if let refused {
            _ = try requireCatalog(spec.catalog)
            throw Self.duplicate(refused)
        }
        do throws(LeibrixError) {
            try store.commit(records.map { .put(.dataset($0)) } + [.put(lastID)])
        } catch {
            state.withLock { for record in records { $0.datasets[record.spec.key] = nil } }
            throw error
        }
    }

    /// Throws `undefinedDataset`, `invalidOption`.
    public func alterDataset(tenant: String, name: String, options: [SpecOption], in draft: DefinitionDraft? = nil)
        async throws(LeibrixError)
    {
        let found: DatasetRecord = try requireRecord(TenantName(tenant, name), in: draft)
        let change = DefinitionChange.alter(found) { (own, catalog) throws(LeibrixError) in
            var altered: DatasetSpec = try own.spec.altered(by: options)
            if altered.checkedColumns == nil, !own.columns.isEmpty {
                // Workers that get a copy later must know which columns the rights were given for.
                altered.checkedColumns = SourceColumns(own.columns, origins: own.origins)
            }
            if let catalog {
                try SourceProtection.checkOption(of: altered, catalog)
                try altered.checkStatisticsOption(catalog)
            }
            own.spec = altered
        }
        try await stage(change, of: tenant, in: draft)
    }

    /// Takes the dataset away, with its other versions. Its memory and files go when the last statement that reads it
    /// ends. Throws `undefinedDataset`.
    public func dropDataset(tenant: String, name: String, in draft: DefinitionDraft? = nil) async throws(LeibrixError) {
        try await stage(.drop(requireRecord(TenantName(tenant, name), in: draft)), of: tenant, in: draft)
    }

    /// Asks the source now and waits until the dataset is what the source has, or the error why it is not.
    /// Throws `undefinedDataset` and what failed the load; the READY set keeps serving. When `check` throws, the
    /// refresh goes on without the caller.
    public func refreshDataset(
        tenant: String, name: String, wait: Bool = true,
        check: @escaping @Sendable () throws(LeibrixError) -> Void = {}
    ) async throws(LeibrixError) {
        let key = TenantName(tenant, name)
        _ = try requireDataset(key)
        guard wait else { return request(key, isForced: true, waiter: nil) }
        try await RemoteCall.wait(check: check) { (finish: @escaping RefreshLane.Waiter) in
            request(key, isForced: true, waiter: finish)
        }
    }

    /// Asks the source as a scheduled refresh does, and waits for the outcome, which `failure` then has.
    package func poll(_ key: TenantName) async {
        let never: StopCheck = {}
        try? await RemoteCall.wait(check: never) { (finish: @escaping RefreshLane.Waiter) in
            request(key, isForced: false, waiter: finish)
        }
    }

    package func isRefreshing(_ key: TenantName) -> Bool { state.withLock { $0.datasets[key]?.lane.isRunning == true } }

    /// Waits for the refresh that is running, if there is one.
    public func waitForRefresh(
        tenant: String, name: String, check: @escaping @Sendable () throws(LeibrixError) -> Void = {}
    ) async throws(LeibrixError) {
        try await RemoteCall.wait(check: check) { (finish: @escaping RefreshLane.Waiter) in
            let joined = state.withLock { $0.datasets[TenantName(tenant, name)]?.lane.join(finish) ?? false }
            if !joined { finish(.success(())) }
        }
    }

    /// Datasets of a tenant by name.
    public func datasets(tenant: String) -> [DatasetRecord] {
        let found = state.withLock {
            $0.datasets.values.filter { $0.spec.tenant == tenant && $0.spec.isNamed }.map(\.record)
        }
        return found.sorted { $0.spec.name < $1.spec.name }
    }

    /// Epochs of a dataset in order of time, every version that is not gone. Throws `undefinedDataset`.
    public func epochs(tenant: String, dataset name: String) throws(LeibrixError) -> [EpochRecord] {
        let key = TenantName(tenant, name)
        _ = try requireDataset(key)
        return epochRecords(of: key) { $0.datasetKey == key }
    }

    /// Whether a name is a dataset, and whether it can be read.
    public func readiness(tenant: String, name: String) -> DatasetReadiness {
        shown { state in
            guard let dataset = state.datasets[TenantName(tenant, name)] else { return .unknown }
            if dataset.published != nil { return .ready }
            let load = state.loads.last { $0.dataset == dataset.spec.key && $0.finishedMicros == nil }
            let progress = load.map { "\($0.phase.rawValue), \(Int($0.progress * 100)) % of \($0.rowsTotal) rows" } ?? "waiting for a load"
            let error = LeibrixError(
                .notReady,
                "dataset \"\(dataset.spec.name)\" is not READY yet: \(dataset.failure.map { "its load failed: \($0.message)" } ?? progress)",
                // A violated key's detail has a row's values, and whoever names the dataset gets this error.
                detail: dataset.failure?.code == .constraint ? nil : dataset.failure?.detail,
                hint: "SHOW EPOCHS FROM \(dataset.spec.qualifiedName) and leibrix.loads tell how far it is.")
            return .notReady(error, fallback: dataset.spec.servesUnloadedRows)
        }
    }

    /// The dataset that a refresh began for. Throws `cancelled` when it was dropped, whatever has its name now.
    func requireDataset(_ key: TenantName, generation: Int64) throws(LeibrixError) -> DatasetState {
        if let dataset = state.withLock({ $0.datasets[key] }), dataset.generation == generation { return dataset }
        throw Self.dropped(key)
    }

    static func dropped(_ key: TenantName) -> LeibrixError {
        LeibrixError(.cancelled, "dataset \"\(key.name)\" was dropped while it loaded")
    }

    func requireDataset(_ key: TenantName) throws(LeibrixError) -> DatasetState {
        if let dataset = state.withLock({ $0.datasets[key] }) { return dataset }
        throw undefined(key)
    }

    func undefined(_ key: TenantName) -> LeibrixError {
        let known = datasets(tenant: key.tenant).map(\.spec.qualifiedName.description)
        return LeibrixError(
            .undefinedDataset, "dataset \"\(key.name)\" does not exist",
            hint: known.isEmpty ? "Make one with CREATE DATASET." : "Datasets are: \(known.prefix(20).joined(separator: ", ")).")
    }
}
