// A spread dataset is replaced as it is refreshed. The definition's revision is part of every mark, so to the holders a
// new definition is a new state of the source: each loads it beside the old one, and statements read the old one until
// all periods are there.
public import Base
public import Catalog
internal import Platform

extension DatasetEngine {
    /// Stores a new definition that keeps the dataset's periods. Its holders load it when they hear of it.
    public func redefineSpread(
        _ key: TenantName, source: [String], options: [SpecOption],
        check: @escaping @Sendable () throws(LeibrixError) -> Void
    ) async throws(LeibrixError) {
        var asked = try DatasetSpec.make(tenant: key.tenant, name: key.name, source: source, options: options)
        let (old, catalog) = (try requireWhole(key), try requireCatalog(asked.catalog))
        guard asked.sharding == old.sharding, asked.granularity == old.granularity,
            SourceAdapters.make(catalog, configuration).marksAreExact
        else {
            throw LeibrixError(
                .notSupported,
                "a spread dataset keeps its time_column, granularity and spread, and a source with snapshots",
                hint: DatasetSpec.layoutHint)
        }
        asked.selection.widensColumns = catalog.type == .files
        asked.dialect = asked.dialect ?? old.dialect
        asked.sourceSchema = try await loader.call(check: check) { [loader, asked] (call) throws(LeibrixError) in
            try loader.check(asked, catalog, call).schema
        }
        try await redefineSpread(as: asked)
    }

    /// The same for a definition that was checked before.
    public func redefineSpread(as definition: DatasetSpec) async throws(LeibrixError) {
        let (key, now) = (definition.key, nowMicros)
        try await update(key) { $0.replaced(by: definition, revision: max(now, $0.revision + 1)) }
        // What failed was the old definition.
        state.withLock { for own in [key, key.shard(0)] { $0.datasets[own]?.failure = nil } }
        catchUp(key.shard(0))
        try await ddlPool.run { [self] () throws(LeibrixError) in announceDescriptions(of: key.tenant) }
    }
}
