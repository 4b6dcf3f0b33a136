// CREATE TABLE … PARTITION OF, and what partitions ask of rows. These lie in the partitioned table (`PartitionDefinition`).
internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import SessionCore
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
        try await requireNoRest(partition, table, identifier, control)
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
    func partitioned(_ name: SQLSyntax.ObjectName) throws(LeibrixError) -> (table: TableDefinition, parent: TableID, division: Partitioning) {
        guard let id = try context.names.lookup(name)?.id else { throw try context.names.missing(name, wanted: "table") }
        let catalog = context.tableCatalog
        if let division = catalog.partitioning(of: id), let table = catalog.table(catalog.view(id)?.partition?.table ?? id) { return (table, id, division) }
        throw LeibrixError(
            .syntax, "\"\(name.last.name)\" is not partitioned", hint: "PARTITION BY divides a table when it is created.", position: name.position, sqlState: "42P17")
    }

    /// Rows that the default partition has stay there: a new one must not want them.
    private func requireNoRest(
        _ partition: PartitionDefinition, _ table: TableDefinition, _ name: Identifier, _ control: StatementControl
    ) async throws(LeibrixError) {
        guard let rest = context.tableCatalog.partitions(of: partition.parent).first(where: { $0.partition?.bound == .rest }) else { return }
        let condition = PartitionText(catalog: context.tableCatalog, table: table).rows(of: partition)
        guard try await context.hasRows("SELECT 1 FROM \(table.quotedName) WHERE \(condition)", control) else { return }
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
        view.sql = StoredExpression.engineText(view.definition)
        return view
    }

    /// Partitions show their table's columns, and what their neighbours leave them.
    func renewPartitions(of id: TableID, _ tables: TableTransaction) throws(LeibrixError) -> WriteOutcome {
        guard var table = tables.catalog.table(id), table.partitioning != nil else { return .done }
        table.checks.removeAll { $0.partition.map { tables.catalog.view($0) == nil } ?? false }
        if table != tables.catalog.table(id), case let outcome = try tables.alterTable(table), outcome != .done { return outcome }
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
                division.expressions.contains(where: { StoredExpression.mentions($0.sql, column.name) })
                    || verb != "rename" && division.columns.contains(column.attributeNumber)
            else {
                continue
            }
            throw LeibrixError(
                .syntax, "cannot \(verb) column \"\(column.name)\" because it is part of the partition key of relation \"\(table.name)\"",
                hint: "Partitions are told apart by it.", position: position, sqlState: "42P16")
        }
    }
}
