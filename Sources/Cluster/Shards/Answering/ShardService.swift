// Answers for the shards that this worker holds.
internal import Acceleration
internal import Base
internal import Catalog
internal import ClusterStore
internal import Columnar
internal import DatasetEngine
internal import DuckDBKit
internal import Platform
internal import ProcessLink
internal import QueryExecution

final class ShardService: Sendable {
    let configuration: ShardConfiguration
    private let datasets: DatasetEngine
    private let engines = Lock<[String: (engine: StageEngine, usedNanos: UInt64)]>([:])
    let running = Lock(0)

    init(_ configuration: ShardConfiguration, _ datasets: DatasetEngine) { (self.configuration, self.datasets) = (configuration, datasets) }

    func answer(_ link: Link, _ json: JSON) async throws(LeibrixError) {
        let run = RunSlot()
        try await link.keepingAlive(abandoned: run.interrupt) { () async throws(LeibrixError) in
            do throws(LeibrixError) {
                try await answer(link, try ShardRequest(json: json, configuration.stageVersion), run)
            } catch {
                return try await link.send(Array(error.asMessage.text().utf8) + [ShardFrame.failure.rawValue])
            }
            try await link.send([ShardFrame.end.rawValue])
        }
    }

    private func answer(_ link: Link, _ request: ShardRequest, _ run: RunSlot) async throws(LeibrixError) {
        let shard = request.shards[0]
        switch request.action {
        case .stage: try await stage(link, request, run)
        case .refresh: try await datasets.refreshDataset(tenant: shard.tenant, name: shard.name)
        case .check: if let failure = datasets.failure(of: shard) { throw failure }
        case .describe:
            let rows = try snapshot(request.versions[0], request.index)
            let description: JSON = [
                "columns": .array(rows.columns.map { ColumnDefinition($0.name, $0.type).json }), "rows": .integer(Int64(rows.rowCount)),
                "distinct": .array(rows.distinct.map { .integer(Int64(clamping: $0)) }),
            ]
            try await link.send(Array(description.text().utf8) + [ShardFrame.piece.rawValue])
        }
    }

    private func snapshot(_ version: ShardedVersion, _ index: Int) throws(LeibrixError) -> RelationSnapshot {
        try datasets.shard(version.dataset.shard(index), createdMicros: version.createdMicros, mark: version.mark)
    }

    private func stage(_ link: Link, _ request: ShardRequest, _ slot: RunSlot) async throws(LeibrixError) {
        let plan = try await link.receive(patienceNanos: UInt64(configuration.patienceMS) * 1_000_000, bytesMax: ShardLimits.frameBytesMax)
        var shards: [String: RelationSnapshot] = [:]
        for version in request.versions { shards[version.dataset.name] = try snapshot(version, request.index) }
        let rows = { @Sendable [shards] in shards }
        try await run(plan, of: request.shards[0].tenant, slot, over: rows) {
            (piece, _) async throws(LeibrixError) in
            try await link.send(piece + [ShardFrame.piece.rawValue])
        }
    }

    /// Runs a stage on the tenant's threads, where it also calls `rows`, and hands out the pieces of its answer.
    func run(
        _ plan: [UInt8], of tenant: String, _ slot: RunSlot,
        over rows: @escaping @Sendable () throws(LeibrixError) -> [String: RelationSnapshot],
        emit: (_ piece: [UInt8], _ isLast: Bool) async throws(LeibrixError) -> Void
    ) async throws(LeibrixError) {
        running.withLock { $0 += 1 }
        defer { running.withLock { $0 -= 1 } }
        let engine = try engine(tenant)
        // Ending a query waits for its threads, which a loop must not.
        defer {
            if slot.run.withLock({ $0 != nil }) { engine.admission.startEnding { _ = slot.run.withLock { $0.take() } } }
        }
        let next = { @Sendable [accelerator = datasets.accelerator] () throws(LeibrixError) -> ([UInt8], Bool) in
            let run = if let run = slot.run.withLock({ $0 }) { run } else { try engine.makeRun(plan, over: rows()) }
            slot.run.withLock { $0 = run }
            try slot.control.check()
            // An aggregate has read all its input before it gives its first piece.
            let plans = try run.plan(admitting: accelerator.makeAdmission()).map(accelerator.plan)
            for plan in plans { accelerator.start(plan) }
            defer { for plan in plans { accelerator.finish(plan) } }
            let piece = try run.next() ?? []
            if run.isFinished { slot.run.withLock { $0 = nil } }
            return (piece, run.isFinished)
        }
        var isUnderWay: Bool = false
        while true {
            let (piece, isLast) = try await engine.admission.run(slot.control, isUnderWay: isUnderWay, next)
            isUnderWay = true
            try await emit(piece, isLast)
            if isLast { return }
        }
    }

    /// Another one once the tenant's bounds have changed.
    private func engine(_ tenant: String) throws(LeibrixError) -> StageEngine {
        var wanted = try configuration.engine(tenant)
        // Two instances would give their spill files the same names.
        wanted.settings["temp_directory"]? += ".stages.\(Random.integer(UInt32.self))"
        let (engine, old) = engines.withLock { engines in
            let old = engines[tenant]?.engine
            let fits = old?.configuration.threads == wanted.threads && old?.configuration.memoryLimit == wanted.memoryLimit
            let engine = (fits ? old : nil) ?? StageEngine(wanted)
            engines[tenant] = (engine, Clock.system.monotonicNanos())
            return (engine, old)
        }
        withExtendedLifetime(old) {}
        return engine
    }

    func closeIdleEngines() {
        let now = Clock.system.monotonicNanos()
        _ = engines.withLock { engines in
            defer { engines = engines.filter { $0.value.usedNanos + ShardLimits.idleEngineNanos > now } }
            return engines
        }
    }
}

final class RunSlot: Sendable {
    let run = Lock<StageRun?>(nil)
    let control: StatementControl = StatementControl()

    /// Stops the stage, whether it runs or waits for its turn.
    @Sendable func interrupt() {
        control.stop(.closed)
        run.withLock { $0?.interrupt() }
    }
}
