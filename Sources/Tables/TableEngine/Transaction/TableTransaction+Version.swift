internal import Catalog
internal import Platform

extension TableTransaction {
    /// Numbers that are equal for all statements that see the same rows of a table. nil if the table has commits behind
    /// the statement's snapshot, if the transaction has written, or if there is no such table.
    package func contentVersion(schema: String, engineName: String) -> [UInt64]? {
        guard !hasWritten, let id = catalog.lookup(schema: schema, engineName: engineName)?.id,
            let store = current.stores[id]
        else { return nil }
        // A commit is counted before it is published, so none up to the snapshot is missing.
        let newest = store.locked { $0.newestCommit }
        return newest <= scannedView.snapshot ? [store.generation, newest] : nil
    }

    package func hasTable(schema: String, engineName: String) -> Bool {
        catalog.lookup(schema: schema, engineName: engineName).flatMap { current.stores[$0.id] } != nil
    }

    /// The committed rows of a table, or 0 if there is none of that name.
    package func liveRows(schema: String, engineName: String) -> Int {
        catalog.lookup(schema: schema, engineName: engineName).flatMap { current.stores[$0.id] }?.locked { $0.liveRows }
            ?? 0
    }
}

extension TableEngine {
    /// The same numbers for a statement that begins now. nil while a commit to the table is not yet visible.
    package func contentVersion(schema: String, name: String) -> [UInt64]? {
        let current: CatalogVersion = published.withLock { $0 }
        guard let id = current.catalog.lookup(schema: schema, name: name)?.id, let store = current.stores[id] else {
            return nil
        }
        let newest: UInt64 = store.locked { $0.newestCommit }
        return newest <= snapshot ? [store.generation, newest] : nil
    }
}
