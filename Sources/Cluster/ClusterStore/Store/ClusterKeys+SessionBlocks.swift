internal import Base
internal import Coordination
internal import EtcdClient

extension ClusterKeys {
    /// Claims a block of process ids by compare-and-set; nil if running workers have them all. Blocks.
    func claimSessionBlock(for worker: String, _ client: EtcdClient) throws(EtcdError) -> Int? {
        // A round is lost only to another worker that starts.
        for _ in SessionNumbers.blocks {
            let entries: [EtcdEntry] = try client.get(.prefix(sessionBlocks)).entries.sorted {
                $0.modRevision < $1.modRevision
            }
            let claims: [(block: Int, worker: String)] = entries.map {
                (Int($0.key.dropFirst(sessionBlocks.count)) ?? 0, $0.value)
            }
            let running: [WorkerReport] = try client.get(.prefix(workers)).entries.compactMap {
                WorkerReport(json: (try? JSON.parse($0.value)) ?? .null)
            }
            guard let block = SessionNumbers.block(for: worker, claims: claims, running: running) else { break }
            let key: String = sessionBlocks + String(block)
            let revision: Int64 = entries.first { $0.key == key }?.modRevision ?? 0
            if try client.transact(if: [.modRevision(key, revision)], [.put(key, worker)]).succeeded { return block }
        }
        return nil
    }
}
