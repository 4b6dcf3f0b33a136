// Queries that memory cannot answer: a dataset is not READY, epochs are evicted or out of reach, or a limit is exceeded.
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
        defer { if routed.facts.sourceReason != nil || routed.scannedRows != 0 { _ = places(routed, heats: true) } }
        var refusal = plan.sourceNames.lazy.compactMap { self.server.datasets?.notReady($0) }.first
        var local: Engine.Started?
        if refusal == nil {
            routed.facts.isSharded = SourceRoute(context).hasStages(plan)
            if routed.facts.isSharded { rerouted() }
            do throws(LeibrixError) {
                let started = try await start(request, control)
                guard !started.isFinished, let late = routed.lateRefusal else { return started }
                (local, refusal) = (started, late)
            } catch  where error.code == .outOfReach || error.isQueryLimit { refusal = error }
        }
        let reason = refusal ?? LeibrixError(.notReady, "a dataset is not READY", hint: "Run the statement again.")
        defer { if let stream = local?.stream { server.engine.admission.start { stream.release() } } }
        guard let datasets = server.datasets, let reads = try await divert(request, after: reason, routed, control)
        else {
            guard let started = local.take() else { throw advised(reason, routed) }
            return started
        }
        rerouted()
        let span = tracer?.sourceSpan(datasets: reads.datasets.sorted())
        defer { span?.end() }
        transaction.hasRead = true
        var request = request
        request.isRepeatable = plan.description.isCacheable
        do throws(LeibrixError) {
            let lease = try await SourceRoute(context).openSource(reads, datasets, control)
            lease.scope.splits = routed.facts.isSplit
            defer { lease.newerDatasets.first.map(routed.noteNewerSnapshot) }
            return try await server.engine.start(request, on: lease, control)
        } catch  where error.code == .sourceUnavailable { throw reads.explained(error) }
    }

    /// Routes a refused query to the sources. nil where they may not answer: it reads more than datasets with fallback,
    /// needs a transaction's snapshot, or has exceeded a limit without on_limit = 'source'.
    func divert(
        _ request: EngineRequest, after refusal: LeibrixError, _ routed: RoutedQuery, _ control: StatementControl
    )
        async throws(LeibrixError) -> SourceReads?
    {
        guard let datasets = server.datasets, !transaction.holdsSnapshot else { return nil }
        if refusal.isQueryLimit {
            let actions = routed.query?.relations.map { datasets.limitAction($0.key) ?? tenant?.onLimit }
            guard actions?.contains(.source) == true, actions?.contains(.error) == false else { return nil }
            control.limitCPU(milliseconds: nil)
        }
        expose(control)
        guard let reads = try await SourceRoute(context).reads(of: request.text.assembled.sql, control),
            reads.others.isEmpty, reads.datasets.allSatisfy(datasets.hasFallback)
        else { return nil }
        let places = places(routed, heats: false)
        if refusal.isQueryLimit {
            routed.facts.sourceReason = "on_limit = 'source', and " + refusal.message
        } else if places.isEmpty {
            routed.facts.sourceReason = SourceRoute.notReadyReason
        } else {
            let (resident, evicted) = (places.reduce(0) { $0 + $1.resident }, places.reduce(0) { $0 + $1.evicted })
            routed.facts.isSplit = places.contains { $0.canSplit && $0.resident > 0 }
            routed.facts.sourceReason =
                "of the epochs in its range \(resident) are resident and \(evicted) at the source"
        }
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
            let predicate = server.datasets?.recentRows(largest.key, rowsMax: routed.scanRowsMax)
        else { return error }
        var error = error
        error.hint = "Filter on the time column, such as \(predicate), or ask an administrator to raise the limit."
        return error
    }
}

extension QueryFacts.Relation {
    fileprivate var key: String { DatasetName(schema: schema, name: name).key }
}

extension LeibrixError {
    fileprivate var isQueryLimit: Bool {
        code == .memoryBudget
            || code == .limitExceeded && ["max_scan_rows", "max_cpu_time"].contains { message.contains($0) }
    }
}
