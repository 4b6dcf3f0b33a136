internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import SessionChanges
internal import SessionCore
internal import TableEngine

extension AlterTableHandler {
    /// One action of ALTER TABLE on the definition.
    func apply(
        _ action: AlterTableAction, _ alteration: inout Alteration, _ alter: AlterTable, _ parsed: ParsedQuery
    ) async throws(LeibrixError) {
        switch action {
        case .addColumn(let column, let ifNotExists): try await addColumn(column, ifNotExists, &alteration, parsed)
        case .dropColumn(let name, let ifExists, _): try dropColumn(name, ifExists, &alteration)
        case .setType(let name, let type, let using): try await setType(name, type, using, &alteration, parsed)
        case .setDefault(let name, let range):
            let place = try alteration.place(name)
            try refuseComputed(alteration.table.columns[place], name)
            try await ExpressionChecks(context).checkDefault(range, alteration.table.columns[place], parsed)
            alteration.table.columns[place].defaultSQL = alteration.builder.defaultSQL(range)
        case .dropDefault(let name):
            let place = try alteration.place(name)
            try refuseComputed(alteration.table.columns[place], name)
            alteration.table.columns[place].defaultSQL = nil
        case .setNotNull(let name, let isNotNull): try setNotNull(name, isNotNull, &alteration)
        case .addIdentity, .setIdentity, .dropIdentity: try alterIdentity(action, &alteration)
        case .dropExpression(let name, let ifExists):
            let place = try alteration.place(name)
            guard alteration.table.columns[place].generatedSQL != nil || ifExists else {
                throw LeibrixError(
                    .notReady, "column \"\(name.name)\" of relation \"\(alteration.table.name)\" is not a stored generated column", hint: "Use IF EXISTS.",
                    position: name.position)
            }
            alteration.table.columns[place].generatedSQL = nil
        case .addConstraint(let constraint): try await addConstraint(constraint, &alteration, parsed)
        case .dropConstraint(let name, let ifExists, _): try dropConstraint(name, ifExists, &alteration)
        case .validateConstraint(let name): try validateConstraint(name, &alteration)
        case .alterConstraint(let name, let isDeferrable, let isDeferred):
            guard let place = alteration.table.foreignKeys.firstIndex(where: { $0.name == name.name }) else { throw noForeignKey(name, alteration.table) }
            alteration.table.foreignKeys[place].isDeferrable = isDeferrable
            alteration.table.foreignKeys[place].isDeferred = isDeferred
        case .renameColumn(let old, let new): try renameColumn(old, new, &alteration)
        case .renameConstraint(let old, let new): try renameConstraint(old, new, &alteration)
        case .rename(let new): try renameTable(new, alteration.table.schema, &alteration)
        case .setSchema(let schema): try setSchema(schema, &alteration)
        case .owner(let owner):
            alteration.table.owner = try context.privileges.newOwner(owner)
            for var sequence in context.tableCatalog.sequences where sequence.ownedBy?.table == alteration.table.id {
                sequence.owner = alteration.table.owner
                alteration.sequences.append(sequence)
            }
        case .setTrigger(let name, let isEnabled, let withForeignKeys):
            try TriggerHandler(context).set(name, of: &alteration.table, isEnabled: isEnabled, withForeignKeys: withForeignKeys)
        case .attachPartition(let name, _), .detachPartition(let name):
            throw LeibrixError(.notSupported, "ATTACH and DETACH PARTITION stand alone", hint: "Write a statement of its own.", position: name.position)
        case .setRetention(let options): try alteration.table.setRetention(options)
        case .resetRetention: alteration.table.retention = nil
        case .storage, .setSecurity: break
        }
    }

    private func refuseComputed(_ column: TableColumn, _ name: Identifier) throws(LeibrixError) {
        guard column.generatedSQL != nil || column.identity != nil else { return }
        let what = column.identity != nil ? "an identity" : "a generated"
        throw LeibrixError(
            .syntax, "column \"\(column.name)\" of relation is \(what) column", hint: "Drop its identity or expression first.", position: name.position)
    }

    // MARK: Columns

    private func addColumn(
        _ syntax: ColumnSyntax, _ ifNotExists: Bool, _ alteration: inout Alteration, _ parsed: ParsedQuery
    ) async throws(LeibrixError) {
        if alteration.table.position(ofColumn: syntax.name.name, isExact: true) != nil {
            let message = "column \"\(syntax.name.name)\" of relation \"\(alteration.table.name)\" already exists"
            guard ifNotExists else {
                throw LeibrixError(.duplicateObject, message, hint: "Choose another name.", position: syntax.name.position, sqlState: "42701")
            }
            alteration.notices.append(LeibrixError(.duplicateObject, message + ", skipping", sqlState: "42701"))
            return
        }
        var plain = syntax
        plain.constraints = []
        try alteration.builder.add(plain)
        let column = alteration.table.columns[alteration.table.columns.count - 1]
        try await ExpressionChecks(context).checkExpressions(of: alteration.table, [syntax], [], parsed)
        alteration.computed[column.attributeNumber] = try firstValue(of: column, syntax, alteration, parsed)
        for constraint in syntax.constraints { try await addConstraint(constraint, &alteration, parsed, column: column.name) }
    }

    /// What rows that are there get in a new column.
    private func firstValue(
        of column: TableColumn, _ syntax: ColumnSyntax, _ alteration: Alteration, _ parsed: ParsedQuery
    ) throws(LeibrixError) -> [TextPart] {
        if column.generatedSQL != nil { return [.text("CAST(NULL AS \(column.type))")] }
        if alteration.builder.sequences.contains(where: { $0.ownedBy?.attributeNumber == column.attributeNumber }) {
            // The sequence is made by this statement, before the rows are computed.
            return [.text(column.opensCast + (try ChangeHandler.defaultSQL(column, context.describing())) + column.closesCast)]
        }
        let writer = ChangeHandler(context).changeText(
            alteration.table, ChangeTarget(name: SQLSyntax.ObjectName([Identifier(alteration.table.name, position: 1)]), range: 0..<0), parsed)
        let value = try writer.value(
            syntax.defaultValue.map { .expression($0) } ?? .defaultValue,
            TableRules(context).withDomains(alteration.table).columns.last ?? column)
        return TypeHandler(context).checked(value, for: column)
    }

    private func dropColumn(_ name: Identifier, _ ifExists: Bool, _ alteration: inout Alteration) throws(LeibrixError) {
        guard let place = alteration.table.position(ofColumn: name.name) else {
            guard ifExists else { _ = try alteration.place(name); return }
            alteration.notices.append(
                LeibrixError(.undefinedColumn, "column \"\(name.name)\" of relation \"\(alteration.table.name)\" does not exist, skipping", sqlState: "00000"))
            return
        }
        let table = alteration.table
        let number = table.columns[place].attributeNumber
        try PartitionHandler(context).refusePartitionKey(table.columns[place], of: table, "drop", name.position)
        try Dependents(context).of(table.columns[place], in: table).refuse(dropOf: "column \(name.name) of table \(table.name)")
        let columnName = table.columns[place].name
        let gone = Set(
            table.indexes.filter { index in
                index.keys.contains { $0.part == .column(number) } || index.included.contains(number)
                    || index.derivedSQL.contains { StoredExpression.mentions($0, columnName) }
            }.map(\.id))
        alteration.table.indexes.removeAll { gone.contains($0.id) }
        alteration.table.keys.removeAll { gone.contains($0.index) }
        alteration.table.foreignKeys.removeAll { $0.columns.contains(number) || $0.referencedTable == table.id && $0.referencedColumns.contains(number) }
        alteration.table.checks.removeAll { StoredExpression.mentions($0.sql, table.columns[place].name) }
        alteration.droppedSequences += context.tableCatalog.sequences.filter { $0.ownedBy == .init(table: table.id, attributeNumber: number) }.map(\.id)
        alteration.table.columns.remove(at: place)
        alteration.computed[number] = nil
        guard !alteration.table.columns.isEmpty else {
            throw LeibrixError(.notSupported, "a table needs at least one column", hint: "DROP TABLE instead.", position: name.position)
        }
    }

    private func setType(
        _ name: Identifier, _ type: TypeName, _ using: Range<Int>?, _ alteration: inout Alteration, _ parsed: ParsedQuery
    ) async throws(LeibrixError) {
        let place = try alteration.place(name)
        var column = alteration.table.columns[place]
        try PartitionHandler(context).refusePartitionKey(column, of: alteration.table, "alter", name.position)
        if column.generatedSQL != nil, using != nil {
            throw LeibrixError(.syntax, "cannot specify USING when altering type of generated column", hint: "Leave USING out.", position: name.position)
        }
        if let view = ViewHandler(context).views(reading: column.name, of: alteration.table).first {
            throw LeibrixError(
                .notSupported, "cannot alter type of a column used by a view or rule", detail: "view \(view.name) reads the column", hint: "Drop the view first.",
                position: name.position)
        }
        let declared: ColumnType
        if let known = try ColumnType(type) {
            declared = known
        } else if let known = context.names.userType(type) {
            declared = ColumnType(known, dimensions: type.dimensions)
        } else if let known = try await CreateTableHandler(context).engineType(type, parsed) {
            declared = ColumnType(type: known, modifier: nil)
        } else {
            throw LeibrixError(.undefinedObject, "type \"\(type.name)\" does not exist", hint: "Use a type that there is.", position: type.position)
        }
        let oldName = sqlIdentifier(column.name)
        column.type = declared.type
        (column.modifier, column.userType, column.elementType) = (declared.modifier, declared.userType, declared.elementType)
        column.collation = type.collation
        if var sequence = column.identity.flatMap({ self.sequence(of: $0, alteration) }) {
            var options = SequenceOptions()
            options.type = type
            try SequenceRules.apply(options, to: &sequence, isNew: false)
            alteration.sequences.append(sequence)
        }
        alteration.table.columns[place] = column
        alteration.computed[column.attributeNumber] = TypeHandler(context).checked(
            [.text(column.opensCast)] + (using.map { [.source($0)] } ?? [.text(oldName)]) + [.text(column.closesCast)], for: column)
    }

    private func setNotNull(_ name: Identifier, _ isNotNull: Bool, _ alteration: inout Alteration) throws(LeibrixError) {
        let place = try alteration.place(name)
        let column = alteration.table.columns[place]
        if !isNotNull, alteration.table.primaryKey?.columns.contains(column.attributeNumber) == true {
            throw LeibrixError(
                .syntax, "column \"\(name.name)\" is in a primary key", hint: "Drop the key first.", position: name.position, sqlState: "42P16")
        }
        if !isNotNull, column.identity != nil {
            throw LeibrixError(
                .syntax, "column \"\(name.name)\" of relation \"\(alteration.table.name)\" is an identity column", hint: "Drop its identity first.",
                position: name.position)
        }
        alteration.table.columns[place].isNotNull = isNotNull
        if isNotNull { requireNoNull(column, &alteration) }
    }

    /// Rows that are there must not have NULL in the column. Those that are computed anew are checked as they are written.
    func requireNoNull(_ column: TableColumn, _ alteration: inout Alteration) {
        guard let place = alteration.original.position(ofAttribute: column.attributeNumber), !alteration.original.columns[place].isNotNull,
            alteration.computed[column.attributeNumber] == nil
        else { return }
        let table = alteration.original
        let error = LeibrixError(
            .constraint, "column \"\(column.name)\" of relation \"\(table.name)\" contains null values", hint: "UPDATE them first.", sqlState: "23502"
        ).about(.init(schema: table.schema, table: table.name, column: column.name))
        alteration.checks.append(
            ([.text("SELECT 1 FROM \(table.quotedName) WHERE \(sqlIdentifier(table.columns[place].name)) IS NULL LIMIT 1")], error))
    }

    private func alterIdentity(_ action: AlterTableAction, _ alteration: inout Alteration) throws(LeibrixError) {
        switch action {
        case .addIdentity(let name, let kind, let options):
            let place = try alteration.place(name)
            var column = alteration.table.columns[place]
            guard column.identity == nil, column.defaultSQL == nil, column.isNotNull else {
                throw LeibrixError(
                    .notReady, "column \"\(name.name)\" of relation \"\(alteration.table.name)\" must be NOT NULL, without default and identity",
                    hint: "SET NOT NULL and DROP DEFAULT first.", position: name.position)
            }
            var sequence = SequenceDefinition(
                id: try context.requireTables().makeID(), schema: alteration.table.schema,
                name: try alteration.builder.sequenceName(of: column, options), type: column.type,
                ownedBy: .init(table: alteration.table.id, attributeNumber: column.attributeNumber), owner: alteration.table.owner)
            try SequenceRules.apply(options, to: &sequence, isNew: true)
            column.identity = ColumnIdentity(kind == .always ? .always : .byDefault, sequence: sequence.id)
            alteration.table.columns[place] = column
            alteration.sequences.append(sequence)
        case .setIdentity(let name, let kind, let options):
            let place = try alteration.place(name)
            guard var identity = alteration.table.columns[place].identity else { throw noIdentity(name, alteration.table) }
            if let kind { identity.kind = kind == .always ? .always : .byDefault }
            alteration.table.columns[place].identity = identity
            guard var sequence = sequence(of: identity, alteration) else { return }
            try SequenceRules.apply(options, to: &sequence, isNew: false)
            alteration.sequences.append(sequence)
            if let restart = options.restart { alteration.restarts.append((sequence.id, restart ?? sequence.start)) }
        case .dropIdentity(let name, let ifExists):
            let place = try alteration.place(name)
            guard let identity = alteration.table.columns[place].identity else {
                if ifExists { return }
                throw noIdentity(name, alteration.table)
            }
            alteration.table.columns[place].identity = nil
            alteration.droppedSequences.append(identity.sequence)
        default: break
        }
    }

    /// As the statement's earlier actions have left it.
    private func sequence(of identity: ColumnIdentity, _ alteration: Alteration) -> SequenceDefinition? {
        alteration.sequences.last { $0.id == identity.sequence } ?? context.tableCatalog.sequence(identity.sequence)
    }

    private func noIdentity(_ name: Identifier, _ table: TableDefinition) -> LeibrixError {
        LeibrixError(
            .notReady, "column \"\(name.name)\" of relation \"\(table.name)\" is not an identity column", hint: "ADD GENERATED … AS IDENTITY first.",
            position: name.position)
    }

    // MARK: Names

    private func renameColumn(_ old: Identifier, _ new: Identifier, _ alteration: inout Alteration) throws(LeibrixError) {
        let place = try alteration.place(old)
        let table = alteration.table
        guard table.position(ofColumn: new.name, isExact: true).map({ $0 == place }) ?? true else {
            throw LeibrixError(
                .duplicateObject, "column \"\(new.name)\" of relation \"\(table.name)\" already exists", hint: "Choose another name.", position: new.position,
                sqlState: "42701")
        }
        try PartitionHandler(context).refusePartitionKey(table.columns[place], of: table, "rename", old.position)
        alteration.views += try viewsReading(table.columns[place].name, of: table, as: new)
        let before = table.columns[place].name
        alteration.table.columns[place].name = new.name
        alteration.table.rewriteRowExpressions { StoredExpression.renaming(column: before, to: new.name, in: $0) }
    }

    /// Views go on reading a relation that has another name now.
    func renameInViews(_ id: TableID, _ old: SQLText.RelationPath, _ new: SQLText.RelationPath, _ tables: TableTransaction) throws(LeibrixError) -> WriteOutcome {
        for var view in tables.catalog.views where view.reads.contains(id) {
            view.sql = try SQLText(view.sql).renaming(old, to: new, isInPath: false)
            view.definition = try SQLText(view.definition).renaming(old, to: new, isInPath: true)
            let outcome = try tables.put(view)
            if outcome != .done { return outcome }
        }
        return .done
    }

    private func renameConstraint(_ old: Identifier, _ new: Identifier, _ alteration: inout Alteration) throws(LeibrixError) {
        let table = alteration.table
        try alteration.builder.requireFreeConstraint(new)
        if let place = table.keys.firstIndex(where: { $0.name == old.name }) {
            try requireFree(new, table.schema)
            alteration.table.keys[place].name = new.name
            for index in table.indexes.indices where table.indexes[index].id == table.keys[place].index { alteration.table.indexes[index].name = new.name }
        } else if let place = table.position(ofCheck: old.name) {
            alteration.table.checks[place].name = new.name
        } else if let place = table.foreignKeys.firstIndex(where: { $0.name == old.name }) {
            alteration.table.foreignKeys[place].name = new.name
        } else {
            throw noConstraint(old, table)
        }
    }

    private func renameTable(_ new: Identifier, _ schema: String, _ alteration: inout Alteration) throws(LeibrixError) {
        _ = try context.names.newName(SQLSyntax.ObjectName([Identifier(schema, position: new.position), new]))
        guard context.tableCatalog.lookup(schema: schema, exactly: new.name) == nil else {
            throw LeibrixError(.duplicateRelation, "relation \"\(new.name)\" already exists", hint: "Choose another name.", position: new.position)
        }
        let old = alteration.table.name
        // In a trigger's condition these two are its rows.
        if old != "old", old != "new" { alteration.table.rewriteRowExpressions { StoredExpression.unqualified($0, table: old) } }
        alteration.table.name = new.name
        alteration.table.schema = schema
    }

    /// The indexes and the sequences that columns own go along.
    private func setSchema(_ schema: Identifier, _ alteration: inout Alteration) throws(LeibrixError) {
        let table = alteration.table
        guard schema.name != table.schema else { return }
        try requireMove(from: table.schema, to: schema)
        var owned = context.tableCatalog.sequences.filter { $0.ownedBy?.table == table.id }
        for name in table.indexes.map(\.name) + owned.map(\.name) { try requireFree(Identifier(name, position: schema.position), schema.name) }
        for place in owned.indices { owned[place].schema = schema.name }
        alteration.table.spellSequences(context.tableCatalog) { old in (owned.first { $0.id == old.id } ?? old).spelled(in: schema.name) }
        alteration.sequences += owned
        try renameTable(Identifier(table.name, position: schema.position), schema.name, &alteration)
    }
}
