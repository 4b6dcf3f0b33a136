internal import Base

extension EtcdClient {
    /// Keys of an answer at most: a large range comes in several, all at one revision.
    private static let pageKeys: Int64 = 1_000

    /// Entries in order of their keys, and the revision at which they are all of them.
    public func get(_ range: EtcdRange) throws(EtcdError) -> (entries: [EtcdEntry], revision: Int64) {
        var entries: [EtcdEntry] = []
        var revision: Int64 = 0
        var from: String?
        while true {
            var members = range.members
            if let from { members[0] = .init("key", .bytes(from)) }
            members.append(.init("limit", .integer(Self.pageKeys)))
            if revision > 0 { members.append(.init("revision", .string(String(revision)))) }
            let answer = try call("/v3/kv/range", .object(members))
            if revision == 0 { revision = answer["header"]?["revision"].number ?? 0 }
            let page = answer["kvs"].entries
            entries += page
            guard answer["more"]?.bool == true, let last = page.last else { return (entries, revision) }
            from = last.key + "\0"
        }
    }

    /// All operations or none. Throws `outcomeUnknown` when no answer came.
    public func transact(if compares: [EtcdCompare] = [], _ operations: [EtcdOperation], else others: [EtcdOperation] = []) throws(EtcdError) -> EtcdOutcome {
        let body: JSON = [
            "compare": .array(compares.map(\.json)), "success": .array(operations.map(\.json)), "failure": .array(others.map(\.json)),
        ]
        let isRead = (operations + others).allSatisfy { if case .get = $0 { true } else { false } }
        let answer = try call("/v3/kv/txn", body, isRepeatable: isRead)
        let found = (answer["responses"]?.array ?? []).compactMap { $0["response_range"].map { Optional($0["kvs"] ?? .null).entries } }
        return EtcdOutcome(
            succeeded: answer["succeeded"]?.bool ?? false, revision: answer["header"]?["revision"].number ?? 0,
            found: found, clusterID: answer["header"]?["cluster_id"]?.string ?? "")
    }

    // MARK: - Leases

    public func grantLease(seconds: Int) throws(EtcdError) -> Int64 {
        try call("/v3/lease/grant", ["TTL": .string(String(seconds)), "ID": "0"])["ID"].number
    }

    /// Seconds that it has from now on. Throws `leaseGone` for one that has ended.
    @discardableResult
    public func keepLease(_ lease: Int64) throws(EtcdError) -> Int64 {
        let answer = try call("/v3/lease/keepalive", ["ID": .string(String(lease))])
        let seconds = answer["result"]?["TTL"].number ?? 0
        guard seconds > 0 else { throw EtcdError(.leaseGone, "lease not found") }
        return seconds
    }

    /// Ends it, with every key that hangs on it.
    public func revokeLease(_ lease: Int64) throws(EtcdError) { _ = try call("/v3/lease/revoke", ["ID": .string(String(lease))]) }
}
