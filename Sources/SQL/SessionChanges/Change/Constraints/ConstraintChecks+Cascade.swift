// Rows that a foreign key's action deletes or changes. They are written as a statement's are: with their triggers, their checks and their own foreign keys.
internal import Analyzer
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

extension ConstraintChecks {
    /// `found` are all deleted, or all updated.
    func follow(
        _ found: [(id: RowID, change: ChangedRow)], _ key: ForeignKey, _ table: TableDefinition, _ tables: TableTransaction, _ control: StatementControl, _ depth: Int
    ) async throws(LeibrixError) -> WriteOutcome {
        guard let event = found.first?.change.event else { return .done }
        let cause = TriggerCause(table: table, events: [event], assigned: event == "UPDATE" ? key.columns : nil)
        try await TriggerFiring(context).fireStatement("BEFORE", cause, control)
        let before = table.triggers("BEFORE", event, isOfRows: true)
        let width = table.columns.count
        var (ids, rows): ([RowID], [ChangedRow]) = ([], [])
        for (id, change) in found {
            var row = ChangedRow(old: change.old.map { Array($0.prefix(width)) }, new: change.new.map { Array($0.prefix(width)) })
            if !before.isEmpty {
                guard let left = try await TriggerFiring(context).fire(before, row, cause, control) else { continue }
                if row.new != nil { row.new = left }
            }
            ids.append(id)
            rows.append(row)
        }
        let outcome = try await write(&rows, ids, before.isEmpty ? key.columns : nil, table, tables, control)
        guard outcome == .done else { return outcome }
        var work = ForeignKeyWork()
        for row in rows {
            work.gone.append((row.old ?? [], row.new))
            if let new = row.new { work.note(row: new, instead: row.old, table) }
        }
        let settled = try await settle(work, table, tables, control, depth: depth + 1)
        if settled == .done, !table.triggers.isEmpty { try await TriggerFiring(context).fireAfter(rows, cause, control) }
        return settled
    }

    /// `assigned` are the columns that may differ; nil for all. The rows get their generated columns.
    private func write(
        _ rows: inout [ChangedRow], _ ids: [RowID], _ assigned: [Int16]?, _ table: TableDefinition, _ tables: TableTransaction, _ control: StatementControl
    ) async throws(LeibrixError) -> WriteOutcome {
        var values = rows.compactMap(\.new)
        guard !values.isEmpty else { return try tables.delete(table.id, ids) }
        var places = assigned?.compactMap { table.position(ofAttribute: $0) }.sorted() ?? Array(table.columns.indices)
        if !table.checks.isEmpty || !table.derived.isEmpty || table.columns.contains(where: { $0.generatedSQL != nil }) {
            values = try await recomputed(values, table, control)
            places = Array(table.storedTypes.indices)
        }
        for (place, row) in values.enumerated() {
            if let empty = table.columns.indices.first(where: { table.columns[$0].isNotNull && row[$0] == .null }) {
                throw .nullValue(table.columns[empty], table, row: row)
            }
            rows[place].new = Array(row.prefix(table.columns.count))
        }
        return try tables.update(table.id, ids, columns: places, values: values.map { row in places.map { row[$0] } })
    }

    /// Rows with their generated columns, and what indexes derive from them, computed again. Throws for one that fails a check.
    private func recomputed(_ rows: [[Value]], _ table: TableDefinition, _ control: StatementControl) async throws(LeibrixError) -> [[Value]] {
        let type = DataType.list(.structure(table.fields))
        let parsed = try context.server.parsed.parse("SELECT 1")
        let writer = ChangeHandler(context).changeText(table, ChangeTarget(name: SQLSyntax.ObjectName([Identifier(table.name, position: 1)]), range: 0..<0), parsed)
        let parts = try writer.withChecks(writer.withGenerated([.text("SELECT * FROM ")] + ChangeText.rows(1, type), hasRowID: false))
        let plan = try await context.planner.enginePlan(parsed, [type], composed: try parsed.text.forEngine(parts), tag: "UPDATE")
        let parameter = Value.list(rows.map { row in .structure(zip(table.fields, row).map { .init($0.name, $1) }) })
        let width = table.storedTypes.count
        var computed: [[Value]] = []
        for row in try await context.rows(of: plan, [parameter], control).flatMap({ batch in (0..<batch.rowCount).map { batch.row($0) } }) {
            if let failed = zip(table.checks, row.dropFirst(width)).first(where: { $0.1 == .boolean(false) }) {
                throw .checkViolated(failed.0, table, row: Array(row.prefix(table.columns.count)))
            }
            computed.append(Array(row.prefix(width)))
        }
        return computed
    }
}
