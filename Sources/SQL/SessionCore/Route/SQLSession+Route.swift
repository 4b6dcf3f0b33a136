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
            ?? plan.sourceNames.contains { context.datasets?.isSharded($0) == true }
        inputs.notReady = plan.sourceNames.firstNonNil { self.context.datasets?.notReady($0) }
        adjust(&inputs)
        inputs.cache = cacheUse(plan, inputs, text, parameters, profile)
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
        _ plan: EnginePlan, _ inputs: RoutedQuery.Inputs, _ text: EngineText, _ parameters: [Value],
        _ profile: ExecutionProfile
    ) -> RoutedQuery.CacheUse {
        if !(settings.derived ?? derived).usesResultCache { return .unusable("use_result_cache is off") }
        if work.definitions != 0 { return .unusable("the transaction has changed definitions") }
        let facts = plan.routedFacts(inputs)
        // Without facts any change of the catalog may matter. Both numbers only grow.
        let version =
            facts == nil ? server.relationVersion &+ planVersion.catalog : server.datasets?.accelerator?.generation ?? 0
        return ResultKeys(plan, facts, profile, tables: tables).use(
            sql: transaction.holdsSnapshot ? nil : text.sql, parameters, version: version,
            rowsMax: usage.quotas.resultRowsMax, acceptsStale: inputs.staleness != nil
        ) { UInt64(transaction.moment(server.clock.wallMicros()) / 60_000_000) }
    }

    /// How old an answer the statement accepts. Before it takes its snapshot. `plan` is nil while it is described.
    func staleness(of parsed: ParsedQuery, _ plan: EnginePlan?) -> Staleness? {
        let derived = derived
        guard derived.profile.maxStalenessMS > 0, !transaction.isBlock, nesting.depth == 0, replica == nil, !isOfSink,
            isolation != .repeatableRead, isolation != .serializable,
            plan?.mayBeStale(isInCluster: server.configuration.cluster != nil) != false
        else { return nil }
        return staleReads.staleness(
            of: parsed.statement, limitMS: derived.profile.maxStalenessMS, tables: tables, after: SQLServer.bulkChanges)
    }

    /// Waits for an equal query that is running. Returns the key to end, if this one is the first.
    func joinEqualQuery(_ routed: RoutedQuery, _ control: StatementControl) async throws(LeibrixError) -> ResultKey? {
        guard routed.caching?.described != nil, let key = routed.caching?.byText else { return nil }
        if server.results.running.begin(key) { return key }
        expose(control)
        try await server.tenants.withoutPlaces(of: usage, control) { () async throws(LeibrixError) in
            try await control.suspend { wake in server.results.running.wait(for: key) { _ in wake() } }
        }
        routed.findByText()
        return nil
    }

    /// All that `query` does up to the decision, and nothing after it.
    func dryRun(_ plan: EnginePlan, _ parameters: [Value], isPoint: Bool, tracesRewrites: Bool = false)
        async throws(LeibrixError) -> RoutedQuery
    {
        let (staleness, token) = (staleness(of: plan.parsed, plan), try beginReading(plan))
        let resolved = (try? context.resolveWithoutEffect(plan.rewritten.references, parameters)) ?? [:]
        let text = plan.text { resolved[$0] ?? "NULL" }
        let routed = routed(plan, text, parameters) {
            ($0.isDryRun, $0.isPoint, $0.staleness) = (true, isPoint, staleness)
        }
        routed.findByText()
        var request = request(plan, text, parameters, token, routed)
        if tracesRewrites { request.profile.traceRewrites() }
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
        request.policySlots = derived.policySlots
        if plan.routedFacts(routed.inputs) != nil {
            (request.routed, request.profile.oldestAccepted) = (routed, routed.inputs.staleness?.oldest)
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
