// fallback = true: while a dataset has no READY set, its source answers, in a loader (see SourceAnswer).
public import Base
internal import Catalog
internal import Platform

extension DatasetEngine {
    /// Whether a dataset may be answered by its source; false for a name that is none.
    public func hasFallback(tenant: String, name: String) -> Bool {
        state.withLock { $0.datasets[TenantName(tenant, name)]?.spec.fallback ?? false }
    }

    /// Whether its source is an engine that runs queries itself.
    public func hasEngine(tenant: String, name: String) -> Bool {
        [.starrocks, .trino].contains(try? requireCatalog(requireDataset(TenantName(tenant, name)).spec.catalog).type)
    }

    /// The way to these datasets as their sources have them now. Throws `undefinedDataset`, `sourceUnavailable`, and what else keeps a dataset from
    /// being described.
    public func openSource(tenant: String, datasets names: [String]) async throws(LeibrixError) -> SourceLease {
        try await ddlPool.run { [self] () throws(LeibrixError) in
            var reads: [JSON] = []
            for name in names {
                let dataset = try requireDataset(TenantName(tenant, name))
                let catalog = try requireCatalog(dataset.spec.catalog)
                try configuration.check(catalog)
                reads.append(["catalog": catalog.json, "table": Loader.table(dataset.spec), "dataset": dataset.record.json])
            }
            return try SourceLease(loader, tenant: tenant, reads: .array(reads))
        }
    }
}
