// A cluster's definitions as a file: what cannot be loaded again from a source. READY sets are left out, for workers tell them anew.
//
//   {"leibrix_cluster": 1, "secret": "…", "records": {"users/ana": "…", …}, "homes": {"acme": "…", …}, "parts": {"acme/database.…": "…", …}}
internal import Base
package import ControlStore
internal import Coordination
public import EtcdClient

extension ClusterKeys {
    private static let format: Int64 = 1
    private static let putsAtOnce = 100

    public func save(_ client: EtcdClient) throws(EtcdError) -> (text: String, count: Int) {
        let (entries, _) = try client.get(.prefix(prefix))
        let found = entries.compactMap { entry in ClusterKeys.tail(entry.key, after: records).map { JSON.Member($0, .string(entry.value)) } }
        let shared = entries.first { $0.key == secret }?.value
        func placed(below prefix: String) -> JSON {
            let members = entries.compactMap { entry in
                ClusterKeys.tail(entry.key, after: prefix).map { path in
                    // By the time the file is loaded, the standby may have fallen behind.
                    var home = HomeRecord(entry.value)
                    home.standby = nil
                    return JSON.Member(path, .string(home.text))
                }
            }
            return .object(members)
        }
        let copy: JSON = [
            "leibrix_cluster": .integer(Self.format), "secret": .optional(shared), "records": .object(found),
            "homes": placed(below: homes), "parts": placed(below: parts),
        ]
        return (copy.text(indent: true), found.count)
    }

    /// The records of a file; nil for a text that `save` did not write.
    package static func definitions(saved text: String) -> ControlState? {
        guard let copy = try? JSON.parse(text), copy["leibrix_cluster"]?.integer == format,
            let members = copy["records"]?.members
        else { return nil }
        var state = ControlState()
        for member in members {
            guard let record = member.value.string.flatMap({ ControlRecord(etcdValue: $0) }) else { return nil }
            state.add(record)
        }
        return state
    }

    /// nil for a text that `save` did not write, and for a cluster that has catalogs or datasets.
    public func load(_ text: String, _ client: EtcdClient) throws(EtcdError) -> Int? {
        guard let copy = try? JSON.parse(text), copy["leibrix_cluster"]?.integer == Self.format, case .object(let found)? = copy["records"] else { return nil }
        let view = try ClusterView(client, keys: self)
        let catalogs = try client.get(.prefix(records + "tenants/")).entries.contains { $0.key.contains("/catalogs/") }
        guard view.datasets.isEmpty, !catalogs else { return nil }
        for (member, prefix) in [("homes", homes), ("parts", parts)] {
            for home in copy[member]?.members ?? [] {
                // What a running worker has written there is newer.
                let key = prefix + home.name
                guard var record = home.value.string.map({ HomeRecord($0) }) else { continue }
                record.isRestored = record.primary != nil
                _ = try client.transact(if: [.createRevision(key, 0)], [.put(key, record.text)])
            }
        }
        for start in stride(from: 0, to: found.count, by: Self.putsAtOnce) {
            let puts = found[start..<min(start + Self.putsAtOnce, found.count)].compactMap { member in
                member.value.string.map { EtcdOperation.put(records + member.name, $0) }
            }
            _ = try client.transact(puts)
        }
        if let shared = copy["secret"]?.string { _ = try client.transact([.put(secret, shared)]) }
        // Whoever leads now has other records in mind.
        _ = try beginGeneration(client)
        return found.count
    }
}
