internal import Base
internal import Catalog
internal import ClusterStore
internal import Coordination
internal import DatasetEngine
internal import Platform

/// Decides whether a part may read a dimension from its holders' own replicas. A holder checks the version again, and
/// the statement is planned anew if it has another.
final class ReplicaFinder: Sendable {
    private let configuration: ShardConfiguration
    private let datasets: DatasetEngine
    private let worker: String
    /// Replicas that a holder has just lacked, although the cluster's map said that it had them.
    private let avoidedUntilNanos: Lock<[TenantName: UInt64]> = Lock([:])

    init(_ configuration: ShardConfiguration, _ datasets: DatasetEngine, worker: String) {
        (self.configuration, self.datasets, self.worker) = (configuration, datasets, worker)
    }

    /// See `ReplicaLookup`.
    func version(of name: String, loadedMicros: Int64, beside sharded: ShardedVersion) -> String? {
        let view: ClusterView = configuration.view()
        guard let key = datasets.key(named: name, tenant: sharded.dataset.tenant),
            let shards = datasets.record(sharded.dataset)?.spec.shards, let served = datasets.servedRows(key),
            let version = served.version
        else { return nil }
        let holders: Set<String> = Set(shards.flatMap { view.assigned($0.key) }.filter { view.map.workers[$0] != nil })
        guard holders.isSubset(of: view.assigned(key)) else { return nil }
        let isAvoided: Bool = avoidedUntilNanos.withLock { $0[key] ?? 0 } > Clock.system.monotonicNanos()
        let agree: Bool = holders.union([worker]).isSubset(of: view.holders(of: key))
        guard agree, !isAvoided, served.loadedMicros == loadedMicros else { return "" }
        return ReplicaVersion(name: name, key: key.name, version: version).json.text()
    }

    /// After a stage has failed.
    func note(_ error: LeibrixError, of version: ShardedVersion) {
        guard error.code == .serializationFailure else { return }
        let now: UInt64 = Clock.system.monotonicNanos()
        avoidedUntilNanos.withLock { avoided in
            avoided = avoided.filter { $0.value > now }
            for replica in version.replicas {
                avoided[TenantName(version.dataset.tenant, replica.key)] = now + ShardLimits.avoidedReplicaNanos
            }
        }
    }
}
