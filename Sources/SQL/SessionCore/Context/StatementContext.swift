// All that a statement may know of its session, and ask of it. The session itself is out of reach: its cursors, portals, executor and status are
// none of a statement's business, and what is not listed here a handler cannot touch.
package import Base
package import Catalog
package import Columnar
internal import ControlStore
internal import Platform
package import SQLSyntax
package import TableEngine

/// A value that does the work of one kind of statement, or a part that several kinds share. It keeps nothing but its context, and is made where it is needed.
package protocol StatementWork: Sendable {
    init(context: StatementContext)
}

extension StatementWork {
    package init(_ context: StatementContext) { self.init(context: context) }
}

package struct StatementContext: Sendable {
    /// Only for extensions that give handlers one more thing to ask.
    package let session: SQLSession

    init(_ session: SQLSession) { self.session = session }

    package var names: Names { Names(self) }
    package var privileges: Privileges { Privileges(self) }
    package var planner: QueryPlanner { QueryPlanner(self) }
    package var users: SessionUsers {
        SessionUsers(server: server, work: work, token: session.token, memberships: rightsSnapshot?.memberships)
    }

    // MARK: What it may read

    package var server: SQLServer { session.server }
    package var sessionNumber: Int32 { session.cancelKey.processID }
    package var user: UserRecord { session.user }
    var currentUserName: String { session.currentUserName }
    var login: UserRecord { session.login }
    var tenant: TenantRecord? { server.principals.tenant(user.tenant) }
    package var settings: SessionSettings { session.settings }
    package var derived: DerivedSettings { session.derived }
    package var profile: ExecutionProfile { session.profile }
    package var searchSchemas: [String] { session.searchSchemas }
    package var transaction: TransactionState { session.transaction }
    package var isReadOnly: Bool { session.isReadOnly }
    var isAtReplica: Bool { session.replica != nil }
    package var tableCatalog: TableCatalog { session.tableCatalog }
    package var planVersion: PlanVersion { session.planVersion }
    package var readsFewRows: Bool { session.readsFewRows }

    /// now(), in microseconds since 1970.
    package func moment() -> Int64 { session.transaction.moment(server.clock.wallMicros()) }

    /// What stands for the session's values in a text that is only described.
    package func describing() -> @Sendable (SessionReference) -> String { session.describing() }

    /// The values themselves. A set_config() among them changes nothing.
    func resolveWithoutEffect(_ references: [SessionReference], _ parameters: [Value]) throws(LeibrixError)
        -> [SessionReference: String]
    {
        let before = session.settings
        defer { session.settings = before }
        return try session.resolve(references, parameters)
    }

    // MARK: What it may write

    package var work: TransactionWork { session.work }
    /// The transaction over tables, if one has begun.
    package var tables: TableTransaction? { session.tables }

    package func tableTransaction() throws(LeibrixError) -> TableTransaction { try session.tableTransaction() }
    package func tablesForStatement() throws(LeibrixError) -> TableTransaction { try session.tablesForStatement() }
    package func requireTables() throws(LeibrixError) -> TableEngine { try session.requireTables() }
    package func refuseReadOnly(_ command: String) throws(LeibrixError) { try session.refuseReadOnly(command) }

    // MARK: What it may ask

    package func atomically<T: Sendable>(
        _ control: StatementControl, after other: TransactionID? = nil,
        _ body: (TableTransaction) async throws(LeibrixError) -> Attempt<T>
    ) async throws(LeibrixError) -> T {
        try await session.atomically(control, after: other, body)
    }

    package func recorded<T: Sendable>(
        _ parsed: ParsedQuery, route: String, shown: String? = nil,
        _ body: (StatementControl) async throws(LeibrixError) -> T
    ) async throws(LeibrixError) -> T {
        try await session.recorded(parsed, route: route, shown: shown, body)
    }

    /// The user needs no right to read what is `exempt`.
    package func rows(of plan: EnginePlan, _ parameters: [Value], _ control: StatementControl, exempt: [TableID] = [])
        async throws(LeibrixError) -> [Batch]
    {
        try await session.rows(of: plan, parameters, control, exempt: exempt)
    }

    /// The same query, to be read in parts (`RowPortions`).
    package func startRows(
        of plan: EnginePlan, _ parameters: [Value], _ control: StatementControl, exempt: [TableID]
    ) async throws(LeibrixError) -> Engine.Started {
        try await session.startRows(of: plan, parameters, control, exempt: exempt)
    }

    package func tracked<T: Sendable>(_ body: (StatementControl) async throws(LeibrixError) -> T)
        async throws(LeibrixError) -> T
    { try await session.tracked(body) }

    /// Runs `body` with a check that throws once the statement is cancelled or has timed out.
    package func stoppable(
        waitsForLoad: Bool = false,
        _ body: (_ check: @escaping @Sendable () throws(LeibrixError) -> Void) async throws(LeibrixError) -> Void
    ) async throws(LeibrixError) {
        try await session.tracked(waitsForLoad: waitsForLoad) { (control) async throws(LeibrixError) in
            try await body(control.check)
        }
    }

    /// Runs a statement that nothing cancels half-way, with its record.
    package func administering(
        _ parsed: ParsedQuery, tag: String, _ body: () async throws(LeibrixError) -> [LeibrixError]
    ) async throws(LeibrixError) -> SQLExecution {
        let record = session.begin(parsed)
        record.update { $0.route = "control" }
        let finish = session.ending(record)
        let drafted: Int = work.datasetChangeCount
        do throws(LeibrixError) {
            let notices = try await body()
            if work.datasetChangeCount > drafted, server.tables != nil { noteDefinitions() }
            finish(SQLExecution.End(rows: 0, bytes: 0, error: nil, isPartial: false))
            return SQLExecution(tag: .fixed(tag), notices: notices)
        } catch {
            finish(SQLExecution.End(rows: 0, bytes: 0, error: error, isPartial: true))
            throw error
        }
    }

    // MARK: Statements and functions of its own

    package func plan(_ parsed: ParsedQuery, _ text: StatementText) async throws(LeibrixError) -> PreparedStatement {
        try await session.plan(parsed, text, [])
    }
    package func run(_ plan: StatementPlan, _ parameters: [Value]) async throws(LeibrixError) -> SQLExecution {
        try await session.run(plan, parameters)
    }

    package func dryRun(_ plan: EnginePlan, _ parameters: [Value], isPoint: Bool, tracesRewrites: Bool = false)
        async throws(LeibrixError)
        -> RoutedQuery
    {
        try await session.dryRun(plan, parameters, isPoint: isPoint, tracesRewrites: tracesRewrites)
    }

    package func query(_ plan: EnginePlan, _ parameters: [Value], tag: SQLExecution.Tag, isInner: Bool)
        async throws(LeibrixError) -> SQLExecution
    {
        try await session.query(plan, parameters, tag: tag, isInner: isInner)
    }

    /// Runs a text as if the client had sent it.
    package func answer(to sql: String) async throws(LeibrixError) -> ProcedureAnswer {
        try await session.answer(to: sql)
    }

    /// The same for several, with a schema at the head of search_path meanwhile.
    package func run(_ statements: [String], inSchema schema: String) async throws(LeibrixError) {
        let layers = settings.layers
        defer { session.settings.restore(["search_path"], of: layers) }
        try session.settings.set(
            "search_path", [schema] + SessionSettings.listElements(settings.value("search_path") ?? ""), .local)
        try await run(statements)
    }

    package func takeFunctionNotices() -> [LeibrixError] { session.takeFunctionNotices() }
}
