internal import Base
package import Catalog
internal import Columnar
internal import SQLSyntax
package import SessionCore

/// What domains and partitions ask of the rows that a change writes.
package struct TableRules: StatementWork {
    let context: StatementContext

    package init(context: StatementContext) { self.context = context }

    /// The table that a change names, with what is asked of its rows besides its own constraints. Of a partition it is the table that has its rows.
    func writtenTable(_ name: SQLSyntax.ObjectName, _ command: String) throws(LeibrixError) -> TableDefinition {
        guard let (view, partition) = try context.names.partition(name),
            let whole = context.tableCatalog.table(partition.table)
        else {
            return withRules(try context.names.changedTable(name, command))
        }
        guard command != "MERGE" else {
            throw LeibrixError(
                .notSupported, "MERGE INTO a partition is not supported", hint: "Name its table, \"\(whole.name)\".",
                position: name.position)
        }
        var table = withOwnRules(whole)
        let text = PartitionText(catalog: context.tableCatalog, table: whole)
        let inner = partition.partitioning == nil ? nil : text.membership(of: view.id)
        table.checks.append(.partition(view.name, text.rows(of: partition) + (inner.map { " AND (\($0))" } ?? "")))
        return table
    }

    /// What domains and partitions ask of rows.
    func withRules(_ table: TableDefinition) -> TableDefinition {
        var ruled = withOwnRules(table)
        if table.partitioning != nil,
            let condition = PartitionText(catalog: context.tableCatalog, table: table).membership(of: table.id)
        {
            ruled.checks.append(.partition(table.name, condition))
        }
        return ruled
    }

    private func withOwnRules(_ table: TableDefinition) -> TableDefinition {
        let catalog = context.tableCatalog
        var ruled = withDomains(table)
        ruled.spellSequences(catalog) { $0.spelled(in: nil) }
        for (place, check) in ruled.checks.enumerated() {
            guard let partition = check.partition.flatMap(catalog.view)?.partition else { continue }
            ruled.checks[place].sql =
                "CASE WHEN \(PartitionText(catalog: catalog, table: table).rows(of: partition)) THEN (\(check.sql)) END"
        }
        return ruled
    }

    /// Which rows of its table a change of a partition is about.
    func narrowing(_ name: SQLSyntax.ObjectName) -> String? {
        guard let partition = try? context.names.partition(name)?.partition,
            let table = context.tableCatalog.table(partition.table)
        else { return nil }
        return PartitionText(catalog: context.tableCatalog, table: table).rows(of: partition)
    }

    /// The engine's structure has neither the lengths nor the domains of a composite type's fields.
    private func fieldChecks(of column: TableColumn) -> [CheckConstraint] {
        guard let type = composites(of: column).first else { return [] }
        return conditions(of: sqlIdentifier(column.name), column.type, column, depth: 0).map {
            CheckConstraint(id: type.id, name: type.name, sql: $0)
        }
    }

    /// Of the column, or of its elements. Those are known by their fields alone, so they must fit each type with these.
    private func composites(of column: TableColumn) -> [TypeDefinition] {
        var element: DataType = column.type
        while case .list(let inner) = element { element = inner }
        guard case .structure = element else { return [] }
        let catalog = context.tableCatalog
        if let own = column.userType.flatMap(catalog.type), own.domain == nil { return [own] }
        return catalog.types.filter { $0.domain == nil && $0.storedType == element }
    }

    /// For a value of the column, or an element of it. Each condition raises its own error.
    private func conditions(of value: String, _ type: DataType, _ column: TableColumn, depth: Int) -> [String] {
        switch type {
        case .list(let element):
            let item: String = "lbx_element\(depth)"
            return conditions(of: item, element, column, depth: depth + 1).map {
                "len(list_transform(\(value), lambda \(item): \($0))) >= 0"
            }
        case .structure:
            return composites(of: column).flatMap(\.fields).flatMap { field -> [String] in
                let part: String = "struct_extract(\(value), \(sqlString(field.name)))"
                let domain = field.namedType.flatMap(context.tableCatalog.type).map(context.tableCatalog.withInherited)
                let own: [String] = conditions(of: part, field.type, field, depth: depth)
                guard let macro = field.elementType == nil ? domain?.checkingMacro : domain?.elementsMacro else {
                    return own
                }
                return own + ["CASE WHEN num_nulls(\(value)) = 0 THEN num_nulls(\(macro)(\(part))) END >= 0"]
            }
        default:
            guard type == .varchar, column.modifier != .anyLength, case .length(let length)? = column.modifier else {
                return []
            }
            let message = "\(ErrorCode.constraint.rawValue)/22001: value too long for type character varying(\(length))"
            return ["CASE WHEN length(rtrim(\(value), ' ')) > \(length) THEN error('\(message)') ELSE true END"]
        }
    }

    /// A table with what the domains of its columns ask of rows, for whoever writes some.
    package func withDomains(_ table: TableDefinition) -> TableDefinition {
        guard table.columns.contains(where: { $0.namedType != nil || !composites(of: $0).isEmpty }) else {
            return table
        }
        let catalog = context.tableCatalog
        var table = table
        table.checks += table.columns.flatMap { fieldChecks(of: $0) }
        for place in table.columns.indices {
            guard let type = table.columns[place].namedType.flatMap(catalog.type).map(catalog.withInherited),
                let domain = type.domain
            else { continue }
            if table.columns[place].elementType != nil {
                // The macro raises the domain's own error.
                let name = sqlIdentifier(table.columns[place].name)
                if let macro = type.elementsMacro {
                    table.checks.append(
                        CheckConstraint(id: type.id, name: type.name, sql: "len(\(macro)(\(name))) >= 0"))
                }
                continue
            }
            if domain.isNotNull { table.columns[place].isNotNull = true }
            if table.columns[place].defaultSQL == nil, table.columns[place].generatedSQL == nil {
                table.columns[place].defaultSQL = domain.defaultSQL
            }
            for check in domain.checks {
                table.checks.append(
                    CheckConstraint(
                        id: check.id, name: check.name,
                        sql: StoredExpression.renaming(column: "value", to: table.columns[place].name, in: check.sql)))
            }
        }
        return table
    }
}
