// `leibrix cluster move-database`. The workers perform the move; this starts it and watches, so interrupting the command
// changes nothing.
internal import Base
internal import Catalog
internal import ClusterStore
internal import Coordination
internal import EtcdClient
internal import Platform
internal import Reactor
internal import Session

struct DatabaseMove {
    private static let pollMS = 200
    /// How long the database may be without a worker before the command stops watching.
    private static let absentMSMax = 60_000

    let client: EtcdClient
    let tls: TLSClientContext?

    /// The database's home. Throws `undefinedDatabase`.
    static func home(of database: String, tenant: String, in view: ClusterView) throws(LeibrixError) -> HomeID {
        guard let record = view.tenants[tenant] else {
            throw LeibrixError(.undefinedObject, "there is no tenant \(tenant)", hint: "SHOW TENANTS lists them.")
        }
        guard database != SQLServerConfiguration.firstDatabase else {
            throw LeibrixError(
                .notSupported, "database \(database) is always in its tenant's home",
                hint: "leibrix cluster drain moves that home; rehome and forget-home without --database recover it.")
        }
        guard record.database(database) != nil else {
            let names = record.databases.map(\.name).joined(separator: ", ")
            throw LeibrixError(
                .undefinedDatabase, "tenant \(tenant) has no database \(database)",
                hint: names.isEmpty ? "It has only its first." : "It has: \(names).")
        }
        return record.home(of: database)
    }

    /// Returns the worker that serves the database in the end. Blocks.
    func run(_ database: String, of tenant: String, to worker: String?, say: (String) -> Void)
        throws(LeibrixError) -> String
    {
        var view = try ClusterReport.read(client)
        var home = try Self.home(of: database, tenant: tenant, in: view)
        try check(worker, in: view)
        if home.part == nil {
            let request = DatabaseRequest(home: home, database: database, action: .detach)
            _ = try HomeClient(tls: tls).ask(home, request.json, in: view, timeoutMS: DatabaseRequest.copyTimeoutMS)
            view = try ClusterReport.read(client)
            home = try Self.home(of: database, tenant: tenant, in: view)
        }
        guard home.part != nil, view.record(of: home) != nil else { throw view.unavailability(of: home) }
        do throws(EtcdError) { try ClusterKeys().move(home, to: worker ?? PartPlacement.anyWorker, client) } catch {
            throw error.asLeibrixError
        }
        let reached = try awaitEnd(home, say)
        guard worker ?? reached == reached else {
            throw LeibrixError(
                .cancelled, "\(home) is served by \(reached): worker \(worker ?? "") left, or another move was started",
                hint: "Nothing was lost. Run the command again.")
        }
        return reached
    }

    private func check(_ worker: String?, in view: ClusterView) throws(LeibrixError) {
        let able = view.workers.filter { !$0.isDraining }.map(\.name)
        guard worker.map(able.contains) ?? !able.isEmpty else {
            throw LeibrixError(
                .undefinedObject, "there is no worker \(worker.map { $0 + " " } ?? "")that runs and is not drained",
                hint: able.isEmpty ? "Start one." : "These can take it: \(able.joined(separator: ", ")).")
        }
    }

    private func awaitEnd(_ home: HomeID, _ say: (String) -> Void) throws(LeibrixError) -> String {
        var absentMS = 0
        var told: String = ""
        while true {
            let view = try ClusterReport.read(client)
            guard let record = view.record(of: home) else {
                throw LeibrixError(.undefinedDatabase, "\(home) was dropped during the move")
            }
            let state = view.state(of: home)
            if state == "serving", view.map.wanted[home] == nil, let worker = record.primary?.worker { return worker }
            let news: String = "\(home): \(state)" + (view.destination(of: home).map { " to \($0)" } ?? "")
            if exchange(&told, with: news) != news { say(news) }
            absentMS = ["away", "lost", "restoring"].contains(state) ? absentMS + Self.pollMS : 0
            guard absentMS < Self.absentMSMax else {
                throw view.unavailability(of: home, detail: "The move continues when the database is served again.")
            }
            Pause.milliseconds(Self.pollMS)
        }
    }
}
