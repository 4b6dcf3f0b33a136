// Integrity does not depend on a snapshot. At every isolation level, table rewrites, constraint validation and
// foreign-key checks read the latest committed rows, and no row is written under constraints that have been replaced.
package import Base
package import Catalog
internal import Platform
internal import Synchronization

extension TableTransaction {
    /// Runs `body` on everything committed so far, and then returns to the transaction's snapshot. The caller holds the
    /// locks that keep the result true. READ COMMITTED has that state from `beginStatement` already.
    ///
    /// Throws 40001 if one of `tables` was rewritten or renamed after the snapshot: its latest rows are out of reach.
    package func readingLatest<T>(
        of tables: [TableID] = [], _ body: () async throws(LeibrixError) -> T
    ) async throws(LeibrixError) -> T {
        guard isolation != .readCommitted else { return try await body() }
        let (latest, newest) = engine.newest()
        for id in tables {
            let (known, committed) = (version.catalog.table(id), newest.catalog.table(id))
            let isMoved = known?.name != committed?.name || known?.schema != committed?.schema
            if isMoved || version.stores[id] !== newest.stores[id] || rewrittenTables.contains(id) {
                throw Self.concurrentUpdate("the table was altered")
            }
        }
        // The registry keeps the older snapshot, which protects the versions of both.
        let outer = (snapshot: view.snapshot, suspended: suspendedSnapshot)
        (view.snapshot, suspendedSnapshot) = (latest, outer.suspended ?? outer.snapshot)
        defer { (view.snapshot, suspendedSnapshot) = outer }
        return try await body()
    }

    /// Throws 40001 if a row that `readingLatest` found is newer than the snapshot: the transaction may not change it.
    package func requireInSnapshot(_ table: TableID, _ rows: [RowID]) throws(LeibrixError) {
        guard isolation != .readCommitted else { return }
        let store = try store(table)
        if rows.contains(where: { isNewer(store, $0) }) {
            throw Self.concurrentUpdate("a referencing row was written by another transaction")
        }
    }

    /// SERIALIZABLE: a key that the transaction found free and another has taken since is 40001, not a duplicate.
    func requireUnread(_ store: TableStore, taken row: RowID) throws(LeibrixError) {
        guard let reads, isNewer(store, row), reads.contains(store, row) else { return }
        throw Self.concurrentUpdate("a key that was read has been written by another transaction")
    }

    /// Whether another transaction has written the key's newest row after the snapshot.
    package func isWrittenAfterSnapshot(_ handle: IndexHandle, _ key: IndexKey) -> Bool {
        guard let row = handle.index.find(key).map(RowID.init(rawValue:)), let reader = unsafe handle.store.reader(row)
        else { return false }
        let inserted: Stamp = unsafe reader.pointee.inserted[row.slot].load(ordering: .acquiring)
        return !view.isOwn(inserted) && !view.sees(inserted: inserted)
    }

    private func isNewer(_ store: TableStore, _ row: RowID) -> Bool {
        guard let reader = unsafe store.reader(row) else { return false }
        let inserted = unsafe reader.pointee.inserted[row.slot].load(ordering: .acquiring)
        return inserted < Stamps.running && inserted > view.snapshot
    }

    /// Whether others have committed constraints on the table that this transaction does not know. Ask after becoming a
    /// writer or taking the table's lock: from then on nobody can.
    func hasStaleConstraints(_ table: TableID) -> Bool {
        let known = version.catalog
        guard engine.publishedVersion.load(ordering: .sequentiallyConsistent) != known.version else { return false }
        return !known.hasConstraints(on: table, of: engine.published.withLock { $0 }.catalog)
    }

    static func concurrentUpdate(_ reason: String) -> LeibrixError {
        LeibrixError(
            .serializationFailure, "could not serialize access due to concurrent update", detail: reason,
            hint: "Run the transaction again.")
    }
}

extension TableCatalog {
    /// Compares what statements enforce. NOT NULL and unique indexes are enforced by the store, for all writers.
    fileprivate func hasConstraints(on id: TableID, of newer: TableCatalog) -> Bool {
        guard let old = table(id), let new = newer.table(id) else { return true }
        guard old.checks == new.checks, old.foreignKeys == new.foreignKeys, old.triggers == new.triggers,
            old.keys.filter(\.isDeferrable) == new.keys.filter(\.isDeferrable),
            Set(foreignKeys(referencing: id).map(\.key)) == Set(newer.foreignKeys(referencing: id).map(\.key)),
            views.allSatisfy({ $0.partition?.table != id || newer.view($0.id)?.partition == $0.partition })
        else { return false }
        guard old.columns.contains(where: { $0.namedType != nil }) else { return true }
        return types.allSatisfy { type in newer.types.allSatisfy { $0.id != type.id || $0.domain == type.domain } }
    }
}
