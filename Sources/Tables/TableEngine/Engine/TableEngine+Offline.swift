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
        let new: TableCatalog = change(old)
        guard
            new.schemas != old.schemas || new.tables != old.tables || new.views != old.views
                || new.sequences != old.sequences || new.functions != old.functions || new.types != old.types
        else { return }
        // Without locks: nobody else is here, and the indexes that wait to be loaded hold those of their tables.
        let transaction: TableTransaction = try engine.begin()
        try transaction.edit { (catalog, _) throws(LeibrixError) in catalog = new }
        try transaction.commitBlocking()
    }
}
