package import Base
package import Catalog
internal import Platform
internal import ProcessLink

/// Adds and drops the keys of datasets. `check` is polled while a load or a source is waited for, and ends the call by
/// throwing.
package struct DatasetConstraints: Sendable {
    private let engine: DatasetEngine
    private let check: @Sendable () throws(LeibrixError) -> Void

    package init(_ engine: DatasetEngine, check: @escaping @Sendable () throws(LeibrixError) -> Void = {}) {
        (self.engine, self.check) = (engine, check)
    }

    /// Throws `constraint` for rows that violate a primary key.
    package func add(_ constraint: DatasetConstraint, to key: TenantName) async throws(LeibrixError) {
        guard constraint.isPrimary else {
            try constraint.requireColumns(in: try await columns(of: key))
            return try await change(key) { (spec) throws(LeibrixError) in try spec.add(constraint) }
        }
        // No refresh may bring rows between the validation and the commit.
        try await engine.holdLane(key, check: check)
        // Its snapshot keeps the segment files. If it is dropped meanwhile, the name may be another dataset's.
        let dataset = try engine.requireDataset(key)
        defer {
            if (try? engine.requireDataset(key, generation: dataset.generation)) != nil { engine.releaseLane(key) }
        }
        try await validate(constraint, of: dataset)
        try await change(key) { (spec) throws(LeibrixError) in
            _ = try engine.requireDataset(key, generation: dataset.generation)
            try spec.add(constraint)
        }
    }

    package func drop(_ name: String, of key: TenantName) async throws(LeibrixError) {
        try await change(key) { $0.dropConstraint(named: name) }
        // The key may be what failed the last load.
        if engine.failure(of: key) != nil { engine.request(key, isForced: false, waiter: nil) }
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
        try await engine.update(key) { (spec) throws(LeibrixError) in
            var spec = spec
            try body(&spec)
            return spec
        }
        try await engine.ddlPool.run { [engine] () throws(LeibrixError) in engine.announceDescriptions(of: key.tenant) }
    }

    /// Waits for the first load where only that tells them.
    private func columns(of key: TenantName) async throws(LeibrixError) -> [ColumnDefinition] {
        if try engine.requireDataset(key).record.knownColumns.isEmpty {
            try await engine.waitForRefresh(tenant: key.tenant, name: key.name, check: check)
        }
        let columns = try engine.requireDataset(key).record.knownColumns
        guard columns.isEmpty else { return columns }
        throw LeibrixError(
            .notReady, "the columns of dataset \"\(DatasetName(key: key.name))\" are not known yet",
            hint: "Add the key when the dataset is READY.")
    }

    private func validate(_ primaryKey: DatasetConstraint, of dataset: DatasetState) async throws(LeibrixError) {
        let key = dataset.spec.key
        defer { withExtendedLifetime(dataset) {} }
        var record = dataset.record
        try record.spec.add(primaryKey)
        let isHeld =
            dataset.published != nil && !record.isOutdated && record.spec.sharding == nil
            && dataset.ready.allSatisfy { $0.eviction == nil }
        let paths = dataset.ready.flatMap(\.segments).map { "\(engine.configuration.dataDirectory)/\($0.path)" }
        let catalog = try engine.requireCatalog(record.spec.catalog)
        if !isHeld { try engine.configuration.check(catalog) }
        let request: JSON = [
            "do": "check_key", "catalog": catalog.json, "dataset": record.json,
            "segments": isHeld ? JSON(names: paths) : .null,
        ]
        let answer = try await engine.loader.call(check: check) { [engine] (call) throws(LeibrixError) in
            try engine.loader.use(key.tenant, dataset: key.name) { (worker) throws(LeibrixError) in
                try call.ask(worker, request)
            }
        }
        guard let violation = answer["violation"], !violation.isNull else { return }
        var error = LeibrixError(message: violation)
        error.hint = "Correct the source's rows and refresh the dataset, or choose other columns."
        throw error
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
            spec.dropConstraint(named: current.name)
            spec.sourceSchema?.droppedKeyReason = violation.message
            if plan.replacement == nil { try engine.save(spec) } else { plan.replacement = spec }
            Log.warning(
                "dataset.key_dropped", .text("tenant", key.tenant), .text("dataset", key.name),
                .text("reason", violation.message))
        }
    }
}
