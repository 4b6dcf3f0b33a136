// A change whose rows depend on its earlier rows (`RowDependence`): each is written before the next is computed.
//
// Each row of VALUES gets a query of its own. Any other query is split below its calls, by
// DuckDBPostgres/passes/row_inputs.cpp: the lower half runs once and gives each row's input, the upper per row.
// Either way the statement itself reads one snapshot, and only its functions see what it has written.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

struct RowByRowChange {
    let planner: ChangePlanner
    let plan: ChangePlan
    let dependence: RowDependence
    let parameters: [Value]
    let control: StatementControl

    private var context: StatementContext { planner.context }

    /// Calls `write` with one row after the other, until it is not `done`.
    func run(
        _ tables: TableTransaction, _ write: (ChangeStep, [Batch]) async throws(LeibrixError) -> WriteOutcome
    ) async throws(LeibrixError) -> WriteOutcome {
        let (snapshot, outerInput) = (tables.keepStatementSnapshot(), context.work.rowInput)
        defer {
            snapshot.end()
            context.work.rowInput = outerInput
        }
        if case .insert(var insert) = plan.statement, case .values(let values, let range) = insert.source {
            for row in values {
                insert.source = .values([row], range)
                let step = try await planner.insert(
                    insert, returning: plan.returningPlan == nil ? insert.returning : nil)
                let outcome = try await write(step, try await rows(try await query(step), snapshot))
                if outcome != .done { return outcome }
            }
            return .done
        }
        for step in plan.steps {
            let lower = try await query(step, "SELECT lbx_row_inputs(lbx_session()) FROM (", "\n)")
            let upper = try await query(step, "SELECT * FROM (", "\n) WHERE lbx_row_input(lbx_session()) IS NULL")
            var seen: Set<Value> = []
            for inputs in try await rows(lower, snapshot) {
                for row in 0..<inputs.rowCount {
                    context.work.rowInput = inputs.value(row: row, column: 0)
                    // A join may give a row twice: the first counts, and MERGE refuses the second.
                    let computed = try await rows(upper, snapshot).filter {
                        !step.hasRowID || step.isOnce || seen.insert($0.value(row: 0, column: 0)).inserted
                    }
                    let outcome = try await write(step, computed)
                    if outcome != .done { return outcome }
                }
            }
        }
        return .done
    }

    private func query(
        _ step: ChangeStep, _ prefix: String = "", _ suffix: String = ""
    ) async throws(LeibrixError) -> EnginePlan {
        let text = dependence.callingSession(step.plan.rewritten, of: plan.parsed.text)
        return try await context.planner.reading(step.plan.scope).enginePlan(
            plan.parsed, plan.clientTypes, composed: text, prefix: prefix, suffix: suffix, tag: step.plan.tag)
    }

    private func rows(_ query: EnginePlan, _ snapshot: TableTransaction.StatementSnapshot) async throws(LeibrixError)
        -> [Batch]
    {
        snapshot.isScanned = true
        defer { snapshot.isScanned = false }
        return try await context.rows(of: query, parameters, control, exempt: [plan.table.id]).filter {
            $0.rowCount > 0
        }
    }

    /// Registers the markers of the two halves. Inputs are bytes that the engine trusts, so they come back from
    /// the session and never as a parameter, which a client could forge.
    static func install(
        into connection: Connection, _ find: @escaping @Sendable (Int32) -> SQLSession?
    ) throws(LeibrixError) {
        let misplaced = LeibrixError(.notSupported, "this function is internal to changes", hint: "Leave the call out.")
        try connection.register(
            ScalarFunction(
                "lbx_row_inputs", [.integer], returns: .list(.blob), isVolatile: true, dependsOn: [.server, .effects]
            ) {
                (_) throws(LeibrixError) in throw misplaced
            })
        try connection.register(
            ScalarFunction(
                "lbx_row_input", [.integer], returns: .list(.blob), isVolatile: true, dependsOn: [.server, .effects]
            ) {
                (values) throws(LeibrixError) in
                guard case .integer(let number) = values[0], let session = find(Int32(truncatingIfNeeded: number)),
                    !session.work.rowInput.isNull
                else { throw misplaced }
                return session.work.rowInput
            })
    }
}
