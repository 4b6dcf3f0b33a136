// Datasets that are spread by date, at one worker. It keeps the periods that it holds in step with the placement, and,
// if it serves the dataset's statements, publishes the dataset at each state that the leader has made READY.
internal import Base
internal import Catalog
internal import ClusterStore
internal import Columnar
internal import Coordination
internal import DatasetEngine
internal import DuckDBKit
internal import Platform
internal import Reactor

final class SpreadKeeper: Sendable {
    let client: SpreadClient
    let service: SpreadService
    private let configuration: ShardConfiguration
    private let store: any ClusterMember
    private let datasets: DatasetEngine
    private let loop: EventLoop
    private let pool: BlockingPool
    /// Datasets that are being looked at. One look at a time keeps an older state from being published after a newer.
    private let busy = Lock<Set<TenantName>>([])
    private let checkDueNanos = Lock<UInt64>(0)

    init(
        _ configuration: ShardConfiguration, _ store: any ClusterMember, _ datasets: DatasetEngine,
        _ stages: ShardService, on loop: EventLoop, _ pool: BlockingPool
    ) {
        (self.configuration, self.store, self.datasets) = (configuration, store, datasets)
        (self.loop, self.pool) = (loop, pool)
        service = SpreadService(datasets: datasets, stages: stages, pool: pool)
        client = SpreadClient(configuration, SpreadLinks(configuration, store, local: service, on: loop), on: loop)
    }

    /// To be called several times a second.
    func tick() {
        let now = loop.nowNanos
        let isDue = checkDueNanos.withLock { due in
            defer { if due <= now { due = now + ShardLimits.checkNanos } }
            return due <= now
        }
        if isDue { client.closeIdleLinks() }
        for (record, published) in datasets.shardedDatasets where record.spec.isSpread {
            let key = record.spec.key
            datasets.followPlacement(key.shard(0))
            let isNewer = store.readyMark(key) != published
            guard store.mayLoad(key), isNewer || isDue, busy.withLock({ $0.insert(key).inserted }) else { continue }
            Task(executorPreference: loop) { [self] in
                defer { _ = busy.withLock { $0.remove(key) } }
                do throws(LeibrixError) {
                    if isNewer { try await publish(record) } else { try await check(record) }
                    datasets.setFailure(nil, ofSharded: key)
                } catch {
                    if !ShardKeeper.passes(error) { datasets.setFailure(error, ofSharded: key) }
                }
            }
        }
    }

    /// The running workers that are to hold any of its periods, or to count them.
    private func holders(of key: TenantName, _ view: ClusterView) -> [WorkerReport] {
        view.assigned(key.shard(0)).compactMap { view.map.workers[$0] }
    }

    /// Throws what keeps a holder from loading. One that is up to date speaks for the source.
    private func check(_ record: DatasetRecord) async throws(LeibrixError) {
        let (key, view) = (record.spec.key, configuration.view())
        let behind = Set(view.copies(ofSpread: key.shard(0)).filter { !$0.isServing }.map(\.worker))
        let all = holders(of: key, view)
        let asked = all.filter { behind.contains($0.name) } + all.filter { !behind.contains($0.name) }.prefix(1)
        let errors = await client.ask(.check, ShardedVersion(record), of: asked)
        if let error = errors.first(where: { !ShardKeeper.passes($0) }) { throw error }
    }

    private func publish(_ record: DatasetRecord) async throws(LeibrixError) {
        let spec = record.spec
        guard let (mark, epochs) = try await pool.run({ [store] in store.readySet(spec.key) }) else { return }
        var version = ShardedVersion(record, mark: mark)
        let workers = configuration.view().spread(spec.key.shard(0)).placement.workers
        version.workers = workers
        let rows = spec.rowsByPeriod(epochs)
        let summaries = try await client.summaries(of: Set(rows.keys), version)
        let (total, columns) = (rows.values.reduce(0, +), summaries.first?.columns ?? [])
        let times = summaries.reduce(into: [Int64: ValueBounds]()) { $0.merge($1.times) { $0.union($1) } }
        guard summaries.allSatisfy({ $0.columns == columns }), summaries.reduce(0, { $0 + $1.rows }) == total,
            Set(times.keys) == Set(rows.keys),
            let time = columns.firstIndex(where: { $0.foldedName == spec.timeColumn.map(ColumnDefinition.folded) })
        else {
            throw LeibrixError(
                .validationFailed, "the workers of \"\(spec.name)\" have other columns or rows than its READY set",
                hint: "DROP DATASET and create it again.")
        }
        let bounds = columns.indices.map { column in
            summaries.dropFirst().reduce(summaries[0].bounds[column]) { $0.union($1.bounds[column]) }
        }
        let distinct = columns.indices.map { column in
            let counts = summaries.map { $0.distinct[column] }
            // Values that repeat at one worker are taken to be at the others, too.
            let sum = counts.reduce(0, &+)
            return column == time || sum > total / 2 ? sum : counts.max() ?? 0
        }
        try await pool.run { [datasets, version] () throws(LeibrixError) in
            var record = record
            record.columns = columns
            try datasets.publish(sharded: record, mark: mark, epochs: epochs) { (name) throws(LeibrixError) in
                let layout = RelationShards(count: max(workers.count, 1), key: time, version: version.text(named: name))
                return try RelationSnapshot(
                    columns: columns.map { RelationColumn($0.name, $0.type) }, rows: Int(total), distinct: distinct,
                    bounds: bounds, times: times, shards: layout)
            }
        }
    }

    /// Returns when statements here read what the source has now. Throws what fails a holder's load.
    func refresh(_ record: DatasetRecord) async throws(LeibrixError) {
        let (key, version) = (record.spec.key, ShardedVersion(record))
        var reason = "no running worker holds it"
        /// The candidate that the source was asked for, and all that came after it.
        var marks: Set<String> = []
        var (attempt, held) = (0, [String: Set<Int64>]())
        var deadline = loop.nowNanos + ShardLimits.refreshNanos
        while datasets.record(key)?.createdMicros == record.createdMicros {
            let view = configuration.view()
            // Loads take as long as they take: it gives up only when nothing has moved for a while.
            if case let now = view.spread(key.shard(0)).held, exchange(&held, with: now) != now {
                deadline = loop.nowNanos + ShardLimits.refreshNanos
            }
            guard loop.nowNanos < deadline else { break }
            let (all, begun) = (holders(of: key, view), loop.nowNanos)
            let asked = marks.isEmpty && !all.isEmpty ? [all[attempt % all.count]] : all
            let errors = await client.ask(marks.isEmpty ? .refresh : .follow, version, of: asked)
            if let error = errors.first(where: { !ShardKeeper.passes($0) }) { throw error }
            if errors.isEmpty { deadline += loop.nowNanos - begun }
            (attempt, reason) = (attempt + 1, errors.first?.message ?? (all.isEmpty ? reason : "some are not loaded"))
            if !marks.isEmpty || !asked.isEmpty && errors.isEmpty,
                let mark = try await pool.run({ [store] in store.readySet(key.shard(0))?.mark })
            {
                marks.insert(mark)
            }
            if await isServed(key, atOneOf: marks) { return }
        }
        throw LeibrixError(
            .notReady, "the periods of \"\(record.spec.name)\" are not READY together: \(reason)",
            hint: "Its workers go on trying; leibrix status shows them.")
    }

    /// Waits a moment for it.
    private func isServed(_ key: TenantName, atOneOf marks: Set<String>) async -> Bool {
        for _ in 0..<ShardLimits.followNanos / ShardLimits.pollNanos {
            // If it went to other workers meanwhile, it will never be published here.
            let mark = store.mayLoad(key) ? datasets.published.first { $0.dataset == key }?.mark : store.readyMark(key)
            if let mark, marks.contains(mark) { return true }
            tick()
            await Task(executorPreference: loop) { [loop] in await loop.sleep(nanos: ShardLimits.pollNanos) }.value
        }
        return false
    }
}
