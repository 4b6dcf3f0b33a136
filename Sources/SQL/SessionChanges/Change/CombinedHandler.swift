// WITH x AS (INSERT … RETURNING …) SELECT …: several changes and a query as one statement, at one snapshot. Each change is planned as a
// statement of its own; what it returns reaches those behind it as a parameter, a list of structures.
internal import Analyzer
internal import Base
internal import Catalog
internal import Collations
internal import Columnar
internal import DuckDBKit
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

final class CombinedPlan: Sendable {
    enum Work: Sendable {
        case change(ChangePlan)
        case locking(LockingPlan)

        var parameterTypes: [DataType] {
            switch self {
            case .change(let plan): plan.parameterTypes
            case .locking(let plan): plan.plan.description.parameterTypes
            }
        }
    }

    struct Part: Sendable {
        var work: Work
        /// What it returns, for the parts behind it; nil without RETURNING.
        var fields: [DataType.Field]?
    }

    enum Main: Sendable {
        case query(EnginePlan)
        case change(ChangePlan)
    }

    let parsed: ParsedQuery
    let text: StatementText
    let clientTypes: [DataType?]
    let statement: CombinedStatement
    let version: PlanVersion
    let parts: [Part]
    let main: Main
    /// The client's parameters; those of the server are numbered behind them.
    let parameterTypes: [DataType]
    /// nil where the main statement gives no rows.
    let columns: [ResultColumn]?

    init(
        parsed: ParsedQuery, text: StatementText, clientTypes: [DataType?], statement: CombinedStatement, version: PlanVersion, parts: [Part], main: Main,
        parameterTypes: [DataType], analyzed: [AnalyzedColumn]?
    ) {
        self.parsed = parsed
        self.text = text
        self.clientTypes = clientTypes
        self.statement = statement
        self.version = version
        self.parts = parts
        self.main = main
        self.parameterTypes = parameterTypes
        let own =
            switch main {
            case .query(let plan): plan.columns as [ResultColumn]?
            case .change(let plan): plan.returned
            }
        // The main statement has seen the changes' rows, and not their tables.
        columns = own.map { own in
            analyzed?.count == own.count
                ? zip(own, analyzed ?? []).map { $0.name == $1.name ? $0.withOrigin($1) : $0 } : own
        }
    }
}

struct CombinedHandler: StatementWork {
    let context: StatementContext

    func combinedPlan(
        _ parsed: ParsedQuery, _ text: StatementText, _ types: [DataType?], _ combined: CombinedStatement
    ) async throws(LeibrixError) -> PreparedStatement {
        let plan = try await makeCombinedPlan(parsed, text, types, combined)
        return PreparedStatement(
            text: text, parameterTypes: plan.parameterTypes, outcome: plan.columns.map { .rows($0) } ?? .command, plan: StatementPlan.combined(plan))
    }

    func makeCombinedPlan(
        _ parsed: ParsedQuery, _ text: StatementText, _ types: [DataType?], _ combined: CombinedStatement
    ) async throws(LeibrixError) -> CombinedPlan {
        let version = context.planVersion
        let given = max(types.count, parsed.text.tokens.compactMap(parsed.text.parameterNumber).max() ?? 0)
        var allTypes = types + [DataType?](repeating: nil, count: given - types.count)
        var items: [String] = []
        var parts: [CombinedPlan.Part] = []
        func with() -> String { items.isEmpty ? "" : "WITH \(combined.isRecursive ? "RECURSIVE " : "")\(items.joined(separator: ", ")) " }
        for item in combined.items {
            let head = sqlIdentifier(item.name.name) + (item.columns.map { parsed.text.string($0) } ?? "")
            guard item.isChange || item.isLocking else {
                items.append("\(head) AS (\(parsed.text.string(item.body)))")
                continue
            }
            let (work, returned) = try await unplaced { () async throws(LeibrixError) in
                try await self.work(with() + parsed.text.string(item.body), allTypes)
            }
            let fields = try returned.map { (columns) throws(LeibrixError) in try Self.fields(columns, item) }
            parts.append(CombinedPlan.Part(work: work, fields: fields))
            guard let fields else { continue }
            let collations = Array(try await collations(of: work, count: fields.count, allTypes))
            let type = DataType.list(.structure(fields))
            allTypes.append(type)
            var rows: String = "SELECT unnest(CAST($\(allTypes.count) AS \(type)), max_depth := 2)"
            if collations.contains(where: { $0 != nil }) {
                rows = CollationName.selection(zip(fields, collations).map { ($0.name, $1) }, from: "(\(rows)) AS r")
            }
            items.append("\(head) AS (\(rows))")
        }
        let last = with() + parsed.text.string(combined.main)
        let final = allTypes
        let main = try await unplaced { () async throws(LeibrixError) -> CombinedPlan.Main in
            let inner = try context.server.parsed.parse(last)
            switch inner.statement {
            case .query: return .query(try await context.planner.enginePlan(inner, final, tag: "SELECT"))
            case .change(let change): return .change(try await ChangeHandler(context).makeChangePlan(inner, StatementText(sql: last), final, change))
            default: throw LeibrixError(.notSupported, "WITH with changes is for queries and changes", hint: "Run the changes as statements of their own.")
            }
        }
        return CombinedPlan(
            parsed: parsed, text: text, clientTypes: types, statement: combined, version: version, parts: parts, main: main,
            parameterTypes: Self.parameterTypes(given, types, parts, main), analyzed: context.planner.analysis(parsed, nil, types)?.columns)
    }

    private func work(_ sql: String, _ types: [DataType?]) async throws(LeibrixError) -> (CombinedPlan.Work, returned: [ResultColumn]?) {
        let inner = try context.server.parsed.parse(sql)
        switch inner.statement {
        case .change(let change):
            let plan = try await ChangeHandler(context).makeChangePlan(inner, StatementText(sql: inner.sql), types, change)
            return (.change(plan), plan.returned)
        case .locking(let query):
            let plan = try await LockingHandler(context).makeLockingPlan(inner, StatementText(sql: inner.sql), types, query)
            return (.locking(plan), plan.columns)
        default: throw LeibrixError(.syntax, "a query of WITH is no statement")
        }
    }

    /// Of the columns that it returns.
    private func collations(of work: CombinedPlan.Work, count: Int, _ types: [DataType?]) async throws(LeibrixError)
        -> ArraySlice<String?>
    {
        switch work {
        case .locking(let plan): return try await context.planner.collations(of: plan.plan, types).prefix(count)
        case .change(let plan):
            guard let query = plan.returningQuery else { return [] }
            return try await context.planner.collations(of: query, types).suffix(count)
        }
    }

    /// Positions in the texts that are put together here mean nothing to the client.
    private func unplaced<T>(_ body: () async throws(LeibrixError) -> T) async throws(LeibrixError) -> T {
        do throws(LeibrixError) {
            return try await body()
        } catch {
            var error = error
            error.position = nil
            throw error
        }
    }

    private static func fields(_ columns: [ResultColumn], _ item: CombinedStatement.Item) throws(LeibrixError) -> [DataType.Field] {
        var names: Set<String> = []
        for column in columns where !names.insert(column.name.lowercased()).inserted {
            throw LeibrixError(
                .duplicateObject, "column \"\(column.name)\" of \"\(item.name.name)\" is returned more than once", hint: "Give each a name: RETURNING a AS x.",
                position: item.name.position, sqlState: "42701")
        }
        return columns.map { DataType.Field($0.name, $0.type) }
    }

    private static func parameterTypes(
        _ count: Int, _ types: [DataType?], _ parts: [CombinedPlan.Part], _ main: CombinedPlan.Main
    ) -> [DataType] {
        var lists = parts.map(\.work.parameterTypes)
        switch main {
        case .query(let plan): lists.append(plan.description.parameterTypes)
        case .change(let plan): lists.append(plan.parameterTypes)
        }
        return (0..<count).map { place in
            if place < types.count, let type = types[place] { return type }
            // Where a part does not name a parameter it says text.
            let said = lists.compactMap { place < $0.count ? $0[place] : nil }
            return said.first { $0 != .varchar } ?? .varchar
        }
    }

    // MARK: Running

    func runCombined(_ planned: CombinedPlan, _ parameters: [Value]) async throws(LeibrixError) -> SQLExecution {
        try context.refuseReadOnly("INSERT, UPDATE or DELETE")
        let plan = try await current(planned)
        for part in plan.parts {
            switch part.work {
            case .change(let change): try context.privileges.requirePrivileges(change)
            case .locking(let locking): try context.privileges.requirePrivileges(locking)
            }
        }
        switch plan.main {
        case .query(let query): try context.privileges.requireReadable(query)
        case .change(let change): try context.privileges.requirePrivileges(change)
        }
        let answer = try await context.recorded(plan.parsed, route: "local") {
            (control) async throws(LeibrixError) -> ChangeResult in
            try await context.atomically(control) { (tables) async throws(LeibrixError) in
                let made: Attempt<ChangeResult> = try await attempt(
                    try await current(plan), parameters, tables, control)
                return try context.limitResult(of: made) { $0.returned.reduce(0) { $0 + $1.rowCount } }
            }
        }
        let tag: SQLExecution.Tag =
            switch plan.main {
            case .query: .rows("SELECT")
            case .change(let change): ChangeHandler.tag(change.statement, answer.rows)
            }
        return SQLExecution(columns: plan.columns ?? [], batches: answer.returned, tag: tag)
    }

    /// The plan, made again if definitions have changed since.
    private func current(_ plan: CombinedPlan) async throws(LeibrixError) -> CombinedPlan {
        guard plan.version != context.planVersion else { return plan }
        let made = try await makeCombinedPlan(plan.parsed, plan.text, plan.clientTypes, plan.statement)
        guard made.columns == plan.columns, made.parameterTypes == plan.parameterTypes else {
            throw .columnsChanged(of: "A table")
        }
        return made
    }

    /// Everything reads the snapshot of the statement's start; foreign keys are looked at when all is written.
    private func attempt(
        _ plan: CombinedPlan, _ parameters: [Value], _ tables: TableTransaction, _ control: StatementControl
    ) async throws(LeibrixError) -> Attempt<ChangeResult> {
        var values = parameters
        var work: [(keys: ForeignKeyWork, table: TableDefinition)] = []
        // Functions and triggers of one part move the transaction on, and the next part must not see that.
        let view = TableTransaction.KeptView(tables)
        for part in plan.parts {
            let outcome = try await view.scanning { () async throws(LeibrixError) in
                try await attempt(part.work, values, tables, control)
            }
            switch outcome {
            case .blocked(let other): return .blocked(by: other)
            case .changed: return .changed
            case .done(let (returned, keys)):
                if let keys { work.append(keys) }
                if let fields = part.fields { values.append(.list(returned.structures(fields))) }
            }
        }
        var answer = ChangeResult()
        switch plan.main {
        case .query(let query):
            answer.returned = try await view.scanning { () async throws(LeibrixError) in
                try await context.rows(of: query, values, control)
            }
        case .change(let change):
            let outcome = try await view.scanning { () async throws(LeibrixError) in
                try await ChangeHandler(context).attempt(change, values, tables, control, settles: false)
            }
            switch outcome {
            case .blocked(let other): return .blocked(by: other)
            case .changed: return .changed
            case .done(let result):
                answer = result
                work.append((result.keys, change.table))
            }
        }
        for (keys, table) in work {
            let outcome = try await ConstraintChecks(context).settle(keys, table, tables, control)
            if outcome != .done { return Attempt(outcome, answer) }
        }
        return .done(answer)
    }

    /// What a part returns, and the foreign keys to look at later.
    private func attempt(
        _ work: CombinedPlan.Work, _ values: [Value], _ tables: TableTransaction, _ control: StatementControl
    ) async throws(LeibrixError) -> Attempt<([Batch], (keys: ForeignKeyWork, table: TableDefinition)?)> {
        switch work {
        case .locking(let plan):
            switch try await LockingHandler(context).lockedRows(of: plan, values, tables, control) {
            case .blocked(let other): return .blocked(by: other)
            case .changed: return .changed
            case .done(let batches): return .done((batches.map { $0.slice(columns: 0..<plan.columns.count) }, nil))
            }
        case .change(let plan):
            switch try await ChangeHandler(context).attempt(plan, values, tables, control, settles: false) {
            case .blocked(let other): return .blocked(by: other)
            case .changed: return .changed
            case .done(let result): return .done((result.returned, (result.keys, plan.table)))
            }
        }
    }
}

extension [Batch] {
    func structures(_ fields: [DataType.Field]) -> [Value] {
        flatMap { batch in
            (0..<batch.rowCount).map { row in .structure(fields.enumerated().map { .init($1.name, batch.value(row: row, column: $0)) }) }
        }
    }
}
