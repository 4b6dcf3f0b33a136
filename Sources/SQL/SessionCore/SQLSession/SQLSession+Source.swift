// Takes the steps that the router chooses for a query: execution here, or at the sources where memory cannot answer.
internal import Base
internal import Catalog
internal import DatasetEngine
internal import DuckDBKit
internal import SQLSyntax
internal import Tracing

extension SQLSession {
    /// Starts a query where it can be answered. `rerouted` is called before it leaves this process.
    func startOnRoute(
        _ plan: EnginePlan, _ request: EngineRequest, _ control: StatementControl, _ routed: RoutedQuery,
        rerouted: () -> Void
    ) async throws(LeibrixError) -> Engine.Started {
        defer { if routed.facts.fallback != nil || routed.scannedRows != 0 { _ = places(routed, heats: true) } }
        // A run with first rows, which is given up if the sources answer.
        var streaming: Engine.Started?
        defer { if let stream = streaming?.stream { server.engine.admission.startEnding { stream.release() } } }
        var reads: SourceReads?
        let overlaps: Int = server.engine.executors.overlaps
        var hasWaited: Bool = false
        defer { if hasWaited { server.engine.memoryQueue.leave(control) } }
        while true {
            switch routed.nextStep {
            // The engine serves a result that it finds by the bound plan.
            case .execute, .serve:
                if routed.decision.route == .stages { rerouted() }
                do throws(LeibrixError) {
                    let started = try await start(request, control)
                    if !started.isFinished { routed.startedStreaming() }
                    guard case .findFallback = routed.nextStep else { return started }
                    streaming = started
                } catch {
                    try routed.failed(error, exceededCPULimit: control.hasExceededCPULimit)
                }
            case .findFallback(let refusal):
                reads = try await findFallback(request, after: refusal, routed, control)
                if refusal.cause != .notReady { reads?.reason = refusal.error.message }
            case .askSources(let splits):
                guard let reads, let datasets = context.datasets else {
                    throw LeibrixError(.internal, "a query was routed to sources that it does not read")
                }
                rerouted()
                var request = request
                request.isRepeatable = plan.description.isCacheable
                return try await start(request, over: reads, datasets, splits: splits, routed, control)
            // A query that had the engine to itself would only fail again.
            case .fail(let refusal)
            where refusal.error.code == .memoryBudget && !hasWaited && server.engine.executors.overlaps != overlaps
                && context.mayWaitForMemory(plan):
                hasWaited = true
                try await server.engine.memoryQueue.wait(control, milliseconds: server.configuration.memoryWaitMS)
                // The search for a fallback may have lifted the limit.
                limitCPU(of: control)
                routed.clearRefusal()
            case .fail(let refusal):
                // It may end without meeting an evicted epoch.
                guard let started = streaming.take() else { throw advised(refusal.error, routed) }
                return started
            }
        }
    }

    private func start(
        _ request: EngineRequest, over reads: SourceReads, _ datasets: any DatasetAdministration, splits: Bool,
        _ routed: RoutedQuery, _ control: StatementControl
    ) async throws(LeibrixError) -> Engine.Started {
        let span = tracer?.sourceSpan(datasets: reads.datasets.sorted())
        defer { span?.end() }
        transaction.hasRead = true
        do throws(LeibrixError) {
            try await SourceRoute(context).requireByteOrder(request, reads, datasets, control)
            let lease = try await SourceRoute(context).openSource(reads, datasets, control)
            lease.scope.splits = splits
            defer { lease.newerDatasets.first.map(routed.noteNewerSnapshot) }
            return try await server.engine.start(request, on: lease, control)
        } catch  where error.code == .sourceUnavailable { throw reads.explained(error) }
    }

    /// Tells the router whether the sources may answer a refused query, and returns what they would read.
    func findFallback(
        _ request: EngineRequest, after refusal: Refusal, _ routed: RoutedQuery, _ control: StatementControl
    ) async throws(LeibrixError) -> SourceReads? {
        guard let reads = try await sourceReads(request, after: refusal, routed, control) else {
            routed.found(fallback: nil)
            return nil
        }
        var fallback = Fallback()
        if case let places = places(routed, heats: false), !places.isEmpty {
            fallback.epochs = (places.reduce(0) { $0 + $1.resident }, places.reduce(0) { $0 + $1.evicted })
            fallback.canSplit = places.contains { $0.canSplit && $0.resident > 0 }
        }
        routed.found(fallback: fallback)
        return reads
    }

    /// nil if the query reads more than datasets with fallback, needs a transaction's snapshot, or has exceeded a limit
    /// without on_limit = 'source'.
    private func sourceReads(
        _ request: EngineRequest, after refusal: Refusal, _ routed: RoutedQuery, _ control: StatementControl
    ) async throws(LeibrixError) -> SourceReads? {
        guard let datasets = context.datasets, !transaction.holdsSnapshot else { return nil }
        if refusal.cause == .limit {
            let actions = routed.query?.relations.map { datasets.limitAction($0.key) ?? usage.quotas.onLimit }
            guard !usage.quotas.forbidsSourceOnLimit else { return nil }
            guard actions?.contains(.source) == true, actions?.contains(.error) == false else { return nil }
            control.limitCPU(milliseconds: nil)
        }
        expose(control)
        guard let reads = try await SourceRoute(context).reads(of: request.text.assembled.sql, control),
            reads.others.isEmpty, !reads.callsCatalog, reads.datasets.allSatisfy(datasets.hasFallback)
        else { return nil }
        return reads
    }

    private func places(_ routed: RoutedQuery, heats: Bool) -> [EpochPlaces] {
        guard let relations = routed.query?.relations, relations.contains(where: \.isPartial) else { return [] }
        return relations.filter(\.isPartial).compactMap { relation in
            relation.timeRangeMicros.flatMap { server.datasets?.places(relation.key, in: $0, heats: heats) }
        }
    }

    /// A limit's error with a predicate that would help.
    private func advised(_ error: LeibrixError, _ routed: RoutedQuery) -> LeibrixError {
        let largest = routed.query?.relations.filter(\.isDataset).max {
            $0.scanRows.upperBound < $1.scanRows.upperBound
        }
        guard error.code == .limitExceeded, let largest,
            let predicate = server.datasets?.recentRows(largest.key, rowsMax: routed.inputs.scanRowsMax)
        else { return error }
        var error = error
        error.hint = "Filter on the time column, such as \(predicate), or ask an administrator to raise the limit."
        return error
    }
}

extension QueryFacts.Relation {
    fileprivate var key: String { DatasetName(schema: schema, name: name).key }
}
