internal import Catalog
internal import Collations
package import PostgresCatalog

extension CatalogSnapshot {
    /// Definitions are stored with the engine's names of collations, which no other server would accept from a dump.
    package mutating func showCollationNames() {
        for index in relations.indices {
            relations[index].definition = relations[index].definition.map(CollationName.shown)
        }
        for index in functions.indices { functions[index].body = CollationName.shown(in: functions[index].body) }
    }
}
