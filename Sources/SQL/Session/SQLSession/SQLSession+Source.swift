internal import Base
internal import DatasetEngine
internal import Tracing

extension SQLSession {
    /// Starts a query where it can be answered. `routed` hears of every route but the local one.
    func startOnRoute(
        _ plan: EnginePlan, _ request: EngineRequest, _ control: StatementControl, routed: (String) -> Void
    ) async throws(LeibrixError) -> Engine.Started {
        var names = plan.sourceNames
        if !SourceRoute(context).asksSource(plan) {
            if SourceRoute(context).hasStages(plan) { routed("stages") }
            do throws(LeibrixError) { return try await start(request, control) } catch  where error.code == .outOfReach && !transaction.holdsSnapshot {
                guard let datasets = server.datasets, let reads = try await SourceRoute(context).reads(of: request.text.sql, datasets, control), reads.others.isEmpty,
                    reads.datasets.allSatisfy(datasets.hasFallback)
                else { throw error }
                names = reads.datasets.sorted()
            }
        }
        routed("source")
        return try await startOnSource(names, plan, request, control)
    }

    private func startOnSource(
        _ names: [String], _ plan: EnginePlan, _ request: EngineRequest, _ control: StatementControl
    ) async throws(LeibrixError) -> Engine.Started {
        guard let datasets = server.datasets else { throw LeibrixError(.internal, "there are no datasets") }
        if transaction.holdsSnapshot {
            throw datasets.notReady(names.first { datasets.notReady($0) != nil } ?? "")
                ?? LeibrixError(.notReady, "a dataset is not READY", hint: "Run the statement again.")
        }
        let span = tracer?.sourceSpan(datasets: names)
        defer { span?.end() }
        transaction.hasRead = true
        expose(control)
        var request = request
        request.profile = SourceRoute(context).sourceProfile
        request.isRepeatable = plan.description.isCacheable
        return try await server.engine.start(request, on: try await SourceRoute(context).openSource(names, datasets), control)
    }
}
