internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

extension ChangePlan {
    /// An INSERT that runs no other query between its rows, and needs none of them afterwards.
    var insertsInPortions: Bool {
        guard case .insert = statement, let step = steps.first else { return false }
        return step.constants == nil && dependence == nil && table.triggers.isEmpty && conflict?.update == nil
            && returned == nil
    }
}

extension ChangeHandler {
    /// As `attempt`, storing rows while the query runs.
    func insertInPortions(
        _ plan: ChangePlan, _ parameters: [Value], _ tables: TableTransaction, _ control: StatementControl,
        settles: Bool
    ) async throws(LeibrixError) -> Attempt<ChangeResult> {
        let step = plan.steps[0]
        let run = ChangeRun(table: plan.table, tables: tables, isReferenced: false, keepsRows: false)
        let conflicts = plan.conflict.map { ConflictRule.skip($0.indexes) } ?? .fail
        let stored = try await RowPortions.read(step.plan, parameters, context, control, exempt: [plan.table.id]) {
            (portions) async throws(LeibrixError) -> Attempt<ChangeResult> in
            var whole = ChangeResult()
            while let batches = try await portions.next() {
                let part = try await context.placed(rows: batches.reduce(0) { $0 + $1.rowCount }, control) {
                    () throws(LeibrixError) -> Attempt<ChangeResult> in
                    var (result, skipped) = (ChangeResult(), [PlacedRow]())
                    let outcome = try run.insert(step, batches, conflicts, &result, skipped: &skipped)
                    return Attempt(outcome, result)
                }
                guard case .done(let result) = part else { return part }
                try whole.add(result)
            }
            return .done(whole)
        }
        guard settles, case .done(let result) = stored else { return stored }
        return Attempt(try await ConstraintChecks(context).settle(result.keys, plan.table, tables, control), result)
    }
}

extension ChangeResult {
    fileprivate mutating func add(_ part: ChangeResult) throws(LeibrixError) {
        rows += part.rows
        for (key, values) in part.keys.written { keys.written[key, default: []].formUnion(values) }
        guard keys.written.values.reduce(0, { $0 + $1.count }) > SessionLimits.lateKeysMax else { return }
        throw LeibrixError(
            .limitExceeded,
            "a statement writes more than \(SessionLimits.lateKeysMax) values of foreign or deferrable keys",
            hint: "Load the table first, then add the constraint.")
    }
}
