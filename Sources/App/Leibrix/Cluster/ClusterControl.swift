// What operators do with a cluster through its store.
public import Base
internal import ClusterStore
internal import Coordination
internal import EtcdClient
internal import Platform

/// Every call blocks.
public struct ClusterControl: Sendable {
    private let client: EtcdClient
    private let keys = ClusterKeys()

    public init(_ configuration: Configuration) throws(LeibrixError) { client = try configuration.cluster.client() }

    /// Throws `undefinedObject` for a worker that nobody knows.
    public func drain(_ worker: String, _ isDrained: Bool) throws(LeibrixError) {
        let view = try ClusterReport.read(client)
        guard !isDrained || view.workers.contains(where: { $0.name == worker }) || !view.tenants(at: worker).isEmpty else {
            throw LeibrixError(.undefinedObject, "there is no worker \(worker)", hint: "Workers are: \(view.workers.map(\.name).joined(separator: ", ")).")
        }
        try asking { () throws(EtcdError) in try keys.drain(worker, isDrained, client) }
    }

    /// For a home that is lost: makes the copy that a worker has the tenant's tables and streams; without a worker, lets the tenant begin with none.
    /// Throws `objectInUse` while the home is served or its standby can take over.
    public func rehome(_ tenant: String, at worker: String?) throws(LeibrixError) {
        var stored = try StoredHome(tenant, client, keys: keys)
        let view = try ClusterReport.read(client)
        guard view.tenants[tenant] != nil else { throw LeibrixError(.undefinedObject, "there is no tenant \(tenant)", hint: "SHOW TENANTS lists them.") }
        let standby = stored.record?.standby?.id
        if let alive = view.workers.first(where: { $0.homes.contains(tenant) || (standby != nil && $0.copies[tenant] == standby) }) {
            throw LeibrixError(.objectInUse, "worker \(alive.name) has every commit of tenant \(tenant)", hint: "leibrix cluster drain moves a home without a loss.")
        }
        var primary: HomeRecord.Copy?
        if let worker {
            guard let id = view.map.workers[worker]?.copies[tenant] else {
                let others = view.workers.filter { $0.copies[tenant] != nil }.map(\.name)
                throw LeibrixError(
                    .undefinedObject, "no running worker \(worker) has a copy of tenant \(tenant)",
                    hint: others.isEmpty ? "Start one on a restored backup." : "These have one: \(others.joined(separator: ", ")).")
            }
            primary = HomeRecord.Copy(worker: worker, id: id)
        }
        // A new history: a copy of the old one that turns up is neither served nor deleted.
        try stored.replace(with: HomeRecord(origin: HomeFolder.makeID(), primary: primary))
    }

    /// Definitions as a file, readable by any later release. Returns how many there are.
    public func save(_ path: String) throws(LeibrixError) -> Int {
        let (text, count) = try asking { () throws(EtcdError) in try keys.save(client) }
        try Files.replace(Files.absolute(path), with: Array(text.utf8))
        return count
    }

    /// Puts them into a cluster without datasets of its own, in a new generation. Throws `objectInUse` for one that has some.
    public func load(_ path: String) throws(LeibrixError) -> Int {
        let text = String(decoding: try Files.read(Files.absolute(path)), as: UTF8.self)
        guard let count = try asking({ () throws(EtcdError) in try keys.load(text, client) }) else {
            throw LeibrixError(.objectInUse, "the cluster has definitions of its own, or \(path) is no copy of a cluster", hint: "Load it into a new one.")
        }
        return count
    }

    private func asking<T>(_ body: () throws(EtcdError) -> T) throws(LeibrixError) -> T {
        do throws(EtcdError) { return try body() } catch { throw error.asLeibrixError }
    }
}
