// A snapshot of etcd has forgotten the failovers since it was taken, and looks like any other store but for the id of
// etcd's cluster. So that id is stored too. Whoever finds another there, a master that campaigns or a worker that reads
// a home, first makes of the store what `cluster load` would have:
//
// 1. The workers' reports go, since an old one would confirm that its standby never took over. Running workers report
//    again when the generation changes.
// 2. Each home loses its standby, and is marked as restored.
// 3. The present id is stored. Every write depends on the old one, so none follows a home's confirmation.
internal import Base
internal import Coordination
internal import EtcdClient
internal import Platform

extension ClusterKeys {
    /// Stores the id where there is none yet. Blocks.
    func noticeRestoredSnapshot(_ client: EtcdClient) throws(EtcdError) {
        let read = try client.transact([.get(.key(etcdCluster)), .get(.key(generation))])
        guard let stored = read.found.first?.first else {
            _ = try client.transact(if: [.createRevision(etcdCluster, 0)], [.put(etcdCluster, read.clusterID)])
            return
        }
        guard stored.value != read.clusterID else { return }
        let isUnfinished = EtcdCompare.modRevision(etcdCluster, stored.modRevision)
        let next = (read.found.last?.first.flatMap { Int64($0.value) } ?? 0) + 1
        _ = try client.transact(
            if: [isUnfinished], [.delete(.prefix(workers)), .delete(.key(leader)), .put(generation, String(next))])
        for entry in try client.get(.prefix(homes)).entries + client.get(.prefix(parts)).entries {
            var record = HomeRecord(entry.value)
            guard record.primary != nil, !record.isDropped, record != HomeRecord("") else { continue }
            (record.standby, record.isRestored) = (nil, true)
            _ = try client.transact(
                if: [isUnfinished, .modRevision(entry.key, entry.modRevision)], [.put(entry.key, record.text)])
        }
        guard try client.transact(if: [isUnfinished], [.put(etcdCluster, read.clusterID)]).succeeded else { return }
        Log.warning("cluster.restored", .number("generation", next))
    }

    /// A home's entry, never as a restored snapshot has it. Blocks.
    func readHome(_ key: String, _ client: EtcdClient) throws(EtcdError) -> EtcdEntry? {
        let read = try client.transact([.get(.key(key)), .get(.key(etcdCluster))])
        guard let stored = read.found.last?.first, stored.value != read.clusterID else {
            return read.found.first?.first
        }
        try noticeRestoredSnapshot(client)
        return try client.get(.key(key)).entries.first
    }
}
