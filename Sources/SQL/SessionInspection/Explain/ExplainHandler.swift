internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import SQLSyntax
internal import SessionCore

/// EXPLAIN of queries and changes.
struct ExplainHandler: StatementWork {
    /// Has the engine plan an EXPLAIN without the ranges of columns, which also cover rows that its user cannot read.
    private static let noStatisticsMark: String = "\n/* no statistics */"

    let context: StatementContext

    func explain(_ plan: EnginePlan, _ parameters: [Value], _ options: ExplainStatement) async throws(LeibrixError)
        -> SQLExecution
    {
        if options.rewrites { return try await rewrites(plan, parameters) }
        var route: RouteReport?
        if plan.description.datasetFacts != nil || plan.description.tableFacts != nil {
            // The EXPLAIN that follows reuses this plan.
            route = RouteReport(try await context.dryRun(plan, parameters, isPoint: false))
        }
        var report = try await self.report(plan, parameters, options)
        (report.fastPaths, report.stalenessMS) = (route?.fastPaths, route?.stalenessMS)
        return report.execution()
    }

    /// The engine's plan; ANALYZE runs it.
    func report(
        _ plan: EnginePlan, _ parameters: [Value], _ options: ExplainStatement, isInner: Bool = false
    ) async throws(LeibrixError) -> ExplainReport {
        let text = try await planText(plan, parameters, isInner: isInner)
        let hidesValues: Bool = mayHideRows(plan)
        let hidesCounts: Bool = hidesValues && text.contains("Key Sets")
        guard let json = try? JSON.parse(text) else {
            guard !hidesCounts, !hidesValues || !text.contains("Dynamic Filters") else {
                throw LeibrixError(
                    .notSupported, "this plan is too deep for EXPLAIN ANALYZE under row policies",
                    hint: "Leave out ANALYZE, or explain a part of the query.")
            }
            // Deeper than is read: as the engine has it.
            return ExplainReport(
                roots: [PlanNode(name: "Engine Plan", details: [.init("Plan", text)])], options: options)
        }
        let reader = EnginePlanReader(isVerbose: options.verbose, hidesValues: hidesValues, hidesCounts: hidesCounts)
        var report = ExplainReport(roots: reader.nodes(json), options: options)
        report.executionMS = json["latency"]?.double.map { $0 * 1_000 }
        report.memory = (
            json["system_peak_buffer_memory"]?.integer ?? 0, json["system_peak_temp_dir_size"]?.integer ?? 0
        )
        return report
    }

    /// What each stage does at the shards and why it ends there, or what a source's engine is asked; those that feed others first.
    func stages(_ plan: EnginePlan, _ parameters: [Value]) async throws(LeibrixError) -> [String] {
        var description = plan.description
        description.columns = Self.routeFields
        let explained = EnginePlan(
            parsed: plan.parsed, rewritten: plan.rewritten, prefix: "EXPLAIN (FORMAT json) ", suffix: "",
            description: description, tag: plan.tag,
            sourceNames: plan.sourceNames)
        func stages(_ node: JSON) -> [String] {
            (node.array ?? node["children"]?.array ?? []).flatMap(stages)
                + [node["extra_info"]?["Stage"]?.string].compactMap { $0 }
        }
        return stages(try JSON.parse(try await planText(explained, parameters, isInner: true)))
    }

    private static func withoutStatistics(_ plan: EnginePlan) -> EnginePlan {
        EnginePlan(
            parsed: plan.parsed, rewritten: plan.rewritten, prefix: plan.prefix, suffix: plan.suffix + noStatisticsMark,
            description: plan.description, tag: plan.tag, sourceNames: plan.sourceNames, scope: plan.scope)
    }

    /// Whether a policy or a view may stand between the user and some of the rows that the plan reads.
    private func mayHideRows(_ plan: EnginePlan) -> Bool {
        if !context.profile.rowPolicies.isEmpty { return true }
        let catalog: TableCatalog = context.tableCatalog
        return !context.user.isAdministrator
            && plan.description.named.relations.contains { relation in
                let schema: String = relation.schema == "main" ? TableCatalog.publicSchema : relation.schema
                return catalog.lookup(schema: schema, engineName: relation.name).flatMap { catalog.view($0.id) } != nil
            }
    }

    private func planText(_ plan: EnginePlan, _ parameters: [Value], isInner: Bool) async throws(LeibrixError) -> String
    {
        let plan: EnginePlan = mayHideRows(plan) ? Self.withoutStatistics(plan) : plan
        let execution = try await context.query(plan, parameters, tag: .fixed("EXPLAIN"), isInner: isInner)
        var text = ""
        while let batch = try await execution.next() {
            for row in 0..<batch.rowCount { text += batch.columns.last?.value(at: row).text ?? "" }
        }
        return text
    }

    /// Rows of texts. Where there is no such relation (a server without a dataset engine) there are none.
    func texts(_ sql: String) async throws(LeibrixError) -> [[String]] {
        guard let plan = try? await context.planner.enginePlan(try context.server.parsed.parse(sql), [], tag: "SELECT")
        else { return [] }
        let execution = try await context.query(plan, [], tag: .rows("SELECT"), isInner: true)
        var rows: [[String]] = []
        while let batch = try await execution.next() {
            for row in 0..<batch.rowCount {
                rows.append(batch.columns.indices.map { batch.value(row: row, column: $0).text ?? "" })
            }
        }
        return rows
    }
}
