package import Base
package import ControlStore
package import EtcdClient
internal import Platform

/// A cluster's tenants, users, catalogs, datasets and settings, for a process that is no worker. Every call blocks.
package struct StoredDefinitions: Sendable {
    /// One request must fit a transaction of etcd, together with its answer.
    private static let batchRecordsMax: Int = 50
    private static let batchBytesMax: Int = 256 << 10
    private static let leaseWaitMS: Int = 10_000
    private static let pollMS: Int = 50

    /// As they were read.
    package let state: ControlState
    private let values: [String: String]
    private let client: EtcdClient
    private let keys = ClusterKeys()

    package init(_ client: EtcdClient) throws(LeibrixError) {
        self.client = client
        let entries: [EtcdEntry]
        do throws(EtcdError) { entries = try client.get(.prefix(keys.records)).entries } catch {
            throw error.asLeibrixError
        }
        state = try ControlState(entries, keys, revision: 0)
        values = Dictionary(entries.map { ($0.key, $0.value) }) { $1 }
    }

    /// Has the leader make the writes, in their order but not in one step. Each key may occur once. Throws
    /// `serializationFailure` for a record that has changed since it was read.
    package func write(_ writes: [ControlWrite], secret: String) throws(LeibrixError) {
        guard !writes.isEmpty else { return }
        let tie = WorkerTie(name: "restore", secret: secret, client, keys: keys, leaseSeconds: 60, clock: .system)
        tie.start()
        defer { tie.stop() }
        for _ in 0..<Self.leaseWaitMS / Self.pollMS where !tie.hasLease { Pause.milliseconds(Self.pollMS) }
        var batch: [LeaderRequest.Definition] = []
        for (place, write) in writes.enumerated() {
            let value: String? = if case .put(let record) = write { record.etcdValue } else { nil }
            batch.append(
                LeaderRequest.Definition(path: write.key.path, value: value, was: values[keys.record(write.key)]))
            let bytes: Int = batch.reduce(0) { $0 + ($1.value?.utf8.count ?? 0) + ($1.was?.utf8.count ?? 0) }
            guard batch.count == Self.batchRecordsMax || bytes > Self.batchBytesMax || place == writes.count - 1 else {
                continue
            }
            _ = try tie.ask(.define(exchange(&batch, with: [])))
        }
    }
}
