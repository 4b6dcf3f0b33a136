// What a domain asks of values: in casts, and ALTER DOMAIN.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

extension TypeHandler {
    /// An expression for a column, which fails where the column's domain does not take its value.
    func checked(_ value: [TextPart], for column: TableColumn) -> [TextPart] {
        let type = column.namedType.flatMap(context.tableCatalog.type).map(context.tableCatalog.withInherited)
        return (column.elementType == nil ? type?.checkingMacro : type?.elementsMacro).map { [.text($0 + "(")] + value + [.text(")")] } ?? value
    }

    func constrainDomain(_ name: SQLSyntax.ObjectName, _ action: AlterTableAction, _ parsed: ParsedQuery, _ control: StatementControl) async throws(LeibrixError)
        -> Defined
    {
        guard var type = try context.names.userType(name), var domain = type.domain else {
            throw LeibrixError(
                .undefinedObject, "domain \"\(name.text)\" does not exist", hint: "SELECT typname FROM pg_type lists what there is.", position: name.position)
        }
        try context.privileges.requireOwner(type.owner, "type", type.name)
        let value = TableColumn(attributeNumber: 1, name: "value", type: domain.type)
        func missing(_ constraint: Identifier) -> LeibrixError {
            LeibrixError(
                .undefinedObject, "constraint \"\(constraint.name)\" of domain \"\(name.text)\" does not exist", hint: "pg_constraint lists them.",
                position: constraint.position)
        }
        switch action {
        case .setDefault(_, let range):
            try await ExpressionChecks(context).checkDefault(range, value, parsed)
            domain.defaultSQL = parsed.text.string(range)
        case .dropDefault: domain.defaultSQL = nil
        case .setNotNull(_, let isNotNull):
            if isNotNull { try await requireAll(of: type, "value IS NOT NULL", "null values", "23502", control) }
            domain.isNotNull = isNotNull
        case .addConstraint(let constraint):
            guard case .check(let range) = constraint.kind else { break }
            try await ExpressionChecks(context).checkExpression(
                range, "CAST((", ") AS BOOLEAN)", TableDefinition(id: TableID(0), schema: "", name: type.name, columns: [value], owner: ""), parsed)
            let taken = Set(domain.checks.map(\.name))
            let free = (0...taken.count).map { "\(type.name)_check" + ($0 == 0 ? "" : String($0)) }.first { !taken.contains($0) }
            var check = CheckConstraint(id: try context.requireTables().makeID(), name: constraint.name?.name ?? free ?? "", sql: parsed.text.string(range))
            guard !taken.contains(check.name) else {
                throw LeibrixError(.duplicateObject, "constraint \"\(check.name)\" for domain \"\(type.name)\" already exists", hint: "Choose another name.")
            }
            check.isValidated = !constraint.isNotValid
            if check.isValidated { try await requireAll(of: type, check.sql, "values that violate the new constraint", "23514", control) }
            domain.checks.append(check)
        case .validateConstraint(let constraint):
            guard let place = domain.checks.firstIndex(where: { $0.name == constraint.name }) else { throw missing(constraint) }
            try await requireAll(of: type, domain.checks[place].sql, "values that violate the new constraint", "23514", control)
            domain.checks[place].isValidated = true
        case .dropConstraint(let constraint, let ifExists, _):
            guard ifExists || domain.checks.contains(where: { $0.name == constraint.name }) else { throw missing(constraint) }
            domain.checks.removeAll { $0.name == constraint.name }
        default: throw LeibrixError(.internal, "a domain was altered as only a table can be")
        }
        type.domain = domain
        return try await create(type, control)
    }

    /// Looks at every column of a domain, whose tables nobody else writes to until the transaction ends.
    private func requireAll(of type: TypeDefinition, _ condition: String, _ what: String, _ state: String, _ control: StatementControl) async throws(LeibrixError) {
        let types = Set(([type] + context.tableCatalog.domains(over: type.id)).map(\.id))
        for table in context.tableCatalog.tables {
            for column in table.columns where column.namedType.map(types.contains) == true {
                try await context.defining(control) { (tables) async throws(LeibrixError) in try tables.lockTable(table.id) }
                let value = column.elementType == nil ? sqlIdentifier(column.name) : "unnest(\(sqlIdentifier(column.name)))"
                let query = "SELECT 1 FROM (SELECT \(value) AS \"value\" FROM \(table.quotedName)) AS lbx_values WHERE NOT (\(condition))"
                guard try await !context.hasRows(query, control, exempt: [table.id]) else {
                    throw LeibrixError(
                        .constraint, "column \"\(column.name)\" of table \"\(table.name)\" contains \(what)", hint: "Change those rows first.", sqlState: state)
                }
            }
        }
    }
}
