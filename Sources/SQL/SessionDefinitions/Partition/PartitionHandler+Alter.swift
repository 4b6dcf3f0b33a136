// ALTER TABLE of a partition. It has checks of its own, which its table keeps. All else is the table's: dumps say that again for each partition, which is
// accepted where it is true.
internal import Base
internal import Catalog
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

extension PartitionHandler {
    func alter(_ view: ViewDefinition, of table: TableDefinition, _ alter: AlterTable, _ parsed: ParsedQuery, _ control: StatementControl) async throws(LeibrixError)
        -> Defined
    {
        try context.privileges.requireOwner(view.owner, "table", view.name)
        var own = table
        (own.name, own.keys, own.indexes, own.foreignKeys) = (view.name, [], [], [])
        own.checks = table.checks.filter { $0.partition == view.id }
        for place in own.checks.indices { own.checks[place].partition = nil }
        var alteration = Alteration(builder: try await CreateTableHandler(context).builder(of: own, [], parsed), original: table)
        for action in alter.actions {
            switch action {
            case .addConstraint, .dropConstraint, .validateConstraint, .renameConstraint, .setDefault, .dropDefault, .setNotNull, .storage:
                try await AlterTableHandler(context).apply(action, &alteration, alter, parsed)
            default: throw try context.names.missing(alter.name, wanted: "table")
            }
        }
        own = alteration.table
        guard own.columns == table.columns, own.rule(missingIn: table) == nil else { throw try context.names.missing(alter.name, wanted: "table") }
        alteration.table = table
        alteration.table.checks.removeAll { $0.partition == view.id }
        for var check in own.checks {
            (check.partition, check.sql) = (view.id, StoredExpression.unqualified(check.sql, table: view.name))
            alteration.table.checks.append(check)
        }
        let ready = alteration
        try await context.defining(control) { (tables) async throws(LeibrixError) in try await AlterTableHandler(context).carryOut(ready, parsed, tables, control) }
        let repeated = (own.keys.map(\.name) + own.foreignKeys.map(\.name)).map {
            LeibrixError(.duplicateObject, "table \"\(table.name)\" has a constraint like \"\($0)\" for all its partitions, skipping", sqlState: "00000")
        }
        return Defined(notices: ready.notices + repeated)
    }
}

extension TableDefinition {
    /// The name of a unique index or foreign key that a table with the same columns has nothing like.
    func rule(missingIn other: TableDefinition) -> String? {
        let others = other.uniqueKeys
        return uniqueKeys.first { own in !others.contains { $0.parts == own.parts } }?.name
            ?? foreignKeys.first { own in
                !other.foreignKeys.contains { key in
                    other.columnNames(key.columns) == columnNames(own.columns)
                        && (key.referencedTable, key.referencedColumns, key.onDelete, key.onUpdate) == (
                            own.referencedTable, own.referencedColumns, own.onDelete, own.onUpdate
                        )
                }
            }?.name
    }

    private var uniqueKeys: [(name: String, parts: Set<String>)] {
        indexes.filter { index in index.isUnique || keys.contains { $0.index == index.id } }.map { index in
            (index.name, Set(columnNames(index.keys.compactMap { if case .column(let number) = $0.part { number } else { nil } }) + index.derivedSQL))
        }
    }
}
