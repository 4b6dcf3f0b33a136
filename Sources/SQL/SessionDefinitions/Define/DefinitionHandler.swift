// Statements that define tables and what belongs to them. Definitions are made first, with the engine's opinion of the
// expressions in them; then the tables' transaction takes them, as one atomic statement.
package import Base
internal import Catalog
internal import Columnar
package import SQLSyntax
internal import SessionCore
internal import TableEngine

/// What a definition says besides its tag.
package struct Defined: Sendable {
    package var notices: [LeibrixError] = []
    var tag: String?
}

/// Gives each statement that defines something to its handler, and makes it anew where others came first.
struct DefinitionHandler: StatementWork {
    let context: StatementContext

    func define(_ statement: TableStatement, _ parsed: ParsedQuery) async throws(LeibrixError) -> SQLExecution {
        if let done = try await DatasetIndexHandler(context).perform(statement, parsed) { return done }
        _ = try context.requireTables()
        if try await PartitionMoves(context).perform(statement, parsed) { return SQLExecution(tag: .fixed(statement.tag)) }
        try await context.run(try Dependents(context).cascading(statement).map(\.drop))
        let movesDatasets: Bool = try SchemaHandler(context).admitsMoveOfDatasets(by: statement)
        let earlier: TableCatalog = context.tableCatalog
        let defined = try await context.recorded(parsed, route: "control") { (control) async throws(LeibrixError) -> Defined in
            if case .maintenance = statement { return try await perform(statement, parsed, control) }
            return try await anew(control) { () async throws(LeibrixError) in try await perform(statement, parsed, control) }
        }
        if case .drop(let drop) = statement, drop.cascade {
            try await TypeReaders(context).dropReaders(ofTypesIn: earlier)
        }
        try await EngineNames(context).forget(earlier.types)
        try await ColumnCollations(context: context).follow(parsed.text, from: earlier)
        switch statement {
        case .maintenance, .lock: break
        default: context.noteDefinitions()
        }
        if case .createSchema(let name, _, _, let elements) = statement { try await define(elements.map { parsed.text.string($0) }, inSchema: name.name) }
        if movesDatasets { try await context.commitEarlierStatements() }
        return SQLExecution(tag: .fixed(defined.tag ?? statement.tag), notices: defined.notices)
    }

    /// The elements of CREATE SCHEMA, each kind behind those that it may name.
    private func define(_ elements: [String], inSchema schema: String) async throws(LeibrixError) {
        guard !elements.isEmpty else { return }
        let order = ["CREATE SEQUENCE", "CREATE TABLE", "CREATE VIEW", "CREATE INDEX", "CREATE TRIGGER"]
        let ranked = try elements.map { (sql) throws(LeibrixError) -> (rank: Int, sql: String) in
            guard case .table(let statement) = try context.server.parsed.parse(sql).statement else { return (order.count, sql) }
            return (order.firstIndex(of: statement.tag) ?? order.count, sql)
        }
        try await context.run(ranked.sorted { $0.rank < $1.rank }.map(\.sql), inSchema: schema)
    }

    /// A definition that is part of another statement.
    func defined(_ statement: TableStatement, _ parsed: ParsedQuery) async throws(LeibrixError) -> Defined {
        let defined = try await context.tracked { (control) async throws(LeibrixError) in
            try await anew(control) { () async throws(LeibrixError) in try await perform(statement, parsed, control) }
        }
        context.noteDefinitions()
        return defined
    }

    /// Makes a definition and has it taken: again from its text where others have changed what it was made of.
    private func anew(_ control: StatementControl, _ body: () async throws(LeibrixError) -> Defined) async throws(LeibrixError) -> Defined {
        let tables = try context.tablesForStatement()
        let (mark, undoCount) = (tables.mark(), context.work.undo.steps.count)
        defer {
            context.work.definesAnew = nil
            tables.endDefinition()
        }
        while true {
            tables.beginDefinition()
            context.work.definesAnew = .ifChanged
            do throws(LeibrixError) {
                let before = context.tableCatalog
                let defined = try await body()
                try PolicyGuard(context).requireIntact(since: before)
                try VacantNames(context).refuseCaptures(since: before)
                try context.names.requireNoDatasetIndexNames(since: before)
                try context.tableCatalog.requireAllRetainable()
                return defined
            } catch {
                // What has taken effect at once cannot be made again.
                guard context.work.undo.steps.count == undoCount else { throw error }
                // Also what failed may have failed for being made of what is no more; not a wait that was ended.
                let isEnded = [.cancelled, .statementTimeout, .lockNotAvailable, .deadlock].contains(error.code) || error.sqlState == "55P03"
                guard context.work.definesAnew == .now || tables.hasNewerDefinitions && !isEnded else { throw error }
                tables.rollBack(to: mark)
                try control.check()
                tables.beginStatement()
            }
        }
    }

    private func perform(
        _ statement: TableStatement, _ parsed: ParsedQuery, _ control: StatementControl
    ) async throws(LeibrixError) -> Defined {
        try context.privileges.requireUsage(ofRoutinesIn: parsed.text)
        switch statement {
        case .createTable(let create): return try await CreateTableHandler(context).createTable(create, parsed, control)
        case .createPartition(let create): return try await PartitionHandler(context).createPartition(create, parsed, control)
        case .createTableAs(let create):
            return try await context.planner.correcting(parsed) { (parsed) async throws(LeibrixError) in
                try await CreateTableHandler(context).createTableAs(create, parsed, control)
            }
        case .alter(let alter) where alter.kind == .schema: return try await SchemaHandler(context).alterSchema(alter, control)
        case .drop(let drop) where drop.kind == .schema: return try await SchemaHandler(context).dropSchemas(drop, control)
        case .alter(let alter): return try await AlterTableHandler(context).alterRelation(alter, parsed, control)
        case .drop(let drop): return try await DropHandler(context).dropRelations(drop, control)
        case .truncate(let truncate): return try await MaintenanceHandler(context).truncate(truncate, control)
        case .createIndex(let create): return try await IndexHandler(context).createIndex(create, parsed, control)
        case .createSequence(let name, let ifNotExists, let isTemporary, let options):
            return try await SequenceHandler(context).createSequence(name, ifNotExists, isTemporary, options, control)
        case .alterSequence(let name, let ifExists, let options): return try await SequenceHandler(context).alterSequence(name, ifExists, options, control)
        case .createView(let create):
            return try await context.planner.correcting(parsed) { (parsed) async throws(LeibrixError) in
                try await ViewHandler(context).createView(create, parsed, control)
            }
        case .createEnum(let name, let labels): return try await TypeHandler(context).createEnum(name, labels, control)
        case .createComposite(let name, let fields): return try await TypeHandler(context).createComposite(name, fields, parsed, control)
        case .constrainDomain(let name, let action): return try await TypeHandler(context).constrainDomain(name, action, parsed, control)
        case .createDomain(let name, let column): return try await TypeHandler(context).createDomain(name, column, parsed, control)
        case .alterType(let name, let action): return try await TypeHandler(context).alterType(name, action, parsed, control)
        case .alterDomain(let name, let action): return try await TypeHandler(context).alterType(name, action, isDomain: true, parsed, control)
        case .createFunction(let create): return try await FunctionHandler(context).createFunction(create, parsed, control)
        case .alterFunction(let name, let word, let action): return try await FunctionHandler(context).alterFunction(name, word, action, control)
        case .dropFunctions(let names, let word, let ifExists, let cascade):
            return try await FunctionHandler(context).dropFunctions(names, word, ifExists: ifExists, cascade: cascade, control)
        case .renameTrigger(let name, let table, let new): return try await TriggerHandler(context).alterTrigger(name, table, as: new, control) { $0.name = new.name }
        case .commentTrigger(let name, let table, let text): return try await TriggerHandler(context).alterTrigger(name, table, control) { $0.comment = text }
        case .createTrigger(let create): return try await TriggerHandler(context).createTrigger(create, parsed, control)
        case .dropTrigger(let name, let table, let ifExists): return try await TriggerHandler(context).dropTrigger(name, table, ifExists, control)
        case .createSchema(let name, let ifNotExists, let owner, _): return try await SchemaHandler(context).createSchema(name, ifNotExists, owner, control)
        case .comment(let comment): return try await CommentHandler(context).comment(comment, control)
        case .maintenance(let maintenance): return try await MaintenanceHandler(context).maintain(maintenance, control)
        case .lock(let lock): return try await MaintenanceHandler(context).lockTables(lock, control)
        }
    }
}

extension Names {
    /// The notice of IF NOT EXISTS when there is such a relation; nil when the name is free; throws otherwise.
    package func taken(_ name: SQLSyntax.ObjectName, _ ifNotExists: Bool, isTemporary: Bool = false)
        throws(LeibrixError) -> Defined?
    {
        let (schema, last) = try newName(name, isTemporary: isTemporary)
        guard context.tableCatalog.lookup(schema: schema, exactly: last) != nil else { return nil }
        let error = LeibrixError(
            .duplicateRelation, "relation \"\(last)\" already exists", hint: "Choose another name.",
            position: name.position)
        guard ifNotExists else { throw error }
        return Defined(notices: [LeibrixError(.duplicateRelation, "relation \"\(last)\" already exists, skipping")])
    }
}
