internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import SessionCore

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
            if !syntax.isNotValid { alteration.unproven.insert(check.id) }
        }
        if case .foreignKey = syntax.kind, !syntax.isNotValid, let key = table.foreignKeys.last { alteration.unproven.insert(key.id) }
    }

    func dropConstraint(_ name: Identifier, _ ifExists: Bool, _ alteration: inout Alteration) throws(LeibrixError) {
        let table = alteration.table
        if let key = table.keys.first(where: { $0.name == name.name }) {
            try Dependents(context).of(index: key.index, in: table).refuse(dropOf: "constraint \(key.name) on table \(table.name)")
            alteration.table.keys.removeAll { $0.id == key.id }
            alteration.table.indexes.removeAll { $0.id == key.index }
        } else if let place = table.position(ofCheck: name.name) {
            alteration.table.checks.remove(at: place)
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
        if let place = table.position(ofCheck: name.name) {
            guard !table.checks[place].isValidated else { return }
            alteration.table.checks[place].isValidated = true
            alteration.unproven.insert(table.checks[place].id)
        } else if let place = table.foreignKeys.firstIndex(where: { $0.name == name.name }) {
            guard !table.foreignKeys[place].isValidated else { return }
            alteration.table.foreignKeys[place].isValidated = true
            alteration.unproven.insert(table.foreignKeys[place].id)
        } else {
            throw noConstraint(name, table)
        }
    }
}

extension TableDefinition {
    func position(ofCheck name: String) -> Int? { checks.firstIndex { $0.name == name && $0.partition == nil } }
}
