// ATTACH, DETACH, and DROP and TRUNCATE of a partition. Rows lie in the partitioned table, so these insert and delete them; but to the user no row
// changes: no trigger runs, and no foreign key takes other rows along.
internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

struct PartitionMoves: StatementWork {
    let context: StatementContext

    private var catalog: TableCatalog { context.tableCatalog }
    private var partitions: PartitionHandler { PartitionHandler(context) }

    /// Does what a statement asks of partitions' rows. True where nothing of it is left.
    func perform(_ statement: TableStatement, _ parsed: ParsedQuery) async throws(LeibrixError) -> Bool {
        switch statement {
        case .drop(let drop) where drop.kind == .table: try await empty(before: drop)
        case .drop(let drop) where drop.kind == .schema && drop.cascade:
            let schemas = Set(drop.names.map(\.last.name))
            let strays = catalog.views.filter {
                schemas.contains($0.schema) && $0.partition.flatMap { catalog.table($0.table) }.map { schemas.contains($0.schema) } == false
            }
            try await context.run(strays.map { "DROP TABLE IF EXISTS \($0.quotedName) CASCADE" })
        case .truncate(let truncate):
            try context.names.refuseOnlyOfPartitioned(in: parsed.text)
            return try await self.truncate(truncate)
        case .alter(let alter) where alter.actions.count == 1:
            switch alter.actions[0] {
            case .detachPartition(let name): try await detach(name, from: alter.name)
            case .attachPartition(let name, let bound): try await attach(name, parsed.text.string(bound.range), to: alter.name)
            default: return false
            }
            return true
        default: break
        }
        return false
    }

    private func move(_ statements: [String], from tables: [TableID]) async throws(LeibrixError) {
        // The statements would leave out the rows that policies hide.
        for table in tables {
            try context.privileges.requireUnrestricted(table, for: "ATTACH, DETACH, DROP and TRUNCATE of partitions")
        }
        context.work.hasBulkChange = true
        let before = exchange(&context.work.movesRows, with: true)
        defer { context.work.movesRows = before }
        try await context.tableTransaction().readingLatest(of: tables) { () async throws(LeibrixError) in
            try await context.run(statements)
        }
    }

    /// Nobody may add a row between the look at the rows and the end of the transaction.
    private func lock(_ table: TableID) async throws(LeibrixError) {
        try await write { (tables) throws(LeibrixError) in try tables.lockTable(table) }
    }

    private func write(_ body: (TableTransaction) throws(LeibrixError) -> WriteOutcome) async throws(LeibrixError) {
        try await context.tracked { (control) async throws(LeibrixError) in
            try await context.defining(control) { (tables) async throws(LeibrixError) in try body(tables) }
        }
        context.noteDefinitions()
    }

    private func ids(_ names: [SQLSyntax.ObjectName]) throws(LeibrixError) -> [TableID?] {
        try names.map { (name) throws(LeibrixError) in try context.names.lookup(name)?.id }
    }

    // MARK: DROP and TRUNCATE

    private func empty(before drop: DropRelations) async throws(LeibrixError) {
        let dropped = try ids(drop.names)
        for name in drop.names {
            guard let (view, partition) = try context.names.partition(name), !dropped.contains(partition.table) else {
                continue
            }
            try context.privileges.requireOwner(view.owner, "table", view.name)
            try await lock(partition.table)
            // DETACH asks only that none of its rows is referenced.
            for (child, key) in context.work.movesRows ? [] : catalog.foreignKeys(referencing: partition.table) {
                let dependent = Dependent(constraint: key.name, of: child)
                guard drop.cascade || dropped.contains(child.id) else { throw DropHandler.depended("table \(view.name)", dependent.name) }
                try await context.run([dependent.drop])
            }
            try await move(["DELETE FROM \(view.quotedName)"], from: [partition.table])
        }
    }

    private func truncate(_ truncate: Truncate) async throws(LeibrixError) -> Bool {
        let named = try ids(truncate.names)
        var (deletes, tables) = ([String](), [String]())
        for name in truncate.names {
            guard let (view, partition) = try context.names.partition(name) else {
                tables.append(name.sql)
                continue
            }
            deletes.append("DELETE FROM \(view.quotedName)")
            for (child, key) in catalog.foreignKeys(referencing: partition.table) where !named.contains(child.id) {
                guard truncate.cascade else { throw MaintenanceHandler.referenced(view.name, by: key, of: child) }
                tables.append(child.quotedName)
            }
        }
        guard !deletes.isEmpty else { return false }
        let options = (truncate.restartIdentity ? " RESTART IDENTITY" : "") + (truncate.cascade ? " CASCADE" : "")
        if !tables.isEmpty { try await context.run(["TRUNCATE \(tables.joined(separator: ", "))" + options]) }
        try await move(deletes, from: named.compactMap { $0.flatMap(catalog.view)?.partition?.table })
        return true
    }

    // MARK: DETACH and ATTACH

    private func detach(_ name: SQLSyntax.ObjectName, from parent: SQLSyntax.ObjectName) async throws(LeibrixError) {
        let (table, id, _) = try partitions.partitioned(parent)
        guard let (view, partition) = try context.names.partition(name), partition.parent == id else {
            throw LeibrixError(
                .undefinedRelation, "relation \"\(name.last.name)\" is not a partition of relation \"\(parent.last.name)\"",
                hint: "SELECT inhrelid::regclass FROM pg_inherits lists partitions.", position: name.position)
        }
        try context.privileges.requireOwner(table.owner, "table", table.name)
        try await remake(TriggerOwner(view).table, of: table, as: "(LIKE \(table.quotedName) INCLUDING ALL EXCLUDING IDENTITY)")
    }

    private func attach(_ name: SQLSyntax.ObjectName, _ bound: String, to parent: SQLSyntax.ObjectName) async throws(LeibrixError) {
        let (table, _, _) = try partitions.partitioned(parent)
        if try context.names.partition(name) != nil {
            throw LeibrixError(.readOnlyRelation, "\"\(name.last.name)\" is already a partition", hint: "DETACH it first.", position: name.position)
        }
        let old = try context.names.table(name)
        try context.privileges.requireOwner(old.owner, "table", old.name)
        try requireColumns(of: table, in: old, name.position)
        if let rule = old.rule(missingIn: table) ?? old.triggers.first(where: { own in !table.triggers.contains { $0.function == own.function } })?.name {
            throw LeibrixError(
                .notSupported, "table \"\(old.name)\" would lose \"\(rule)\" as a partition", detail: "A partition has the keys and triggers of its table.",
                hint: "Drop it, or give \"\(table.name)\" the same.", position: name.position)
        }
        guard old.rowSecurity.isEmpty else {
            throw LeibrixError(
                .notSupported, "table \"\(old.name)\" would lose its row security as a partition",
                hint: "A partition has the policies of its table: drop its own, and disable row security.",
                position: name.position)
        }
        if let own = old.retention {
            let column = table.retention.flatMap { table.position(ofAttribute: $0.column) }
            guard own.duration == table.retention?.duration, let column,
                old.position(ofColumn: table.columns[column].name) == old.position(ofAttribute: own.column)
            else {
                throw LeibrixError(
                    .notSupported, "table \"\(old.name)\" would lose its retain as a partition",
                    hint: "A partition has the retain of its table: RESET (retain), or give both the same.",
                    position: name.position)
            }
        }
        try await remake(old, of: old, as: "PARTITION OF \(parent.sql) \(bound)")
    }

    /// Makes a relation anew under its name, with its partitions and its rows. `table` has them so far.
    private func remake(_ old: TableDefinition, of table: TableDefinition, as head: String) async throws(LeibrixError) {
        try await lock(table.id)
        let before = catalog
        func aside(_ relation: TableDefinition) -> String { "lbx_moved_\(relation.id.rawValue)" }
        var (all, open) = ([TableDefinition](), [(relation: old, head: head)])
        while let (relation, head) = open.popLast() {
            let division = before.partitioning(of: relation.id).map { division in
                " PARTITION BY \(division.strategy.rawValue) (\(division.keys(of: table, quoted: sqlIdentifier).map(\.sql).joined(separator: ", ")))"
            }
            try await context.run(["ALTER TABLE \(relation.quotedName) RENAME TO \(aside(relation))", "CREATE TABLE \(relation.quotedName) \(head)\(division ?? "")"])
            all.append(relation)
            open += before.partitions(of: relation.id).reversed().map {
                (TriggerOwner($0).table, "PARTITION OF \(relation.quotedName) \($0.partition?.bound.shown ?? "")")
            }
        }
        let columns = table.columns.filter { $0.generatedSQL == nil }.map { sqlIdentifier($0.name) }.joined(separator: ", ")
        let source = "\(sqlIdentifier(old.schema)).\(aside(old))"
        let copy = "INSERT INTO \(old.quotedName) (\(columns)) OVERRIDING SYSTEM VALUE SELECT \(columns) FROM \(source)"
        try await move([copy, "DROP TABLE \(source)"], from: [table.id])
        for var relation in all {
            relation.comment = before.view(relation.id)?.comment ?? relation.comment
            try await write { (tables) throws(LeibrixError) in try handOn(relation, of: table, tables) }
        }
    }

    /// The new relation of its name gets the old one's owner, privileges and checks; a table the foreign keys that it had as a partition.
    private func handOn(_ old: TableDefinition, of source: TableDefinition, _ tables: TableTransaction) throws(LeibrixError) -> WriteOutcome {
        guard let id = tables.catalog.lookup(schema: old.schema, exactly: old.name)?.id, var table = tables.catalog.table(tables.catalog.view(id)?.partition?.table ?? id)
        else { return .done }
        for var check in source.checks where check.partition ?? source.id == old.id && !table.checks.contains(where: { $0.partition == nil && $0.isLike(check) }) {
            (check.partition, check.sql) = (id == table.id ? nil : id, StoredExpression.unqualified(check.sql, table: source.name))
            table.checks.append(check)
        }
        if var view = tables.catalog.view(id) {
            (view.owner, view.privileges, view.comment) = (old.owner, old.privileges, old.comment)
            if case let outcome = try tables.put(view), outcome != .done { return outcome }
        } else {
            (table.owner, table.privileges, table.comment) = (old.owner, old.privileges, old.comment)
            let numbers = Dictionary(uniqueKeysWithValues: zip(source.columns.map(\.attributeNumber), table.columns.map(\.attributeNumber)))
            for var key in source.foreignKeys where key.referencedTable != source.id {
                (key.id, key.columns, key.setColumns) = (
                    try context.requireTables().makeID(), key.columns.compactMap { numbers[$0] }, key.setColumns.compactMap { numbers[$0] }
                )
                table.foreignKeys.append(key)
            }
            if case let outcome = try CreateTableHandler(context).lockReferenced(by: table, instead: nil, tables), outcome != .done { return outcome }
        }
        return try tables.alterTable(table)
    }

    private func requireColumns(of table: TableDefinition, in old: TableDefinition, _ position: Int) throws(LeibrixError) {
        let wanted = Set(table.columns.map(\.name))
        if let column = old.columns.first(where: { !wanted.contains($0.name) }) {
            throw LeibrixError(
                .typeMismatch, "table \"\(old.name)\" contains column \"\(column.name)\" not found in parent \"\(table.name)\"",
                detail: "The new partition may contain only the columns present in parent.", hint: "Drop the column.", position: position)
        }
        for column in table.columns {
            guard let place = old.columns.firstIndex(where: { $0.name == column.name }) else {
                throw LeibrixError(.typeMismatch, "child table is missing column \"\(column.name)\"", hint: "Add the column.", position: position)
            }
            guard old.columns[place].type == column.type, old.columns[place].modifier == column.modifier else {
                throw LeibrixError(
                    .typeMismatch, "child table \"\(old.name)\" has different type for column \"\(column.name)\"", hint: "ALTER COLUMN … TYPE first.",
                    position: position)
            }
        }
    }
}

extension SQLSyntax.ObjectName {
    fileprivate var sql: String { parts.map { sqlIdentifier($0.name) }.joined(separator: ".") }
}

extension CheckConstraint {
    fileprivate func isLike(_ other: CheckConstraint) -> Bool { name == other.name && (try? SQLText(sql))?.canonical() == (try? SQLText(other.sql))?.canonical() }
}
