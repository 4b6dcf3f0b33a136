// `leibrix worker`: the server that `serve` runs, with the cluster's definitions, the datasets that the leader gave it, some tenants' homes, and gateways for clients.
internal import Backups
public import Base
internal import Catalog
internal import ClusterStore
internal import ControlStore
internal import Coordination
internal import LeibrixServer
internal import LeibrixUp
internal import Platform
internal import Reactor
public import ServerConfiguration
internal import Session
internal import TenantMessages

public final class WorkerNode: Sendable {
    private final class Departure: Sendable { let hasBegun = Lock(false) }

    private static let pollMS = 50

    private let server: Server
    private let reports: Ticker
    private let signsOfLife: Ticker
    private let engines: WorkerEngines
    private let source: HomeFollowing
    private let listener: Listener
    private let drainMS: Int
    private let departure = Departure()

    public static func start(_ configuration: Configuration) async throws(LeibrixError) -> WorkerNode {
        Log.configure(level: configuration.logLevel, style: [.text: .text, .json: .json][configuration.logFormat])
        let cluster = configuration.cluster
        try DataLayout.requireFitForWorker(Files.absolute(configuration.dataDirectory ?? ""))
        let store = try await BlockingPool(name: "start", threads: 1).run { () throws(LeibrixError) in
            try WorkerStore(
                directory: Files.absolute(configuration.dataDirectory ?? ""), name: cluster.name ?? "", try cluster.client(), leaseSeconds: cluster.leaseSeconds)
        }
        if let files = cluster.certificateFiles {
            try Certificates.shared.keepCopy(of: files, in: configuration.dataDirectory ?? "")
        }
        var configuration = configuration
        if configuration.tlsCertificate == nil { (configuration.tlsCertificate, configuration.tlsKey) = (cluster.certificate, cluster.key) }
        // The secret is as long as a hash: more rounds would make it no harder to guess.
        let salt = Random.bytes(16)
        let keys = ScramKeys(password: store.secret, salt: salt, iterations: 1)
        configuration.gateways = ScramVerifier(iterations: 1, salt: salt, storedKey: keys.storedKey, serverKey: keys.serverKey)
        return try WorkerNode(configuration, store, try await Server.start(configuration, cluster: store))
    }

    private init(_ configuration: Configuration, _ store: WorkerStore, _ server: Server) throws(LeibrixError) {
        self.server = server
        let parts = server.parts
        guard let homes = parts.tenants.homes else { throw LeibrixError(.internal, "a worker's server has no homes") }
        drainMS = configuration.drainTimeoutMS
        WorkerRecipes.removeAll(in: parts.tenants.directory, except: parts.principals.tenants.map(\.name))
        let (engines, tenants) = (WorkerEngines(starting: parts, homes), parts.processes?.worker)
        self.engines = engines
        signsOfLife = Ticker(name: "worker-alive", milliseconds: WorkerTenants.signOfLifeMS) {
            tenants?.exchangeSignsOfLife(leaseMS: configuration.cluster.leaseMS)
        }
        listener = try engines.links.listen(configuration, store)
        source = HomeFollowing(parts, store)
        store.follow { change in
            guard let tenants else { return engines.apply(change) }
            tenants.forward(change) { engines.apply(change) }
        }
        let report = WorkerReport(
            name: configuration.cluster.name ?? "", address: configuration.cluster.advertise ?? server.postgres.description,
            capacityBytes: Int64(configuration.datasetMemory), version: Version.current)
        let host = configuration.cluster.link.flatMap { ["0.0.0.0", "::"].contains($0.host) ? nil : $0.host } ?? WorkerReport.endpoint(report.address)?.host
        let link = ListenAddress(host: host ?? listener.host, port: Int(listener.localPort)).description
        reports = Ticker(name: "worker-report", milliseconds: WorkerEngines.tickMS) { [departure] in
            if let processes = parts.processes { tenants?.startNeeded(processes) }
            let holdings = [engines.tick()] + (tenants?.holdings ?? [])
            var report = report
            report.link = link
            report.zone = configuration.cluster.zone.flatMap { $0.isEmpty ? nil : $0 }
            report.isStopping = departure.hasBegun.withLock { $0 }
            report.stalled = tenants?.stalled ?? []
            report.marks = holdings.reduce([:]) { $0.merging($1.marks) { own, _ in own } }
            report.homes = Set(holdings.flatMap(\.homes))
            report.copies = holdings.reduce([:]) { $0.merging($1.copies) { own, _ in own } }
            report.parts = holdings.reduce([:]) { $0.merging($1.parts) { own, _ in own } }
            // In steps: a report that differs is a write.
            report.usedBytes = parts.residentBytes & ~0xF_FFFF
            store.report(report, published: holdings.flatMap(\.published).map { (dataset: $0, mark: $1) })
        }
    }

    /// Serves on until the workers that take over have loaded what this one holds, for half of drain_timeout at most.
    private func awaitSuccessors() async {
        let (homes, name) = (engines.homes, engines.homes.member.name)
        var waiting = homes.view.datasets.keys.filter { homes.view.holders(of: $0).contains(name) }
        for _ in 0..<drainMS / 2 / Self.pollMS {
            let view = homes.view
            waiting = waiting.filter { view.awaitsSuccessor(of: name, for: $0) }
            if waiting.isEmpty { return }
            try? await Task.sleep(for: .milliseconds(Self.pollMS))
        }
        Log.warning("worker.last-copy", .number("datasets", waiting.count))
    }

    /// Gateways bring nobody here any more, running statements finish, then it leaves.
    public func stop() async {
        departure.hasBegun.withLock { $0 = true }
        await awaitSuccessors()
        reports.stop()
        source.stop()
        engines.links.refuseStandbys()
        server.parts.processes?.worker?.tellAll("cluster.leave")
        await engines.stop(deadlineMS: drainMS)
        await server.stop()
        signsOfLife.stop()
        listener.close()
    }
}
