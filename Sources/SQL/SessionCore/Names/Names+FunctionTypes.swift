// Types as functions write them, for parameters, results and variables.
package import Base
package import Catalog
package import Columnar
internal import PostgresCatalog
internal import SQLSyntax

extension Names {
    /// The names before %TYPE; nil for a type without it.
    package static func columnNames(ofType type: String) -> [String]? {
        guard type.lowercased().hasSuffix("%type"), let text = try? SQLText(type) else { return nil }
        return text.tokens.dropLast(3).compactMap { $0.kind == .parameter ? text.string($0) : text.name($0) }
    }

    /// What the engine calls a type, and the fields of one that is a table's row or composite. Parameters have no lengths and precisions.
    /// `schema` is that of a function that is there already, whose types are looked for there first.
    package func functionType(_ written: String, keepsModifiers: Bool = true, schema: String? = nil)
        throws(LeibrixError) -> (sql: String, fields: [TableColumn])
    {
        if let names = Self.columnNames(ofType: written) {
            guard let column = try fields(of: names.dropLast())?.first(where: { $0.name == names.last }) else {
                throw LeibrixError(.undefinedRelation, "column \"\(written)\" does not exist", hint: "%TYPE stands behind table.column, or behind a variable.")
            }
            return (column.type == .numeric ? "numeric" : "\(column.type)", [])
        }
        let bare = written.lowercased().hasSuffix("%rowtype") ? String(written.dropLast(8)) : written
        guard let name = TypeName(parsing: bare) else { return (written, []) }
        let dimensions = String(repeating: "[]", count: name.dimensions)
        if let known = try ColumnType(name) {
            if keepsModifiers, !name.modifiers.isEmpty { return (written, []) }
            return (["numeric", "decimal", "dec"].contains(name.name) ? "numeric" + dimensions : "\(known.type)", [])
        }
        let text = try SQLText(bare)
        let own = userType(name, in: (schema.map { [$0] } ?? []) + context.searchSchemas)
        let ofRelation = try? fields(of: text.tokens.compactMap { text.name($0) })
        if let fields = own?.fields ?? ofRelation, !fields.isEmpty {
            return ("\(DataType.structure(fields.map { DataType.Field($0.name, $0.type) }))" + dimensions, name.dimensions == 0 ? fields : [])
        }
        if let own { return (sqlIdentifier(own.isNamesake ? own.qualifiedName : own.name) + dimensions, []) }
        return (text.tokens.contains { $0.kind == .leftParen } ? written : name.name + dimensions, [])
    }

    /// A column of this type, where it has a length or a precision.
    package func limits(ofType written: String, name: String) throws(LeibrixError) -> TableColumn? {
        if let names = Self.columnNames(ofType: written) { return try fields(of: names.dropLast())?.first { $0.name == names.last }?.ifLimited }
        guard let type = TypeName(parsing: written), let known = try ColumnType(type) else { return nil }
        var column = TableColumn(attributeNumber: 0, name: name, type: known.type)
        column.modifier = known.modifier
        return column.ifLimited
    }

    func userTypeOID(_ type: DataType) -> UInt32? {
        let types = context.tableCatalog.types.filter { $0.domain == nil }
        if let own = types.first(where: { $0.storedType == type }) { return own.id.rawValue }
        if let own = types.first(where: { .list($0.storedType) == type }) { return own.arrayOID }
        guard context.settings.value("struct_types") == "composite" else { return nil }
        return StructTypes.oid(of: type) { context.server.relationNumbers("pg_catalog", $0)?.oid }
    }

    private func fields(of names: some Collection<String>) throws(LeibrixError) -> [TableColumn]? {
        guard (1...3).contains(names.count) else { return nil }
        let name: SQLSyntax.ObjectName = SQLSyntax.ObjectName(names.map { Identifier($0, position: 1) })
        guard let id = try lookup(name)?.id else {
            return try dataset(name).flatMap { context.datasetDirectory.dataset(schema: $0.schema, name: $0.name) }?
                .columns.map { TableColumn(attributeNumber: 0, name: $0.name, type: $0.type) }
        }
        return (context.tableCatalog.table(id) ?? context.tableCatalog.view(id).map { TriggerOwner($0).table })?.columns
    }

    /// The rows of a table or view as a type.
    package func rowType(_ name: String) -> DataType? {
        let catalog = context.tableCatalog
        guard let id = context.searchSchemas.firstNonNil({ catalog.lookup(schema: $0, name: name)?.id }) else {
            return nil
        }
        return (catalog.table(id) ?? catalog.view(id).map { TriggerOwner($0).table }).map { .structure($0.fields) }
    }
}

extension TableDefinition {
    package var fields: [DataType.Field] { columns.map { DataType.Field($0.name, $0.type) } }
}
