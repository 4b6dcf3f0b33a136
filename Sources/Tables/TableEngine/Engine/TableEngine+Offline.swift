package import Base
package import Catalog

extension TableEngine {
    /// Reads the definitions of a directory that nobody serves, and stores what `change` makes of them. That may alter
    /// owners, grants and policies, but add or drop nothing. The log is replayed, and no index is loaded. Blocks.
    package static func editDefinitions(in directory: String, _ change: (TableCatalog) -> TableCatalog)
        throws(LeibrixError)
    {
        var configuration = TableEngineConfiguration()
        (configuration.directory, configuration.expiresRows) = (directory, false)
        (configuration.loadsIndexesBehind, configuration.holdsIndexLoading) = (true, true)
        let engine = try TableEngine(configuration)
        defer { engine.durability?.close() }
        let old: TableCatalog = engine.catalog
        let (new, transaction): (TableCatalog, TableTransaction) = (change(old), try engine.begin())
        // Nobody else has a lock, so each of these is done at once.
        for schema in new.schemas where schema != old.schema(schema.name) { _ = try transaction.put(schema) }
        for table in new.tables where table != old.table(table.id) { _ = try transaction.alterTable(table) }
        for view in new.views where view != old.view(view.id) { _ = try transaction.put(view) }
        for sequence in new.sequences where sequence != old.sequence(sequence.id) { _ = try transaction.put(sequence) }
        for function in new.functions where function != old.function(function.id) { _ = try transaction.put(function) }
        for type in new.types where type != old.type(type.id) { _ = try transaction.put(type) }
        if transaction.hasDefined { try transaction.commitBlocking() } else { transaction.rollback() }
    }
}
