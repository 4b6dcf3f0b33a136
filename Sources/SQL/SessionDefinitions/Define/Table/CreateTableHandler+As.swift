internal import Analyzer
internal import Base
internal import Catalog
internal import Collations
internal import Columnar
internal import Doorway
internal import SQLSyntax
internal import SessionChanges
internal import SessionCore
internal import TableEngine

extension CreateTableHandler {
    /// The query's columns become the table's, and its rows too, at one snapshot.
    func createTableAs(
        _ create: CreateTableAs, _ parsed: ParsedQuery, _ control: StatementControl
    ) async throws(LeibrixError) -> Defined {
        if let skipped = try context.names.taken(create.name, create.ifNotExists, isTemporary: create.isTemporary) {
            return Defined(notices: skipped.notices, tag: "CREATE TABLE AS")
        }
        let (parsed, query) = try source(of: create, parsed)
        var plan = try await context.planner.enginePlan(parsed, [], range: query, tag: "SELECT")
        try context.privileges.requireReadable(plan)
        let (schema, name) = try context.names.newName(create.name, isTemporary: create.isTemporary)
        var table = TableDefinition(
            id: try context.requireTables().makeID(), schema: schema, name: name, columns: [], owner: context.user.name,
            isTemporary: schema == context.names.temporarySchema)
        table.privileges = context.tableCatalog.defaultGrants(.relation, in: schema, of: context.user.name)
        guard create.columns.count <= plan.description.columns.count else {
            throw LeibrixError(.syntax, "too many column names were specified", hint: "The query has \(plan.description.columns.count) columns.", position: create.name.position)
        }
        for (index, field) in plan.description.columns.enumerated() {
            let shown = plan.columns[index].name
            let own = shown.lowercased() == field.name.lowercased() ? shown : field.name
            let column = index < create.columns.count ? create.columns[index].name : own
            guard table.position(ofColumn: column, isExact: true) == nil else {
                throw LeibrixError(.duplicateObject, "column \"\(column)\" specified more than once", hint: "Name the columns.", position: create.name.position, sqlState: "42701")
            }
            // NULL alone is a text.
            let isNull =
                [.null, .integer].contains(field.type) && [PostgresOID.unknown, PostgresOID.text].contains(plan.description.output?.dropFirst(index).first?.type?.oid)
            let type = isNull ? DataType.varchar : plan.columns[index].tableOID == 0 || field.type.isEarlierNumeric ? field.type.open : field.type
            table.columns.append(TableColumn(attributeNumber: Int16(index + 1), name: column, type: type.stored))
            if let own = userType(of: plan.columns[index], storedAs: type.stored) {
                (table.columns[index].type, table.columns[index].modifier) = (own.type, own.modifier)
                (table.columns[index].userType, table.columns[index].elementType) = (own.userType, own.elementType)
            } else if type == .varchar, let declared = plan.columns[index].declared,
                declared.oid == 1_043 || declared.oid == 1_042 && declared.modifier > 4
            {
                let length = Int(declared.modifier) - 4
                table.columns[index].modifier = declared.oid == 1_042 ? .fixedLength(length) : length > 0 ? .length(length) : .anyLength
            }
        }
        try await keepCollations(of: plan, in: &table)
        if table.columns.map(\.type) != plan.description.columns.map(\.type.stored) {
            let writer = ChangeHandler(context).changeText(table, ChangeTarget(name: create.name, range: 0..<0), parsed)
            let parts = try writer.select(from: [.source(query)], Array(table.columns.indices), nil)
            plan = try await context.planner.enginePlan(
                parsed, [], composed: try parsed.text.forEngine(parts, database: context.server.configuration.database), tag: "SELECT")
        }
        table.nextAttributeNumber = Int16(table.columns.count + 1)
        try table.setRetention(create.retention)
        try context.tableCatalog.requireRetainable(table)
        let made = table
        if create.onCommitDrop { context.work.onCommit[made.id] = .drop }
        if create.onCommitDelete { context.work.onCommit[made.id] = .deleteRows }
        let count = try await fill(made, from: create.withData ? plan : nil, control)
        return Defined(tag: create.withData ? "SELECT \(count)" : "CREATE TABLE AS")
    }

    private func keepCollations(of plan: EnginePlan, in table: inout TableDefinition) async throws(LeibrixError) {
        for case (let place, let name?) in try await context.planner.collations(of: plan, []).enumerated()
        where !name.isEmpty && [.varchar, .list(.varchar)].contains(table.columns[place].type) {
            guard let written = CollationName.written(name) else {
                throw LeibrixError(
                    .notSupported, "column \"\(table.columns[place].name)\" cannot have its source's collation",
                    hint: "Select it with COLLATE \"C\", or with a deterministic collation.")
            }
            table.columns[place].collation = written
            context.server.collations.expectInColumns()
        }
    }

    /// The user's type that a result column has, which the new column must follow when it is altered or dropped.
    private func userType(of column: ResultColumn, storedAs stored: DataType) -> ColumnType? {
        // Clients are told a domain's base type, so a table's column is asked itself.
        let origin: TableColumn? = context.tableCatalog.table(TableID(rawValue: column.tableOID))?.columns.first {
            $0.attributeNumber == column.attributeNumber
        }
        guard let oid = origin?.userType?.rawValue ?? column.declared?.oid,
            let own = context.tableCatalog.types.first(where: { $0.id.rawValue == oid || $0.arrayOID == oid })
        else { return nil }
        let declared = ColumnType(own, dimensions: own.arrayOID == oid ? 1 : 0)
        // The engine gives some expressions of an enum as text.
        return declared.type == stored || stored == .varchar && !own.labels.isEmpty ? declared : nil
    }

    /// Creates the table only once its query has started, which must not find it.
    private func fill(_ table: TableDefinition, from plan: EnginePlan?, _ control: StatementControl)
        async throws(LeibrixError) -> Int
    {
        func create(_ tables: TableTransaction) throws(LeibrixError) -> WriteOutcome {
            let outcome = table.isTemporary ? try TemporaryRelations(context).makeTemporarySchema(tables) : .done
            return outcome == .done ? try tables.createTable(table) : outcome
        }
        return try await context.atomically(control) { (tables) async throws(LeibrixError) -> Attempt<Int> in
            guard let plan else { return Attempt(try create(tables), 0) }
            return try await RowPortions.read(plan, [], context, control) { (portions) async throws(LeibrixError) in
                let first = try await portions.next()
                let outcome = try create(tables)
                guard outcome == .done else { return Attempt(outcome, 0) }
                var (count, next) = (0, first)
                while let batches = next {
                    let attempt = try await context.placed(rows: batches.reduce(0) { $0 + $1.rowCount }, control) {
                        () throws(LeibrixError) in
                        try Self.insert(batches, into: table.id, tables)
                    }
                    guard case .done(let inserted) = attempt else { return attempt }
                    count += inserted
                    next = try await portions.next()
                }
                return .done(count)
            }
        }
    }

    private static func insert(
        _ batches: [Batch], into table: TableID, _ tables: TableTransaction
    ) throws(LeibrixError) -> Attempt<Int> {
        var count = 0
        for batch in batches where batch.rowCount > 0 {
            switch try tables.insert(table, batch) {
            case .done(let inserted, _): count += inserted
            case .blocked(let other): return .blocked(by: other)
            case .changed: return .changed
            case .duplicate: throw LeibrixError(.internal, "a duplicate was reported that nobody asked for")
            }
        }
        return .done(count)
    }

    /// The query whose rows become the table's. That of SELECT … INTO is the statement without INTO.
    private func source(of create: CreateTableAs, _ parsed: ParsedQuery) throws(LeibrixError) -> (ParsedQuery, Range<Int>) {
        guard let into = create.into else { return (parsed, create.query) }
        let query = try context.server.parsed.parse(parsed.text.blanked(into))
        return (query, 0..<query.text.bytes.count)
    }
}

extension DataType {
    /// What an expression computes is a numeric without a precision: later rows may have more digits than those at hand.
    fileprivate var open: DataType {
        if case .decimal = base { .numeric } else { self }
    }

    /// As a column holds it: NULL alone is a text, and the name of an enumeration is no part of it.
    var stored: DataType {
        if self == .null { return .varchar }
        if case .enumeration = base { return base }
        return self
    }
}
