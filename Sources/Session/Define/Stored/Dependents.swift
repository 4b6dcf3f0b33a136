// What cannot stay when a column, a key, a type or a sequence goes. It stops the statement, or with CASCADE is dropped before it.
internal import Base
internal import Catalog
internal import SQLSyntax

struct Dependent {
    /// As an error names it.
    let name: String
    /// The statement that drops it. Another one may have taken it along.
    let drop: String

    init(_ view: ViewDefinition) { (name, drop) = ("view \(view.name)", "DROP \(view.isMaterialized ? "MATERIALIZED " : "")VIEW IF EXISTS \(view.quotedName) CASCADE") }

    init(_ index: IndexDefinition, of table: TableDefinition) {
        (name, drop) = ("index \(index.name)", "DROP INDEX IF EXISTS \(sqlIdentifier(table.schema)).\(sqlIdentifier(index.name))")
    }

    init(_ trigger: TriggerDefinition, of table: TableDefinition) {
        (name, drop) = ("trigger \(trigger.name) on table \(table.name)", "DROP TRIGGER IF EXISTS \(sqlIdentifier(trigger.name)) ON \(table.quotedName)")
    }

    init(constraint: String, of table: TableDefinition) { self.init("constraint \(constraint) on", table, "DROP CONSTRAINT IF EXISTS \(sqlIdentifier(constraint))") }

    init(_ column: TableColumn, of table: TableDefinition) { self.init("column \(column.name) of", table, "DROP COLUMN IF EXISTS \(sqlIdentifier(column.name)) CASCADE") }

    init(defaultOf column: TableColumn, of table: TableDefinition) {
        self.init("default value for column \(column.name) of", table, "ALTER COLUMN \(sqlIdentifier(column.name)) DROP DEFAULT")
    }

    private init(_ what: String, _ table: TableDefinition, _ action: String) {
        (name, drop) = ("\(what) table \(table.name)", "ALTER TABLE \(table.quotedName) \(action)")
    }
}

extension [Dependent] {
    func refuse(dropOf what: String) throws(LeibrixError) { if let first { throw DropHandler.depended(what, first.name) } }
}

struct Dependents: StatementWork {
    let context: StatementContext

    private var catalog: TableCatalog { context.tableCatalog }

    func of(_ column: TableColumn, in table: TableDefinition) -> [Dependent] {
        let number = column.attributeNumber
        let keys = catalog.foreignKeys(referencing: table.id).filter { $0.table.id != table.id && $0.key.referencedColumns.contains(number) }
        var found = keys.map { Dependent(constraint: $0.key.name, of: $0.table) }
        found += ViewHandler(context).views(reading: column.name, of: table).map { Dependent($0) }
        found += table.columns.filter { StoredExpression.mentions($0.generatedSQL, column.name) }.map { Dependent($0, of: table) }
        found += table.triggers.filter { $0.columns.contains(number) || StoredExpression.mentions($0.condition, column.name) }.map { Dependent($0, of: table) }
        let sequences = catalog.sequences.filter { $0.ownedBy == .init(table: table.id, attributeNumber: number) }
        return found + sequences.flatMap(catalog.defaults).filter { $0.table.id != table.id }.map { Dependent(defaultOf: $0.table.columns[$0.place], of: $0.table) }
    }

    /// Foreign keys that have no other index to look their values up in.
    func of(index id: TableID, in table: TableDefinition) -> [Dependent] {
        var without = table
        without.indexes.removeAll { $0.id == id }
        let own = table.foreignKeys.filter { $0.referencedTable == table.id }.map { (table: table, key: $0) }
        return (own + catalog.foreignKeys(referencing: table.id).filter { $0.table.id != table.id })
            .filter { without.index(over: $0.key.referencedColumns) == nil }.map { Dependent(constraint: $0.key.name, of: $0.table) }
    }

    /// What a statement's CASCADE takes along, besides what DROP of relations finds itself.
    func cascading(_ statement: TableStatement) throws(LeibrixError) -> [Dependent] {
        switch statement {
        case .alter(let alter) where alter.kind == .table:
            guard let table = try context.names.lookup(alter.name).flatMap({ catalog.table($0.id) }) else { return [] }
            return alter.actions.flatMap { action -> [Dependent] in
                switch action {
                case .dropColumn(let name, _, true): table.position(ofColumn: name.name).map { of(table.columns[$0], in: table) } ?? []
                case .dropConstraint(let name, _, true): table.keys.first { $0.name == name.name }.map { of(index: $0.index, in: table) } ?? []
                default: []
                }
            }
        case .drop(let drop) where drop.cascade && drop.kind == .index:
            let ids = try drop.names.map { (name) throws(LeibrixError) in try context.names.lookup(name)?.id }.compactMap(\.self)
            return ids.flatMap { id in catalog.table(ofIndex: id).map { of(index: id, in: $0) } ?? [] }
        case .drop(let drop) where drop.cascade && (drop.kind == .type || drop.kind == .domain):
            return of(try drop.names.map(context.names.userType).compactMap(\.self))
        case .drop(let drop) where drop.cascade && drop.kind == .schema:
            let schemas = Set(drop.names.map(\.last.name))
            return of(catalog.types.filter { schemas.contains($0.schema) }, outside: schemas)
        default: return []
        }
    }

    /// Columns of the types, and views that cast to them.
    func of(_ types: [TypeDefinition], outside schemas: Set<String> = []) -> [Dependent] {
        let all = types.flatMap { [$0] + catalog.domains(over: $0.id) }
        let views = catalog.views.filter { view in
            view.partition == nil && !schemas.contains(view.schema) && all.contains { TypeHandler.isCast(to: $0, in: view.definition) }
        }
        return views.map { Dependent($0) }
            + catalog.tables.filter { !schemas.contains($0.schema) }.flatMap { table in
                table.columns.filter { column in all.contains { $0.id == column.namedType } }.map { Dependent($0, of: table) }
            }
    }
}

extension TableCatalog {
    /// Columns whose defaults draw from a sequence.
    func defaults(from sequence: SequenceDefinition) -> [(table: TableDefinition, place: Int)] {
        tables.flatMap { table in
            table.columns.indices.filter { place in
                StoredExpression(table.columns[place].defaultSQL)?.sequences(self, table.sequencePath).contains { $0.sequence.id == sequence.id } == true
            }.map { (table, $0) }
        }
    }
}
