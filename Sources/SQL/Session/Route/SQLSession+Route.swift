// What a session contributes to routing: its settings, its transaction, and the versions of tables at its snapshot.
internal import Acceleration
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform
@_exported public import QueryExecution
@_exported public import QueryRouter
internal import SQLSyntax
internal import TableEngine

extension SQLSession {
    /// After the statement has its snapshot of the tables.
    func routed(_ plan: EnginePlan, _ text: EngineText, _ parameters: [Value], isDryRun: Bool = false) -> RoutedQuery {
        let routed = RoutedQuery(cache: server.results, accelerator: server.datasets?.accelerator, isDryRun: isDryRun)
        let profile = profile
        routed.facts.accelerates = profile.accelerates
        routed.scanRowsMax = profile.scanRowsMax.map { Int($0) } ?? .max
        routed.facts.readsRelations = !plan.description.relations.isEmpty
        if let obstacle = cacheObstacle(plan, profile) {
            routed.disableCache(obstacle)
            return routed
        }
        var key = ResultKey(sql: "", parameters: parameters, settings: profile.key, version: 0)
        let facts = plan.description.datasetFacts
        if let facts {
            key.version = server.datasets?.accelerator?.generation ?? 0
            for relation in facts.relations where !relation.isDataset {
                guard let version = tables?.contentVersion(schema: relation.schema, engineName: relation.name) else {
                    routed.disableCache("\(relation.shownName) is a stream's view, or is changing")
                    return routed
                }
                key.inputs += version
            }
        } else {
            // Without facts any change of the catalog may matter. Both numbers only grow.
            key.version = server.relationVersion &+ planVersion.catalog
        }
        var caching = RoutedQuery.Caching(base: key, described: facts)
        caching.rowsMax = tenant?.maxResultRows.map { Int($0) } ?? .max
        if !transaction.holdsSnapshot, facts?.volatility != .perTransaction {
            key.sql = text.sql
            if facts?.volatility == .perMinute {
                key.inputs.append(UInt64(transaction.moment(server.clock.wallMicros()) / 60_000_000))
            }
            caching.byText = key
        }
        routed.caching = caching
        return routed
    }

    private func cacheObstacle(_ plan: EnginePlan, _ profile: ExecutionProfile) -> String? {
        if !profile.accelerates { return "acceleration is off" }
        if !plan.sourceNames.isEmpty { return "it was planned for the source" }
        if work.definitions != 0 { return "the transaction has changed definitions" }
        guard plan.description.isCacheable, plan.prefix.isEmpty else {
            return "it reads system state or tables alone, or changes by itself"
        }
        return nil
    }

    /// Waits for an equal query that is running. Returns the key to end, if this one is the first.
    func joinEqualQuery(_ routed: RoutedQuery, _ control: StatementControl) async throws(LeibrixError) -> ResultKey? {
        guard routed.caching?.described != nil, let key = routed.caching?.byText else { return nil }
        if server.results.running.begin(key) { return key }
        expose(control)
        try await control.suspend { wake in server.results.running.wait(for: key, wake: wake) }
        _ = routed.findByText()
        return nil
    }

    /// All that `query` does up to the decision, and nothing after it.
    func dryRun(_ plan: EnginePlan, _ parameters: [Value]) async throws(LeibrixError) -> RoutedQuery {
        let token = try beginReading(plan)
        let resolved = (try? context.resolveWithoutEffect(plan.rewritten.references, parameters)) ?? [:]
        let text = plan.text { resolved[$0] ?? "NULL" }
        let routed = routed(plan, text, parameters, isDryRun: true)
        _ = routed.findByText()
        if SourceRoute(context).asksSource(plan) {
            routed.facts.sourceReason = SourceRoute.notReadyReason
        } else if plan.description.datasetFacts != nil {
            let request = request(plan, text, parameters, token, routed)
            _ = try await tracked { (control) async throws(LeibrixError) in try await start(request, control) }
            if let refusal = routed.refusal {
                _ = try await tracked { (control) async throws(LeibrixError) in
                    try await divert(request, after: refusal, routed, control)
                }
            }
        }
        return routed
    }

    func request(_ plan: EnginePlan, _ text: EngineText, _ parameters: [Value], _ token: UInt64, _ routed: RoutedQuery)
        -> EngineRequest
    {
        var request = EngineRequest(
            text: text, profile: profile, parameters: bound(plan, parameters), expected: plan.description.columns,
            scanToken: token, requireReadable: context.privileges.lateCheck(plan))
        if plan.description.datasetFacts != nil {
            request.routed = routed
            // The executor that described the query has its plan.
            lastExecutor = plan.description.executor
        }
        return request
    }
}

extension SourceRoute {
    static let notReadyReason =
        "a dataset it names is not READY and has fallback = true: all it names are read from their sources"
}

extension EnginePlan {
    /// About 10 ms of one processor.
    private static let shortRowsMax: Int = 2_000_000

    var isLong: Bool {
        description.datasetFacts?.relations.contains { $0.scanRows.upperBound > Self.shortRowsMax } == true
    }
}
