// FOR UPDATE in a LATERAL query, as job queues poll with it. The rows that reach the result are locked. Each outer row
// has its own LIMIT, so SKIP LOCKED cannot drop rows afterwards: the query runs again without those that others hold.
internal import Analyzer
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

extension LockingQuery {
    /// The queries that have a locking clause, in the order in which they end.
    var withClauses: [LockingQuery] { laterals.flatMap(\.withClauses) + (clauses.isEmpty ? [] : [self]) }
}

extension LockingHandler {
    func lateralPlan(
        _ parsed: ParsedQuery, _ types: [DataType?], _ relations: [LockedRelation], _ planner: QueryPlanner,
        isTotal: Bool = false
    ) async throws(LeibrixError) -> EnginePlan {
        let database: String = context.server.configuration.database
        guard let text = parsed.text.forEngine(lockingLaterals: relations, isTotal: isTotal, database: database) else {
            throw LeibrixError(
                .notSupported, "FOR UPDATE in a LATERAL query is not supported in this place",
                hint: "Lock the rows in a WITH item that only joins, and apply DISTINCT, UNION or USING to that.")
        }
        do throws(LeibrixError) {
            return try await planner.enginePlan(parsed, types, composed: text, tag: "SELECT")
        } catch {
            // Only the engine knows which functions are aggregates. It has found the row ids outside of one.
            guard error.sqlState == "42803", !isTotal else { throw error }
            return try await lateralPlan(parsed, types, relations, planner, isTotal: true)
        }
    }

    /// As `lockedRows`. Each further run leaves out more rows than the one before.
    func lateralRows(
        of plan: LockingPlan, _ parameters: [Value], _ tables: TableTransaction, _ control: StatementControl
    ) async throws(LeibrixError) -> Attempt<[Batch]> {
        var (query, relations): (EnginePlan, [LockedRelation]) = (plan.plan, plan.rowIDs)
        while true {
            let batches: [Batch] = try await context.rows(of: query, parameters, control)
            guard let (place, row, outcome) = try firstUnlockable(batches, plan, tables) else { return .done(batches) }
            let target: LockingPlan.Target = plan.targets[place]
            guard case .blocked = outcome, target.waiting != .wait else { return Attempt(outcome, []) }
            guard target.waiting == .skipLocked else { throw target.unavailable(tables) }
            guard let held = try tables.rowsHeldByOthers(target.table, against: target.mode) else {
                return Attempt(outcome, [])
            }
            relations[place].skipped.formUnion((held + [row]).map(\.rawValue))
            query = try await lateralPlan(
                plan.parsed, plan.clientTypes, relations, context.planner.reading(query.scope))
        }
    }

    /// Locks the rows in order, up to one that is held or was changed.
    private func firstUnlockable(_ batches: [Batch], _ plan: LockingPlan, _ tables: TableTransaction)
        throws(LeibrixError) -> (target: Int, RowID, WriteOutcome)?
    {
        for batch in batches {
            for row in 0..<batch.rowCount {
                for (place, target) in plan.targets.enumerated() {
                    for id in Self.rowIDs(batch.value(row: row, column: plan.columns.count + place)) {
                        let outcome: WriteOutcome = try tables.lock(target.table, id, target.mode)
                        if outcome != .done { return (place, id, outcome) }
                    }
                }
            }
        }
        return nil
    }

    private static func rowIDs(_ value: Value) -> [RowID] {
        switch value {
        case .integer(let number): [RowID(rawValue: UInt64(bitPattern: number))]
        case .list(let items): items.flatMap(rowIDs)
        default: []
        }
    }
}
