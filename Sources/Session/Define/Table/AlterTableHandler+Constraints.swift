internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax

/// ADD, VALIDATE and DROP CONSTRAINT.
extension AlterTableHandler {
    func addConstraint(
        _ syntax: ConstraintSyntax, _ alteration: inout Alteration, _ parsed: ParsedQuery, column: String? = nil
    ) async throws(LeibrixError) {
        let before = alteration.table
        try alteration.builder.add(syntax, ofColumn: column)
        let table = alteration.table
        for (old, new) in zip(before.columns, table.columns) where !old.isNotNull && new.isNotNull { requireNoNull(new, &alteration) }
        if case .check(let range) = syntax.kind, let check = table.checks.last {
            try await ExpressionChecks(context).checkExpression(range, "CAST((", ") AS BOOLEAN)", table, parsed)
            // A new column's sequence gives no numbers before it is made.
            guard alteration.builder.sequences.isEmpty, !syntax.isNotValid else { return }
            requireHolding(check, [.source(range)], &alteration)
        }
        if case .foreignKey = syntax.kind, !syntax.isNotValid, let key = table.foreignKeys.last { try requireReferences(key, &alteration) }
    }

    /// Rows that are there must not breach a check.
    func requireHolding(_ check: CheckConstraint, _ expression: [TextPart], _ alteration: inout Alteration) {
        let table = alteration.table
        let error = LeibrixError(
            .constraint, "check constraint \"\(check.name)\" of relation \"\(table.name)\" is violated by some row", hint: "Change those rows first.",
            sqlState: "23514"
        ).about(.init(schema: table.schema, table: table.name, constraint: check.name))
        alteration.checks.append(
            (
                [.text("SELECT 1 FROM (")] + alteration.rowParts + [.text(") AS \(sqlIdentifier(table.name)) WHERE NOT (")] + expression
                    + [.text(") LIMIT 1")], error
            ))
    }

    /// Rows that are there must reference rows that are there.
    func requireReferences(_ key: ForeignKey, _ alteration: inout Alteration) throws(LeibrixError) {
        let original = alteration.original
        guard key.columns.allSatisfy({ original.position(ofAttribute: $0) != nil }) else { return }
        let parent = key.referencedTable == original.id ? alteration.table : context.tableCatalog.table(key.referencedTable)
        guard let parent else { return }
        let own = original.columnNames(key.columns).map(sqlIdentifier)
        let others = parent.columnNames(key.referencedColumns).map(sqlIdentifier)
        let filled = "(" + own.map { "c.\($0) IS NOT NULL" }.joined(separator: key.isMatchFull ? " OR " : " AND ") + ")"
        let equal = zip(own, others).map { "c.\($0) = p.\($1)" }.joined(separator: " AND ")
        let error = LeibrixError(
            .constraint, "insert or update on table \"\(original.name)\" violates foreign key constraint \"\(key.name)\"",
            detail: "A key of a row is not present in table \"\(parent.name)\".", hint: "Delete or change those rows first.", sqlState: "23503"
        ).about(.init(schema: original.schema, table: original.name, constraint: key.name))
        alteration.checks.append(
            (
                [.text("SELECT 1 FROM \(original.quotedName) AS c WHERE \(filled) AND NOT EXISTS (SELECT 1 FROM \(parent.quotedName) AS p WHERE \(equal)) LIMIT 1")],
                error
            ))
    }

    func dropConstraint(_ name: Identifier, _ ifExists: Bool, _ cascade: Bool, _ alteration: inout Alteration) throws(LeibrixError) {
        let table = alteration.table
        if let key = table.keys.first(where: { $0.name == name.name }) {
            for (child, foreign) in context.tableCatalog.foreignKeys(referencing: table.id) where Set(foreign.referencedColumns) == Set(key.columns) {
                throw DropHandler.depended("constraint \(key.name) on table \(table.name)", "constraint \(foreign.name) on table \(child.name)")
            }
            alteration.table.keys.removeAll { $0.id == key.id }
            alteration.table.indexes.removeAll { $0.id == key.index }
        } else if table.checks.contains(where: { $0.name == name.name }) {
            alteration.table.checks.removeAll { $0.name == name.name }
        } else if table.foreignKeys.contains(where: { $0.name == name.name }) {
            alteration.table.foreignKeys.removeAll { $0.name == name.name }
        } else if ifExists {
            alteration.notices.append(
                LeibrixError(.undefinedObject, "constraint \"\(name.name)\" of relation \"\(table.name)\" does not exist, skipping", sqlState: "00000"))
        } else {
            throw noConstraint(name, table)
        }
    }

    func noConstraint(_ name: Identifier, _ table: TableDefinition) -> LeibrixError {
        let names = table.keys.map(\.name) + table.checks.map(\.name) + table.foreignKeys.map(\.name)
        return LeibrixError(
            .undefinedObject, "constraint \"\(name.name)\" of relation \"\(table.name)\" does not exist",
            hint: suggestion(for: name.name, among: names, what: "constraints") ?? "Name a constraint of the table.", position: name.position)
    }

    /// Foreign keys alone can be altered, as in PostgreSQL.
    func noForeignKey(_ name: Identifier, _ table: TableDefinition) -> LeibrixError {
        guard table.keys.contains(where: { $0.name == name.name }) || table.checks.contains(where: { $0.name == name.name }) else { return noConstraint(name, table) }
        return LeibrixError(
            .readOnlyRelation, "constraint \"\(name.name)\" of relation \"\(table.name)\" is not a foreign key constraint", hint: "Drop it, and add it as it should be.",
            position: name.position, sqlState: "42809")
    }

    func validateConstraint(_ name: Identifier, _ alteration: inout Alteration) throws(LeibrixError) {
        let table = alteration.table
        if let place = table.checks.firstIndex(where: { $0.name == name.name }) {
            guard !table.checks[place].isValidated else { return }
            alteration.table.checks[place].isValidated = true
            requireHolding(table.checks[place], [.text(ChangeText.engineText(table.checks[place].sql))], &alteration)
        } else if let place = table.foreignKeys.firstIndex(where: { $0.name == name.name }) {
            guard !table.foreignKeys[place].isValidated else { return }
            alteration.table.foreignKeys[place].isValidated = true
            try requireReferences(table.foreignKeys[place], &alteration)
        } else {
            throw noConstraint(name, table)
        }
    }
}
