// What cannot stay when a column, a key, a type or a sequence goes. It stops the statement, or with CASCADE is dropped before it.
internal import Base
internal import Catalog
internal import SQLSyntax
internal import SessionChanges
internal import SessionCore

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
