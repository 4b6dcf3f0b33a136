// What a session contributes to routing: its settings, its transaction, and the versions of tables at its snapshot.
internal import Acceleration
internal import Base
internal import Caching
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import SQLSyntax
internal import TableEngine

extension SQLSession {
    /// After the statement has its snapshot of the tables.
    func routed(
        _ plan: EnginePlan, _ text: EngineText, _ parameters: [Value], adjust: (inout RoutedQuery.Inputs) -> Void
    ) -> RoutedQuery {
        let profile = profile
        var inputs = routerInputs(plan)
        inputs.accelerates = profile.accelerates
        inputs.scanRowsMax = profile.scanRowsMax.map { Int($0) } ?? .max
        inputs.readsRelations = !plan.description.relations.isEmpty
        inputs.isSharded =
            plan.description.datasetFacts?.isSharded
            ?? plan.sourceNames.contains { server.datasets?.isSharded($0) == true }
        inputs.notReady = plan.sourceNames.lazy.compactMap { self.server.datasets?.notReady($0) }.first
        inputs.cache = cacheUse(plan, plan.routedFacts(inputs), text, parameters, profile)
        adjust(&inputs)
        let routed = RoutedQuery(inputs, cache: server.results, accelerator: server.datasets?.accelerator)
        // Such a shape must not read the result cache. Other shapes matter only after it has missed.
        if inputs.isDryRun || server.engine.reruns.distrustsAnyShape { findShape(of: routed, plan, parameters) }
        return routed
    }

    func findShape(of routed: RoutedQuery, _ plan: EnginePlan, _ parameters: [Value]) {
        guard routed.shape == nil, routed.inputs.accelerates, let facts = plan.routedFacts(routed.inputs) else {
            return
        }
        routed.found(shape: StatementShapes(context: context).run(plan, facts, parameters, profile))
    }

    func routerInputs(_ plan: EnginePlan) -> RoutedQuery.Inputs {
        var inputs = RoutedQuery.Inputs()
        inputs.tenant = user.tenant
        let read = plan.description.datasetFacts?.relations ?? plan.description.tableFacts?.relations ?? []
        let rows = read.lazy.filter { $0.kind == .live }.compactMap {
            self.tables?.liveRows(schema: $0.schema, engineName: $0.name)
        }
        inputs.tableRows = rows.filter { $0 >= QueryFacts.tableRowsMin }.max() ?? 0
        return inputs
    }

    private func cacheUse(
        _ plan: EnginePlan, _ facts: QueryFacts?, _ text: EngineText, _ parameters: [Value], _ profile: ExecutionProfile
    ) -> RoutedQuery.CacheUse {
        if let obstacle = cacheObstacle(plan, facts, profile) { return .unusable(obstacle) }
        var key = ResultKey(sql: "", parameters: parameters, settings: profile.key, version: 0)
        if let facts {
            key.version = server.datasets?.accelerator?.generation ?? 0
            for relation in facts.relations where !relation.isDataset {
                guard let version = tables?.contentVersion(schema: relation.schema, engineName: relation.name) else {
                    return .unusable("\(relation.shownName) is a stream's view, or is changing")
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
        return .keyed(caching)
    }

    private func cacheObstacle(_ plan: EnginePlan, _ facts: QueryFacts?, _ profile: ExecutionProfile) -> String? {
        if !profile.accelerates { return "acceleration is off" }
        if !plan.sourceNames.isEmpty { return "it was planned for the source" }
        if work.definitions != 0 { return "the transaction has changed definitions" }
        guard plan.description.isCacheable || facts?.aggregatesTables == true, plan.prefix.isEmpty else {
            return "it reads system state or tables alone, or changes by itself"
        }
        return nil
    }

    /// Waits for an equal query that is running. Returns the key to end, if this one is the first.
    func joinEqualQuery(_ routed: RoutedQuery, _ control: StatementControl) async throws(LeibrixError) -> ResultKey? {
        guard routed.caching?.described != nil, let key = routed.caching?.byText else { return nil }
        if server.results.running.begin(key) { return key }
        expose(control)
        try await control.suspend { wake in server.results.running.wait(for: key) { _ in wake() } }
        routed.findByText()
        return nil
    }

    /// All that `query` does up to the decision, and nothing after it.
    func dryRun(_ plan: EnginePlan, _ parameters: [Value], isPoint: Bool) async throws(LeibrixError) -> RoutedQuery {
        let token = try beginReading(plan)
        let resolved = (try? context.resolveWithoutEffect(plan.rewritten.references, parameters)) ?? [:]
        let text = plan.text { resolved[$0] ?? "NULL" }
        let routed = routed(plan, text, parameters) { ($0.isDryRun, $0.isPoint) = (true, isPoint) }
        routed.findByText()
        let request = request(plan, text, parameters, token, routed)
        // Also a cached result is bound, for what the report says of its relations.
        if request.routed != nil {
            _ = try await tracked { (control) async throws(LeibrixError) in try await start(request, control) }
        }
        if case .findFallback(let refusal) = routed.nextStep {
            _ = try await tracked { (control) async throws(LeibrixError) in
                try await findFallback(request, after: refusal, routed, control)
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
        if plan.routedFacts(routed.inputs) != nil {
            request.routed = routed
            // The executor that described the query has its plan.
            lastExecutor = plan.description.executor
        }
        return request
    }
}

extension EnginePlan {
    /// About 10 ms of one processor.
    private static let shortRowsMax: Int = 2_000_000

    /// nil unless the router decides on the bound plan: it reads a dataset, or aggregates a large table.
    func routedFacts(_ inputs: RoutedQuery.Inputs) -> QueryFacts? {
        description.datasetFacts ?? (inputs.tableRows > 0 ? description.tableFacts : nil)
    }

    var isLong: Bool {
        description.datasetFacts?.relations.contains { $0.scanRows.upperBound > Self.shortRowsMax } == true
    }
}
