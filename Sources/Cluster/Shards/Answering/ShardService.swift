// Answers for the shards that this worker holds.
internal import Base
internal import Catalog
internal import ClusterStore
internal import Columnar
internal import DatasetEngine
internal import DuckDBKit
internal import Platform
internal import ProcessLink
internal import QueryExecution
internal import Synchronization

final class ShardService: Sendable {
    let configuration: ShardConfiguration
    private let datasets: DatasetEngine
    private let engines = Lock<[String: (engine: StageEngine, usedNanos: UInt64)]>([:])
    /// Those of tenants whose bounds have changed, until they are closed.
    private let replaced: Lock<[StageEngine]> = Lock([])
    private let isTidying: Atomic<Bool> = Atomic(false)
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

    /// Throws `stalePlan` unless each is served here at the version that the statement reads.
    func replicas(of version: ShardedVersion) throws(LeibrixError) -> [String: StageRun.Relation] {
        var relations: [String: StageRun.Relation] = [:]
        for replica in version.replicas {
            guard let served = datasets.servedRows(TenantName(version.dataset.tenant, replica.key)),
                served.version == replica.version
            else { throw .stalePlan }
            relations[replica.name] = StageRun.Relation(listedName: replica.key, rows: served.rows)
        }
        return relations
    }

    private func stage(_ link: Link, _ request: ShardRequest, _ slot: RunSlot) async throws(LeibrixError) {
        let plan = try await link.receive(
            patienceNanos: UInt64(configuration.patienceMS) * 1_000_000, bytesMax: ShardLimits.frameBytesMax)
        var found: StageRows = StageRows(relations: try replicas(of: request.versions[0]))
        for (version, shard) in zip(request.versions, request.shards) {
            found.relations[version.name] = StageRun.Relation(
                listedName: shard.name, rows: try snapshot(version, request.index))
        }
        let rows = { @Sendable [found] in found }
        try await run(plan, of: request.shards[0].tenant, slot, over: rows) {
            (piece, _) async throws(LeibrixError) in
            try await link.send(piece + [ShardFrame.piece.rawValue])
            if configuration.breaksOffAnswers { throw LeibrixError(.shuttingDown, "the worker is stopping") }
        }
    }

    /// Runs a stage on the tenant's threads, where it also calls `rows`, and hands out the pieces of its answer.
    func run(
        _ plan: [UInt8], of tenant: String, _ slot: RunSlot,
        over rows: @escaping @Sendable () throws(LeibrixError) -> StageRows,
        emit: (_ piece: [UInt8], _ isLast: Bool) async throws(LeibrixError) -> Void
    ) async throws(LeibrixError) {
        running.withLock { $0 += 1 }
        defer { running.withLock { $0 -= 1 } }
        let engine = try engine(tenant)
        // Ending a query waits for its threads, which a loop must not.
        defer {
            if slot.run.withLock({ $0 != nil }) { engine.admission.startEnding { _ = slot.run.withLock { $0.take() } } }
        }
        let next = { @Sendable () throws(LeibrixError) -> (piece: [UInt8], isLast: Bool) in
            let stage = if let known = slot.run.withLock({ $0 }) { known } else { try engine.start(plan, over: rows()) }
            slot.run.withLock { $0 = stage }
            try slot.control.check()
            let answer: (piece: [UInt8], isLast: Bool) = try stage.next()
            if answer.isLast { slot.run.withLock { $0 = nil } }
            return answer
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
            let engine: StageEngine =
                (fits ? old : nil)
                ?? StageEngine(
                    wanted, tenant: tenant, datasets, storesSubqueries: configuration.storesSubqueries,
                    configuration.parts)
            engines[tenant] = (engine, Clock.system.monotonicNanos())
            return (engine, old)
        }
        if let old, old !== engine { replaced.withLock { $0.append(old) } }
        return engine
    }

    /// Closes the engines that were replaced or are idle, and has the others follow refreshes. It does not wait.
    func tidy(on pool: BlockingPool) {
        guard !engines.withLock({ $0.isEmpty }), !isTidying.exchange(true, ordering: .acquiring) else { return }
        Task { [self] in
            try? await pool.run { [self] in tidyNow() }
            isTidying.store(false, ordering: .releasing)
        }
    }

    private func tidyNow() {
        let now: UInt64 = Clock.system.monotonicNanos()
        var ended: [StageEngine] = replaced.withLock { exchange(&$0, with: []) }
        for (tenant, (engine, usedNanos)) in engines.withLock({ $0 }) {
            engine.followRefreshes()
            let kept: UInt64 = engine.hasStoredRows ? ShardLimits.idleStoringEngineNanos : ShardLimits.idleEngineNanos
            guard usedNanos + kept <= now else { continue }
            let idle: StageEngine? = engines.withLock {
                $0[tenant]?.usedNanos == usedNanos ? $0.removeValue(forKey: tenant)?.engine : nil
            }
            if let idle { ended.append(idle) }
        }
        for engine in ended { engine.close() }
    }
}

final class RunSlot: Sendable {
    let run = Lock<RunningStage?>(nil)
    let control: StatementControl = StatementControl()

    /// Stops the stage, whether it runs or waits for its turn.
    @Sendable func interrupt() {
        control.stop(.closed)
        run.withLock { $0?.run.interrupt() }
    }
}
