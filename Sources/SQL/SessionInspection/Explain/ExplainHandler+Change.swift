internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import SQLPlanning
internal import SQLSyntax
internal import SessionChanges
internal import SessionCore
internal import TableEngine

/// EXPLAIN of INSERT, UPDATE, DELETE and MERGE; with ANALYZE they are done.
extension ExplainHandler {
    /// nil for what is no change.
    func explainedChange(
        _ parsed: ParsedQuery, _ text: StatementText, _ types: [DataType?], _ explain: ExplainStatement
    ) async throws(LeibrixError) -> PreparedStatement? {
        let inner = try context.server.parsed.parse(parsed.text.string(explain.query))
        guard case .change(let change) = inner.statement else { return nil }
        if let written = try WrittenHandler(context).written(inner, StatementText(sql: inner.sql), change) {
            return PreparedStatement(
                text: text, parameterTypes: [], outcome: .rows(explain.format.columns),
                plan: StatementPlan.explainWritten(written, explain))
        }
        let plan = try await ChangeHandler(context).makeChangePlan(inner, StatementText(sql: inner.sql), types, change)
        let point = PointPlanning(context).pointChange(inner, StatementText(sql: inner.sql), types, plan.general)
        var plans: [EnginePlan] = []
        if point == nil {
            for step in plan.steps {
                plans.append(try await context.planner.enginePlan(inner, types, composed: step.plan.rewritten, prefix: "EXPLAIN (FORMAT json) ", tag: "EXPLAIN"))
            }
        }
        return PreparedStatement(
            text: text, parameterTypes: plan.parameterTypes, outcome: .rows(explain.format.columns),
            plan: StatementPlan.explainChange(plan, point, plans, explain))
    }

    func explain(
        _ plan: ChangePlan, _ point: PointStatement?, _ plans: [EnginePlan], _ parameters: [Value], _ options: ExplainStatement
    ) async throws(LeibrixError) -> SQLExecution {
        try context.privileges.requirePrivileges(plan)
        let words = ["INSERT": "Insert", "UPDATE": "Update", "DELETE": "Delete", "MERGE": "Merge"]
        var root = PlanNode(name: words[plan.statement.command] ?? "", target: "on \(plan.table.name)")
        root.properties = [.init("Relation Name", plan.table.name)]
        if let conflict = plan.conflict {
            root.details.append(.init("Conflict Resolution", conflict.update == nil ? "NOTHING" : "UPDATE"))
            let names = (conflict.indexes ?? []).compactMap { plan.table.index($0)?.name }
            if !names.isEmpty { root.details.append(.init("Conflict Arbiter Indexes", names)) }
        }
        // The engine's plans are shown; what ANALYZE runs is the change as a whole.
        var planned = options
        planned.analyze = false
        if let point { root.children.append(try access(of: point, parameters)) }
        for plan in plans {
            let given = Array(parameters.prefix(plan.description.parameterTypes.count))
            root.children += try await report(plan, given, planned, isInner: true).roots
        }
        var executionMS: Double?
        if options.analyze {
            let begun = context.server.clock.monotonicNanos()
            let execution = try await context.enclosing { () async throws(LeibrixError) in
                try await context.run(point.map { StatementPlan.point($0) } ?? .change(plan), parameters)
            }
            var rows = 0
            while let batch = try await execution.next() { rows += batch.rowCount }
            executionMS = Double(context.server.clock.monotonicNanos() - begun) / 1_000_000
            root.details.append(.init("Rows", String(execution.commandTag(rows: rows).split(separator: " ").last ?? "0")))
        }
        return ExplainReport(roots: [root], options: options, executionMS: executionMS).execution()
    }

    /// How an index finds the rows to be changed.
    private func access(of point: PointStatement, _ parameters: [Value]) throws(LeibrixError) -> PlanNode {
        let source: PointSource
        switch point.plan {
        case .update(let plan): source = plan.source
        case .delete(let plan): source = plan.source
        default: return PlanNode(name: "Values")
        }
        guard let table = source.table, let scalars = point.scalars(parameters) else { return PlanNode(name: "Result") }
        let tables = try context.tableTransaction()
        var run = PointRun(tables, ScalarContext(parameters: scalars, nowMicros: context.moment()))
        return try run.node(source, table) ?? PlanNode(name: "Result")
    }
}
