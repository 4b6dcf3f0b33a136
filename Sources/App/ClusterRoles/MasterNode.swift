// `leibrix master`: a candidate for the lead, and where it is told so a member of etcd, which it starts, brings into its cluster and keeps from
// filling up.
public import Base
internal import Catalog
internal import ClusterAdministration
internal import ClusterStore
internal import Coordination
internal import EtcdClient
internal import Gateway
internal import HTTPDoor
internal import LeibrixServer
internal import ManagementRPC
internal import Platform
internal import RPCDoor
internal import Reactor
public import ServerConfiguration

public final class MasterNode: Sendable {
    private static let upkeepMS = 10_000

    private let configuration: Configuration
    private let member: EtcdMember?
    private let master: Master
    private let follower: ClusterFollower
    private let upkeep: Ticker
    private let http: HTTPServer<RoleState>
    private let rpc: RPCServer?
    /// Brings the statements of gRPC's callers to workers.
    private let gateway: Gateway?

    /// `isAlone`: begins a cluster of this member alone with the data that it has, for when the others are lost for good.
    public static func start(_ configuration: Configuration, isAlone: Bool = false) async throws(LeibrixError) -> MasterNode {
        Log.configure(level: configuration.logLevel, style: [.text: .text, .json: .json][configuration.logFormat])
        return try await BlockingPool(name: "start", threads: 1).run { () throws(LeibrixError) in try MasterNode(configuration, isAlone) }
    }

    private init(_ configuration: Configuration, _ isAlone: Bool) throws(LeibrixError) {
        self.configuration = configuration
        let cluster = configuration.cluster
        let client = try cluster.client()
        var own = try cluster.member(in: Files.absolute(configuration.dataDirectory ?? ""))
        guard !isAlone || own != nil else {
            throw LeibrixError(
                .configuration, "--force-new-cluster is for masters with an etcd of their own", hint: "Bring back the quorum of the etcd that cluster.store names.")
        }
        own?.isAlone = isAlone
        let password = try cluster.adminPasswordFile.map(AdminPassword.verifier(file:))
        member = if let own { try Self.startMember(own, configuration) } else { nil }
        let health = own.map(MemberHealth.init)
        if isAlone { try ClusterRepair.beginGeneration(client) }
        guard let strategy = PlacementStrategies.named(cluster.placement) else {
            throw LeibrixError(.configuration, "cluster.placement cannot be '\(cluster.placement)'", hint: "Choose \(PlacementStrategies.names.joined(separator: ", ")).")
        }
        var settings = MasterConfiguration(
            name: cluster.name ?? "", leaseSeconds: cluster.leaseSeconds, replicas: cluster.replicas,
            strategy: strategy, patienceMS: Int64(cluster.patienceMS))
        settings.firstPassword = password
        let master = Master(settings, client)
        self.master = master
        let watched = ViewBox()
        follower = ClusterFollower(client, keys: ClusterKeys()) { watched.hear($0) }
        // Compaction drops the history of every key, so an etcd that others may use is left to its operator.
        upkeep = Ticker(name: "etcd-upkeep", milliseconds: Self.upkeepMS) {
            if !cluster.peers.isEmpty, master.isLeading { Self.keepUp(client) }
        }
        let group = try EventLoopGroup(loops: configuration.reactors)
        let state = RoleState(
            reasons: { Self.reasons(watched.view) + (health?.reasons ?? []) },
            status: { ClusterReport(watched.view, members: []).status(on: configuration.http) },
            metrics: Self.metrics(master, watched))
        http = try HTTPServer(host: configuration.http.host, port: UInt16(configuration.http.port), group: group, service: state)
        gateway = if configuration.rpc == nil { nil } else { try Gateway(GatewayConfiguration(port: 0, workers: try cluster.tls()), client, group: group) }
        rpc =
            if let gateway {
                try RPCListener.make(
                    configuration.rpc, configuration, group,
                    [
                        ManagementService(StatementDoor(ListenAddress(host: "127.0.0.1", port: Int(gateway.localPort)), isEncrypted: false)),
                        ControlPlaneService(watched, try ClusterControl(configuration)),
                    ])
            } else { nil }
        master.start()
        var addresses = [JSON.Member("http", .string(ListenAddress(host: configuration.http.host, port: Int(http.localPort)).description))]
        addresses += RPCListener.member("rpc", rpc, configuration.rpc)
        try ReadyFile.write(configuration, .object(addresses))
        Log.info("master.ready", .text("name", cluster.name ?? ""), .text("version", Version.current))
    }

    /// A master that refuses every worker is not ready, which halts an orchestrator's rolling upgrade.
    private static func reasons(_ view: ClusterView) -> [String] {
        (view.leader == nil ? ["no master leads"] : [])
            + (view.workers.isEmpty ? view.releaseRefusals.map(\.description) : [])
    }

    private static func metrics(_ master: Master, _ watched: ViewBox) -> [(String, String, @Sendable () -> Int)] {
        [
            ("leibrix_master_leads", "Whether this master leads.", { master.isLeading ? 1 : 0 }),
            ("leibrix_workers", "Workers that are registered.", { watched.view.workers.count }),
            ("leibrix_copies_missing", "Assigned copies that lack the READY set.", { watched.view.missingCopies }),
            (
                "leibrix_homes_without_standby", "Tenants whose tables and streams are on one worker alone.",
                { watched.view.homes.count { $0.record.workers.count == 1 } }
            ),
            (
                "leibrix_homes_unconfirmed", "Homes that wait for their workers after the store was restored.",
                { HomeStatus.all(in: watched.view).count { $0.state == "unconfirmed" } }
            ),
            (
                "leibrix_homes_not_served", "Homes whose worker is away, has lost its copy, or does not open it.",
                { HomeStatus.all(in: watched.view).count(where: \.isOut) }
            ),
            (
                "leibrix_home_copies_kept", "Copies of homes that may have commits which the served one lacks.",
                { watched.view.keptCopies.count }
            ),
        ]
    }

    /// etcd reads its certificate for each connection, so it gets a copy that is never bad.
    private static func startMember(_ own: EtcdMemberConfiguration, _ configuration: Configuration)
        throws(LeibrixError) -> EtcdMember
    {
        let started = Lock<EtcdMember?>(nil)
        if let files = configuration.cluster.certificateFiles {
            try Certificates.shared.keepCopy(of: files, in: configuration.dataDirectory ?? "") {
                started.withLock { $0 }?.restart()
            }
        }
        let member = try EtcdMember(own)
        started.withLock { $0 = member }
        return member
    }

    private static func keepUp(_ client: EtcdClient) {
        do throws(EtcdError) {
            if try client.isFull() {
                Log.warning("etcd.full", .text("does", "drops old revisions and gives their space back"))
                try client.makeRoom()
            } else {
                try client.defragment()
            }
        } catch { Log.warning("etcd.upkeep", .text("error", error.reason)) }
    }

    /// Gives the lead away, then ends its member.
    public func stop() async {
        upkeep.stop()
        rpc?.stop()
        await gateway?.shutdown(deadlineMS: 0)
        follower.stop()
        await master.stop()
        http.stop()
        let member = member
        try? await BlockingPool(name: "stop", threads: 1).run { () throws(LeibrixError) in member?.stop() }
        ReadyFile.remove(configuration)
        Log.info("master.stopped")
    }
}

/// The cluster as it was last heard of.
final class ViewBox: Sendable {
    private let lock: Lock<ClusterView>

    init() { lock = Lock(ClusterView()) }

    var view: ClusterView { lock.withLock { $0 } }
    func hear(_ news: ClusterNews) { lock.withLock { $0.hear(news, keys: ClusterKeys()) } }
}
