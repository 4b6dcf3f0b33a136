internal import Base
package import Catalog
internal import SQLSyntax

extension TableCatalog {
    /// A table, or a view seen as one.
    package func asTable(_ id: TableID) -> TableDefinition? { table(id) ?? view(id).map { TriggerOwner($0).table } }

    /// Where the relations are that a view's text names without a schema.
    package func path(of view: ViewDefinition) -> [String] {
        let schemas = view.reads.compactMap { asTable($0)?.schema }
        return schemas.filter { $0.hasPrefix(TableCatalog.temporaryPrefix) } + schemas.filter { $0 == "public" }
            + schemas + ["public"]
    }

    /// A view's query with schemas before all its relations, for a session that may have another search_path than its maker had.
    package func qualified(_ query: String, of view: ViewDefinition) -> String {
        let path = path(of: view)
        return (try? SQLText(query))?.qualifying { name in
            path.first { lookup(schema: $0, name: name).map { view.reads.contains($0.id) } == true }
        } ?? query
    }
}

extension TableCatalog {
    /// Of the names of the schemas that hold sessions' temporary relations.
    package static let temporaryPrefix = "pg_temp_"
}
