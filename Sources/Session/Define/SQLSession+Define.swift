// Statements that define tables and what belongs to them. Definitions are made first, with the engine's opinion of the
// expressions in them; then the tables' transaction takes them, as one atomic statement.
internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import TableEngine

/// Whether a definition is made again from its text instead of tried again as it is.
enum DefinesAnew { case ifChanged, now }

/// What a definition says besides its tag.
struct Defined: Sendable {
    var notices: [LeibrixError] = []
    var tag: String?
}

extension SQLSession {
    func define(_ statement: TableStatement, _ parsed: ParsedQuery) async throws(LeibrixError) -> SQLExecution {
        _ = try requireTables()
        // Readers may keep a table from being altered.
        if case .lock(let lock) = statement, lock.isWeak {} else { try refuseReadOnly(statement.tag) }
        if let (steps, isWhole) = try partitionSteps(statement, parsed) {
            for sql in steps { _ = try await answer(to: sql) }
            if isWhole { return SQLExecution(tag: .fixed(statement.tag)) }
        }
        for sql in try columnDrops(statement) { _ = try await answer(to: sql) }
        let defined = try await recorded(parsed, route: "control") { (control) async throws(LeibrixError) -> Defined in
            if case .maintenance = statement { return try await perform(statement, parsed, control) }
            return try await anew(control) { () async throws(LeibrixError) in try await perform(statement, parsed, control) }
        }
        switch statement {
        case .maintenance, .lock: break
        default: definitions = server.nextTransaction()
        }
        if case .createSchema(let name, _, _, let elements) = statement { try await define(elements.map { parsed.text.string($0) }, inSchema: name.name) }
        return SQLExecution(tag: .fixed(defined.tag ?? statement.tag), notices: defined.notices)
    }

    /// The elements of CREATE SCHEMA, each kind behind those that it may name.
    private func define(_ elements: [String], inSchema schema: String) async throws(LeibrixError) {
        guard !elements.isEmpty else { return }
        let layers = settings.layers
        defer { settings.restore(["search_path"], of: layers) }
        try settings.set("search_path", [schema] + SessionSettings.listElements(settings.value("search_path") ?? ""), .local)
        let order = ["CREATE SEQUENCE", "CREATE TABLE", "CREATE VIEW", "CREATE INDEX", "CREATE TRIGGER"]
        let ranked = try elements.map { (sql) throws(LeibrixError) -> (rank: Int, sql: String) in
            guard case .table(let statement) = try server.parsed.parse(sql).statement else { return (order.count, sql) }
            return (order.firstIndex(of: statement.tag) ?? order.count, sql)
        }
        for element in ranked.sorted(by: { $0.rank < $1.rank }) { _ = try await answer(to: element.sql) }
    }

    /// A definition that is part of another statement.
    func defined(_ statement: TableStatement, _ parsed: ParsedQuery) async throws(LeibrixError) -> Defined {
        let defined = try await tracked { (control) async throws(LeibrixError) in
            try await anew(control) { () async throws(LeibrixError) in try await perform(statement, parsed, control) }
        }
        definitions = server.nextTransaction()
        return defined
    }

    /// Makes a definition and has it taken: again from its text where others have changed what it was made of.
    private func anew(_ control: StatementControl, _ body: () async throws(LeibrixError) -> Defined) async throws(LeibrixError) -> Defined {
        let tables = try tablesForStatement()
        let mark = tables.mark()
        defer {
            definesAnew = nil
            tables.endDefinition()
        }
        while true {
            tables.beginDefinition()
            definesAnew = .ifChanged
            do throws(LeibrixError) {
                return try await body()
            } catch {
                // Also what failed may have failed for being made of what is no more; not a wait that was ended.
                let isEnded = [.cancelled, .statementTimeout, .lockNotAvailable, .deadlock].contains(error.code) || error.sqlState == "55P03"
                guard definesAnew == .now || tables.hasNewerDefinitions && !isEnded else { throw error }
                tables.rollBack(to: mark)
                try control.check()
                tables.beginStatement()
            }
        }
    }

    private func perform(
        _ statement: TableStatement, _ parsed: ParsedQuery, _ control: StatementControl
    ) async throws(LeibrixError) -> Defined {
        switch statement {
        case .createTable(let create): return try await createTable(create, parsed, control)
        case .createPartition(let create): return try await createPartition(create, parsed, control)
        case .createTableAs(let create):
            return try await correcting(parsed) { (parsed) async throws(LeibrixError) in try await createTableAs(create, parsed, control) }
        case .alter(let alter): return try await alterRelation(alter, parsed, control)
        case .drop(let drop): return try await dropRelations(drop, control)
        case .truncate(let truncate): return try await self.truncate(truncate, control)
        case .createIndex(let create): return try await createIndex(create, parsed, control)
        case .createSequence(let name, let ifNotExists, let isTemporary, let options):
            return try await createSequence(name, ifNotExists, isTemporary, options, control)
        case .alterSequence(let name, let ifExists, let options): return try await alterSequence(name, ifExists, options, control)
        case .createView(let create):
            return try await correcting(parsed) { (parsed) async throws(LeibrixError) in try await createView(create, parsed, control) }
        case .createEnum(let name, let labels): return try await createEnum(name, labels, control)
        case .createComposite(let name, let fields): return try await createComposite(name, fields, parsed, control)
        case .constrainDomain(let name, let action): return try await constrainDomain(name, action, parsed, control)
        case .createDomain(let name, let column): return try await createDomain(name, column, parsed, control)
        case .alterType(let name, let action): return try await alterType(name, action, parsed, control)
        case .alterDomain(let name, let action): return try await alterType(name, action, isDomain: true, parsed, control)
        case .createFunction(let create): return try await createFunction(create, parsed, control)
        case .alterFunction(let name, let word, let action): return try await alterFunction(name, word, action, control)
        case .dropFunctions(let names, let word, let ifExists, let cascade): return try await dropFunctions(names, word, ifExists: ifExists, cascade: cascade, control)
        case .renameTrigger(let name, let table, let new): return try await alterTrigger(name, table, as: new, control) { $0.name = new.name }
        case .commentTrigger(let name, let table, let text): return try await alterTrigger(name, table, control) { $0.comment = text }
        case .createTrigger(let create): return try await createTrigger(create, parsed, control)
        case .dropTrigger(let name, let table, let ifExists): return try await dropTrigger(name, table, ifExists, control)
        case .createSchema(let name, let ifNotExists, let owner, _): return try await createSchema(name, ifNotExists, owner, control)
        case .comment(let comment): return try await self.comment(comment, control)
        case .maintenance(let maintenance): return try await maintain(maintenance, control)
        case .lock(let lock): return try await lockTables(lock, control)
        }
    }

    /// One step of a definition: again while others are in the way.
    func defining(
        _ control: StatementControl, _ body: (TableTransaction) async throws(LeibrixError) -> WriteOutcome
    ) async throws(LeibrixError) {
        _ = try await atomically(control) { (tables) async throws(LeibrixError) -> Attempt<Bool> in Attempt(try await body(tables), true) }
    }

    // MARK: Names

    /// Where a new relation goes, and its name. Throws for schemas that are not, or are the system's.
    func newName(_ name: SQLSyntax.ObjectName, isTemporary: Bool = false) throws(LeibrixError) -> (schema: String, name: String) {
        let (written, last) = try split(name)
        if isTemporary || written == temporarySchema { return try temporaryName(name) }
        let schema = written ?? searchSchemas.first { !["pg_catalog", "information_schema", "leibrix", temporarySchema].contains($0) }
        guard let schema else {
            throw LeibrixError(.undefinedSchema, "no schema has been selected to create in", hint: "SET search_path, or write schema.name.", position: name.position)
        }
        guard !["pg_catalog", "information_schema", "leibrix"].contains(schema) else {
            throw LeibrixError(.permissionDenied, "permission denied for schema \(schema)", hint: "Create it in public, or in a schema of yours.", position: name.position)
        }
        guard tableCatalog.hasSchema(schema) else {
            throw LeibrixError(.undefinedSchema, "schema \"\(schema)\" does not exist", hint: "CREATE SCHEMA makes one.", position: name.position)
        }
        try require(.create, onSchema: schema)
        if schema == "public", server.datasets?.datasetNames.contains(last.name) == true {
            throw LeibrixError(
                .duplicateRelation, "relation \"\(last.name)\" already exists", detail: "It is a dataset.", hint: "Choose another name.", position: name.position)
        }
        if let error = streamInTheWay(schema, last) { throw error }
        return (schema, last.name)
    }

    /// The notice of IF NOT EXISTS when there is such a relation; nil when the name is free; throws otherwise.
    func taken(_ name: SQLSyntax.ObjectName, _ ifNotExists: Bool, isTemporary: Bool = false) throws(LeibrixError) -> Defined? {
        let (schema, last) = try newName(name, isTemporary: isTemporary)
        guard tableCatalog.lookup(schema: schema, exactly: last) != nil else { return nil }
        let error = LeibrixError(.duplicateRelation, "relation \"\(last)\" already exists", hint: "Choose another name.", position: name.position)
        guard ifNotExists else { throw error }
        return Defined(notices: [LeibrixError(.duplicateRelation, "relation \"\(last)\" already exists, skipping")])
    }

    // MARK: CREATE TABLE

    private func createTable(
        _ create: CreateTable, _ parsed: ParsedQuery, _ control: StatementControl
    ) async throws(LeibrixError) -> Defined {
        if let skipped = try taken(create.name, create.ifNotExists, isTemporary: create.isTemporary) { return skipped }
        let builder = try await build(create, parsed)
        try await checkExpressions(of: builder.table, create.columns, create.constraints, parsed)
        if create.onCommitDrop { onCommit[builder.table.id] = .drop }
        if create.onCommitDelete { onCommit[builder.table.id] = .deleteRows }
        try await defining(control) { (tables) async throws(LeibrixError) in
            if builder.table.isTemporary {
                let outcome = try makeTemporarySchema(tables)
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
        let (schema, name) = try newName(create.name, isTemporary: create.isTemporary)
        let engine = try requireTables()
        var empty = TableDefinition(
            id: engine.makeID(), schema: schema, name: name, columns: [], owner: user.name, isTemporary: schema == temporarySchema)
        empty.privileges = tableCatalog.defaultGrants(.relation, in: schema, of: user.name)
        var builder = try await self.builder(of: empty, create.columns, parsed)
        for (index, column) in create.columns.enumerated() {
            for like in create.likes where like.columnsBefore == index { try add(like, to: &builder) }
            try builder.add(column)
        }
        for like in create.likes where like.columnsBefore == create.columns.count { try add(like, to: &builder) }
        for constraint in create.constraints { try builder.add(constraint) }
        if let syntax = create.partitionBy { builder.table.partitioning = try await partitioning(syntax, of: builder.table, parsed) }
        return builder
    }

    /// A builder over a definition, with the engine's word on types that only it knows.
    func builder(of table: TableDefinition, _ columns: [ColumnSyntax], _ parsed: ParsedQuery) async throws(LeibrixError) -> TableBuilder {
        var types: [String: ColumnType] = [:]
        var userTypes: [String: TableID] = [:]
        for column in columns where try ColumnType(column.type) == nil {
            if let type = userType(column.type) {
                let stored = (0..<column.type.dimensions).reduce(type.storedType) { type, _ in .list(type) }
                types[column.name.name] = ColumnType(type: stored, modifier: column.type.dimensions == 0 ? type.domain?.modifier : nil)
                if column.type.dimensions == 0 { userTypes[column.name.name] = type.id }
            } else if let row = rowType(column.type.name) {
                types[column.name.name] = ColumnType(type: (0..<column.type.dimensions).reduce(row) { type, _ in .list(type) }, modifier: nil)
            } else {
                types[column.name.name] = try await engineType(column.type, parsed).map { ColumnType(type: $0, modifier: nil) }
            }
        }
        let engine = try requireTables()
        return TableBuilder(
            table: table, catalog: tableCatalog, text: parsed.text, makeID: { engine.makeID() }, engineTypes: types, userTypes: userTypes,
            referenced: { [self] (name) throws(LeibrixError) in
                let (schema, last) = try split(name)
                if last.name == table.name, schema ?? table.schema == table.schema { return nil }
                let parent = try self.table(name)
                try requireSameLife(table, parent, name.position)
                try require(.references, on: parent)
                return parent
            })
    }

    func engineType(_ type: TypeName, _ parsed: ParsedQuery) async throws(LeibrixError) -> DataType? {
        let composed = try parsed.text.composed([.text("SELECT CAST(NULL AS "), .source(type.range), .text(")")])
        return try await enginePlan(parsed, [], composed: composed, tag: "SELECT").description.columns.first?.type
    }

    private func add(_ like: LikeSyntax, to builder: inout TableBuilder) throws(LeibrixError) {
        try builder.add(like: try table(like.table), including: like.including, like.table.position)
    }

    // MARK: Expressions

    /// Lets the engine plan every expression of a definition: its errors have positions in the client's text.
    func checkExpressions(
        of table: TableDefinition, _ columns: [ColumnSyntax], _ constraints: [ConstraintSyntax], _ parsed: ParsedQuery
    ) async throws(LeibrixError) {
        for syntax in columns {
            guard let place = table.position(ofColumn: syntax.name.name) else { continue }
            let column = table.columns[place]
            if let range = syntax.defaultValue { try await checkDefault(range, column, parsed) }
            if let range = syntax.generated {
                try refuseGenerated(in: range, of: table, parsed)
                try await checkExpression(range, column.opensCast, column.closesCast, table, parsed)
                try await requireImmutable(range, nil, "generation expression", parsed)
            }
        }
        for constraint in columns.flatMap(\.constraints) + constraints {
            if case .check(let range) = constraint.kind { try await checkExpression(range, "CAST((", ") AS BOOLEAN)", table, parsed) }
        }
    }

    /// Generated columns are computed side by side, from what was written.
    private func refuseGenerated(in range: Range<Int>, of table: TableDefinition, _ parsed: ParsedQuery) throws(LeibrixError) {
        for token in parsed.text.tokens(in: range) where token.isName {
            guard let name = parsed.text.name(token), let place = table.position(ofColumn: name), table.columns[place].generatedSQL != nil else { continue }
            throw LeibrixError(
                .notSupported, "cannot use generated column \"\(name)\" in column generation expression", detail: "A generated column cannot reference another generated column.",
                hint: "Write its expression out.", position: parsed.text.position(token), sqlState: "42P17")
        }
    }

    func checkDefault(_ range: Range<Int>, _ column: TableColumn, _ parsed: ParsedQuery) async throws(LeibrixError) {
        let writer = ChangeText(
            table: TableDefinition(id: TableID(0), schema: "", name: "", columns: [], owner: ""),
            target: ChangeTarget(name: SQLSyntax.ObjectName([Identifier("t", position: 1)]), range: 0..<0), text: parsed.text, defaultSQL: { _ in "NULL" })
        let composed = try parsed.text.composed([.text("SELECT ")] + (try writer.value(.expression(range), column)))
        do throws(LeibrixError) {
            let plan = try await enginePlan(parsed, [], composed: composed, tag: "SELECT")
            // A text that is no value of the type would fail every INSERT.
            if case let tokens = parsed.text.tokens(in: range), tokens.count == 1, tokens.allSatisfy(\.isString), column.type.base != .varchar {
                _ = try await rows(of: plan, [], StatementControl())
            }
        } catch {
            throw error.inAssignment()
        }
        try await requireOneRow(range, "DEFAULT expressions", from: "", parsed)
    }

    /// Refuses aggregates and windows, as the engine does in a condition.
    private func requireOneRow(_ range: Range<Int>, _ place: String, from: String, _ parsed: ParsedQuery) async throws(LeibrixError) {
        guard parsed.text.tokens(in: range).contains(where: { $0.kind == .leftParen }) else { return }
        do throws(LeibrixError) {
            _ = try await enginePlan(
                parsed, [], composed: try parsed.text.composed([.text("SELECT 1\(from) WHERE ("), .source(range), .text("\n) IS NULL")]), tag: "SELECT")
        } catch {
            guard error.message.contains("WHERE clause cannot contain") else { throw error }
            throw LeibrixError(.grouping, "aggregate and window functions are not allowed in \(place)", hint: "Compute it from the one row.", position: error.position)
        }
    }

    func checkExpression(
        _ range: Range<Int>, _ opens: String, _ closes: String, _ table: TableDefinition, _ parsed: ParsedQuery
    ) async throws(LeibrixError) {
        if let word = parsed.text.tokens(in: range).first(where: { parsed.text.isWord($0, "select") }) {
            throw LeibrixError(
                .notSupported, "cannot use subquery in check constraint or generated column", hint: "Use a FOREIGN KEY, or compute it in the statement.",
                position: parsed.text.position(word))
        }
        _ = try await rowExpression(range, opens, closes, table, parsed)
        try await requireOneRow(range, "check constraints and generated columns", from: Self.emptyRow(table), parsed)
    }

    /// An expression over a table's row, as the engine plans it.
    func rowExpression(
        _ range: Range<Int>, _ opens: String, _ closes: String, _ table: TableDefinition, _ parsed: ParsedQuery
    ) async throws(LeibrixError) -> EnginePlan {
        let composed = try parsed.text.composed([.text("SELECT " + opens), .source(range), .text(closes + Self.emptyRow(table))])
        return try await enginePlan(parsed, [], composed: composed, tag: "SELECT")
    }
    /// FROM a row of the table's columns, all NULL.
    static func emptyRow(_ table: TableDefinition) -> String {
        let columns = table.columns.map { "CAST(NULL AS \($0.type)) AS \(sqlIdentifier($0.name))" }.joined(separator: ", ")
        return " FROM (SELECT \(columns)) AS \(sqlIdentifier(table.name))"
    }
}
