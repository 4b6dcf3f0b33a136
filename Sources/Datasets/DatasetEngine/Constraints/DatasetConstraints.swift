package import Base
package import Catalog
internal import Platform
internal import ProcessLink

/// Adds and drops the keys and checks of datasets. `check` is polled while a load or a source is waited for, and ends the call by
/// throwing.
package struct DatasetConstraints: Sendable {
    private let engine: DatasetEngine
    private let draft: DefinitionDraft?
    private let check: @Sendable () throws(LeibrixError) -> Void

    package init(
        _ engine: DatasetEngine, in draft: DefinitionDraft? = nil,
        check: @escaping @Sendable () throws(LeibrixError) -> Void = {}
    ) {
        (self.engine, self.draft, self.check) = (engine, draft, check)
    }

    /// Throws `constraint` for rows that violate a primary key. Those of a draft's dataset are checked when they load.
    package func add(_ constraint: DatasetConstraint, to key: TenantName) async throws(LeibrixError) {
        let isNew: Bool = try draft?.creates(engine.requireRecord(key, in: draft).spec.name) == true
        guard constraint.isPrimary, !isNew else {
            try constraint.requireColumns(in: try await columns(of: key))
            return try await change(key) { (spec) throws(LeibrixError) in try spec.add(constraint) }
        }
        // No refresh may bring rows between the validation and the commit.
        try await engine.holdLane(key, check: check)
        // Its snapshot keeps the segment files. If it is dropped meanwhile, the name may be another dataset's.
        var dataset = try engine.requireDataset(key)
        defer {
            if (try? engine.requireDataset(key, generation: dataset.generation)) != nil { engine.releaseLane(key) }
        }
        dataset.record.spec = try engine.requireRecord(key, in: draft).spec
        try await validate(constraint, of: dataset)
        let (id, flippedMicros): (Int64, Int64?) = (dataset.record.id, dataset.record.flippedMicros)
        try await engine.alter(key, in: draft) { (record) throws(LeibrixError) in
            // A transaction does not hold refreshes back until its commit.
            guard record.id == id, record.flippedMicros == flippedMicros else {
                throw LeibrixError(
                    .serializationFailure,
                    "dataset \"\(record.spec.qualifiedName)\" got other rows after its new key was checked",
                    hint: "Run the transaction again, or add the key in a query of its own.")
            }
            try record.spec.add(constraint)
        }
    }

    /// Throws `constraint` for rows that violate it. If a refresh brings others before the commit, the next load
    /// checks all epochs.
    package func add(_ new: DatasetCheck, to key: TenantName, in draft: DefinitionDraft?) async throws(LeibrixError) {
        let found: DatasetRecord = try engine.requireRecord(key, in: draft)
        var record: DatasetRecord = found
        try record.spec.add(new)
        record.spec.quality.checks = [new]
        if record.columns.isEmpty { record.columns = record.spec.checkedColumns?.columns ?? record.knownColumns }
        // A dataset without rows gets them from a load that runs the check.
        let dataset: DatasetState? = (try? engine.requireDataset(key)).flatMap { $0.record.id == found.id ? $0 : nil }
        let hasRows: Bool = dataset?.published != nil || dataset != nil && engine.configuration.readyMark(key) != nil
        if let violation = try await violation("check_rows", of: record, among: hasRows ? dataset : nil) {
            throw violation
        }
        let change = DefinitionChange.alter(found) { (record, _) throws(LeibrixError) in try record.spec.add(new) }
        try await engine.stage(change, of: key.tenant, in: draft)
    }

    package func dropCheck(_ name: String, of key: TenantName, in draft: DefinitionDraft?) async throws(LeibrixError) {
        let change = DefinitionChange.alter(try engine.requireRecord(key, in: draft)) { record, _ in
            record.spec.quality.checks.removeAll { $0.name == name }
        }
        try await engine.stage(change, of: key.tenant, in: draft)
    }

    package func drop(_ name: String, of key: TenantName) async throws(LeibrixError) {
        try await change(key) { $0.dropConstraint(named: name) }
    }

    /// Points the declared foreign keys at a dataset's new name. The rename stands, also where one cannot follow.
    package func follow(_ old: TenantName, to name: String) async {
        let paths = [old.name, name].map { DatasetName(key: $0) }.map { [$0.schema, $0.name] }
        for record in engine.datasets(tenant: old.tenant)
        where record.spec.constraints.contains(where: { $0.referencedTable == paths[0] }) {
            do throws(LeibrixError) {
                try await change(record.spec.key) { spec in
                    for index in spec.constraints.indices where spec.constraints[index].referencedTable == paths[0] {
                        spec.constraints[index].referencedTable = paths[1]
                    }
                }
            } catch {
                Log.warning(
                    "dataset.foreign_key", .text("tenant", old.tenant), .text("dataset", record.spec.name),
                    .text("error", error.description))
            }
        }
    }

    private func change(_ key: TenantName, _ body: @escaping @Sendable (inout DatasetSpec) throws(LeibrixError) -> Void)
        async throws(LeibrixError)
    {
        try await engine.alter(key, in: draft) { (record) throws(LeibrixError) in try body(&record.spec) }
    }

    /// Waits for the first load where only that tells them.
    private func columns(of key: TenantName) async throws(LeibrixError) -> [ColumnDefinition] {
        if try engine.requireRecord(key, in: draft).knownColumns.isEmpty {
            try await engine.waitForRefresh(tenant: key.tenant, name: key.name, check: check)
        }
        let columns = try engine.requireRecord(key, in: draft).knownColumns
        guard columns.isEmpty else { return columns }
        throw LeibrixError(
            .notReady, "the columns of dataset \"\(DatasetName(key: key.name))\" are not known yet",
            hint: "Add the key when the dataset is READY.")
    }

    private func validate(_ primaryKey: DatasetConstraint, of dataset: DatasetState) async throws(LeibrixError) {
        var record = dataset.record
        try record.spec.add(primaryKey)
        guard var error = try await violation("check_key", of: record, among: dataset) else { return }
        error.hint = "Correct the source's rows and refresh the dataset, or choose other columns."
        throw error
    }

    /// Has a loader validate the constraints of `record`: in the dataset's segments where those have all its rows,
    /// otherwise at the source. Without a `dataset` it reads no rows.
    private func violation(_ action: String, of record: DatasetRecord, among dataset: DatasetState?)
        async throws(LeibrixError) -> LeibrixError?
    {
        defer { withExtendedLifetime(dataset) {} }
        let (key, epochs): (TenantName, [EpochRecord]) = (record.spec.key, dataset?.ready ?? [])
        let isHeld: Bool =
            dataset == nil
            || dataset?.published != nil && !record.isOutdated && record.spec.sharding == nil
                && epochs.allSatisfy { $0.eviction == nil }
        let paths = epochs.flatMap(\.segments).map { "\(engine.configuration.dataDirectory)/\($0.path)" }
        let catalog: CatalogSpec? = isHeld ? nil : try engine.requireCatalog(record.spec.catalog)
        if let catalog { try engine.configuration.check(catalog) }
        let request: JSON = [
            "do": .string(action), "catalog": catalog?.json ?? .null, "dataset": record.json,
            "segments": isHeld ? JSON(names: paths) : .null,
        ]
        let answer = try await engine.loader.call(check: check) { [engine] (call) throws(LeibrixError) in
            try engine.loader.use(key.tenant, dataset: key.name) { (worker) throws(LeibrixError) in
                try call.ask(worker, request)
            }
        }
        return answer["violation"].flatMap { $0.isNull ? nil : LeibrixError(message: $0) }
    }
}

extension RefreshRun {
    /// Before a flip. `violation` is of `validated`, the primary key that the dataset had when the load began. A declared
    /// key fails the load; an imported one is dropped.
    func settlePrimaryKey(_ validated: DatasetConstraint?, violation: LeibrixError?, _ plan: inout LoadOutline)
        throws(LeibrixError)
    {
        try engine.committing { () throws(LeibrixError) in
            let stored = try engine.requireDataset(key, generation: generation).spec
            var spec = plan.replacement ?? stored
            guard let current = spec.primaryKey else { return }
            guard current == validated else {
                throw LeibrixError(
                    .serializationFailure, "dataset \"\(spec.qualifiedName)\" got a primary key while it loaded",
                    hint: "The load is tried again by itself.")
            }
            guard let violation else { return }
            if spec.constraints.contains(current) { throw violation }
            spec.dropImportedKey(because: violation.message)
            if plan.replacement == nil { try engine.save(spec) } else { plan.replacement = spec }
            Log.warning(
                "dataset.key_dropped", .text("tenant", key.tenant), .text("dataset", key.name),
                .text("reason", violation.message))
        }
    }

    /// After the flip of a load in which the imported key holds again. If this fails, the next load tries.
    func restoreImportedKey() {
        try? engine.committing { () throws(LeibrixError) in
            let spec: DatasetSpec = try engine.requireDataset(key, generation: generation).spec
            guard spec.sourceSchema?.droppedKey != nil else { return }
            try engine.save(spec.withImportedKey)
            engine.announceDescriptions(of: key.tenant)
            Log.info("dataset.key_restored", .text("tenant", key.tenant), .text("dataset", key.name))
        }
    }
}
