// Mirrors are read-only. The check is in the engine so that it covers statements, COPY, triggers and sinks alike.
internal import Base
package import Catalog

extension TableTransaction {
    func refuseMirror(_ store: TableStore) throws(LeibrixError) {
        guard store.isMirror, !writesMirrors, !onlyMoves else { return }
        throw LeibrixError(
            .readOnlyRelation, "\"\(catalog.table(store.id)?.name ?? "")\" is a mirror and cannot be changed",
            hint: "Change the table at its source.")
    }

    /// A mirror may be renamed and indexed, as long as no row of its source can be rejected afterwards.
    func refuseMirror(_ store: TableStore, becoming table: TableDefinition) throws(LeibrixError) {
        guard store.isMirror, var allowed = catalog.table(table.id) else { return }
        let keepsUniqueness = allowed.indexes.filter(\.isUnique) == table.indexes.filter(\.isUnique)
        (allowed.schema, allowed.name, allowed.indexes) = (table.schema, table.name, table.indexes)
        allowed.rowSecurity = table.rowSecurity
        if !keepsUniqueness || allowed != table { try refuseMirror(store) }
    }
}

extension TableEngine {
    /// Every name that `setSinkEpoch` has committed.
    package var sinkNames: [String] { sinkEpochs.all(at: snapshot).map(\.name) }

    /// Whether a stream reads the table's changes.
    package func hasChangeReaders(_ table: TableID) -> Bool { changeReaders.watch.tables.contains(table) }
}
