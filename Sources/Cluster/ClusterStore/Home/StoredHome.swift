public import Base
public import Coordination
public import EtcdClient

/// A home as the store has it, and the right to replace exactly that. Every call blocks.
public struct StoredHome: Sendable {
    public private(set) var record: HomeRecord?
    package private(set) var revision: Int64
    private let key: String
    private let client: EtcdClient

    public init(_ tenant: String, _ client: EtcdClient, keys: ClusterKeys) throws(LeibrixError) {
        try self.init(HomeID(tenant), client, keys: keys)
    }

    public init(_ home: HomeID, _ client: EtcdClient, keys: ClusterKeys) throws(LeibrixError) {
        key = keys.home(home)
        self.client = client
        do throws(EtcdError) {
            let entry = try keys.readHome(keys.home(home), client)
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

    /// Marks a part as dropped, whatever its workers write meanwhile. One without a record gets one, so that a creation
    /// that is under way fails.
    public static func drop(_ home: HomeID, _ client: EtcdClient, keys: ClusterKeys) throws(LeibrixError) {
        guard let part = home.part, part.isValid else { return }
        while true {
            var stored = try StoredHome(home, client, keys: keys)
            var record = stored.record ?? HomeRecord(origin: part.id, primary: nil)
            guard !record.isDropped else { return }
            record.isDropped = true
            do throws(LeibrixError) { return try stored.replace(with: record) } catch {
                guard error.code == .serializationFailure else { throw error }
            }
        }
    }
}
