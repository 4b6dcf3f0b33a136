// `leibrix worker`: the server that `serve` runs, with the cluster's definitions, the datasets that the leader gave it, some tenants' homes, and gateways for clients.
public import Base
internal import Catalog
internal import ClusterStore
internal import ControlStore
internal import Coordination
internal import DatasetEngine
internal import Platform
internal import Reactor
internal import Session
internal import Shards

public final class WorkerNode: Sendable {
    private static let reportMS = 200

    private let server: Server
    private let reports: Ticker
    private let links: WorkerLinks
    private let listener: Listener
    private let homes: HomeKeeper
    private let drainMS: Int

    public static func start(_ configuration: Configuration) async throws(LeibrixError) -> WorkerNode {
        Log.configure(level: configuration.logLevel, style: [.text: .text, .json: .json][configuration.logFormat])
        let cluster = configuration.cluster
        let store = try await BlockingPool(name: "start", threads: 1).run { () throws(LeibrixError) in
            try WorkerStore(
                directory: Files.absolute(configuration.dataDirectory ?? ""), name: cluster.name ?? "", try cluster.client(), leaseSeconds: cluster.leaseSeconds)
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
        self.homes = homes
        drainMS = configuration.drainTimeoutMS
        links = WorkerLinks(parts, homes)
        listener = try links.listen(configuration, store)
        homes.start(parts.tenants)
        store.follow { change in
            switch change {
            case .records(let writes): parts.follow(writes)
            case .assigned(let datasets):
                for dataset in datasets {
                    if store.mayLoad(dataset) { Self.hold(dataset, parts.datasets) } else { parts.datasets.vacate(dataset) }
                }
            case .behind(let dataset): parts.datasets.catchUp(dataset)
            }
        }
        let report = WorkerReport(
            name: configuration.cluster.name ?? "", address: configuration.cluster.advertise ?? server.postgres.description,
            capacityBytes: Int64(configuration.datasetMemory), version: Version.current)
        let host = configuration.cluster.link.flatMap { ["0.0.0.0", "::"].contains($0.host) ? nil : $0.host } ?? WorkerReport.endpoint(report.address)?.host
        let link = ListenAddress(host: host ?? listener.host, port: Int(listener.localPort)).description
        reports = Ticker(name: "worker-report", milliseconds: Self.reportMS) {
            // A load may end just after its dataset went elsewhere.
            for (dataset, _) in parts.datasets.published where !store.mayLoad(dataset) { parts.datasets.vacate(dataset) }
            parts.shards?.tick()
            var report = report
            report.link = link
            homes.describe(in: &report)
            // In steps: a report that differs is a write.
            report.usedBytes = parts.datasets.residentBytes & ~0xF_FFFF
            store.report(report, published: parts.datasets.published)
        }
    }

    private static func hold(_ dataset: TenantName, _ engine: DatasetEngine) {
        guard case .notReady = engine.readiness(tenant: dataset.tenant, name: dataset.name) else { return engine.catchUp(dataset) }
        // Catching up leaves a dataset alone whose last load failed, as one does that is taken away meanwhile.
        Task { try? await engine.refreshDataset(tenant: dataset.tenant, name: dataset.name, wait: false) }
    }

    /// Gateways bring nobody here any more, running statements finish, then it leaves.
    public func stop() async {
        reports.stop()
        homes.stop()
        await links.drain(deadlineMS: drainMS)
        await server.stop()
        listener.close()
    }
}
