internal import Base
internal import Catalog
internal import Columnar
internal import DatasetEngine
internal import DuckDBKit
internal import Platform
internal import QueryExecution
internal import SQLSyntax
internal import StreamHost

extension StatementContext {
    /// Pushes what a transaction that has committed has for sources; returns when it is durable. Rows of one source are one record.
    func pushPending() async throws(LeibrixError) {
        guard !work.pendingRows.isEmpty else { return }
        let pending = work.pendingRows
        work.pendingRows = []
        let host = try requireStreams()
        try await host.pushPool.run { () throws(LeibrixError) in
            var index = 0
            while index < pending.count {
                var batches = pending[index].batches
                let source = pending[index].source
                index += 1
                while index < pending.count, pending[index].source == source {
                    batches += pending[index].batches
                    index += 1
                }
                try host.push(source, batches)
            }
        }
    }
}

extension StatementContext {
    private func awaitResumedDatasets(_ plan: EnginePlan) async throws(LeibrixError) {
        guard let resuming = server.datasets?.resumingDatasets, !resuming.isEmpty else { return }
        // The first query of a REPEATABLE READ block takes the snapshot for all its later ones.
        try await awaitResume(of: resuming.filter { session.transaction.holdsSnapshot || mayRead($0, plan) })
    }

    /// Plans a statement, and once more if it may have failed for a column that a resumed tenant's refresh brings.
    func awaitingNewColumns<T>(for parsed: ParsedQuery, _ plan: () async throws(LeibrixError) -> T)
        async throws(LeibrixError) -> T
    {
        let resuming: [String] = server.datasets?.resumingDatasets ?? []
        do throws(LeibrixError) { return try await plan() } catch {
            guard !resuming.isEmpty, error.sqlState.hasPrefix("42") else { throw error }
            let text: String = parsed.sql.lowercased()
            let named: [String] = resuming.filter { text.contains(DatasetName(key: $0).name.lowercased()) }
            if named.isEmpty { throw error }
            try await awaitResume(of: named)
            return try await plan()
        }
    }

    /// Waits for the refreshes that were due when the tenant resumed, for at most half of the statement's timeout.
    private func awaitResume(of keys: [String]) async throws(LeibrixError) {
        guard let datasets = server.datasets, session.held == nil else { return }
        let (timeoutMS, begun): (Int, UInt64) = (session.timeoutMS, Clock.system.monotonicNanos())
        for dataset in keys {
            let waitedMS = Int((Clock.system.monotonicNanos() - begun) / 1_000_000)
            let leftMS: Int? = timeoutMS > 0 ? timeoutMS / 2 - waitedMS : nil
            let overdue: StaleDataset? = try await tracked { (control) async throws(LeibrixError) in
                try await datasets.awaitResume(of: dataset, atMostMS: leftMS) { () throws(LeibrixError) in
                    try control.check()
                }
            }
            if let overdue { session.staleReads.warnings.note(overdue: overdue) }
        }
    }

    /// Waits for a resumed tenant's refreshes. In a cluster it also keeps answers from going back in time when a client
    /// comes from a worker with newer data.
    func awaitCurrentDatasets(_ plan: EnginePlan) async throws(LeibrixError) {
        try await awaitResumedDatasets(plan)
        guard let cluster = server.configuration.cluster else { return }
        for dataset in cluster.staleDatasets where mayRead(dataset, plan) {
            try await tracked { (control) async throws(LeibrixError) in
                try await cluster.catchUp(dataset) { () throws(LeibrixError) in try control.check() }
            }
        }
    }

    /// Waits for the dataset that the engine has not found, if other workers serve it and this one is loading it.
    /// Returns whether it is there now.
    func awaitArrival(after error: LeibrixError) async throws(LeibrixError) -> Bool {
        guard let cluster = server.configuration.cluster, !isAtReplica, error.code == .undefinedRelation,
            let missing = error.missingRelation
        else { return false }
        let arriving: [String] = cluster.arrivingDatasets.filter { key in
            let name = DatasetName(key: key)
            return [name.name, "\(name.schema).\(name.name)"].contains { $0.lowercased() == missing.lowercased() }
        }
        for dataset in arriving {
            try await tracked { (control) async throws(LeibrixError) in
                try await cluster.catchUp(dataset) { () throws(LeibrixError) in try control.check() }
            }
        }
        return arriving.contains { server.datasets?.notReady($0) == nil }
    }

    /// Errs towards true for views and functions.
    private func mayRead(_ key: String, _ plan: EnginePlan) -> Bool {
        let dataset: String = DatasetName(key: key).name.lowercased()
        let (catalog, named) = (tableCatalog, plan.description.named)
        let relations = plan.description.relations.map(Describer.lastName) + named.relations.map(\.name)
        let names = Set(relations.map { $0.lowercased() })
        if names.contains(dataset) || !named.functions.isEmpty { return true }
        var views = catalog.views.filter { names.contains($0.name.lowercased()) }
        var visited: Set<TableID> = []
        while let view = views.popLast() {
            if view.sql.lowercased().contains(dataset) { return true }
            views += view.reads.filter { visited.insert($0).inserted }.compactMap(catalog.view)
        }
        return false
    }
}
