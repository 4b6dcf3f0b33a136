public import Base
public import Coordination
public import EtcdClient

/// A tenant's home as the store has it, and the right to replace exactly that. Every call blocks.
public struct StoredHome: Sendable {
    public private(set) var record: HomeRecord?
    private var revision: Int64
    private let key: String
    private let client: EtcdClient

    public init(_ tenant: String, _ client: EtcdClient, keys: ClusterKeys) throws(LeibrixError) {
        key = keys.home(tenant)
        self.client = client
        do throws(EtcdError) {
            let entry = try client.get(.key(key)).entries.first
            record = entry.map { HomeRecord($0.value) }
            revision = entry?.modRevision ?? 0
        } catch { throw error.asLeibrixError }
    }

    static let moved = LeibrixError(.serializationFailure, "the tenant's tables and streams are at another worker now", hint: "Run the statement again.")

    /// Throws `serializationFailure` when somebody else was faster. After any other error the write may still take effect.
    public mutating func replace(with next: HomeRecord) throws(LeibrixError) {
        let outcome: EtcdOutcome
        do throws(EtcdError) { outcome = try client.transact(if: [.modRevision(key, revision)], [.put(key, next.text)]) } catch { throw error.asLeibrixError }
        guard outcome.succeeded else { throw Self.moved }
        (record, revision) = (next, outcome.revision)
    }
}
