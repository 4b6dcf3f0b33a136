// A worker's part in sharded datasets: the shards that it holds are read by stages and published nowhere; the dataset itself is published, without rows.
public import Base
public import Catalog
internal import Columnar
public import DuckDBKit
internal import Platform

extension DatasetEngine {
    public func record(_ key: TenantName) -> DatasetRecord? { state.withLock { $0.datasets[key]?.record } }

    /// Each with the mark that is published here.
    public var shardedDatasets: [(record: DatasetRecord, mark: String?)] {
        shown { $0.datasets.values.filter(\.spec.isSharded).map { ($0.record, $0.published == nil ? nil : $0.record.sourceMark) } }
    }

    /// A shard's rows at one state of the source. Throws `notReady`.
    public func shard(_ key: TenantName, createdMicros: Int64, mark: String) throws(LeibrixError) -> RelationSnapshot {
        let found = state.withLock { state -> RelationSnapshot? in
            guard let shard = state.datasets[key], shard.record.createdMicros == createdMicros else { return nil }
            return shard.record.sourceMark == mark ? shard.published : shard.earlier.last { $0.mark == mark }?.snapshot
        }
        guard let found else { throw LeibrixError(.notReady, "it does not hold \"\(key.name)\" at the statement's snapshot", hint: "Run the statement again.") }
        return found
    }

    /// The rows that are served here of a dataset or shard. Copies with the same `version` are of one READY set; the
    /// mark in it changes with each REFRESH … FULL. It is nil if the source has no marks.
    package func servedRows(_ key: TenantName) -> (rows: RelationSnapshot, version: String?, loadedMicros: Int64)? {
        state.withLock { state in
            guard let dataset = state.datasets[key], let rows = dataset.published else { return nil }
            let record: DatasetRecord = dataset.record
            // Retention removes rows without a change of the mark.
            let version: String? = record.sourceMark.map { "\(record.createdMicros) \(rows.rowCount) \($0)" }
            return (rows, version, record.flippedMicros ?? 0)
        }
    }

    /// Why a dataset's last refresh failed.
    public func failure(of key: TenantName) -> LeibrixError? { state.withLock { $0.datasets[key]?.failure } }

    /// Shows a shard's failure as its dataset's.
    public func setFailure(_ error: LeibrixError?, ofSharded key: TenantName) { state.withLock { $0.datasets[key]?.failure = error } }

    /// Has statements read a sharded dataset at another state of its source. `make` gives its snapshot for a name.
    package func publish(
        sharded record: DatasetRecord, mark: String, epochs: [EpochRecord],
        _ make: @escaping @Sendable (_ name: String) throws(LeibrixError) -> RelationSnapshot
    ) throws(LeibrixError) {
        let key = record.spec.key
        let newest = epochs.max { $0.createdMicros < $1.createdMicros }
        let identified = { @Sendable (name: String) throws(LeibrixError) -> RelationSnapshot in
            var identity = record.identity
            (identity.sourceSnapshot, identity.loadedMicros) = (newest?.snapshotID ?? "", newest?.readyMicros ?? 0)
            let snapshot: RelationSnapshot = try make(name)
            snapshot.identify(as: identity)
            snapshot.columnIDs = DatasetColumnIDs(record)
            if record.spec.dialect == .postgres { snapshot.setPostgresDialect() }
            return snapshot
        }
        var old: DatasetState?
        defer { withExtendedLifetime(old) {} }
        try publishing.withLock { _ in
            Self.caught { () throws(LeibrixError) in
                guard let current = self.record(key), current.id == record.id else { return }
                let snapshot: RelationSnapshot = try identified(current.spec.name)
                old = state.withLock { state in
                    guard var dataset = state.datasets[key] else { return nil }
                    (dataset.published, dataset.shardedEpochs, dataset.failure) = (snapshot, epochs, nil)
                    (dataset.record.columns, dataset.record.sourceMark) = (record.columns, mark)
                    (dataset.record.snapshotID, dataset.makeShardedSnapshot) = (newest?.snapshotID, identified)
                    return state.datasets.updateValue(dataset, forKey: key)
                }
                announce(snapshot, of: current.spec)
            }
        }.get()
    }

    func requireWhole(_ key: TenantName) throws(LeibrixError) -> DatasetSpec {
        let spec = try requireDataset(key).spec
        guard let whole = spec.wholeKey else { return spec }
        throw LeibrixError(.undefinedDataset, "\"\(key.name)\" is a shard", hint: "Name its dataset, \"\(whole.name)\".")
    }

    /// Keeps the state that the cluster reads, and for a while the one it read before.
    func releaseEarlierShards() {
        let now = steadyMS
        for spec in state.withLock({ $0.datasets.values.filter { !$0.earlier.isEmpty }.map(\.spec) }) {
            let served = configuration.loads(spec.key) ? spec.wholeKey.flatMap(configuration.readyMark) : nil
            let before = state.withLock { state in
                var earlier = state.datasets[spec.key]?.earlier ?? []
                if let place = earlier.lastIndex(where: { $0.mark == served }) { earlier[place].untilMS = now + DatasetLimits.shardGraceMS }
                state.datasets[spec.key]?.earlier = earlier.filter { $0.untilMS > now }.sorted { $0.untilMS < $1.untilMS }.suffix(2)
                return earlier
            }
            withExtendedLifetime(before) {}
        }
    }
}
