// Triggers: functions that a change runs, once a statement or once a row. One that stands BEFORE the rows may change or leave out a row; what is
// computed of a row (generated columns, checks, RETURNING) is computed anew from what it gave back.
package import Base
package import Catalog
package import Columnar
internal import DuckDBKit
internal import SQLSyntax
package import SessionCore
internal import SessionProcedures
internal import TableEngine

/// A query over whole rows, given as a parameter, that computes again what follows from them.
struct RefitPlan: Sendable {
    var step: ChangeStep
    var parameter: Int
    /// Relations of FROM, whose rows come behind each of the table's for RETURNING.
    var others: [String] = []
}

/// A row before and after a change; nil where it was not there, or is no more.
package struct ChangedRow: Sendable {
    package var old: [Value]?
    package var new: [Value]?

    package init(old: [Value]? = nil, new: [Value]? = nil) {
        (self.old, self.new) = (old, new)
    }

    var event: String { old == nil ? "INSERT" : new == nil ? "DELETE" : "UPDATE" }
}

/// What a statement, or the action of a foreign key, does to a table.
struct TriggerCause: Sendable {
    var table: TableDefinition
    var events: Set<String>
    /// The columns that an UPDATE names, by attribute number; nil where they are not known.
    var assigned: [Int16]?

    /// UPDATE OF: whether one of its columns is assigned.
    func concerns(_ trigger: TriggerDefinition, _ event: String) -> Bool {
        event != "UPDATE" || trigger.columns.isEmpty || assigned?.contains(where: trigger.columns.contains) ?? true
    }
}

extension ChangePlan {
    var cause: TriggerCause {
        var cause = TriggerCause(table: table, events: Set(steps.map(\.kind.event) + (conflict?.update == nil ? [] : ["UPDATE"])))
        var assignments: [Assignment] = []
        switch statement {
        case .update(let update): assignments = update.assignments
        case .insert(let insert): if case .update(let own, _)? = insert.conflict?.action { assignments = own }
        case .merge(let merge): for case .update(let own) in merge.clauses.map(\.action) { assignments += own }
        case .delete: break
        }
        let named = assignments.flatMap(\.columns).compactMap { table.position(ofColumn: $0.name) }.map { table.columns[$0] }
        let generated = table.columns.filter { column in named.contains { StoredExpression.mentions(column.generatedSQL, $0.name) } }
        cause.assigned = (named + generated).map(\.attributeNumber)
        return cause
    }
}

extension ChangeStep.Kind {
    var event: String {
        switch self {
        case .insert: "INSERT"
        case .update: "UPDATE"
        case .delete: "DELETE"
        }
    }
}

extension TableDefinition {
    func triggers(_ timing: String, _ event: String, isOfRows: Bool) -> [TriggerDefinition] {
        triggers.filter { $0.isEnabled && $0.timing == timing && $0.isOfRows == isOfRows && $0.events.contains(event) }
    }

    /// Of a view seen as a table: triggers do what this command asks for.
    func isInstead(_ command: String) -> Bool { !triggers("INSTEAD OF", command, isOfRows: true).isEmpty }

    /// Whether triggers want to know the rows that a change has written.
    var watchesRows: Bool { triggers.contains { $0.isEnabled && $0.timing == "AFTER" && ($0.isOfRows || !$0.transitions.isEmpty) } }
}

extension TriggerDefinition {
    /// WHEN, as a query over one row.
    package func conditionQuery(_ row: ChangedRow, _ table: TableDefinition) throws(LeibrixError) -> String? {
        guard let condition else { return nil }
        return "SELECT CAST((\(try filled(condition, row, table))) AS BOOLEAN)"
    }

    /// With the row's values in the place of OLD and NEW.
    fileprivate func filled(_ sql: String, _ row: ChangedRow, _ table: TableDefinition) throws(LeibrixError) -> String {
        var known = ProcedureVariables()
        known.open()
        if isOfRows {
            known.declare("old", .row(of: table.columns, row.old))
            known.declare("new", .row(of: table.columns, row.new))
        }
        let text = try SQLText(sql)
        return try ProcedureText(text, 0..<text.bytes.count, known).filled()
    }
}

extension ChangePlanner {
    /// For rows that triggers may have changed; nil where none can.
    func refit(_ kind: ChangeStep.Kind, returning: Returning?, after first: ChangeStep? = nil) async throws(LeibrixError) -> RefitPlan? {
        let writer = checking(kind)
        guard !writer.table.triggers("BEFORE", kind.event, isOfRows: true).isEmpty, kind != .delete else { return nil }
        let table = writer.table
        let hasRowID = kind == .update
        let number = highestParameter + 1
        let others = zip(writer.others, first?.plan.description.columns.suffix(writer.others.count) ?? []).map { DataType.Field($0, $1.type) }
        let fields = (hasRowID ? [DataType.Field(ChangeText.rowID, .bigInt)] : []) + table.fields + others
        let names = fields.map { writer.quoted($0.name) }.joined(separator: ", ")
        let rows: [TextPart] = [.text("SELECT \(names) FROM ")] + ChangeText.rows(number, .list(.structure(fields))) + [.text(" AS \(writer.quoted(table.name))")]
        let parts = try writer.withReturning(writer.withChecks(writer.withGenerated(rows, hasRowID: hasRowID)), returning)
        let plan = try await described(parts, tag: kind.event)
        let width = (hasRowID ? 1 : 0) + table.storedTypes.count + table.checks.count
        let step = ChangeStep(
            kind: kind, plan: plan, columns: Array(table.storedTypes.indices), checks: table.checks, returning: plan.description.columns.count - width)
        return RefitPlan(step: step, parameter: number, others: writer.others)
    }
}

package struct TriggerFiring: StatementWork {
    let context: StatementContext

    package init(context: StatementContext) { self.context = context }

    /// Its rows were checked, and have had their effects, where they come from.
    var isReplica: Bool { context.settings.value("session_replication_role") == "replica" }

    // MARK: BEFORE

    /// The parts in which a step's rows go through its triggers and into the table. A trigger that reads the table must find the statement's earlier
    /// rows there, so it gets one at a time, which is slower.
    func portions(_ step: ChangeStep, _ batches: [Batch], _ table: TableDefinition) -> [[Batch]] {
        guard batches.reduce(0, { $0 + $1.rowCount }) > 1, table.triggers("BEFORE", step.kind.event, isOfRows: true).contains(where: { mayRead(table, $0) }) else {
            return [batches]
        }
        // A join may give a row twice: the first counts, and MERGE refuses the second.
        var seen: Set<Value> = []
        return batches.flatMap { batch in
            (0..<batch.rowCount).filter { !step.hasRowID || step.isOnce || seen.insert(batch.value(row: $0, column: 0)).inserted }.map { [batch.picked([$0])] }
        }
    }

    /// By the words of its function: the table's name, or something behind which it may stand.
    private func mayRead(_ table: TableDefinition, _ trigger: TriggerDefinition) -> Bool {
        let catalog = context.tableCatalog
        guard let body = catalog.function(trigger.function)?.body, let text = try? SQLText(body) else { return true }
        let names = Set(text.tokens.compactMap(text.name))
        return names.contains(table.name) || names.contains("execute") || catalog.views.contains { names.contains($0.name) }
            || catalog.functions.contains { names.contains($0.name) }
    }

    /// The rows of a step as the triggers before it leave them.
    func firingBefore(
        _ step: ChangeStep, _ batches: [Batch], _ plan: ChangePlan, _ parameters: [Value], _ tables: TableTransaction, _ control: StatementControl
    ) async throws(LeibrixError) -> (step: ChangeStep, batches: [Batch]) {
        let (table, event) = (plan.table, step.kind.event)
        let triggers = table.triggers("BEFORE", event, isOfRows: true)
        guard !triggers.isEmpty else { return (step, batches) }
        let (width, cause) = (table.columns.count, plan.cause)
        var rows: [[Value]] = []
        var left: [Batch] = []
        for batch in batches {
            var kept: [Int] = []
            for row in 0..<batch.rowCount {
                try control.check()
                let id = step.hasRowID ? batch.value(row: row, column: 0) : .null
                var changed = ChangedRow()
                if case .integer(let number) = id {
                    guard let old = try tables.values(table.id, RowID(rawValue: UInt64(bitPattern: number))) else { continue }
                    changed.old = Array(old.prefix(width))
                }
                if step.kind != .delete {
                    var new = changed.old ?? [Value](repeating: .null, count: width)
                    for (index, place) in step.columns.enumerated() where place < width { new[place] = batch.value(row: row, column: step.firstValue + index) }
                    changed.new = new
                }
                guard let result = try await fire(triggers, changed, cause, control) else { continue }
                kept.append(row)
                let others = batch.columns.indices.suffix(plan.refits[step.kind]?.others.count ?? 0).map { batch.value(row: row, column: $0) }
                if step.kind != .delete { rows.append((step.hasRowID ? [id] : []) + result + others) }
            }
            if step.kind == .delete { left.append(kept.count == batch.rowCount ? batch : batch.picked(kept)) }
        }
        guard step.kind != .delete else { return (step, left) }
        guard let refit = plan.refits[step.kind] else { throw LeibrixError(.internal, "rows that triggers have changed cannot be computed again") }
        return (refit.step, try await computed(rows, refit, table, parameters, control))
    }

    private func computed(
        _ rows: [[Value]], _ refit: RefitPlan, _ table: TableDefinition, _ parameters: [Value], _ control: StatementControl
    ) async throws(LeibrixError) -> [Batch] {
        let names = (refit.step.hasRowID ? [ChangeText.rowID] : []) + table.columns.map(\.name) + refit.others
        var batches: [Batch] = []
        var next = 0
        while next < rows.count {
            let chunk = rows[next..<min(next + SessionLimits.valuesPerQueryMax, rows.count)]
            next += chunk.count
            var values = parameters
            while values.count < refit.parameter - 1 { values.append(.null) }
            values.append(.list(chunk.map { row in .structure(zip(names, row).map { .init($0, $1) }) }))
            batches += try await context.rows(of: refit.step.plan, values, control)
        }
        return batches
    }

    /// The row that the last of them gives; nil where one of them leaves it out.
    func fire(_ triggers: [TriggerDefinition], _ changed: ChangedRow, _ cause: TriggerCause, _ control: StatementControl) async throws(LeibrixError) -> [Value]? {
        let table = cause.table
        var changed = changed
        for trigger in triggers where cause.concerns(trigger, changed.event) {
            guard let result = try await fire(trigger, changed, changed.event, table, control) else { continue }
            guard let row = result.record else { return nil }
            guard row.count == table.columns.count else {
                throw LeibrixError(.typeMismatch, "returned row structure does not match the structure of the triggering table", hint: "RETURN NEW, OLD or NULL.")
            }
            if changed.new != nil { changed.new = row }
        }
        return changed.new ?? changed.old
    }

    // MARK: INSTEAD OF

    /// A change of a view: its rows have the whole old row where a table's have their id.
    func fireInstead(_ step: ChangeStep, _ batches: [Batch], _ plan: ChangePlan, _ control: StatementControl) async throws(LeibrixError) -> ChangeResult {
        let (table, cause) = (plan.table, plan.cause)
        var result = ChangeResult()
        for row in batches.flatMap({ batch in (0..<batch.rowCount).map { batch.row($0) } }) {
            try control.check()
            var changed = ChangedRow()
            if step.hasRowID, case .structure(let old) = row[0] { changed.old = old.map(\.value) }
            if step.kind != .delete { changed.new = Array(row[step.firstValue..<step.firstCheck]) }
            guard let left = try await fire(table.triggers("INSTEAD OF", changed.event, isOfRows: true), changed, cause, control) else { continue }
            result.rows += 1
            result.finalRows.append(PlacedRow(place: result.rows, values: left))
        }
        return result
    }

    // MARK: AFTER, and once a statement

    func fireStatement(_ timing: String, _ cause: TriggerCause, _ control: StatementControl, rows: [ChangedRow] = []) async throws(LeibrixError) {
        let order = ["INSERT", "UPDATE", "DELETE"]
        for event in timing == "BEFORE" ? order : order.reversed() where cause.events.contains(event) {
            for trigger in cause.table.triggers(timing, event, isOfRows: false) where cause.concerns(trigger, event) {
                _ = try await fire(trigger, ChangedRow(), event, cause.table, control, all: rows)
            }
        }
    }

    func fireAfter(_ rows: [ChangedRow], _ cause: TriggerCause, _ control: StatementControl) async throws(LeibrixError) {
        for row in rows {
            for trigger in cause.table.triggers("AFTER", row.event, isOfRows: true) where cause.concerns(trigger, row.event) {
                try control.check()
                _ = try await fire(trigger, row, row.event, cause.table, control, all: rows)
            }
        }
        try await fireStatement("AFTER", cause, control, rows: rows)
    }

    package func fireTruncate(_ timing: String, _ tables: [TableDefinition], _ control: StatementControl)
        async throws(LeibrixError)
    {
        for table in tables {
            for trigger in table.triggers(timing, "TRUNCATE", isOfRows: false) { _ = try await fire(trigger, ChangedRow(), "TRUNCATE", table, control) }
        }
    }

    // MARK: One trigger

    /// The partition that a row is in. That takes a query, so it is found only for a function that asks.
    private func home(of row: ChangedRow, in table: TableDefinition, _ trigger: TriggerDefinition, _ function: FunctionDefinition) async throws(LeibrixError)
        -> TableDefinition
    {
        guard table.partitioning != nil, trigger.isOfRows, case let body = function.body.lowercased(), body.contains("tg_table_") || body.contains("tg_rel") else {
            return table
        }
        let columns = table.columns.map { "\(row.new == nil ? "old" : "new").\(sqlIdentifier($0.name)) AS \(sqlIdentifier($0.name))" }.joined(separator: ", ")
        let number = PartitionText(catalog: context.tableCatalog, table: table).number(below: table.id)
        let answer = try await context.answer(to: "SELECT \(number) FROM (SELECT \(try trigger.filled(columns, row, table))) AS lbx_row")
        guard case .integer(let id)? = answer.rows.first?.first else { return table }
        return context.tableCatalog.asTable(TableID(UInt32(clamping: id))) ?? table
    }

    /// nil where WHEN does not hold. `all` are the statement's rows, for transition tables.
    private func fire(
        _ trigger: TriggerDefinition, _ row: ChangedRow, _ event: String, _ table: TableDefinition, _ control: StatementControl, all: [ChangedRow] = []
    ) async throws(LeibrixError) -> ProcedureResult? {
        guard !isReplica, !context.work.movesRows else { return nil }
        guard let function = context.tableCatalog.function(trigger.function) else {
            throw LeibrixError(.undefinedFunction, "the function of trigger \"\(trigger.name)\" does not exist", hint: "DROP TRIGGER, or create it again.")
        }
        if let query = try trigger.conditionQuery(row, table), try await context.answer(to: query).rows.first?.first != true { return nil }
        let home = try await home(of: row, in: table, trigger, function)
        let texts = [
            "tg_name": trigger.name, "tg_when": trigger.timing, "tg_level": trigger.isOfRows ? "ROW" : "STATEMENT", "tg_op": event, "tg_table_name": home.name,
            "tg_relname": home.name, "tg_table_schema": home.schema,
        ]
        return try await context.run(function, control) { run in
            for (side, values) in [("old", row.old), ("new", row.new)] { run.variables.declare(side, .row(of: table.columns, values)) }
            for (side, name) in trigger.transitions {
                run.variables.declare(name, .relation(table.fields, all.filter { $0.event == event }.compactMap { side == "old" ? $0.old : $0.new }))
            }
            for (name, value) in texts { run.variables.declare(name, .plain("text", .string(value))) }
            run.variables.declare("tg_relid", .plain("oid", .integer(Int64(home.id.rawValue))))
            run.variables.declare("tg_nargs", .plain("integer", .integer(Int64(trigger.arguments.count))))
            run.variables.declare("tg_argv", .plain("text[]", trigger.arguments.isEmpty ? .null : .list(trigger.arguments.map { .string($0) })))
        }
    }
}
