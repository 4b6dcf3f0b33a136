// `leibrix gateway`: PostgreSQL's protocol and HTTP for a whole cluster.
public import Base
internal import Catalog
internal import ClusterAdministration
internal import ClusterStore
internal import EtcdClient
internal import Gateway
internal import HTTPDoor
internal import LeibrixServer
internal import ManagementRPC
internal import Platform
internal import PostgresDoor
internal import RPCDoor
internal import Reactor
public import ServerConfiguration

public final class GatewayNode: Sendable {
    private let configuration: Configuration
    private let gateway: Gateway
    private let readiness = GatewayReadiness()
    private let http: HTTPServer<RoleState>
    private let flight: RPCServer?
    private let mysql: MySQLListener?
    public let postgres: ListenAddress

    public static func start(_ configuration: Configuration) async throws(LeibrixError) -> GatewayNode {
        Log.configure(level: configuration.logLevel, style: [.text: .text, .json: .json][configuration.logFormat])
        configuration.integrations.startTracing(role: "gateway", instance: nil)
        return try await BlockingPool(name: "start", threads: 1).run { () throws(LeibrixError) in try GatewayNode(configuration) }
    }

    private init(_ configuration: Configuration) throws(LeibrixError) {
        self.configuration = configuration
        let client = try configuration.cluster.client()
        if !configuration.postgres.isLoopback {
            // Who listens to strangers must know the users first.
            let view = try Self.awaitCluster(client, waitMS: configuration.cluster.waitMS)
            try ListenPolicy.check(
                configuration, usersHavePasswords: ListenPolicy.adminHasPassword(among: view.users.values))
        }
        let group = try EventLoopGroup(loops: configuration.reactors)
        let tls = try configuration.listenerTLS(applicationProtocols: [PostgresDoorConfiguration.applicationProtocol])
        var settings = GatewayConfiguration(
            host: configuration.postgres.host, port: UInt16(configuration.postgres.port), connectionsMax: configuration.maxConnections, tls: tls,
            workers: try configuration.cluster.tls())
        settings.waitMS = configuration.cluster.waitMS
        settings.tokens = configuration.integrations.tokens
        let gateway = try Gateway(settings, client, group: group)
        self.gateway = gateway
        postgres = ListenAddress(host: configuration.postgres.host, port: Int(gateway.localPort))
        let state = RoleState(
            reasons: { [readiness] in readiness.reasons(gateway.view) },
            status: { ClusterReport(gateway.view, members: []).status(on: configuration.http) },
            metrics: [
                ("leibrix_connections", "Clients that are connected.", { gateway.connections }),
                (
                    "leibrix_store_away", "Whether the cluster's store does not answer: the gateway goes on with what it knows.",
                    { gateway.view.silentSinceMS == nil ? 0 : 1 }
                ),
            ],
            forwarder: gateway.requests, allowedOrigins: configuration.httpOrigins, registry: gateway.metrics,
            statusForUser: { ClusterReport(gateway.view, members: []).status(on: configuration.http, for: $0) })
        let options = try HTTPOptions(configuration, tokens: gateway.tokens)
        if !ListenPolicy.adminHasPassword(among: gateway.view.users.values) { options.warnOfLogin() }
        http = try HTTPServer(
            host: configuration.http.host, port: UInt16(configuration.http.port), group: group, service: state,
            options: options)
        let web = ListenAddress(host: configuration.http.host, port: Int(http.localPort))
        flight = try RPCListener.flight(configuration, group, sessions: gateway.sessions)
        mysql = try MySQLListener(configuration, group, sessions: gateway.sessions)
        var addresses: [JSON.Member] = [
            .init("pg", .string(postgres.description)), .init("http", .string(web.description)),
        ]
        if let mysql { addresses.append(mysql.member) }
        try ReadyFile.write(configuration, .object(addresses + RPCListener.member("flight", flight, configuration.flight)))
        Log.info("gateway.ready", .text("pg", postgres.description), .text("http", web.description), .text("version", Version.current))
    }

    /// An orchestrator starts gateways together with the masters. Blocks.
    private static func awaitCluster(_ client: EtcdClient, waitMS: Int) throws(LeibrixError) -> ClusterView {
        let deadline = Clock.system.monotonicNanos() + UInt64(waitMS) * 1_000_000
        var hasWaited = false
        while Clock.system.monotonicNanos() < deadline {
            if let view = try? ClusterReport.read(client), !view.users.isEmpty { return view }
            if !hasWaited { Log.info("gateway.waiting", .text("for", "a master that leads")) }
            hasWaited = true
            Pause.milliseconds(200)
        }
        return try ClusterReport.read(client)
    }

    /// No new clients; running statements finish until `drain_timeout`.
    public func stop() async {
        readiness.drain()
        async let mysqlClients: Void? = mysql?.shutdown(deadlineMS: configuration.drainTimeoutMS)
        await gateway.shutdown(deadlineMS: configuration.drainTimeoutMS)
        await mysqlClients
        flight?.stop()
        http.stop()
        try? await BlockingPool(name: "stop", threads: 1).run { IntegrationSettings.flushTraces() }
        ReadyFile.remove(configuration)
        Log.info("gateway.stopped")
    }
}
