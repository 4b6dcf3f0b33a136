// SELECT … FOR UPDATE and its kind: the query also gives the row ids of the relations it locks; those are locked before a row
// of the answer is given out. A row that somebody has changed or holds makes the whole query run again on a newer snapshot.
internal import Analyzer
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

/// A locking query, planned.
final class LockingPlan: Sendable {
    struct Target: Sendable {
        var table: TableID
        var mode: RowLockMode
        var waiting: LockingClause.Waiting

        /// The error of NOWAIT.
        func unavailable(_ tables: TableTransaction) -> LeibrixError {
            LeibrixError(
                .objectInUse, "could not obtain lock on row in relation \"\(tables.catalog.table(table)?.name ?? "")\"",
                hint: "Try again, or leave NOWAIT out.", sqlState: "55P03")
        }
    }

    let parsed: ParsedQuery
    let plan: EnginePlan
    /// One a row id at the end of a row, in order.
    let targets: [Target]
    let version: PlanVersion
    let text: StatementText
    let clientTypes: [DataType?]
    let query: LockingQuery
    /// The relations whose row ids are wanted, one for each target.
    let rowIDs: [LockedRelation]
    /// The client's, without the row ids.
    let columns: [ResultColumn]

    init(
        parsed: ParsedQuery, plan: EnginePlan, targets: [Target], version: PlanVersion, text: StatementText, clientTypes: [DataType?], query: LockingQuery,
        rowIDs: [LockedRelation], types: [TypeDefinition]
    ) {
        columns = ResultColumn.all(plan.description.columns.dropLast(targets.count), parsed.analysis?.columns, types)
        self.rowIDs = rowIDs
        self.parsed = parsed
        self.plan = plan
        self.targets = targets
        self.version = version
        self.text = text
        self.clientTypes = clientTypes
        self.query = query
    }
}

struct LockingHandler: StatementWork {
    let context: StatementContext

    func lockingPlan(
        _ parsed: ParsedQuery, _ text: StatementText, _ types: [DataType?], _ query: LockingQuery
    ) async throws(LeibrixError) -> PreparedStatement {
        let plan = try await makeLockingPlan(parsed, text, types, query)
        return PreparedStatement(
            text: text, parameterTypes: plan.plan.description.parameterTypes, outcome: .rows(plan.columns), plan: StatementPlan.locking(plan))
    }

    func makeLockingPlan(
        _ parsed: ParsedQuery, _ text: StatementText, _ types: [DataType?], _ query: LockingQuery
    ) async throws(LeibrixError) -> LockingPlan {
        let version = context.planVersion
        var targets: [LockingPlan.Target] = []
        var rowIDs: [LockedRelation] = []
        for (number, part) in query.withClauses.enumerated() {
            for (name, target) in try self.targets(of: part) {
                targets.append(target)
                rowIDs.append(LockedRelation(name, query: number))
            }
        }
        guard !targets.isEmpty else {
            throw LeibrixError(
                .notSupported, "FOR UPDATE needs a table in FROM", hint: "Name the table outside brackets.",
                position: query.clauses.first?.position)
        }
        return try await context.planner.analyzing(parsed, nil, types) { (parsed) async throws(LeibrixError) in
            let planner: QueryPlanner = context.planner.reading(.target(targets.map(\.table), [.update, .select]))
            let plan: EnginePlan
            if query.laterals.isEmpty {
                let composed: RewrittenSQL = try engineText(parsed.text, query, rowIDs.map(\.name), more: 0)
                plan = try await planner.enginePlan(parsed, types, composed: composed, tag: "SELECT")
            } else {
                plan = try await lateralPlan(parsed, types, rowIDs, planner)
            }
            return LockingPlan(
                parsed: parsed, plan: plan, targets: targets, version: version, text: text, clientTypes: types,
                query: query, rowIDs: rowIDs,
                types: context.tableCatalog.types)
        }
    }

    /// The relations that the query's own clauses lock, by their names in FROM.
    private func targets(of query: LockingQuery) throws(LeibrixError) -> [(String, LockingPlan.Target)] {
        var targets: [(String, LockingPlan.Target)] = []
        for clause in query.clauses {
            for name in clause.relations where !query.relations.contains(where: { $0.reference.name == name.name }) {
                throw LeibrixError(
                    .undefinedRelation, "relation \"\(name.name)\" in FOR UPDATE clause not found in FROM clause", hint: "Name an alias of FROM.",
                    position: name.position)
            }
            for relation in query.relations where clause.relations.isEmpty || clause.relations.contains(where: { $0.name == relation.reference.name }) {
                let table = try context.names.table(relation.name)
                let mode: RowLockMode =
                    switch clause.strength {
                    case .keyShare: .keyShare
                    case .share: .share
                    case .noKeyUpdate: .noKeyUpdate
                    case .update: .update
                    }
                targets.append((relation.reference.name, .init(table: table.id, mode: mode, waiting: clause.waiting)))
            }
        }
        return targets
    }

    /// The query with row ids, and for so many rows more than its LIMIT says.
    private func engineText(_ text: SQLText, _ query: LockingQuery, _ rowIDs: [String], more: Int) throws(LeibrixError) -> RewrittenSQL {
        let database = context.server.configuration.database
        if let written = text.forEngine(locking: rowIDs, more: more, database: database) { return written }
        var parts: [TextPart] = [.source(query.head)] + rowIDs.enumerated().map { .text(", \(sqlIdentifier($1)).rowid AS lbx_rowid\($0)") }
        for range in [query.tail] + (query.rest.map { [$0] } ?? []) {
            parts.append(.text(" "))
            guard more > 0, let limit = query.limit, range.contains(limit.clause.lowerBound) else {
                parts.append(.source(range))
                continue
            }
            parts += [.source(range.lowerBound..<limit.clause.lowerBound), .text(" LIMIT (")]
            parts += [limit.count.map { .source($0) } ?? .text("1"), .text(") + \(more) ")]
            if limit.clause.upperBound < range.upperBound { parts.append(.source(limit.clause.upperBound..<range.upperBound)) }
        }
        return try text.composed(parts, database: database)
    }

    /// The query's rows, locked. Those that SKIP LOCKED passes over do not count for LIMIT, so that more are looked for until it is reached.
    func lockedRows(
        of plan: LockingPlan, _ parameters: [Value], _ tables: TableTransaction, _ control: StatementControl
    ) async throws(LeibrixError) -> Attempt<[Batch]> {
        guard plan.query.laterals.isEmpty else { return try await lateralRows(of: plan, parameters, tables, control) }
        func count(_ batches: [Batch]) -> Int { batches.reduce(0) { $0 + $1.rowCount } }
        var batches = try await context.rows(of: plan.plan, parameters, control)
        let wanted = count(batches)
        let skips = plan.query.limit != nil && plan.targets.contains { $0.waiting == .skipLocked }
        var more = 32
        while true {
            let attempt = try lock(batches, plan, tables, rowsMax: wanted)
            guard skips, case .done(let answer) = attempt, count(answer) < wanted else { return attempt }
            let before = count(batches)
            let composed: RewrittenSQL = try engineText(
                plan.parsed.text, plan.query, plan.rowIDs.map(\.name), more: more)
            batches = try await context.rows(
                of: try await context.planner.reading(plan.plan.scope)
                    .enginePlan(plan.parsed, plan.clientTypes, composed: composed, tag: "SELECT"), parameters, control)
            if count(batches) <= before { return attempt }
            more *= 8
        }
    }

    func lockRows(_ planned: LockingPlan, _ parameters: [Value]) async throws(LeibrixError) -> SQLExecution {
        var rows: [RowID] = []
        return try await lockRows(planned, parameters, noting: &rows)
    }

    /// `rows` are the ids of the first relation's.
    func lockRows(_ planned: LockingPlan, _ parameters: [Value], isCursor: Bool = false, noting rows: inout [RowID])
        async throws(LeibrixError) -> SQLExecution
    {
        try context.refuseReadOnly("SELECT FOR UPDATE")
        let plan =
            planned.version == context.planVersion
            ? planned : try await makeLockingPlan(planned.parsed, planned.text, planned.clientTypes, planned.query)
        try context.privileges.requirePrivileges(plan)
        let batches = try await context.recorded(plan.parsed, route: "local") { (control) async throws(LeibrixError) -> [Batch] in
            try await context.atomically(control) { (tables) async throws(LeibrixError) in
                let made: Attempt<[Batch]> = try await lockedRows(of: plan, parameters, tables, control)
                return try context.limitResult(of: made, isCursor: isCursor) { $0.reduce(0) { $0 + $1.rowCount } }
            }
        }
        let width = plan.columns.count
        for batch in batches where plan.query.laterals.isEmpty {
            for row in 0..<batch.rowCount {
                if case .integer(let number) = batch.value(row: row, column: width) { rows.append(RowID(rawValue: UInt64(bitPattern: number))) }
            }
        }
        return SQLExecution(columns: plan.columns, batches: batches.map { $0.slice(columns: 0..<width) }, tag: .rows("SELECT"))
    }

    /// The rows with their ids behind them. Locks every row, and leaves out those that SKIP LOCKED passes over.
    private func lock(
        _ batches: [Batch], _ plan: LockingPlan, _ tables: TableTransaction, rowsMax: Int
    ) throws(LeibrixError) -> Attempt<[Batch]> {
        var answer: [Batch] = []
        var left = rowsMax
        let width = plan.columns.count
        for batch in batches where batch.rowCount > 0 {
            var kept: [Int] = []
            for row in 0..<batch.rowCount where left > 0 {
                var isKept = true
                for (index, target) in plan.targets.enumerated() where isKept {
                    guard case .integer(let number) = batch.value(row: row, column: width + index) else { continue }
                    let outcome = try tables.lock(target.table, RowID(rawValue: UInt64(bitPattern: number)), target.mode)
                    switch (outcome, target.waiting) {
                    case (.done, _): break
                    case (.blocked, .skipLocked): isKept = false
                    case (.blocked, .noWait): throw target.unavailable(tables)
                    case (.blocked(let other), .wait): return .blocked(by: other)
                    case (.changed, _): return .changed
                    }
                }
                guard isKept else { continue }
                kept.append(row)
                left -= 1
            }
            answer.append(kept.count == batch.rowCount ? batch : batch.picked(kept))
        }
        return .done(answer)
    }
}
