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

    init(_ function: FunctionDefinition) {
        let types = function.arguments.map(\.type).joined(separator: ", ")
        (name, drop) = (
            "function \(function.name)(\(types))", "DROP ROUTINE IF EXISTS \(sqlIdentifier(function.schema)).\(sqlIdentifier(function.name))(\(types)) CASCADE"
        )
    }

    init(_ field: TableColumn, of type: TypeDefinition) {
        name = "column \(field.name) of composite type \(type.name)"
        drop = "ALTER TYPE \(sqlIdentifier(type.schema)).\(sqlIdentifier(type.name)) DROP ATTRIBUTE \(sqlIdentifier(field.name))"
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

    /// What casts to the types, and the columns, fields and functions that have them.
    func of(_ types: [TypeDefinition], outside schemas: Set<String> = []) -> [Dependent] {
        let all = types.flatMap { [$0] + catalog.domains(over: $0.id) }
        func casts(_ sql: String?) -> Bool { sql.map { sql in all.contains { TypeHandler.isCast(to: $0, in: sql) } } ?? false }
        func has(_ column: TableColumn) -> Bool { all.contains { $0.id == column.namedType } }
        var found = catalog.dependents(outside: schemas, casts)
        for function in catalog.functions where !schemas.contains(function.schema) {
            if (function.parameters + [function.result]).contains(where: { casts("NULL::" + $0.type) }) { found.append(Dependent(function)) }
        }
        for table in catalog.tables where !schemas.contains(table.schema) { found += table.columns.filter(has).map { Dependent($0, of: table) } }
        for type in catalog.types where !schemas.contains(type.schema) && !all.contains(type) { found += type.fields.filter(has).map { Dependent($0, of: type) } }
        return found
    }
}

extension TableCatalog {
    /// All that has an expression or a query of which `uses` is true.
    func dependents(outside schemas: Set<String> = [], _ uses: (String?) -> Bool) -> [Dependent] {
        var found = views.filter { $0.partition == nil && !schemas.contains($0.schema) && uses($0.definition) }.map { Dependent($0) }
        for table in tables where !schemas.contains(table.schema) {
            found += table.indexes.filter { $0.derivedSQL.contains(where: uses) }.map { Dependent($0, of: table) }
            found += table.checks.filter { uses($0.sql) }.map { Dependent(constraint: $0.name, of: $0.partition.flatMap(asTable) ?? table) }
            found += table.triggers.filter { uses($0.condition) }.map { Dependent($0, of: table) }
            found += table.columns.filter { uses($0.defaultSQL) }.map { Dependent(defaultOf: $0, of: table) }
            found += table.columns.filter { uses($0.generatedSQL) }.map { Dependent($0, of: table) }
        }
        return found
    }

    /// Columns whose defaults draw from a sequence.
    func defaults(from sequence: SequenceDefinition) -> [(table: TableDefinition, place: Int)] {
        tables.flatMap { table in
            table.columns.indices.filter { place in
                StoredExpression(table.columns[place].defaultSQL)?.sequences(self, table.sequencePath).contains { $0.sequence.id == sequence.id } == true
            }.map { (table, $0) }
        }
    }
}
