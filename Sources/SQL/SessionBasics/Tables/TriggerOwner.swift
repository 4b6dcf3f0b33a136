package import Base
package import Catalog
internal import Columnar
package import TableEngine

/// A table, or a view seen as one.
package struct TriggerOwner {
    package var table: TableDefinition
    package let view: ViewDefinition?

    package init(_ table: TableDefinition) { (self.table, view) = (table, nil) }

    package init(_ view: ViewDefinition) {
        let columns = view.columns.enumerated().map {
            TableColumn(attributeNumber: Int16($0 + 1), name: $1.name, type: $1.type)
        }
        table = TableDefinition(
            id: view.id, schema: view.schema, name: view.name, columns: columns, owner: view.owner,
            privileges: view.privileges)
        table.triggers = view.triggers
        self.view = view
    }

    package static func all(_ catalog: TableCatalog) -> [TriggerOwner] {
        catalog.tables.map { TriggerOwner($0) } + catalog.views.map { TriggerOwner($0) }
    }

    /// By their names, which is the order they run in.
    package var triggers: [TriggerDefinition] {
        get { table.triggers }
        set { table.triggers = newValue.sorted { $0.name < $1.name } }
    }

    package func write(_ tables: TableTransaction) throws(LeibrixError) -> WriteOutcome {
        guard var view else { return try tables.alterTable(table) }
        view.triggers = triggers
        return try tables.put(view)
    }
}
