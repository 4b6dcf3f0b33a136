internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import SQLSyntax
package import SessionCore
internal import TableEngine

/// INSERT, UPDATE, DELETE and MERGE whose rows the engine computes.
package struct ChangeHandler: StatementWork {
    let context: StatementContext

    package init(context: StatementContext) { self.context = context }

    /// Runs INSERT, UPDATE, DELETE or MERGE.
    func change(_ planned: ChangePlan, _ parameters: [Value]) async throws(LeibrixError) -> SQLExecution {
        try context.refuseReadOnly(planned.statement.command)
        let plan = try await current(planned)
        if plan.table.isSource { return try await SourceInsertHandler(context).insertRows(plan, parameters) }
        try context.privileges.requirePrivileges(plan)
        let result = try await context.recorded(plan.parsed, route: "local") { (control) async throws(LeibrixError) -> ChangeResult in
            try await context.atomically(control) { (tables) async throws(LeibrixError) in
                // It may have waited for somebody who has altered the table.
                let made: Attempt<ChangeResult> = try await attempt(
                    try await current(plan), parameters, tables, control)
                return try context.limitResult(of: made) { $0.returned.reduce(0) { $0 + $1.rowCount } }
            }
        }
        return SQLExecution(columns: plan.returned ?? [], batches: result.returned, tag: Self.tag(plan.statement, result.rows), notices: context.takeFunctionNotices())
    }

    /// The plan, made again if definitions or the user's policies have changed since.
    private func current(_ plan: ChangePlan) async throws(LeibrixError) -> ChangePlan {
        let hasSamePolicies = plan.policies?.rules.signature == context.rowRules(on: plan.table.id)?.signature
        guard plan.version != context.planVersion || !hasSamePolicies else { return plan }
        let made = try await makeChangePlan(plan.parsed, plan.text, plan.clientTypes, plan.statement, viewChecks: plan.table.checks.filter(\.isOfView))
        guard made.returned == plan.returned, made.parameterTypes == plan.parameterTypes else {
            throw .columnsChanged(of: "A table")
        }
        return made
    }

    static func tag(_ statement: ChangeStatement, _ rows: Int) -> SQLExecution.Tag {
        if case .insert = statement { return .fixed("INSERT 0 \(rows)") }
        return .fixed("\(statement.command) \(rows)")
    }

    /// All queries first, at one snapshot; then their rows are applied, and foreign keys looked at.
    func attempt(
        _ plan: ChangePlan, _ parameters: [Value], _ tables: TableTransaction, _ control: StatementControl, settles: Bool = true
    ) async throws(LeibrixError) -> Attempt<ChangeResult> {
        if !plan.table.triggers.isEmpty { try await TriggerFiring(context).fireStatement("BEFORE", plan.cause, control) }
        if plan.table.isInstead(plan.statement.command) {
            var result = try await TriggerFiring(context).fireInstead(
                plan.steps[0], try await context.rows(of: plan.steps[0].plan, parameters, control, exempt: [plan.table.id]), plan, control)
            if let returning = plan.returningPlan { result.returned = try await returned(result, returning, plan, parameters, control) }
            try await TriggerFiring(context).fireStatement("AFTER", plan.cause, control)
            return .done(result)
        }
        if plan.insertsInPortions {
            return try await insertInPortions(plan, parameters, tables, control, settles: settles)
        }
        var found: [[Batch]] = []
        var values = parameters
        if let drawn = plan.drawn { values = drawn.appended(try await context.rows(of: drawn.plan, parameters, control), to: parameters) }
        let dependence = plan.steps.first?.constants == nil ? plan.dependence : nil
        for step in plan.steps where dependence == nil {
            if let constants = step.constants {
                found.append(try constants.batches(tables))
            } else {
                found.append(try await context.rows(of: step.plan, values, control, exempt: [plan.table.id]))
            }
        }
        let run = ChangeRun(
            table: plan.table, tables: tables, isReferenced: !tables.catalog.foreignKeys(referencing: plan.table.id).isEmpty, hasTriggers: plan.table.watchesRows)
        var result = ChangeResult()
        var skipped: [PlacedRow] = []
        let (firing, command) = (TriggerFiring(context), tables.command)
        func write(_ step: ChangeStep, _ batches: [Batch]) async throws(LeibrixError) -> WriteOutcome {
            try await plan.policies?.requireMergeable(step, batches, run, context, control)
            for portion in firing.portions(step, batches, plan.table) {
                let left = try await firing.firingBefore(step, portion, plan, parameters, tables, control)
                tables.noteCalls(since: command)
                let outcome = try await apply(left.step, left.batches, plan, run, &result, &skipped, control)
                guard outcome == .done else { return outcome }
            }
            return .done
        }
        if let dependence {
            let writer = changeText(plan.table, plan.statement.target, plan.parsed)
            let planner = ChangePlanner(context: context, parsed: plan.parsed, types: plan.clientTypes, writer: writer)
            let rows = RowByRowChange(
                planner: planner, plan: plan, dependence: dependence, parameters: values, control: control)
            let outcome = try await rows.run(tables, write)
            guard outcome == .done else { return Attempt(outcome, result) }
        }
        for (step, batches) in zip(plan.steps, found) {
            let outcome = try await write(step, batches)
            guard outcome == .done else { return Attempt(outcome, result) }
        }
        if let conflict = plan.conflict, conflict.update != nil, !skipped.isEmpty {
            let outcome = try await updateConflicting(skipped, conflict, plan, parameters, run, &result, control)
            guard outcome == .done else { return Attempt(outcome, result) }
        }
        try UnorderedCalls.refuse(in: plan, rows: Int(result.rows), context.tableCatalog)
        if let returning = plan.returningPlan { result.returned = try await returned(result, returning, plan, parameters, control) }
        if settles {
            let outcome = try await ConstraintChecks(context).settle(result.keys, plan.table, tables, control)
            guard outcome == .done else { return Attempt(outcome, result) }
        }
        if !plan.table.triggers.isEmpty { try await TriggerFiring(context).fireAfter(result.changed, plan.cause, control) }
        return .done(result)
    }

    /// A few rows where it is called, many on a thread.
    private func apply(
        _ step: ChangeStep, _ batches: [Batch], _ plan: ChangePlan, _ run: ChangeRun, _ result: inout ChangeResult,
        _ skipped: inout [PlacedRow], _ control: StatementControl
    ) async throws(LeibrixError) -> WriteOutcome {
        let conflicts = plan.conflict.map { ConflictRule.skip($0.indexes) } ?? .fail
        guard batches.reduce(0, { $0 + $1.rowCount }) > SessionLimits.rowsInPlaceMax else { return try run.apply(step, batches, conflicts, &result, &skipped) }
        let outcome: WriteOutcome
        (outcome, result, skipped) = try await context.takeTurn(control) { [result, skipped] () throws(LeibrixError) in
            var (result, skipped) = (result, skipped)
            return (try run.apply(step, batches, conflicts, &result, &skipped), result, skipped)
        }
        return outcome
    }

    // MARK: ON CONFLICT DO UPDATE

    /// Updates the rows that stood in the way of those that were not inserted.
    private func updateConflicting(
        _ rows: [PlacedRow], _ conflict: ConflictPlan, _ plan: ChangePlan, _ parameters: [Value], _ run: ChangeRun,
        _ result: inout ChangeResult, _ control: StatementControl
    ) async throws(LeibrixError) -> WriteOutcome {
        guard let step = conflict.update else { return .done }
        guard let pairs = try existing(rows, conflict, run) else { return .changed }
        // Before SET and WHERE, whose errors could show a hidden row.
        try await plan.policies?.require(pairs.map(\.row), of: plan.table, for: [.update, .select], context, control)
        let names = plan.table.columns.map(\.name)
        var next = 0
        while next < pairs.count {
            let chunk = pairs[next..<min(next + SessionLimits.valuesPerQueryMax, pairs.count)]
            next += chunk.count
            let existing = chunk.map { pair in
                Value.structure([.init("rowid", .integer(Int64(bitPattern: pair.id.rawValue)))] + zip(names, pair.row).map { .init($0, $1) })
            }
            let excluded = chunk.map { pair in Value.structure(zip(names, pair.excluded.values).map { .init($0, $1) }) }
            var values = parameters
            while values.count < conflict.existingParameter - 1 { values.append(.null) }
            values += [.list(existing), .list(excluded)]
            let found = try await context.rows(of: step.plan, values, control)
            let left = try await TriggerFiring(context).firingBefore(step, found, plan, parameters, run.tables, control)
            let old = Dictionary(uniqueKeysWithValues: chunk.map { ($0.id, PlacedRow(place: $0.excluded.place, values: $0.row)) })
            noteFinal(left.step, left.batches, old, &result)
            let outcome = try run.update(left.step, left.batches, &result)
            if outcome != .done { return outcome }
        }
        return .done
    }

    /// The rows that have the keys of those that were left out. nil if only a newer snapshot sees one.
    private func existing(
        _ rows: [PlacedRow], _ conflict: ConflictPlan, _ run: ChangeRun
    ) throws(LeibrixError) -> [(id: RowID, row: [Value], excluded: PlacedRow)]? {
        var seen: Set<RowID> = []
        var pairs: [(id: RowID, row: [Value], excluded: PlacedRow)] = []
        for excluded in rows {
            var found: RowID?
            for index in conflict.indexes ?? [] where found == nil {
                let handle = try run.tables.index(index, of: run.table.id)
                let key = handle.index.columns.map { excluded.values[$0] }
                guard let lookup = try handle.index.key(key) else { continue }
                found = run.tables.lookup(handle, lookup)
                if found == nil, run.tables.isWrittenAfterSnapshot(handle, lookup) {
                    guard run.tables.isolation == .readCommitted else { throw .cannotSerialize }
                    return nil
                }
            }
            guard let found, seen.insert(found).inserted, let row = try run.tables.values(run.table.id, found) else {
                throw LeibrixError(
                    .constraint, "ON CONFLICT DO UPDATE command cannot affect row a second time",
                    hint: "Ensure that no rows proposed for insertion within the same command have duplicate constrained values.", sqlState: "21000")
            }
            pairs.append((found, row, excluded))
        }
        return pairs
    }

    private func noteFinal(_ step: ChangeStep, _ batches: [Batch], _ old: [RowID: PlacedRow], _ result: inout ChangeResult) {
        for batch in batches {
            for row in 0..<batch.rowCount {
                guard case .integer(let number) = batch.value(row: row, column: 0), var final = old[RowID(rawValue: UInt64(bitPattern: number))] else { continue }
                for (index, place) in step.columns.enumerated() { final.values[place] = batch.value(row: row, column: step.firstValue + index) }
                result.finalRows.append(final)
            }
        }
    }

    /// RETURNING over whole rows.
    private func returned(
        _ result: ChangeResult, _ returning: ReturningPlan, _ plan: ChangePlan, _ parameters: [Value], _ control: StatementControl
    ) async throws(LeibrixError) -> [Batch] {
        var batches: [Batch] = []
        var next = 0
        let rows = result.finalRows.sorted { $0.place < $1.place }
        let names = plan.table.columns.map(\.name)
        while next < rows.count {
            let chunk = rows[next..<min(next + SessionLimits.valuesPerQueryMax, rows.count)]
            next += chunk.count
            var values = parameters
            while values.count < returning.parameter - 1 { values.append(.null) }
            let records = chunk.map { row in
                Value.structure(zip(names, row.values).map { .init($0, $1) } + (returning.hasXmax ? [.init("xmax", .integer(row.isNew ? 0 : 1))] : []))
            }
            values.append(.list(records))
            batches += try await context.rows(of: returning.plan, values, control)
        }
        return batches
    }
}
