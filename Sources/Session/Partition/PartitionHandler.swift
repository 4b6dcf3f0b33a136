// CREATE TABLE … PARTITION OF, ATTACH, DETACH, and what DROP and TRUNCATE of a partition do to its rows. Rows lie in the partitioned table
// (`PartitionDefinition`), so ATTACH brings them there and DETACH takes them out.
internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import TableEngine

struct PartitionHandler: StatementWork {
    let context: StatementContext

    func partitioning(_ syntax: PartitionBySyntax, of table: TableDefinition, _ parsed: ParsedQuery) async throws(LeibrixError) -> Partitioning {
        var made = Partitioning(Partitioning.Strategy(rawValue: syntax.strategy) ?? .range, columns: [])
        for key in syntax.keys {
            if let range = key.expression {
                let type = try await IndexHandler(context).derivedType(range, "(", ")", of: table, "partition key expression", parsed)
                made.columns.append(0)
                let sql = parsed.text.string(range)
                let isCall = try SQLText(sql).outermost.map(\.kind).dropFirst() == [.leftParen, .rightParen]
                made.expressions.append(.init(sql: isCall ? sql : "(\(sql))", type: type))
            } else if let name = key.column {
                guard let place = table.position(ofColumn: name.name) else {
                    throw LeibrixError(
                        .undefinedColumn, "column \"\(name.name)\" named in partition key does not exist",
                        hint: suggestion(for: name.name, among: table.columns.map(\.name), what: "columns") ?? "Name a column of the table.", position: name.position)
                }
                made.columns.append(table.columns[place].attributeNumber)
            }
        }
        return made
    }

    func createPartition(_ create: CreatePartition, _ parsed: ParsedQuery, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        if let skipped = try context.names.taken(create.name, create.ifNotExists) { return skipped }
        let (schema, name) = try context.names.newName(create.name)
        let (table, parent, division) = try partitioned(create.parent)
        try context.privileges.requireOwner(table.owner, "table", table.name)
        let bound = try await bound(create.bound, division, table, parsed, control)
        let identifier = Identifier(name, position: create.name.position)
        try await requireDisjoint(bound, identifier, in: parent, of: table, parsed, control)
        var partition = PartitionDefinition(table: table.id, parent: parent, bound: bound)
        if let syntax = create.partitionBy { partition.partitioning = try await partitioning(syntax, of: table, parsed) }
        try await requireNoRest(partition, table, identifier, parsed, control)
        let columns = table.columns.map { ColumnDefinition($0.name, $0.type) }
        var view = ViewDefinition(
            id: try context.requireTables().makeID(), schema: schema, name: name, sql: "", columns: columns, reads: [table.id], owner: context.user.name)
        view.partition = partition
        view.privileges = context.tableCatalog.defaultGrants(.relation, in: schema, of: context.user.name)
        let made = view
        try await context.defining(control) { (tables) async throws(LeibrixError) in
            let outcome = try tables.put(self.written(made, table, tables.catalog))
            // The default partition has fewer rows now.
            return outcome == .done ? try self.renewPartitions(of: table.id, tables) : outcome
        }
        return Defined()
    }

    /// What a name stands for that partitions can be made of: the table with the rows, and what is divided.
    private func partitioned(_ name: SQLSyntax.ObjectName) throws(LeibrixError) -> (table: TableDefinition, parent: TableID, division: Partitioning) {
        guard let id = try context.names.lookup(name)?.id else { throw try context.names.missing(name, wanted: "table") }
        let catalog = context.tableCatalog
        if let division = catalog.partitioning(of: id), let table = catalog.table(catalog.view(id)?.partition?.table ?? id) { return (table, id, division) }
        throw LeibrixError(
            .syntax, "\"\(name.last.name)\" is not partitioned", hint: "PARTITION BY divides a table when it is created.", position: name.position, sqlState: "42P17")
    }

    /// Rows that the default partition has stay there: a new one must not want them.
    private func requireNoRest(
        _ partition: PartitionDefinition, _ table: TableDefinition, _ name: Identifier, _ parsed: ParsedQuery, _ control: StatementControl
    ) async throws(LeibrixError) {
        guard let rest = context.tableCatalog.partitions(of: partition.parent).first(where: { $0.partition?.bound == .rest }) else { return }
        let condition = PartitionText(catalog: context.tableCatalog, table: table).rows(of: partition)
        let sql = "SELECT 1 FROM \(table.quotedName) WHERE \(condition) LIMIT 1"
        let plan = try await context.planner.enginePlan(parsed, [], composed: try parsed.text.composed([.text(sql)]), tag: "SELECT")
        guard try await context.rows(of: plan, [], control).contains(where: { $0.rowCount > 0 }) else { return }
        throw LeibrixError(
            .constraint, "updated partition constraint for default partition \"\(rest.name)\" would be violated by some row",
            hint: "Take the rows out of it, and insert them again afterwards.", position: name.position, sqlState: "23514")
    }

    /// A partition's view over the table as it is.
    private func written(_ view: ViewDefinition, _ table: TableDefinition, _ catalog: TableCatalog) -> ViewDefinition {
        guard let partition = view.partition else { return view }
        var view = view
        view.columns = table.columns.map { ColumnDefinition($0.name, $0.type) }
        let list = table.columns.map { sqlIdentifier($0.name) }.joined(separator: ", ")
        let condition = PartitionText(catalog: catalog, table: table).rows(of: partition)
        view.definition = "SELECT \(list) FROM \(table.quotedName) WHERE \(condition)"
        view.sql = ChangeText.engineText(view.definition)
        return view
    }

    /// Partitions show their table's columns, and what their neighbours leave them.
    func renewPartitions(of id: TableID, _ tables: TableTransaction) throws(LeibrixError) -> WriteOutcome {
        guard let table = tables.catalog.table(id), table.partitioning != nil else { return .done }
        for view in tables.catalog.views where view.partition?.table == id {
            let renewed = written(view, table, tables.catalog)
            guard renewed != view else { continue }
            let outcome = try tables.put(renewed)
            if outcome != .done { return outcome }
        }
        return .done
    }

    /// Bounds are values of the keys as they are. Only expressions know a column by its name.
    func refusePartitionKey(_ column: TableColumn, of table: TableDefinition, _ verb: String, _ position: Int) throws(LeibrixError) {
        let divisions = [table.partitioning] + context.tableCatalog.views.filter { $0.partition?.table == table.id }.map { $0.partition?.partitioning }
        for case let division? in divisions {
            guard
                division.expressions.contains(where: { AlterTableHandler(context).mentions($0.sql, column.name) })
                    || verb != "rename" && division.columns.contains(column.attributeNumber)
            else {
                continue
            }
            throw LeibrixError(
                .syntax, "cannot \(verb) column \"\(column.name)\" because it is part of the partition key of relation \"\(table.name)\"",
                hint: "Partitions are told apart by it.", position: position, sqlState: "42P16")
        }
    }

    // MARK: Changes

    /// The table that a change names, with what is asked of its rows besides its own constraints. Of a partition it is the table that has its rows.
    func writtenTable(_ name: SQLSyntax.ObjectName, _ command: String) throws(LeibrixError) -> TableDefinition {
        guard let (view, partition) = try partition(name), let whole = context.tableCatalog.table(partition.table) else {
            return withRules(try context.names.changedTable(name, command))
        }
        guard command != "MERGE" else {
            throw LeibrixError(.notSupported, "MERGE INTO a partition is not supported", hint: "Name its table, \"\(whole.name)\".", position: name.position)
        }
        var table = TypeHandler(context).withDomains(whole)
        let text = PartitionText(catalog: context.tableCatalog, table: whole)
        let inner = partition.partitioning == nil ? nil : text.membership(of: view.id)
        table.checks.append(.partition(view.name, text.rows(of: partition) + (inner.map { " AND (\($0))" } ?? "")))
        return table
    }

    /// What domains and partitions ask of rows.
    func withRules(_ table: TableDefinition) -> TableDefinition {
        var ruled = TypeHandler(context).withDomains(table)
        if table.partitioning != nil, let condition = PartitionText(catalog: context.tableCatalog, table: table).membership(of: table.id) {
            ruled.checks.append(.partition(table.name, condition))
        }
        return ruled
    }

    func partition(_ name: SQLSyntax.ObjectName) throws(LeibrixError) -> (view: ViewDefinition, partition: PartitionDefinition)? {
        guard case .view(let id)? = try context.names.lookup(name), let view = context.tableCatalog.view(id), let partition = view.partition else { return nil }
        return (view, partition)
    }

    /// Which rows of its table a change of a partition is about.
    func narrowing(_ name: SQLSyntax.ObjectName) -> String? {
        guard let partition = try? partition(name)?.partition, let table = context.tableCatalog.table(partition.table) else { return nil }
        return PartitionText(catalog: context.tableCatalog, table: table).rows(of: partition)
    }

    // MARK: Statements of several steps

    /// What must be done before a definition, and what in its place: nil for most.
    func partitionSteps(_ statement: TableStatement, _ parsed: ParsedQuery) throws(LeibrixError) -> (steps: [String], isWhole: Bool)? {
        switch statement {
        case .drop(let drop) where drop.kind == .table:
            var steps: [String] = []
            for name in drop.names {
                guard let (view, _) = try partition(name) else { continue }
                try context.privileges.requireOwner(view.owner, "table", view.name)
                steps.append("DELETE FROM \(view.quotedName)")
            }
            return steps.isEmpty ? nil : (steps, false)
        case .truncate(let truncate):
            var steps: [String] = []
            var others: [String] = []
            for name in truncate.names {
                if let (view, _) = try partition(name) { steps.append("DELETE FROM \(view.quotedName)") } else { others.append(name.sql) }
            }
            guard !steps.isEmpty else { return nil }
            if !others.isEmpty { steps.append("TRUNCATE \(others.joined(separator: ", "))" + (truncate.cascade ? " CASCADE" : "")) }
            return (steps, true)
        case .alter(let alter):
            switch alter.actions.first {
            case .detachPartition(let name)?: return (try detaching(name, from: alter.name), true)
            case .attachPartition(let name, let bound)?: return (try attaching(name, bound, to: alter.name, parsed), true)
            default: return nil
            }
        default: return nil
        }
    }

    /// The partition's rows go into a table of its name.
    private func detaching(_ name: SQLSyntax.ObjectName, from parent: SQLSyntax.ObjectName) throws(LeibrixError) -> [String] {
        let (table, id, _) = try partitioned(parent)
        guard let (view, partition) = try partition(name), partition.parent == id else {
            throw LeibrixError(
                .undefinedRelation, "relation \"\(name.last.name)\" is not a partition of relation \"\(parent.last.name)\"",
                hint: "SELECT inhrelid::regclass FROM pg_inherits lists partitions.", position: name.position)
        }
        guard partition.partitioning == nil else {
            throw LeibrixError(.notSupported, "DETACH of a partition that is divided itself is not supported", hint: "Detach its partitions.", position: name.position)
        }
        let made = "\(sqlIdentifier(view.schema)).\(sqlIdentifier("lbx_detached_\(view.id.rawValue)"))"
        let columns = table.columns.filter { $0.generatedSQL == nil }.map { sqlIdentifier($0.name) }.joined(separator: ", ")
        return [
            "CREATE TABLE \(made) (LIKE \(table.quotedName) INCLUDING ALL EXCLUDING IDENTITY)",
            "INSERT INTO \(made) (\(columns)) SELECT \(columns) FROM \(view.quotedName)", "DROP TABLE \(view.quotedName)",
            "ALTER TABLE \(made) RENAME TO \(sqlIdentifier(view.name))",
        ]
    }

    /// A table becomes a partition of its name: its rows go into the partitioned table.
    private func attaching(_ name: SQLSyntax.ObjectName, _ bound: PartitionBoundSyntax, to parent: SQLSyntax.ObjectName, _ parsed: ParsedQuery) throws(LeibrixError)
        -> [String]
    {
        let (table, _, _) = try partitioned(parent)
        if try partition(name) != nil {
            throw LeibrixError(.readOnlyRelation, "\"\(name.last.name)\" is already a partition", hint: "DETACH it first.", position: name.position)
        }
        let old = try context.names.table(name)
        try context.privileges.requireOwner(old.owner, "table", old.name)
        let wanted = Set(table.columns.map(\.name))
        if let column = old.columns.first(where: { !wanted.contains($0.name) }) {
            throw LeibrixError(
                .typeMismatch, "table \"\(old.name)\" contains column \"\(column.name)\" not found in parent \"\(table.name)\"",
                detail: "The new partition may contain only the columns present in parent.", hint: "Drop the column.", position: name.position)
        }
        for column in table.columns {
            guard let place = old.columns.firstIndex(where: { $0.name == column.name }) else {
                throw LeibrixError(.typeMismatch, "child table is missing column \"\(column.name)\"", hint: "Add the column.", position: name.position)
            }
            guard old.columns[place].type == column.type else {
                throw LeibrixError(
                    .typeMismatch, "child table \"\(old.name)\" has different type for column \"\(column.name)\"", hint: "ALTER COLUMN … TYPE first.",
                    position: name.position)
            }
        }
        // pg_dump attaches a table before its own partitions. One that has some already becomes a single partition with all their rows.
        let division = (context.tableCatalog.partitions(of: old.id).isEmpty ? old.partitioning : nil).map { division in
            " PARTITION BY \(division.strategy.rawValue) (\(division.keys(of: old, quoted: sqlIdentifier).map(\.sql).joined(separator: ", ")))"
        }
        let moved = "lbx_attached_\(old.id.rawValue)"
        let columns = table.columns.filter { $0.generatedSQL == nil }.map { sqlIdentifier($0.name) }.joined(separator: ", ")
        return [
            "ALTER TABLE \(old.quotedName) RENAME TO \(moved)",
            "CREATE TABLE \(old.quotedName) PARTITION OF \(parent.sql) \(parsed.text.string(bound.range))\(division ?? "")",
            "INSERT INTO \(old.quotedName) (\(columns)) OVERRIDING SYSTEM VALUE SELECT \(columns) FROM \(sqlIdentifier(old.schema)).\(moved)",
            "DROP TABLE \(sqlIdentifier(old.schema)).\(moved)",
        ]
    }
}

extension SQLSyntax.ObjectName {
    fileprivate var sql: String { parts.map { sqlIdentifier($0.name) }.joined(separator: ".") }
}

extension CheckConstraint {
    /// What a row must be to be one of a partition's, or of a partitioned table's. No constraint that anybody has made.
    static func partition(_ name: String, _ condition: String) -> CheckConstraint { CheckConstraint(id: TableID(0), name: name, sql: condition) }

    var isOfPartition: Bool { id == TableID(0) }
}
