internal import Base
internal import DatasetEngine
internal import SQLSyntax
internal import Tracing

extension SQLSession {
    /// Starts a query where it can be answered. `routed` hears of every route but the local one.
    func startOnRoute(
        _ plan: EnginePlan, _ request: EngineRequest, _ control: StatementControl, routed: (String) -> Void
    ) async throws(LeibrixError) -> Engine.Started {
        var reason = plan.sourceNames.lazy.compactMap { self.server.datasets?.notReady($0) }.first
        if reason == nil {
            if SourceRoute(context).hasStages(plan) { routed("stages") }
            do throws(LeibrixError) { return try await start(request, control) } catch  where error.code == .outOfReach
            {
                reason = error
            }
        }
        if let started = try await startOnSource(plan, request, control, routed: routed) { return started }
        throw reason ?? LeibrixError(.notReady, "a dataset is not READY", hint: "Run the statement again.")
    }

    /// nil where the sources cannot answer: the query reads more than datasets with fallback, or needs a snapshot.
    func startOnSource(
        _ plan: EnginePlan, _ request: EngineRequest, _ control: StatementControl, routed: (String) -> Void
    ) async throws(LeibrixError) -> Engine.Started? {
        guard let datasets = server.datasets, !transaction.holdsSnapshot else { return nil }
        expose(control)
        let route = SourceRoute(context)
        guard let reads = try await route.reads(of: request.text.assembled.sql, control), reads.others.isEmpty,
            reads.datasets.allSatisfy(datasets.hasFallback)
        else { return nil }
        routed("source")
        let span = tracer?.sourceSpan(datasets: reads.datasets.sorted())
        defer { span?.end() }
        transaction.hasRead = true
        var request = request
        request.isRepeatable = plan.description.isCacheable
        do throws(LeibrixError) {
            return try await server.engine.start(
                request, on: try await route.openSource(reads, datasets, control), control)
        } catch  where error.code == .sourceUnavailable { throw reads.explained(error) }
    }
}
