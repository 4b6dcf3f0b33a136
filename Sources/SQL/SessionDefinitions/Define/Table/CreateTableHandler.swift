internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

/// CREATE TABLE, also AS a query.
struct CreateTableHandler: StatementWork {
    let context: StatementContext

    func createTable(
        _ create: CreateTable, _ parsed: ParsedQuery, _ control: StatementControl
    ) async throws(LeibrixError) -> Defined {
        if let skipped = try context.names.taken(create.name, create.ifNotExists, isTemporary: create.isTemporary) { return skipped }
        let builder = try await build(create, parsed)
        try await ExpressionChecks(context).checkExpressions(of: builder.table, create.columns, create.constraints, parsed)
        if create.onCommitDrop { context.work.onCommit[builder.table.id] = .drop }
        if create.onCommitDelete { context.work.onCommit[builder.table.id] = .deleteRows }
        try await context.defining(control) { (tables) async throws(LeibrixError) in
            if builder.table.isTemporary {
                let outcome = try TemporaryRelations(context).makeTemporarySchema(tables)
                if outcome != .done { return outcome }
            }
            let outcome = try lockReferenced(by: builder.table, instead: nil, tables)
            if outcome != .done { return outcome }
            for var sequence in builder.sequences {
                sequence.privileges = tables.catalog.defaultGrants(.sequence, in: sequence.schema, of: sequence.owner)
                let outcome = try tables.put(sequence)
                if outcome != .done { return outcome }
            }
            return try tables.createTable(builder.table)
        }
        return Defined()
    }

    /// Whoever deletes or changes rows of a table must know who references them: until a new foreign key is everybody's, nobody writes to the
    /// table that it references.
    func lockReferenced(by table: TableDefinition, instead old: TableDefinition?, _ tables: TableTransaction) throws(LeibrixError) -> WriteOutcome {
        let known = Set((old?.foreignKeys ?? []).map(\.id))
        for key in table.foreignKeys where !known.contains(key.id) && key.referencedTable != table.id {
            let outcome = try tables.lockTable(key.referencedTable)
            if outcome != .done { return outcome }
        }
        return .done
    }

    private func build(_ create: CreateTable, _ parsed: ParsedQuery) async throws(LeibrixError) -> TableBuilder {
        let (schema, name) = try context.names.newName(create.name, isTemporary: create.isTemporary)
        let engine = try context.requireTables()
        var empty = TableDefinition(
            id: engine.makeID(), schema: schema, name: name, columns: [], owner: context.user.name, isTemporary: schema == context.names.temporarySchema)
        empty.privileges = context.tableCatalog.defaultGrants(.relation, in: schema, of: context.user.name)
        var builder = try await self.builder(of: empty, create.columns, parsed)
        for (index, column) in create.columns.enumerated() {
            for like in create.likes where like.columnsBefore == index { try add(like, to: &builder) }
            var column = column
            column.constraints.removeAll(where: \.isForeignKey)
            try builder.add(column)
        }
        for like in create.likes where like.columnsBefore == create.columns.count { try add(like, to: &builder) }
        for constraint in create.constraints where !constraint.isForeignKey { try builder.add(constraint) }
        // Last, since they may reference a key of this very table.
        for constraint in create.columns.flatMap(\.constraints) + create.constraints where constraint.isForeignKey { try builder.add(constraint) }
        if let syntax = create.partitionBy { builder.table.partitioning = try await PartitionHandler(context).partitioning(syntax, of: builder.table, parsed) }
        try builder.table.setRetention(create.retention)
        return builder
    }

    /// A builder over a definition, with the engine's word on types that only it knows.
    func builder(of table: TableDefinition, _ columns: [ColumnSyntax], _ parsed: ParsedQuery) async throws(LeibrixError) -> TableBuilder {
        var types: [String: ColumnType] = [:]
        for column in columns where try ColumnType(column.type) == nil {
            if let type = context.names.userType(column.type) {
                types[column.name.name] = ColumnType(type, dimensions: column.type.dimensions)
            } else if let row = context.names.rowType(column.type.name) {
                types[column.name.name] = ColumnType(type: (0..<column.type.dimensions).reduce(row) { type, _ in .list(type) }, modifier: nil)
            } else {
                types[column.name.name] = try await engineType(column.type, parsed).map { ColumnType(type: $0, modifier: nil) }
            }
        }
        let engine = try context.requireTables()
        return TableBuilder(
            table: table, catalog: context.tableCatalog, searchPath: context.searchSchemas, text: parsed.text, makeID: { engine.makeID() }, engineTypes: types,
            reservedNames: context.names.datasetIndexNames(in: table.schema),
            referenced: { [self] (name) throws(LeibrixError) in
                let (schema, last) = try context.names.split(name)
                if last.name == table.name, schema ?? table.schema == table.schema { return nil }
                let parent = try context.names.table(name)
                try TemporaryRelations(context).requireSameLife(table, parent, name.position)
                try context.privileges.require(.references, on: parent)
                return parent
            })
    }

    func engineType(_ type: TypeName, _ parsed: ParsedQuery) async throws(LeibrixError) -> DataType? {
        let composed = try parsed.text.composed([.text("SELECT CAST(NULL AS "), .source(type.range), .text(")")])
        return try await context.planner.enginePlan(parsed, [], composed: composed, tag: "SELECT").description.columns.first?.type
    }

    private func add(_ like: LikeSyntax, to builder: inout TableBuilder) throws(LeibrixError) {
        let other = try context.names.wholeTable(like.table)
        try context.privileges.require(.select, on: other)
        try builder.add(like: other, including: like.including, like.table.position)
    }
}

extension ConstraintSyntax {
    fileprivate var isForeignKey: Bool { if case .foreignKey = kind { true } else { false } }
}
