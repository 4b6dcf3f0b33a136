// fallback = true: while a dataset has no READY set, its source answers, in a loader (see SourceAnswer).
public import Base
internal import Catalog
internal import Platform

extension DatasetEngine {
    /// Whether its source is an engine that runs queries itself.
    public func hasEngine(tenant: String, name: String) -> Bool {
        [.starrocks, .trino, .postgres, .mysql].contains(
            try? requireCatalog(requireDataset(TenantName(tenant, name)).spec.catalog).type)
    }

    /// The way to these datasets as their sources have them now, for one description or one answer. Throws
    /// `undefinedDataset`, `queueFull` while a catalog is at its limits, and `sourceUnavailable`.
    public func openSource(tenant: String, datasets names: [String], in draft: DefinitionDraft? = nil)
        async throws(LeibrixError) -> SourceLease
    {
        let found: [DatasetState] = try names.map { (name) throws(LeibrixError) in
            let key = TenantName(tenant, name)
            guard let draft, case let record = try requireRecord(key, in: draft), draft.creates(record.spec.name) else {
                return try requireDataset(key)
            }
            let unloaded = DatasetRecord(spec: record.spec, createdMicros: record.id)
            return DatasetState(record: unloaded, generation: 0, nowMS: steadyMS)
        }
        let records = found.map(\.record)
        let epochs = found.map { $0.isPartial && $0.published != nil ? SplitRead.message($0.ready) : .null }
        let catalogs = try records.map { (record) throws(LeibrixError) in
            try requireCatalog(record.spec.catalog, in: draft)
        }
        let permit = try loader.gates.enter(Set(catalogs), configuration.clock)
        return try await ddlPool.run { [self] () throws(LeibrixError) in
            for catalog in Set(catalogs) { try configuration.check(catalog) }
            let reads: [JSON] = records.indices.map {
                [
                    "catalog": catalogs[$0].json, "table": Loader.table(records[$0].spec), "dataset": records[$0].json,
                    "epochs": epochs[$0],
                ]
            }
            return try SourceLease(loader, datasets: records.map(\.spec), reads: .array(reads), permit, ddlPool)
        }
    }
}
