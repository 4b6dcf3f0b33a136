internal import Base
package import Catalog
internal import SQLSyntax

package struct Dependent {
    /// As an error names it.
    package let name: String
    /// The statement that drops it. Another one may have taken it along.
    package let drop: String

    package init(_ view: ViewDefinition) {
        (name, drop) = (
            "view \(view.name)",
            "DROP \(view.isMaterialized ? "MATERIALIZED " : "")VIEW IF EXISTS \(view.quotedName) CASCADE"
        )
    }

    init(_ index: IndexDefinition, of table: TableDefinition) {
        (name, drop) = (
            "index \(index.name)", "DROP INDEX IF EXISTS \(sqlIdentifier(table.schema)).\(sqlIdentifier(index.name))"
        )
    }

    package init(_ trigger: TriggerDefinition, of table: TableDefinition) {
        (name, drop) = (
            "trigger \(trigger.name) on table \(table.name)",
            "DROP TRIGGER IF EXISTS \(sqlIdentifier(trigger.name)) ON \(table.quotedName)"
        )
    }

    package init(_ function: FunctionDefinition) {
        let types = function.arguments.map(\.type).joined(separator: ", ")
        (name, drop) = (
            "function \(function.name)(\(types))",
            "DROP ROUTINE IF EXISTS \(sqlIdentifier(function.schema)).\(sqlIdentifier(function.name))(\(types)) CASCADE"
        )
    }

    package init(_ field: TableColumn, of type: TypeDefinition) {
        name = "column \(field.name) of composite type \(type.name)"
        drop =
            "ALTER TYPE \(sqlIdentifier(type.schema)).\(sqlIdentifier(type.name)) DROP ATTRIBUTE \(sqlIdentifier(field.name))"
    }

    package init(constraint: String, of table: TableDefinition) {
        self.init("constraint \(constraint) on", table, "DROP CONSTRAINT IF EXISTS \(sqlIdentifier(constraint))")
    }

    package init(_ column: TableColumn, of table: TableDefinition) {
        self.init("column \(column.name) of", table, "DROP COLUMN IF EXISTS \(sqlIdentifier(column.name)) CASCADE")
    }

    package init(defaultOf column: TableColumn, of table: TableDefinition) {
        self.init(
            "default value for column \(column.name) of", table,
            "ALTER COLUMN \(sqlIdentifier(column.name)) DROP DEFAULT")
    }

    private init(_ what: String, _ table: TableDefinition, _ action: String) {
        (name, drop) = ("\(what) table \(table.name)", "ALTER TABLE \(table.quotedName) \(action)")
    }
}

extension TableCatalog {
    /// All that has an expression or a query of which `uses` is true.
    package func dependents(outside schemas: Set<String> = [], _ uses: (String?) -> Bool) -> [Dependent] {
        var found = views.filter { $0.partition == nil && !schemas.contains($0.schema) && uses($0.definition) }.map {
            Dependent($0)
        }
        for table in tables where !schemas.contains(table.schema) {
            found += table.indexes.filter { $0.derivedSQL.contains(where: uses) }.map { Dependent($0, of: table) }
            found += table.checks.filter { uses($0.sql) }.map {
                Dependent(constraint: $0.name, of: $0.partition.flatMap(asTable) ?? table)
            }
            found += table.triggers.filter { uses($0.condition) }.map { Dependent($0, of: table) }
            found += table.columns.filter { uses($0.defaultSQL) }.map { Dependent(defaultOf: $0, of: table) }
            found += table.columns.filter { uses($0.generatedSQL) }.map { Dependent($0, of: table) }
        }
        return found
    }

    /// Columns whose defaults draw from a sequence.
    package func defaults(from sequence: SequenceDefinition) -> [(table: TableDefinition, place: Int)] {
        tables.flatMap { table in
            table.columns.indices.filter { place in
                StoredExpression(table.columns[place].defaultSQL)?.sequences(self, table.sequencePath).contains {
                    $0.sequence.id == sequence.id
                } == true
            }.map { (table, $0) }
        }
    }
}
