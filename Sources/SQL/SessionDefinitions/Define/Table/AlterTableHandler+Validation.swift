// Constraints are checked on the table as ALTER TABLE has left it, so that they see what defaults, USING and generated columns have made of the rows.
internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

extension AlterTableHandler {
    /// A column of another type must take its default, and meet its constraints anew.
    func checkRetyped(_ alteration: inout Alteration, _ control: StatementControl) async throws(LeibrixError) {
        let (table, catalog) = (alteration.table, context.tableCatalog)
        let retyped = table.columns.filter { alteration.computed[$0.attributeNumber] != nil && alteration.original.position(ofAttribute: $0.attributeNumber) != nil }
        guard !retyped.isEmpty else { return }
        for column in retyped { try await requireDefaultFits(column, control) }
        let changed = retyped + table.columns.filter { $0.generatedSQL != nil }
        let numbers = Set(changed.map(\.attributeNumber))
        for check in table.checks where check.isValidated && changed.contains(where: { StoredExpression.mentions(check.sql, $0.name) }) {
            alteration.unproven.insert(check.id)
        }
        for (child, key) in table.foreignKeys.map({ (table: table, key: $0) }) + catalog.foreignKeys(referencing: table.id).filter({ $0.table.id != table.id }) {
            let isParent = key.referencedTable == table.id
            guard child.id == table.id && !numbers.isDisjoint(with: key.columns) || isParent && !numbers.isDisjoint(with: key.referencedColumns),
                let parent = isParent ? table : catalog.table(key.referencedTable)
            else { continue }
            try TableBuilder.requireComparable(key.columns, of: child, key.referencedColumns, of: parent, nil)
            if key.isValidated { alteration.unproven.insert(key.id) }
        }
    }

    /// Defaults with calls are left alone: these may have effects.
    private func requireDefaultFits(_ column: TableColumn, _ control: StatementControl) async throws(LeibrixError) {
        guard let sql = column.defaultSQL, try !SQLText(sql).tokens.contains(where: { $0.kind == .leftParen }) else { return }
        do throws(LeibrixError) {
            _ = try await context.hasRows("SELECT CAST((\(sql)\n) AS \(column.type))", control)
        } catch {
            guard error.sqlState.hasPrefix("22") || error.sqlState.hasPrefix("42") else { throw error }
            throw LeibrixError(
                .typeMismatch, "default for column \"\(column.name)\" cannot be cast automatically to type \(column.type.postgresName)",
                hint: "DROP DEFAULT first, and SET DEFAULT afterwards.")
        }
    }

    func prove(_ constraints: Set<TableID>, _ tables: TableTransaction, _ control: StatementControl) async throws(LeibrixError) {
        guard !constraints.isEmpty else { return }
        context.noteDefinitions()
        tables.beginStatement()
        let catalog = tables.catalog
        for table in catalog.tables {
            for check in table.checks where constraints.contains(check.id) { try await prove(check, on: check.partition.flatMap(catalog.asTable) ?? table, control) }
            for key in table.foreignKeys where constraints.contains(key.id) {
                if let parent = catalog.table(key.referencedTable) { try await prove(key, from: table, to: parent, control) }
            }
        }
    }

    private func prove(_ check: CheckConstraint, on table: TableDefinition, _ control: StatementControl) async throws(LeibrixError) {
        guard try await context.hasRows("SELECT 1 FROM \(table.quotedName) WHERE NOT (\(check.sql)\n)", control) else { return }
        throw LeibrixError(
            .constraint, "check constraint \"\(check.name)\" of relation \"\(table.name)\" is violated by some row", hint: "Change those rows first.", sqlState: "23514"
        ).about(.init(schema: table.schema, table: table.name, constraint: check.name))
    }

    private func prove(_ key: ForeignKey, from child: TableDefinition, to parent: TableDefinition, _ control: StatementControl) async throws(LeibrixError) {
        let (own, others) = (child.columnNames(key.columns).map(sqlIdentifier), parent.columnNames(key.referencedColumns).map(sqlIdentifier))
        let filled = own.map { "c.\($0) IS NOT NULL" }.joined(separator: key.isMatchFull ? " OR " : " AND ")
        let equal = zip(own, others).map { "c.\($0) = p.\($1)" }.joined(separator: " AND ")
        let sql = "SELECT 1 FROM \(child.quotedName) AS c WHERE (\(filled)) AND NOT EXISTS (SELECT 1 FROM \(parent.quotedName) AS p WHERE \(equal))"
        guard try await context.hasRows(sql, control, exempt: [child.id, parent.id]) else { return }
        throw LeibrixError(
            .constraint, "insert or update on table \"\(child.name)\" violates foreign key constraint \"\(key.name)\"",
            detail: "A key of a row is not present in table \"\(parent.name)\".", hint: "Delete or change those rows first.", sqlState: "23503"
        ).about(.init(schema: child.schema, table: child.name, constraint: key.name))
    }
}

extension StatementContext {
    /// Among the latest committed rows, whatever the isolation level. Policies hide none of `exempt` or of own tables.
    func hasRows(_ sql: String, _ control: StatementControl, exempt: [TableID] = []) async throws(LeibrixError) -> Bool {
        let plan = try await planner.correcting(try ParsedQuery(sql + " LIMIT 1")) { (parsed) async throws(LeibrixError) in
            try await planner.reading(.integrity(exempt)).enginePlan(parsed, [], tag: "SELECT")
        }
        return try await tablesForStatement().readingLatest(of: exempt) { () async throws(LeibrixError) in
            try await rows(of: plan, [], control, exempt: exempt).contains { $0.rowCount > 0 }
        }
    }
}
