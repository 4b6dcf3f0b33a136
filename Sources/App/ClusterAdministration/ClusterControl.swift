// What operators do with a cluster through its store.
public import Base
package import Catalog
internal import ClusterStore
internal import Coordination
internal import EtcdClient
internal import Platform
internal import Reactor
public import ServerConfiguration

/// Every call blocks.
public struct ClusterControl: Sendable {
    private let client: EtcdClient
    private let settings: ClusterSettings
    private let keys = ClusterKeys()

    public init(_ configuration: Configuration) throws(LeibrixError) {
        settings = configuration.cluster
        client = try settings.client()
    }

    /// Throws `undefinedObject` for a worker that nobody knows.
    public func drain(_ worker: String, _ isDrained: Bool) throws(LeibrixError) {
        let view = try ClusterReport.read(client)
        guard !isDrained || view.workers.contains(where: { $0.name == worker }) || !view.tenants(at: worker).isEmpty else {
            throw LeibrixError(.undefinedObject, "there is no worker \(worker)", hint: "Workers are: \(view.workers.map(\.name).joined(separator: ", ")).")
        }
        try asking { () throws(EtcdError) in try keys.drain(worker, isDrained, client) }
    }

    /// Gives a database a home of its own, if it has none, and moves that. Without a worker the leader chooses.
    /// Returns the worker that serves it afterwards.
    public func moveDatabase(_ database: String, of tenant: String, to worker: String?) throws(LeibrixError) -> String {
        try moveDatabase(database, of: tenant, to: worker) { _ in }
    }

    /// The same, with a line for each step.
    package func moveDatabase(_ database: String, of tenant: String, to worker: String?, say: (String) -> Void)
        throws(LeibrixError) -> String
    {
        try DatabaseMove(client: client, tls: try settings.tls()).run(database, of: tenant, to: worker, say: say)
    }

    /// Says what a drained worker has left; with `waits`, at each change, until nothing more can move.
    package func watchDrain(of worker: String, waits: Bool, say: (String) -> Void) throws(LeibrixError) {
        var told: String = ""
        while true {
            let progress = DrainProgress(worker, in: try ClusterReport.read(client))
            if exchange(&told, with: progress.text) != progress.text { say(progress.text) }
            if progress.hasEnded { return }
            guard waits else { return say("The drain goes on. With --wait, this command follows it to its end.") }
            Pause.milliseconds(DrainProgress.pollMS)
        }
    }

    /// For a home that is lost: makes the copy that a worker has the tenant's tables and streams; without a worker, lets the tenant begin with none.
    /// With a `database`, the same for that one's own home. Throws `objectInUse` while the home is served or its standby can take over.
    public func rehome(_ tenant: String, database: String? = nil, at worker: String?) throws(LeibrixError) {
        try rehome(tenant, database: database, at: worker) { _, _ in }
    }

    /// The same. `confirm` is called before anything changes, with what is abandoned in words, and throws to refuse.
    package func rehome(
        _ tenant: String, database: String?, at worker: String?,
        confirm: (_ tenant: TenantRecord, _ loss: [String]) throws(LeibrixError) -> Void
    ) throws(LeibrixError) {
        let named = try ClusterReport.read(client)
        guard let owner = named.tenants[tenant] else {
            throw LeibrixError(.undefinedObject, "there is no tenant \(tenant)", hint: "SHOW TENANTS lists them.")
        }
        let home =
            if let database { try DatabaseMove.home(of: database, tenant: tenant, in: named) } else { HomeID(tenant) }
        if let database, home.part == nil {
            throw LeibrixError(
                .invalidValue, "database \(database) is in its tenant's home", hint: "Leave --database out.")
        }
        var stored = try StoredHome(home, client, keys: keys)
        guard stored.record?.isDropped != true else {
            throw LeibrixError(.undefinedDatabase, "\(home) is being dropped", hint: "Run DROP DATABASE again.")
        }
        // Read after the record, so that a takeover in between fails the write below.
        let view = try ClusterReport.read(client)
        let name = database == nil ? "tenant \(tenant)" : home.description
        // A restored store may name a standby that has fallen behind since.
        let standby = view.state(of: home) == "unconfirmed" ? nil : stored.record?.standby?.id
        if let alive = view.workers.first(where: { $0.serves(home) || (standby != nil && $0.copy(of: home) == standby) }
        ) {
            throw LeibrixError(
                .objectInUse, "worker \(alive.name) has every commit of \(name)",
                hint: "leibrix cluster drain moves a home without a loss.")
        }
        var primary: HomeRecord.Copy?
        if let worker {
            guard let id = view.map.workers[worker]?.copy(of: home) else {
                let others = view.workers.filter { $0.copy(of: home) != nil }.map(\.name)
                throw LeibrixError(
                    .undefinedObject, "no running worker \(worker) has a copy of \(name)",
                    hint: others.isEmpty
                        ? "leibrix cluster restore brings it back from an archive."
                        : "These have one: \(others.joined(separator: ", ")).")
            }
            primary = HomeRecord.Copy(worker: worker, id: id)
        }
        try confirm(owner, Self.loss(of: home, owner, keeping: primary, in: view))
        // A new history: a copy of the old one that turns up is neither served nor deleted.
        try stored.replace(with: HomeRecord(origin: HomeFolder.makeID(), primary: primary))
    }

    private static func loss(
        of home: HomeID, _ tenant: TenantRecord, keeping copy: HomeRecord.Copy?, in view: ClusterView
    )
        -> [String]
    {
        let inner: [String] = tenant.databases.filter { tenant.home(of: $0.name) == home && home.part == nil }.map(
            \.name)
        let subject: String =
            home.description + (inner.isEmpty ? "" : " and its databases " + inner.joined(separator: ", "))
        let tasks: Int = home.part == nil ? view.parts(of: home.tenant, kind: .task).count : 0
        var lines: [String] = [
            copy.map { "This abandons every commit of \(subject) that the copy at \($0.worker) lacks." }
                ?? "This abandons all tables, views and streams of \(subject)"
                + (tasks > 0 ? ", with \(tasks) stream tasks." : ".")
        ]
        for worker in view.record(of: home)?.workers ?? [] where view.map.workers[worker] == nil {
            lines.append("Worker \(worker) does not run, and may still have them: start it instead if you can.")
        }
        return lines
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
