internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import SQLSyntax

/// EXPLAIN of queries and changes.
struct ExplainHandler: StatementWork {
    let context: StatementContext

    func explain(_ plan: EnginePlan, _ parameters: [Value], _ options: ExplainStatement) async throws(LeibrixError) -> SQLExecution {
        try await report(plan, parameters, options).execution()
    }

    /// The engine's plan; ANALYZE runs it.
    func report(
        _ plan: EnginePlan, _ parameters: [Value], _ options: ExplainStatement, isInner: Bool = false
    ) async throws(LeibrixError) -> ExplainReport {
        let text = try await planText(plan, parameters, isInner: isInner)
        guard let json = try? JSON.parse(text) else {
            // Deeper than is read: as the engine has it.
            return ExplainReport(roots: [PlanNode(name: "Engine Plan", details: [.init("Plan", text)])], options: options)
        }
        var report = ExplainReport(roots: EnginePlanReader(isVerbose: options.verbose).nodes(json), options: options)
        report.executionMS = json["latency"]?.double.map { $0 * 1_000 }
        report.memory = (json["system_peak_buffer_memory"]?.integer ?? 0, json["system_peak_temp_dir_size"]?.integer ?? 0)
        return report
    }

    /// EXPLAIN ROUTE: who would answer, over what, and why.
    func routeReport(_ plan: EnginePlan, _ parameters: [Value]) async throws(LeibrixError) -> SQLExecution {
        let resolved = (try? context.resolveWithoutEffect(plan.rewritten.references, parameters)) ?? [:]
        let text = plan.text { resolved[$0] ?? "NULL" }
        let key = context.planner.resultKey(text, parameters, context.profile)
        let isCached = plan.description.isCacheable && !context.transaction.holdsSnapshot && context.server.results.contains(key)
        let isSource = SourceRoute(context).asksSource(plan)
        let isStaged = isSource ? plan.sourceNames.contains { context.server.datasets?.hasEngine($0) == true } : SourceRoute(context).hasStages(plan)
        let stages = isStaged ? try await stages(plan, parameters) : []
        let report = RouteReport(
            route: isSource ? "source" : isCached ? "cache" : stages.isEmpty ? "local" : "stages", stages: stages,
            relations: isSource ? plan.sourceNames : plan.description.relations, version: context.server.relationVersion,
            epochs: isSource ? [] : try await readyEpochs(plan.description.relations, text.sql),
            isCacheable: !isSource && plan.description.isCacheable && !context.transaction.holdsSnapshot, isHeld: context.transaction.holdsSnapshot)
        return SQLExecution(
            columns: RouteReport.columns, batches: [Batch.rows(report.rows, RouteReport.fields)], tag: .fixed("EXPLAIN"))
    }

    /// What each stage does at the shards and why it ends there, or what a source's engine is asked; those that feed others first.
    private func stages(_ plan: EnginePlan, _ parameters: [Value]) async throws(LeibrixError) -> [String] {
        var description = plan.description
        description.columns = RouteReport.fields
        let explained = EnginePlan(
            parsed: plan.parsed, rewritten: plan.rewritten, prefix: "EXPLAIN (FORMAT json) ", suffix: "", description: description, tag: plan.tag,
            sourceNames: plan.sourceNames)
        func stages(_ node: JSON) -> [String] { (node.array ?? node["children"]?.array ?? []).flatMap(stages) + [node["extra_info"]?["Stage"]?.string].compactMap { $0 } }
        return stages(try JSON.parse(try await planText(explained, parameters, isInner: true)))
    }

    private func planText(_ plan: EnginePlan, _ parameters: [Value], isInner: Bool) async throws(LeibrixError) -> String {
        let execution = try await context.query(plan, parameters, tag: .fixed("EXPLAIN"), isInner: isInner)
        var text = ""
        while let batch = try await execution.next() {
            for row in 0..<batch.rowCount { text += batch.columns.last?.value(at: row).text ?? "" }
        }
        return text
    }

    /// "lineitem: 3 of 84 epochs, 221446 rows" for each dataset among the relations: those that WHERE leaves, as far as it tells.
    private func readyEpochs(_ relations: [String], _ sql: String) async throws(LeibrixError) -> [String] {
        let known = Set(context.server.datasets?.datasetNames ?? [])
        let names = Set(relations.map(Describer.lastName)).intersection(known).sorted()
        guard !names.isEmpty else { return [] }
        let list = names.map(sqlString).joined(separator: ", ")
        let mine = "tenant = \(sqlString(context.user.tenant)) AND dataset IN (\(list))"
        let columns = try await texts("SELECT dataset, time_column FROM leibrix.datasets WHERE time_column IS NOT NULL AND \(mine)")
        let times = Dictionary(columns.map { ($0[0], $0[1]) }) { first, _ in first }
        let predicates = try await timePredicates(sql, times)
        let counts = names.map { name in
            """
            SELECT dataset || ': ' || count(*) FILTER (hit) || ' of ' || count(*) || ' epochs, ' || coalesce(sum(rows) FILTER (hit), 0)::BIGINT || ' rows' \
            FROM (SELECT *, \(predicates?.condition(name) ?? "true") AS hit FROM leibrix.epochs \
            WHERE state = 'READY' AND tenant = \(sqlString(context.user.tenant)) AND dataset = \(sqlString(name))) GROUP BY dataset
            """
        }
        return try await texts(counts.joined(separator: " UNION ALL ")).map { $0[0] }.sorted()
    }

    private func timePredicates(_ sql: String, _ times: [String: String]) async throws(LeibrixError) -> TimePredicates? {
        guard !times.isEmpty else { return nil }
        let profile = context.profile
        return try await context.tracked { (control) async throws(LeibrixError) in
            try await context.server.engine.withExecutor(profile, control) { (executor) throws(LeibrixError) in
                executor.connection.syntaxTree(of: sql).map { TimePredicates($0, times: times) }
            }
        }
    }

    /// Rows of texts. Where there is no such relation (a server without a dataset engine) there are none.
    private func texts(_ sql: String) async throws(LeibrixError) -> [[String]] {
        guard let plan = try? await context.planner.enginePlan(try context.server.parsed.parse(sql), [], tag: "SELECT") else { return [] }
        let execution = try await context.query(plan, [], tag: .rows("SELECT"), isInner: true)
        var rows: [[String]] = []
        while let batch = try await execution.next() {
            for row in 0..<batch.rowCount { rows.append(batch.columns.indices.map { batch.value(row: row, column: $0).text ?? "" }) }
        }
        return rows
    }
}

/// What EXPLAIN ROUTE says, a property a row.
struct RouteReport {
    static let fields: [DataType.Field] = [.init("property", .varchar), .init("value", .varchar)]
    static let columns = fields.map { ResultColumn($0.name, $0.type) }

    let route: String
    let stages: [String]
    let relations: [String]
    let version: UInt64
    let epochs: [String]
    let isCacheable: Bool
    let isHeld: Bool

    var rows: [[Value]] {
        let rows: [(String, String)] = [
            ("route", route), ("why", why), ("relations", relations.isEmpty ? "none" : relations.joined(separator: ", ")),
            ("epochs", epochs.isEmpty ? "none" : epochs.joined(separator: "; ")),
            ("snapshot", route == "source" ? "the sources' current ones" : isHeld ? "the transaction's own" : "publication \(version)"),
            ("result kept", isCacheable ? "if it is small" : "no: it reads system state, or changes by itself"),
        ]
        let numbered = stages.enumerated().map { ("stage \($0 + 1)", $1) }
        return (rows + numbered).map { [.string($0.0), .string($0.1)] }
    }

    private var why: String {
        switch route {
        case "cache": "the same statement was answered over the same publication of relations"
        case "stages": "a dataset it names is sharded: the workers of its shards run the stages below, this one the rest"
        case "source" where !stages.isEmpty: "a dataset it names is not READY and has fallback = true: its source's engine runs the stages below"
        case "source": "a dataset it names is not READY and has fallback = true: all it names are read from their sources"
        default:
            relations.isEmpty ? "it names no relation: the engine computes it" : "every relation it names is resident here"
        }
    }
}
