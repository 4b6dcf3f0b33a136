// Answers for the periods that this worker holds.
internal import Base
internal import Catalog
internal import ClusterStore
internal import Coordination
internal import DatasetEngine
internal import DuckDBKit
internal import Platform
internal import ProcessLink

struct SpreadService: Sendable {
    let datasets: DatasetEngine
    let stages: ShardService
    let pool: BlockingPool

    /// Returns when the caller has closed the link, or has not used it for long.
    func serve(_ link: Link, tenant: String) async throws(LeibrixError) {
        let patience = ShardLimits.idleLinkNanos * 2
        while let frame = try? await link.receive(patienceNanos: patience, bytesMax: ShardLimits.frameBytesMax) {
            let slot = RunSlot()
            try await link.keepingAlive(abandoned: slot.interrupt) { () async throws(LeibrixError) in
                do throws(LeibrixError) {
                    let request = try SpreadRequest(frame: frame, stages.configuration.stageVersion)
                    guard request.version.dataset.tenant == tenant else {
                        throw LeibrixError(.protocolViolation, "a link serves the datasets of one tenant")
                    }
                    try await answer(request, slot) { (bytes, kind) async throws(LeibrixError) in
                        try await link.send(bytes, endingWith: kind.rawValue)
                    }
                } catch {
                    try await link.send(Array(error.asMessage.text().utf8) + [SpreadFrame.failure.rawValue])
                }
            }
        }
    }

    func answer(
        _ request: SpreadRequest, _ slot: RunSlot, emit: ([UInt8], SpreadFrame) async throws(LeibrixError) -> Void
    ) async throws(LeibrixError) {
        let shard = request.version.dataset.shard(0)
        switch request.action {
        case .stage, .describe: return try await read(request, slot, emit: emit)
        case .check: if let failure = datasets.failure(of: shard) { throw failure }
        case .follow: try await datasets.awaitPlacement(shard)
        case .refresh:
            // Only a worker that has loaded looks for a newer state.
            try? await datasets.awaitPlacement(shard)
            try await datasets.refreshDataset(tenant: shard.tenant, name: shard.name)
        }
        try await emit([], .lastPiece)
    }

    private func read(
        _ request: SpreadRequest, _ slot: RunSlot, emit: ([UInt8], SpreadFrame) async throws(LeibrixError) -> Void
    ) async throws(LeibrixError) {
        let (version, dataset) = (request.version, request.version.dataset)
        let found = datasets.share(
            request.periods, of: dataset.shard(0), createdMicros: version.createdMicros, mark: version.mark)
        guard let share = found, share.lacking.isEmpty else {
            return try await emit(Array(PeriodList.text(found?.lacking ?? []).utf8), .lacking)
        }
        guard request.action == .stage else {
            let summary = try await pool.run { () throws(LeibrixError) in try share.summary().json.text() }
            return try await emit(Array(summary.utf8), .lastPiece)
        }
        let rows = { @Sendable [stages] () throws(LeibrixError) -> StageRows in
            var rows: StageRows = StageRows(relations: try stages.replicas(of: version), isShare: true)
            rows.relations[version.name] = StageRun.Relation(listedName: dataset.shard(0).name, rows: try share.rows())
            return rows
        }
        try await stages.run(request.body, of: dataset.tenant, slot, over: rows) {
            (piece, isLast) async throws(LeibrixError) in
            try await emit(piece, isLast ? .lastPiece : .piece)
        }
    }
}
