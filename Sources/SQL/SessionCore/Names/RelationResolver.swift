package import Catalog
package import SQLSyntax

/// Finds tables, views and datasets by name as the engine does, without it.
package struct RelationResolver: Sendable {
    package enum Relation {
        case dataset(DatasetRecord)
        case view(ViewDefinition)
        case other(schema: String)

        package var schema: String {
            switch self {
            case .dataset(let record): record.spec.relationPath.schema
            case .view(let view): view.schema
            case .other(let schema): schema
            }
        }
    }

    let catalog: TableCatalog
    let directory: DatasetDirectory
    /// The engine looks in public last, whatever search_path says.
    let searchPath: [String]

    package init(_ context: StatementContext) {
        (catalog, directory, searchPath) = (
            context.tableCatalog, context.datasetDirectory, context.searchSchemas + ["public"]
        )
    }

    /// A view with row security is `other`: its query must not stand in for it, as it would at a source.
    package func resolve(_ schema: String?, _ name: String) -> Relation? {
        let found = find(schema, name)
        if case .view(let view)? = found, view.rowSecurity.isEnabled { return .other(schema: view.schema) }
        return found
    }

    private func find(_ schema: String?, _ name: String) -> Relation? {
        for schema in schema.map({ [$0 == "main" ? "public" : $0] }) ?? searchPath {
            if let id =
                (catalog.lookup(schema: schema, engineName: name) ?? catalog.lookup(schema: schema, name: name))?.id
            {
                return catalog.view(id).map { .view($0) } ?? .other(schema: schema)
            }
            if let record = directory.dataset(schema: schema, name: name) { return .dataset(record) }
        }
        return nil
    }

    /// Those that a text reads, also through views.
    package func datasets(readBy text: SQLText) -> [DatasetSpec] {
        let viewNames = Set(catalog.views.map { $0.name.lowercased() })
        var (texts, seen, found) = ([text], Set<TableID>(), [DatasetSpec]())
        while let next = texts.popLast() {
            for (schema, name) in next.relations(named: {
                directory.has(name: $0) || viewNames.contains($0.lowercased())
            }) {
                switch find(schema, name) {
                case .dataset(let record)?: found.append(record.spec)
                case .view(let view)?:
                    if seen.insert(view.id).inserted, let text = try? SQLText(view.sql) { texts.append(text) }
                default: break
                }
            }
        }
        return found
    }

    func readsDuckDBDialect(_ text: SQLText) -> Bool {
        directory.hasDuckDBDialect && datasets(readBy: text).contains { $0.dialect != .postgres }
    }
}
