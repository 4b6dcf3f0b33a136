internal import Catalog
internal import Platform
internal import Synchronization

/// The definitions and the stores they stand for, as one commit left them.
final class CatalogVersion: @unchecked Sendable {
    let catalog: TableCatalog
    let stores: [TableID: TableStore]
    /// The commit that made it: only snapshots from there on may use it.
    let validFrom: UInt64
    /// Indexes by number, made when the first is asked for.
    /// Written once, under `filling` and before `hasHandles` is set; read without a lock from then on.
    private var handles: [TableID: IndexHandle] = [:]
    private let hasHandles = Atomic<Bool>(false)
    private let filling = Lock(())

    init(_ catalog: TableCatalog, _ stores: [TableID: TableStore], validFrom: UInt64) {
        self.catalog = catalog
        self.stores = stores
        self.validFrom = validFrom
    }

    /// What made this one of `old`, done to `other`. The two ways have no object in common.
    func moved(from old: CatalogVersion, onto other: CatalogVersion, as version: UInt64) -> CatalogVersion {
        guard other !== old else { return self }
        var catalog = catalog.moved(from: old.catalog, onto: other.catalog)
        catalog.version = version
        return CatalogVersion(catalog, merged(stores, from: old.stores, onto: other.stores, isSame: ===), validFrom: 0)
    }

    /// For transactions without definitions of their own: what is published keeps its indexes. No lock once they are known.
    func handle(_ index: TableID) -> IndexHandle? {
        if hasHandles.load(ordering: .acquiring) { return handles[index] }
        var found: [TableID: IndexHandle] = [:]
        for store in stores.values where store.damage == nil {
            for index in store.indexes { found[index.definition.id] = IndexHandle(store: store, index: index) }
        }
        filling.withLock { _ in
            if !hasHandles.load(ordering: .relaxed) { handles = found }
            hasHandles.store(true, ordering: .releasing)
        }
        return handles[index]
    }
}
