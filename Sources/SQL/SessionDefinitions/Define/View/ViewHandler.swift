// CREATE VIEW. A view is kept as the client wrote it, for who asks what it is, and as the engine reads it: rewritten, relations
// with their schemas, columns by the names that they had when it was made.
internal import Base
internal import Catalog
internal import ColumnBinding
internal import Columnar
internal import Doorway
internal import DuckDBKit
internal import SQLSyntax
package import SessionCore
internal import TableEngine

struct ViewHandler: StatementWork {
    let context: StatementContext

    func createView(_ create: CreateView, _ parsed: ParsedQuery, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        if create.isRecursive { return try await createRecursiveView(create, parsed, control) }
        let (schema, name) = try context.names.newName(create.name, isTemporary: create.isTemporary)
        let old = try replaced(create, schema, name)
        let made = try await viewDefinition(create, schema, name, old, parsed)
        // A view of what is temporary is temporary itself.
        if schema != context.names.temporarySchema, readsTemporary(made), create.name.parts.count == 1, old == nil, !create.isMaterialized {
            var temporary = create
            temporary.isTemporary = true
            _ = try await createView(temporary, parsed, control)
            return Defined(notices: [LeibrixError(.notSupported, "view \"\(name)\" will be a temporary view", sqlState: "00000")])
        }
        try requirePermanentReads(made, create)
        if let old { try await pinReaders(of: old.id, against: Set(made.columns.dropFirst(old.columns.count).map(\.name)), control) }
        try await context.defining(control) { (tables) async throws(LeibrixError) in
            let outcome = made.schema == context.names.temporarySchema ? try TemporaryRelations(context).makeTemporarySchema(tables) : .done
            return outcome == .done ? try tables.put(made) : outcome
        }
        return Defined()
    }

    private func createRecursiveView(_ create: CreateView, _ parsed: ParsedQuery, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        let (name, columns) = (sqlIdentifier(create.name.last.name), create.columns.map { sqlIdentifier($0.name) }.joined(separator: ", "))
        let query = try context.server.parsed.parse("WITH RECURSIVE \(name) (\(columns)) AS (\(parsed.text.string(create.query))\n) SELECT \(columns) FROM \(name)")
        var plain = create
        (plain.isRecursive, plain.query) = (false, 0..<query.text.bytes.count)
        return try await createView(plain, query, control)
    }

    /// The view of that name, if OR REPLACE may replace it.
    private func replaced(_ create: CreateView, _ schema: String, _ name: String) throws(LeibrixError) -> ViewDefinition? {
        guard let relation = context.tableCatalog.lookup(schema: schema, exactly: name) else { return nil }
        guard create.orReplace else {
            throw LeibrixError(
                .duplicateRelation, "relation \"\(name)\" already exists", hint: "Choose another name, or write CREATE OR REPLACE VIEW.",
                position: create.name.position)
        }
        guard case .view(let id) = relation, let view = context.tableCatalog.view(id), view.partition == nil else {
            throw LeibrixError(.readOnlyRelation, "\"\(name)\" is not a view", hint: "Choose another name.", position: create.name.position)
        }
        try context.privileges.requireOwner(view.owner, "view", view.name)
        return view
    }

    func viewDefinition(
        _ create: CreateView, _ schema: String, _ name: String, _ old: ViewDefinition?, _ parsed: ParsedQuery
    ) async throws(LeibrixError) -> ViewDefinition {
        try refuseChange(in: create.query, parsed)
        try TypeHandler(context).refuseDomainCasts(parsed.text)
        let plan = try await context.planner.enginePlan(parsed, [], range: create.query, tag: "SELECT")
        try refuseState(plan, create)
        try context.privileges.requireReadable(plan)
        let columns = try viewColumns(create, plan)
        let (sql, reads) = try await viewText(
            plan, columns, create.name.position, isMaterialized: create.isMaterialized)
        let id = try context.requireTables().makeID()
        var view = ViewDefinition(
            id: old?.id ?? id, schema: schema, name: name, sql: sql, columns: columns, reads: reads, owner: old?.owner ?? context.user.name,
            privileges: old?.privileges ?? context.tableCatalog.defaultGrants(.relation, in: schema, of: context.user.name), comment: old?.comment)
        view.definition = try qualified(parsed.text.string(create.query))
        view.definition = try spellingOutDatasetStars(of: view)
        view.isMaterialized = create.isMaterialized
        view.triggers = old?.triggers ?? []
        view.rowSecurity = old?.rowSecurity ?? RowSecurity()
        (view.checkOption, view.isInvoker, view.isBarrier) = (create.checkOption, create.isInvoker, create.isBarrier)
        guard view.checkOption == nil || SimpleView(view, in: context.tableCatalog) != nil else {
            throw LeibrixError(
                .notSupported, "WITH CHECK OPTION is supported only on automatically updatable views",
                hint: "Select from one relation, without groups, DISTINCT or LIMIT.",
                position: create.name.position)
        }
        if let old {
            guard !reaches(old.id, from: reads) else {
                throw LeibrixError(
                    .syntax, "infinite recursion detected in rules for relation \"\(name)\"", hint: "A view cannot read itself, nor a view that reads it.",
                    position: create.name.position,
                    sqlState: "42P17")
            }
            try requireSameColumns(old, view, create)
        }
        return view
    }

    /// With the schemas of relations that only this session's search_path finds: a dump of the view is read without it.
    private func qualified(_ query: String) throws(LeibrixError) -> String {
        try SQLText(query).qualifying { name in
            context.searchSchemas.first { context.tableCatalog.lookup(schema: $0, name: name) != nil }.flatMap {
                $0 == "public" || $0 == context.names.temporarySchema ? nil : $0
            }
        }
    }

    /// Whether a view is among these relations, or behind one of them.
    private func reaches(_ view: TableID, from reads: [TableID]) -> Bool {
        let catalog = context.tableCatalog
        var (open, seen) = (reads, Set(reads))
        while let next = open.popLast() {
            if next == view { return true }
            open += (catalog.view(next)?.reads ?? []).filter { seen.insert($0).inserted }
        }
        return false
    }

    private func readsTemporary(_ view: ViewDefinition) -> Bool {
        let catalog = context.tableCatalog
        return view.reads.contains {
            (catalog.table($0)?.schema ?? catalog.view($0)?.schema ?? "").hasPrefix(TableCatalog.temporaryPrefix)
        }
    }

    private func requirePermanentReads(_ view: ViewDefinition, _ create: CreateView) throws(LeibrixError) {
        guard view.schema != context.names.temporarySchema, readsTemporary(view) else { return }
        throw LeibrixError(
            .notSupported, "view \"\(view.name)\" reads a temporary relation", hint: "Write CREATE TEMPORARY VIEW.", position: create.name.position)
    }

    private func refuseChange(in range: Range<Int>, _ parsed: ParsedQuery) throws(LeibrixError) {
        switch try context.server.parsed.parse(parsed.text.string(range)).statement {
        case .query: return
        default:
            throw LeibrixError(
                .syntax, "views are made of queries", hint: "CREATE VIEW name AS SELECT …",
                position: parsed.text.characters(before: range.lowerBound) + 1)
        }
    }

    /// A view has no parameters, and changes nothing in its reader's session.
    private func refuseState(_ plan: EnginePlan, _ create: CreateView) throws(LeibrixError) {
        if let number = plan.rewritten.parameters.first {
            throw LeibrixError(
                .syntax, "there is no parameter $\(number)", hint: "Views have no parameters.", position: create.name.position, sqlState: "42P02")
        }
        guard plan.rewritten.references.allSatisfy({ $0.isFixed || $0.question != nil }) else {
            throw LeibrixError(
                .notSupported, "a view cannot ask for this state of a session",
                hint: "Leave nextval() and its kind to the query that reads the view.",
                position: create.name.position)
        }
    }

    private func viewColumns(_ create: CreateView, _ plan: EnginePlan) throws(LeibrixError) -> [ColumnDefinition] {
        guard create.columns.count <= plan.columns.count else {
            throw LeibrixError(
                .syntax, "CREATE VIEW specifies more column names than columns", hint: "The query has \(plan.columns.count) columns.", position: create.name.position)
        }
        var columns: [ColumnDefinition] = []
        for (index, column) in plan.columns.enumerated() {
            let name = index < create.columns.count ? create.columns[index].name : column.name
            guard !columns.contains(where: { $0.name.lowercased() == name.lowercased() }) else {
                throw LeibrixError(
                    .duplicateObject, "column \"\(name)\" specified more than once", hint: "Give each column a name of its own.", position: create.name.position,
                    sqlState: "42701")
            }
            columns.append(ColumnDefinition(name, showing: column))
        }
        return columns
    }

    /// The engine's text, and the tables and views that it reads.
    func viewText(_ plan: EnginePlan, _ columns: [ColumnDefinition], _ position: Int?, isMaterialized: Bool)
        async throws(LeibrixError) -> (sql: String, reads: [TableID])
    {
        let fixed = context.describing()
        let text = plan.text(session: { $0.question ?? fixed($0) }).sql
        let tree: JSON? = try await syntaxTree(of: text)
        guard let tree, let references = ViewText.references(in: tree) else {
            throw LeibrixError(
                .notSupported, "this query cannot be made a view", hint: "Leave PIVOT, BETWEEN SYMMETRIC and DESCRIBE out.", position: position)
        }
        // The engine looks there last, also under the empty search_path that a dump is restored with.
        let path = context.searchSchemas + ["public"]
        var reads: Set<TableID> = []
        let known = Set(context.names.datasets.map { $0.key.lowercased() })
        let whole = try ViewText.qualified(text, references) { (reference) throws(LeibrixError) in
            for schema in path {
                if context.tableCatalog.lookup(schema: schema, engineName: reference.name) != nil { return schema }
                if known.contains(DatasetName(schema: schema, name: reference.name).key.lowercased()) { return schema }
            }
            return nil
        }
        for reference in references {
            let schemas = reference.schema.map { [$0 == "main" ? "public" : $0] } ?? path
            let catalog = context.tableCatalog
            if let relation = schemas.firstNonNil({ catalog.lookup(schema: $0, engineName: reference.name) }) {
                reads.insert(relation.id)
            }
        }
        let given = ViewText.hasStar(tree) ? plan.description.columns.map(\.name) : nil
        let mark = context.planner.dialectMark(forView: try SQLText(whole))
        var query: String = try await fixingDatasetColumns(in: whole, isMaterialized: isMaterialized)
        let bindings: ColumnBindings = try await context.bindings(ofView: query)
        if !bindings.isEmpty { query += bindings.mark }
        return (TwinNames.shown(Self.named(query + mark, given, columns.map(\.name))), reads.sorted())
    }

    func syntaxTree(of text: String) async throws(LeibrixError) -> JSON? {
        let token = context.work.definitions == 0 ? 0 : try context.tableTransaction().scanToken
        let profile = context.profile
        return try await context.tracked { (control) async throws(LeibrixError) in
            try await context.server.engine.withExecutor(profile, scanToken: token, control) {
                (executor) throws(LeibrixError) in
                executor.connection.syntaxTree(of: text)
            }
        }
    }

    /// The query with the view's names of its columns. By the names that are `given`, where they tell the columns apart, so that a column that a
    /// table gets later changes nothing; by place otherwise.
    static func named(_ sql: String, _ given: [String]?, _ wanted: [String]) -> String {
        let mark = SQLDialect(markedIn: sql)?.viewMark ?? ""
        if let given, Set(given.map { $0.lowercased() }).count == given.count {
            let list = zip(given, wanted).map { "lbx_view.\(sqlIdentifier($0)) AS \(sqlIdentifier($1))" }
            return "SELECT \(list.joined(separator: ", ")) FROM (\(sql)\n) AS lbx_view" + mark
        }
        return "SELECT * FROM (\(sql)\n) AS lbx_view (\(wanted.map(sqlIdentifier).joined(separator: ", ")))" + mark
    }

    /// OR REPLACE may add columns behind those that there are, and change nothing of them.
    private func requireSameColumns(_ old: ViewDefinition, _ new: ViewDefinition, _ create: CreateView) throws(LeibrixError) {
        func refuse(_ message: String) -> LeibrixError {
            LeibrixError(.syntax, message, hint: "Drop the view, and create it again.", position: create.name.position, sqlState: "42P16")
        }
        guard new.columns.count >= old.columns.count else { throw refuse("cannot drop columns from view") }
        for (before, after) in zip(old.columns, new.columns) {
            guard before.name == after.name else { throw refuse("cannot change name of view column \"\(before.name)\" to \"\(after.name)\"") }
            guard before.type == after.type else {
                throw refuse("cannot change data type of view column \"\(before.name)\" from \(before.type.postgresName) to \(after.type.postgresName)")
            }
        }
    }
}

extension SessionReference {
    /// The same for every reader of a view. A relation's name is its number from now on.
    fileprivate var isFixed: Bool {
        switch self {
        case .currentDatabase, .version, .postmasterStart, .relation, .tableOID, .searchPath: true
        default: false
        }
    }
}

extension ColumnDefinition {
    /// A view's column for one of its query.
    package init(_ name: String, showing column: ResultColumn) {
        self.init(name, column.type == .null ? .varchar : column.type)
        declared = column.declared.map { Declared(oid: $0.oid, modifier: $0.modifier) }
    }
}
