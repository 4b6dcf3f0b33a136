// Sharded datasets at one worker. It brings the shards that it holds to the state of the source that the others have, and, if it serves the dataset's
// statements, publishes the dataset at each state that the leader has made READY.
public import Base
public import Catalog
public import ClusterStore
internal import Columnar
public import DatasetEngine
public import DuckDBKit
internal import Platform
internal import Reactor

public final class ShardKeeper: Sendable {
    private let configuration: ShardConfiguration
    private let store: any ClusterMember
    private let datasets: DatasetEngine
    private let client: ShardClient
    private let service: ShardService
    private let spread: SpreadKeeper
    private let replicas: ReplicaFinder
    package let versions: VersionSwitch
    private let pool = BlockingPool(name: "shards", threads: 2)
    /// Datasets that are being looked at. One look at a time keeps an older state from being published after a newer one.
    private let busy = Lock<Set<TenantName>>([])
    private let catchUpDueNanos = Lock<UInt64>(0)

    public init(_ configuration: ShardConfiguration, _ store: any ClusterMember, _ datasets: DatasetEngine)
        throws(LeibrixError)
    {
        self.configuration = configuration
        self.store = store
        self.datasets = datasets
        client = try ShardClient(configuration, secret: store.secret)
        service = ShardService(configuration, datasets)
        replicas = ReplicaFinder(configuration, datasets, worker: store.name)
        versions = VersionSwitch(configuration, store, datasets, client)
        spread = SpreadKeeper(configuration, store, datasets, service, on: client.loop, pool)
    }

    public var runningStages: Int { service.running.withLock { $0 } }

    /// Lets the statements of the connection's instance read sharded datasets.
    public func install(into connection: Connection) {
        @Sendable func version(_ text: String) -> ShardedVersion? {
            (try? JSON.parse(text)).flatMap(ShardedVersion.init(json:))
        }
        let (shards, periods, replicas) = (client, spread.client, replicas)
        connection.installStages(
            exchangeBytesMax: configuration.exchangeBytesMax,
            workers: { text, needed in version(text).map { periods.workers(for: needed, of: $0) } ?? "" },
            replica: { text, name, loadedMicros in
                version(text).flatMap { replicas.version(of: name, loadedMicros: loadedMicros, beside: $0) }
            },
            dispatch: { stage in
                let read: [JSON] = stage.versions.sorted().compactMap { try? JSON.parse($0) }
                var versions: [ShardedVersion] = read.compactMap(ShardedVersion.init(json:))
                versions[0].replicas = read.compactMap(ReplicaVersion.init(json:))
                let first: ShardedVersion = versions[0]
                let fail: @Sendable (LeibrixError) -> Void = { error in
                    replicas.note(error, of: first)
                    stage.finish(error)
                }
                guard first.workers != nil else { return shards.dispatch(stage, versions, fail: fail) }
                periods.dispatch(stage, first, fail: fail)
            })
    }

    /// Serves a request of kind "shard".
    public func answer(_ link: Link, _ request: JSON) async throws(LeibrixError) { try await service.answer(link, request) }

    /// Serves a link of kind "spread" until its caller closes it.
    public func answerForPeriods(_ link: Link, _ request: JSON) async throws(LeibrixError) {
        try await spread.service.serve(link, tenant: request["tenant"]?.string ?? "")
    }

    /// To be called several times a second.
    public func tick() {
        let now = Clock.system.monotonicNanos()
        let isDue = catchUpDueNanos.withLock { due in
            defer { if due <= now { due = now + ShardLimits.catchUpNanos } }
            return due <= now
        }
        if isDue {
            service.tidy(on: pool)
            versions.tick()
        }
        spread.tick()
        for (record, published) in datasets.shardedDatasets where !record.spec.isSpread {
            let key = record.spec.key
            if isDue, !isWhole(record) { for shard in record.spec.shards { datasets.catchUp(shard.key) } }
            let isNewer = store.readyMark(key) != published
            guard store.mayLoad(key), isNewer || isDue, busy.withLock({ $0.insert(key).inserted }) else { continue }
            Task(executorPreference: client.loop) { [self] in
                defer { _ = busy.withLock { $0.remove(key) } }
                do throws(LeibrixError) {
                    // The first shard is the one that meets a source's new faults.
                    if isNewer {
                        try await publish(record)
                    } else {
                        try await client.ask(.check, ShardedVersion(record), of: isWhole(record) ? 0..<1 : record.spec.shards.indices)
                    }
                    datasets.setFailure(nil, ofSharded: key)
                } catch  where !Self.passes(error) { datasets.setFailure(error, ofSharded: key) } catch {}
            }
        }
    }

    /// A shard is on its way to a worker, or one of its copies was faster than another.
    static func passes(_ error: LeibrixError) -> Bool {
        error.code == .outOfReach || error.code == .serializationFailure
    }

    private func isWhole(_ record: DatasetRecord) -> Bool {
        store.readyMark(record.spec.key).map { mark in record.spec.shards.allSatisfy { store.readyMark($0.key) == mark } } ?? false
    }

    private func publish(_ record: DatasetRecord) async throws(LeibrixError) {
        guard let sharding = record.spec.sharding, let (mark, epochs) = try await pool.run({ [store] in store.readySet(record.spec.key) }) else { return }
        let version = ShardedVersion(record, mark: mark)
        let shards = try await client.ask(.describe, version, of: 0..<sharding.count)
        let columns = shards[0]["columns"]?.array?.compactMap { ColumnDefinition(json: $0) } ?? []
        let rows = shards.reduce(0) { $0 + ($1["rows"]?.integer ?? 0) }
        guard shards.allSatisfy({ $0["columns"] == shards[0]["columns"] }), rows == epochs.reduce(0, { $0 + $1.rows }),
            let key = columns.firstIndex(where: { $0.foldedName == ColumnDefinition.folded(sharding.column) })
        else {
            throw LeibrixError(
                .validationFailed, "the shards of \"\(record.spec.name)\" have other columns or rows than its READY set", hint: "DROP DATASET and create it again.")
        }
        let distinct = columns.indices.map { column in
            let counts = shards.map { $0["distinct"]?.array?.dropFirst(column).first?.integer ?? 0 }
            // Values that repeat within a shard are taken to be in the others, too.
            let sum = counts.reduce(0, +)
            return UInt64(clamping: column == key || sum > rows / 2 ? sum : counts.max() ?? 0)
        }
        try await pool.run { [datasets] () throws(LeibrixError) in
            var record = record
            record.columns = columns
            try datasets.publish(sharded: record, mark: mark, epochs: epochs) { (name) throws(LeibrixError) in
                try RelationSnapshot(
                    columns: columns.map { RelationColumn($0.name, $0.type) }, rows: Int(rows), distinct: distinct,
                    shards: RelationShards(count: sharding.count, key: key, version: version.text(named: name)))
            }
        }
    }

    /// Returns when statements here read what the source has now. Throws what fails a shard's load.
    public func refresh(_ record: DatasetRecord) async throws(LeibrixError) {
        if record.spec.isSpread { return try await spread.refresh(record) }
        let (key, version) = (record.spec.key, ShardedVersion(record))
        var deadline: UInt64?
        var reason: String?
        repeat {
            reason = nil
            do throws(LeibrixError) {
                try await client.ask(.refresh, version, of: [0])
                let wanted = try await pool.run { [store] in store.readySet(key.shard(0))?.mark }
                try await client.ask(.refresh, version, of: record.spec.shards.indices.dropFirst())
                for _ in 0..<ShardLimits.catchUpNanos / ShardLimits.pollNanos {
                    if datasets.published.contains(where: { $0.dataset == key && $0.mark == wanted }) { return }
                    // It went to other workers meanwhile, and will never be published here.
                    if !store.mayLoad(key), wanted != nil, store.readyMark(key) == wanted { return }
                    tick()
                    await pause()
                }
            } catch  where Self.passes(error) { reason = error.message }
            await pause()
            deadline = deadline ?? client.loop.nowNanos + ShardLimits.refreshNanos
        } while client.loop.nowNanos < deadline ?? 0 && datasets.record(key)?.createdMicros == record.createdMicros
        throw LeibrixError(
            .notReady, "the shards of \"\(record.spec.name)\" are not READY together: \(reason ?? obstacle(record))",
            hint: "They go on trying; leibrix status shows them.")
    }

    /// Why a dataset is not published here although all its shards have loaded.
    private func obstacle(_ record: DatasetRecord) -> String {
        let (key, marks) = (record.spec.key, Set(record.spec.shards.map { store.readyMark($0.key) }))
        guard marks.count == 1 else { return "they read different states of a source that keeps changing" }
        guard marks.contains(store.readyMark(key)) else { return "the leader has not made their state READY" }
        return datasets.failure(of: key)?.message ?? "worker \(store.name) has not got their READY set's description"
    }

    private func pause() async { await Task(executorPreference: client.loop) { [client] in await client.loop.sleep(nanos: ShardLimits.pollNanos) }.value }
}
