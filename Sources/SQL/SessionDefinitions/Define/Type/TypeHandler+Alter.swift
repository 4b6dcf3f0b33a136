// ALTER TYPE of enumerations. Labels are part of the columns' types, so that a change of them writes the rows of their tables anew, in the
// same transaction.
internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

extension TypeHandler {
    func alterType(
        _ name: SQLSyntax.ObjectName, _ action: AlterTypeAction, isDomain: Bool = false, _ parsed: ParsedQuery, _ control: StatementControl
    ) async throws(LeibrixError) -> Defined {
        guard let type = try context.names.userType(name) else {
            throw LeibrixError(
                .undefinedObject, "type \"\(name.text)\" does not exist", hint: "SELECT typname FROM pg_type lists what there is.", position: name.position)
        }
        guard !isDomain || type.domain != nil else {
            throw LeibrixError(.readOnlyRelation, "\(name.text) is not a domain", hint: "Use ALTER TYPE.", position: name.position, sqlState: "42809")
        }
        try context.privileges.requireOwner(type.owner, "type", type.name)
        var altered = type
        switch action {
        case .owner(let owner): altered.owner = try context.privileges.newOwner(owner)
        case .rename(let new): return try await renameType(type, type.schema, new, control)
        case .setSchema(let schema) where schema.name == type.schema: return Defined()
        case .setSchema(let schema): return try await renameType(type, schema.name, Identifier(type.name, position: schema.position), control)
        case .addField, .dropField, .renameField, .retypeField:
            guard !type.fields.isEmpty else {
                throw LeibrixError(.readOnlyRelation, "\"\(type.name)\" is not a composite type", hint: "Name one.", position: name.position, sqlState: "42809")
            }
            altered.fields = try await fields(of: type, after: action, parsed)
        case .addValue, .renameValue:
            guard !type.labels.isEmpty else {
                throw LeibrixError(.readOnlyRelation, "\"\(type.name)\" is not an enum", hint: "Name an enumeration.", position: name.position, sqlState: "42809")
            }
            if let notice = try relabel(&altered, action, name.position) { return Defined(notices: [notice]) }
        }
        let changed = altered
        if changed.storedType != type.storedType { try await rewriteColumns(of: type, as: changed, action, parsed, control) }
        try await context.defining(control) { (tables) async throws(LeibrixError) in try tables.put(changed) }
        guard changed.storedType != type.storedType else { return Defined() }
        try await EngineNames(context).announce(changed, control)
        for var over in context.tableCatalog.domains(over: type.id) {
            over.domain?.type = changed.storedType
            _ = try await create(over, control)
        }
        try await renewViews(over: type, as: changed, control)
        try await FunctionHandler(context).renewFunctions(over: type.storedType, control)
        return Defined()
    }

    private func fields(of type: TypeDefinition, after action: AlterTypeAction, _ parsed: ParsedQuery) async throws(LeibrixError) -> [TableColumn] {
        var fields = type.fields
        func place(_ name: Identifier) throws(LeibrixError) -> Int {
            if let place = fields.firstIndex(where: { $0.name == name.name }) { return place }
            throw LeibrixError(
                .undefinedColumn, "column \"\(name.name)\" of relation \"\(type.name)\" does not exist", hint: "pg_attribute lists them.", position: name.position)
        }
        func made(_ field: ColumnSyntax) async throws(LeibrixError) -> TableColumn {
            var column = try await compositeFields([field], type.schema, type.name, parsed)[0]
            column.attributeNumber = (fields.map(\.attributeNumber).max() ?? 0) + 1
            return column
        }
        switch action {
        case .addField(let field): fields.append(try await made(field))
        case .dropField(let name, let ifExists): if !ifExists || fields.contains(where: { $0.name == name.name }) { fields.remove(at: try place(name)) }
        case .renameField(let name, let new): fields[try place(name)].name = new.name
        case .retypeField(let field):
            let (place, new) = (try place(field.name), try await made(field))
            (fields[place].type, fields[place].modifier, fields[place].userType) = (new.type, new.modifier, new.userType)
        default: break
        }
        guard Set(fields.map { $0.name.lowercased() }).count == fields.count else {
            throw LeibrixError(.duplicateObject, "a column of that name of relation \"\(type.name)\" already exists", hint: "Choose another name.", sqlState: "42701")
        }
        guard !fields.isEmpty else { throw LeibrixError(.notSupported, "a composite type needs a field", hint: "DROP TYPE removes it.") }
        return fields
    }

    /// The new labels; a notice where there is nothing to do.
    private func relabel(_ type: inout TypeDefinition, _ action: AlterTypeAction, _ position: Int) throws(LeibrixError) -> LeibrixError? {
        func place(_ label: String) throws(LeibrixError) -> Int {
            if let place = type.labels.firstIndex(of: label) { return place }
            throw LeibrixError(
                .invalidValue, "\"\(label)\" is not an existing enum label", hint: suggestion(for: label, among: type.labels, what: "labels") ?? "Name one of them.",
                position: position, sqlState: "22023")
        }
        switch action {
        case .addValue(let label, let ifNotExists, let order):
            try checkLabel(label, position)
            if type.labels.contains(label) {
                let exists = "enum label \"\(label)\" already exists"
                if ifNotExists { return LeibrixError(.duplicateObject, exists + ", skipping", sqlState: "42710") }
                throw LeibrixError(.duplicateObject, exists, hint: "Use IF NOT EXISTS.", position: position)
            }
            switch order {
            case .end: type.labels.append(label)
            case .before(let other): type.labels.insert(label, at: try place(other))
            case .after(let other): type.labels.insert(label, at: try place(other) + 1)
            }
        case .renameValue(let old, let new):
            try checkLabel(new, position)
            let place = try place(old)
            guard !type.labels.contains(new) else {
                throw LeibrixError(.duplicateObject, "enum label \"\(new)\" already exists", hint: "Choose another.", position: position)
            }
            type.labels[place] = new
        default: break
        }
        return nil
    }

    /// Views describe their columns by the type as it is now.
    private func renewViews(over type: TypeDefinition, as changed: TypeDefinition, _ control: StatementControl) async throws(LeibrixError) {
        let own = ([type] + context.tableCatalog.domains(over: type.id)).map(\.id.rawValue)
        try await context.defining(control) { (tables) async throws(LeibrixError) in
            for old in tables.catalog.views {
                var view = old
                for place in view.columns.indices where view.columns[place].declared.map({ own.contains($0.oid) }) == true {
                    view.columns[place].type = changed.storedType
                }
                let outcome = view == old ? .done : try tables.put(view)
                if outcome != .done { return outcome }
            }
            return .done
        }
    }

    /// Checks and indexes over the columns at `places` get the new label.
    private func relabel(_ table: inout TableDefinition, _ places: [Int], _ label: (old: String, new: String)) throws(LeibrixError) {
        let columns = table.columns
        var doubtful: String?
        table.rewriteRowExpressions { sql in
            let named = columns.indices.filter { StoredExpression.mentions(sql, columns[$0].name) }
            let changed = named.contains(where: places.contains) ? StoredExpression.replacing(constant: label.old, by: label.new, in: sql) : sql
            if changed != sql, named.contains(where: { !places.contains($0) && (columns[$0].type.base == .varchar || columns[$0].userType != nil) }) { doubtful = sql }
            return changed
        }
        guard let doubtful else { return }
        throw LeibrixError(
            .notSupported, "\(sqlString(label.old)) may be the label or another text in a rule of table \"\(table.name)\"", detail: doubtful,
            hint: "Drop that constraint or index, rename, and make it again.")
    }

    private func rewriteColumns(
        of type: TypeDefinition, as changed: TypeDefinition, _ action: AlterTypeAction, _ parsed: ParsedQuery, _ control: StatementControl
    ) async throws(LeibrixError) {
        let renamed: (old: String, new: String)? = if case .renameValue(let old, let new) = action { (old, new) } else { nil }
        let isAdded = if case .addValue = action { true } else { false }
        // An array does not say whose elements it has: those of its own schema's type, where that is stored alike.
        let others = Set(context.tableCatalog.types.filter { $0.schema != type.schema && $0.storedType == type.storedType }.map(\.schema))
        let own = Set(([type] + context.tableCatalog.domains(over: type.id)).map(\.id))
        func isOwn(_ column: TableColumn) -> Bool { column.userType.map(own.contains) ?? false }
        func isInArray(_ column: TableColumn, _ schema: String) -> Bool { column.userType == nil && column.type.holds(type.storedType) && !others.contains(schema) }
        if let outer = context.tableCatalog.types.first(where: { outer in outer.fields.contains { isOwn($0) || isInArray($0, outer.schema) } }) {
            throw LeibrixError(.notSupported, "type \"\(outer.name)\" has a field of type \"\(type.name)\"", hint: "Make other types, and ALTER COLUMN … TYPE to them.")
        }
        for table in context.tableCatalog.tables {
            let places = table.columns.indices.filter { isOwn(table.columns[$0]) || isInArray(table.columns[$0], table.schema) }
            guard !places.isEmpty else { continue }
            let isPlain = places.allSatisfy { table.columns[$0].userType != nil || isAdded && table.columns[$0].type == .list(type.storedType) }
            guard isPlain else {
                throw LeibrixError(
                    .notSupported, "table \"\(table.name)\" has a column of an array of \"\(type.name)\"", hint: "Make another type, and ALTER COLUMN … TYPE to it.")
            }
            // With so many labels DuckDB's values are wider than the stored ones, and the table could not be read.
            if isAdded, [256, 65_536].contains(changed.labels.count),
                try await context.hasRows("SELECT 1 FROM \(table.quotedName)", control, exempt: [table.id])
            {
                throw LeibrixError(
                    .limitExceeded,
                    "table \"\(table.name)\" cannot hold an enum of exactly \(changed.labels.count) labels",
                    hint: "Make a type with more labels, and ALTER COLUMN … TYPE to it.")
            }
            // A view's text may have the label that goes.
            func isHurt(_ view: ViewDefinition) -> Bool {
                renamed.map { view.definition.contains(sqlString($0.old)) || view.definition.contains("{") } ?? !isAdded
            }
            if let view = context.tableCatalog.views.first(where: { $0.reads.contains(table.id) && isHurt($0) }) {
                throw LeibrixError(.notSupported, "view \"\(view.name)\" reads a column of type \"\(type.name)\"", hint: "Drop the view first, and create it again.")
            }
            var alteration = Alteration(builder: try await CreateTableHandler(context).builder(of: table, [], parsed), original: table)
            for place in places {
                let column = table.columns[place]
                let (stored, texts) = column.userType == nil ? (DataType.list(changed.storedType), "VARCHAR[]") : (changed.storedType, "VARCHAR")
                let text = "CAST(\(sqlIdentifier(column.name)) AS \(texts))"
                let label = renamed.map { "CASE \(text) WHEN \(sqlString($0.old)) THEN \(sqlString($0.new)) ELSE \(text) END" } ?? text
                let value = type.fields.isEmpty ? label : changed.row(sqlIdentifier(column.name), of: type)
                alteration.table.columns[place].type = stored
                if let renamed { alteration.table.columns[place].defaultSQL = column.defaultSQL?.replacing(sqlString(renamed.old), with: sqlString(renamed.new)) }
                alteration.computed[column.attributeNumber] = [.text("CAST((\(value)) AS \(stored))")]
            }
            if let renamed { try relabel(&alteration.table, places, renamed) }
            let ready = alteration
            try await context.defining(control) { (tables) async throws(LeibrixError) in try await AlterTableHandler(context).carryOut(ready, parsed, tables, control) }
        }
    }
}

extension TypeDefinition {
    /// A value of the type as it was before, with the fields that it has now.
    fileprivate func row(_ value: String, of old: TypeDefinition) -> String {
        let members = fields.map { field in
            let before = old.fields.first { $0.attributeNumber == field.attributeNumber }
            return "\(sqlIdentifier(field.name)) := " + (before.map { "struct_extract(\(value), \(sqlString($0.name)))" } ?? "NULL")
        }
        return "CASE WHEN \(value) IS DISTINCT FROM NULL THEN struct_pack(\(members.joined(separator: ", "))) END"
    }
}

extension DataType {
    /// Whether it is a list of another type, at any depth.
    fileprivate func holds(_ other: DataType) -> Bool {
        if case .list(let element) = base { return element.base == other || element.holds(other) }
        return false
    }
}
