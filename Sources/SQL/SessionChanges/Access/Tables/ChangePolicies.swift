// Row policies in changes, as PostgreSQL applies them:
//
//   statement             rows that it finds     existing rows must meet     new rows must meet
//   INSERT, COPY                                                             INSERT
//   UPDATE                UPDATE                                             UPDATE
//   DELETE                DELETE
//   ON CONFLICT's UPDATE  all                    UPDATE, SELECT              UPDATE
//   MERGE                 SELECT                 UPDATE or DELETE            UPDATE or INSERT
//
// A statement that reads the table's columns also finds only the rows that SELECT allows, and must write such rows.
internal import Analyzer
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

/// The policies that one change of a restricted user is planned with.
struct ChangePolicies: Sendable {
    let rules: RowRules
    private let readsRows: Bool
    private let isMerge: Bool

    /// nil where the user is not restricted. `change` is nil for COPY.
    init?(_ change: ChangeStatement?, of table: TableDefinition, _ text: SQLText, _ context: StatementContext)
        throws(LeibrixError)
    {
        guard let rules = context.rowRules(on: table.id) else { return nil }
        guard context.settings.isOn("row_security") else {
            throw LeibrixError(
                .permissionDenied, "query would be affected by row-level security policy for table \"\(table.name)\"",
                hint: "SET row_security = on.")
        }
        self.rules = rules
        isMerge = if case .merge? = change { true } else { false }
        readsRows = change.map { $0.namesArbiter || context.privileges.reads($0, of: table, text) } ?? false
    }

    /// The table with the policies for new rows of this kind among its checks.
    func applied(to table: TableDefinition, _ kind: ChangeStep.Kind) -> TableDefinition {
        var table = table
        table.checks.removeAll(where: \.isOfPolicy)
        guard kind != .delete else { return table }
        let commands = isMerge && kind == .insert ? [.insert] : commands(kind)
        table.checks += commands.flatMap { rules.checks(ofNewRowsFor: $0) }
        return table
    }

    /// For the query of an UPDATE or DELETE.
    func scope(_ kind: ChangeStep.Kind) -> RowScope { .target([rules.relation.id].compactMap(\.self), commands(kind)) }

    private func commands(_ kind: ChangeStep.Kind) -> [TablePolicy.Command] {
        [kind.command] + (readsRows ? [.select] : [])
    }

    /// Throws unless MERGE may change the rows that a step has found.
    func requireMergeable(
        _ step: ChangeStep, _ batches: [Batch], _ run: ChangeRun, _ context: StatementContext,
        _ control: StatementControl
    ) async throws(LeibrixError) {
        guard isMerge, step.hasRowID else { return }
        for batch in batches {
            var rows: [[Value]] = []
            for row in 0..<batch.rowCount {
                guard case .integer(let number) = batch.value(row: row, column: 0),
                    let values = try run.tables.values(run.table.id, RowID(rawValue: UInt64(bitPattern: number)))
                else { continue }
                rows.append(values)
            }
            try await require(rows, of: run.table, for: [step.kind.command], context, control)
        }
    }

    /// Throws unless existing rows meet the USING of these commands' policies.
    func require(
        _ rows: [[Value]], of table: TableDefinition, for commands: [TablePolicy.Command], _ context: StatementContext,
        _ control: StatementControl
    ) async throws(LeibrixError) {
        guard !rows.isEmpty else { return }
        let checks = commands.flatMap { rules.checks(ofExistingRowsFor: $0) }
        let (type, parsed) = (DataType.list(.structure(table.fields)), try context.server.parsed.parse("SELECT 1"))
        let parts =
            [TextPart.text("SELECT \(checks.map(\.sql).joined(separator: ", ")) FROM ")] + ChangeText.rows(1, type)
            + [.text(" AS \(sqlIdentifier(table.name))")]
        let plan = try await context.planner.enginePlan(
            parsed, [type], composed: try parsed.text.forEngine(parts), tag: "SELECT")
        for first in stride(from: 0, to: rows.count, by: SessionLimits.valuesPerQueryMax) {
            let records = rows[first...].prefix(SessionLimits.valuesPerQueryMax).map { row in
                Value.structure(zip(table.fields, row).map { .init($0.name, $1) })
            }
            for batch in try await context.rows(of: plan, [.list(records)], control) {
                for (column, check) in checks.enumerated()
                where (0..<batch.rowCount).contains(where: { batch.value(row: $0, column: column) != .boolean(true) }) {
                    throw .policyViolated(check, table, row: isMerge ? "target" : "new", isUsing: true)
                }
            }
        }
    }
}

extension ChangePlanner {
    /// For the queries that compute new rows of this kind.
    func checking(_ kind: ChangeStep.Kind) -> ChangeText {
        var writer = writer
        if let policies { writer.table = policies.applied(to: writer.table, kind) }
        return writer
    }
}

extension ChangeStep.Kind {
    fileprivate var command: TablePolicy.Command {
        switch self {
        case .insert: .insert
        case .update: .update
        case .delete: .delete
        }
    }
}

extension ChangeStatement {
    /// The kind of its first step. MERGE plans each clause by its own kind.
    var firstKind: ChangeStep.Kind {
        switch self {
        case .insert, .merge: .insert
        case .update: .update
        case .delete: .delete
        }
    }

    /// The columns behind ON CONFLICT count as read.
    fileprivate var namesArbiter: Bool {
        guard case .insert(let insert) = self, let arbiter = insert.conflict?.arbiter else { return false }
        return if case .any = arbiter { false } else { true }
    }
}

extension LeibrixError {
    /// It does not show the row, whose other columns the user may be unable to read.
    static func policyViolated(
        _ check: CheckConstraint, _ table: TableDefinition, row: String = "new", isUsing: Bool = false
    ) -> LeibrixError {
        let policy = (check.name.isEmpty ? "" : " \"\(check.name)\"") + (isUsing ? " (USING expression)" : "")
        return LeibrixError(
            .permissionDenied, "\(row) row violates row-level security policy\(policy) for table \"\(table.name)\"",
            hint: "pg_policies lists the table's policies.")
    }
}
