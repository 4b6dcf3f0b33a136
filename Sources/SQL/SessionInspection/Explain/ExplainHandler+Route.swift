internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import SessionCore

extension ExplainHandler {
    static let routeFields: [DataType.Field] = [.init("property", .varchar), .init("value", .varchar)]
    static let routeColumns = routeFields.map { ResultColumn($0.name, $0.type) }

    /// EXPLAIN ROUTE: who would answer, over what, and why. `lifted` is what the query would run as.
    func routeReport(_ plan: EnginePlan, _ parameters: [Value], isPoint: Bool, lifted: StatementPlan?)
        async throws(LeibrixError) -> SQLExecution
    {
        var routed = try await context.dryRun(plan, parameters, isPoint: isPoint)
        var miss: String? = routed.planMiss
        // Its plan and its result are kept under the text with parameters.
        if routed.cached == nil, case .lifted(.engine(let inner), let own)? = lifted {
            let shared = try await context.dryRun(inner, own.parameters(parameters), isPoint: false)
            if miss != nil { miss = shared.planMiss }
            if shared.cached != nil { routed = shared }
        }
        let report = RouteReport(routed)
        let decision = report.decision
        let isSource = decision.route == .source
        let isStaged =
            isSource
            ? plan.sourceNames.contains { context.server.datasets?.hasEngine($0) == true } : routed.facts.isSharded
        let stages = isStaged ? try await stages(plan, parameters) : []
        let relations = isSource && !plan.sourceNames.isEmpty ? plan.sourceNames : plan.description.relations
        let epochs = try await readyEpochs(report.relations.filter(\.isDataset))
        let local =
            context.transaction.holdsSnapshot
            ? "the transaction's own" : "publication \(context.server.relationVersion)"
        let kept = if case .unusable(let reason) = routed.facts.cache { "no: \(reason)" } else { "if it is small" }
        var rows: [(String, String)] = [
            ("route", decision.route.rawValue), ("why", decision.reason),
            ("relations", relations.isEmpty ? "none" : relations.joined(separator: ", ")),
            ("epochs", epochs.isEmpty ? "none" : epochs.joined(separator: "; ")),
            ("snapshot", isSource ? "the sources' current ones" : local), ("result kept", kept),
        ]
        if case .fail(let refusal) = routed.nextStep { rows.append(("refused", refusal.error.message)) }
        rows += stages.enumerated().map { ("stage \($0 + 1)", $1) }
        rows += report.details(atMicros: context.server.clock.wallMicros())
        if let miss, decision.route != .cache, !isSource { rows.append(("no kept plan", miss)) }
        if context.user.isAdministrator, context.profile.rowPolicies.isEmpty, let facts = routed.query {
            rows += context.server.engine.patchReport(of: facts)
        }
        let batch = Batch.rows(rows.map { [.string($0.0), .string($0.1)] }, Self.routeFields)
        return SQLExecution(columns: Self.routeColumns, batches: [batch], tag: .fixed("EXPLAIN"))
    }

    /// "lineitem: 3 of 84 epochs, 221446 rows" for each dataset: the epochs that the query's time range leaves.
    private func readyEpochs(_ datasets: [QueryFacts.Relation]) async throws(LeibrixError) -> [String] {
        guard !datasets.isEmpty else { return [] }
        let counts = datasets.map { dataset in
            // The bounds of epochs are whole milliseconds.
            let overlaps = dataset.timeRangeMicros.map {
                "coalesce(epoch_us(max_time) + 999 >= \($0.lowerBound) AND epoch_us(min_time) <= \($0.upperBound), true)"
            }
            return """
                SELECT dataset || ': ' || CASE WHEN count(rows) = 0 THEN 'not shown to this user' \
                ELSE count(*) FILTER (hit) || ' of ' || count(*) || ' epochs, ' \
                || coalesce(sum(rows) FILTER (hit), 0)::BIGINT || ' rows' END \
                FROM (SELECT *, \(overlaps ?? "false") AS hit FROM leibrix.epochs WHERE state = 'READY' \
                AND tenant = \(sqlString(context.user.tenant)) AND dataset = \(sqlString(dataset.shownName))) \
                GROUP BY dataset
                """
        }
        return try await texts(counts.joined(separator: " UNION ALL ")).map { $0[0] }.sorted()
    }
}
