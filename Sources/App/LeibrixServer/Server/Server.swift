// One process with every role: the control store, the datasets, the SQL layer and the doors, composed in the order of
// their floors and taken down in the reverse.
public import Base
package import ClusterStore
internal import ControlStore
internal import DatasetEngine
internal import HTTPDoor
internal import ManagementRPC
internal import Platform
internal import PostgresDoor
internal import RPCDoor
internal import Reactor
public import ServerConfiguration
internal import ServerResources
internal import Session
internal import SessionLink
internal import TenantMessages
internal import TokenAuth

public final class Server: Sendable {
    /// Where it listens, with the ports the system picked.
    public let postgres: ListenAddress
    public let http: ListenAddress
    private let configuration: Configuration
    package let parts: ServerParts
    private let group: EventLoopGroup
    private let postgresDoor: PostgresDoor<TenantServers>
    private let httpServer: HTTPServer<ServerState>
    private let rpc: RPCServer?
    private let flight: RPCServer?
    private let mysql: MySQLListener?
    private let state: ServerState
    private let disk: DiskWatch

    /// Opens the data directory, maps what is READY, and listens. Sources are asked only after that. Throws
    /// `directoryLocked` when another server has the directory, and `configuration` for a listener that would let strangers in.
    public static func start(_ configuration: Configuration) async throws(LeibrixError) -> Server { try await start(configuration, cluster: nil) }

    package static func start(_ configuration: Configuration, cluster: WorkerStore?) async throws(LeibrixError) -> Server {
        let styles: [LogFormat: Log.Style] = [.text: .text, .json: .json]
        Log.configure(level: configuration.logLevel, style: styles[configuration.logFormat])
        configuration.integrations.startTracing(
            role: cluster == nil ? "server" : "worker", instance: configuration.cluster.name)
        let begun = Clock.system.monotonicNanos()
        let pool = BlockingPool(name: "server", threads: 1)
        let parts = try await pool.run { () throws(LeibrixError) in try ServerParts(configuration, cluster: cluster) }
        try await parts.datasets.start(sparing: parts.processes?.suspended.mapValues(\.segmentFolders) ?? [:])
        let server = try await pool.run { () throws(LeibrixError) in try Server(configuration, parts) }
        Log.info(
            "server.ready", .text("pg", server.postgres.description), .text("http", server.http.description),
            .text("data", configuration.dataDirectory ?? ""), .text("version", Version.current),
            .number("elapsed_ms", (Clock.system.monotonicNanos() - begun) / 1_000_000))
        pool.start { parts.warmUp() }
        return server
    }

    private init(_ configuration: Configuration, _ parts: ServerParts) throws(LeibrixError) {
        // A worker asks everybody for the cluster's secret, and must run before a first password can be set.
        let hasPassword = ListenPolicy.adminHasPassword(among: parts.principals.users)
        try ListenPolicy.check(configuration, usersHavePasswords: configuration.gateways != nil || hasPassword)
        let tokens = try JWTVerifier(configuration.integrations.tokens) { [users = parts.principals] in users.user($0) }
        parts.servers.tokens = tokens
        parts.tenants.pages.start()
        self.configuration = configuration
        self.parts = parts
        let group = try EventLoopGroup(loops: configuration.reactors)
        self.group = group
        let state = ServerState(allowedOrigins: configuration.httpOrigins, workspace: parts.tenants.workspace) {
            parts.metrics.prometheusText()
        }
        self.state = state
        postgresDoor = try PostgresDoor(Self.door(configuration), service: parts.servers, group: group)
        let options = try HTTPOptions(configuration, tokens: tokens)
        if !hasPassword, configuration.gateways == nil { options.warnOfLogin() }
        httpServer = try HTTPServer(
            host: configuration.http.host, port: UInt16(configuration.http.port), group: group, service: state,
            options: options)
        postgres = ListenAddress(host: configuration.postgres.host, port: Int(postgresDoor.localPort))
        http = ListenAddress(host: configuration.http.host, port: Int(httpServer.localPort))
        rpc = try RPCListener.make(
            configuration.rpc, configuration, group, [ManagementService(StatementDoor(postgres, isEncrypted: configuration.tlsCertificate != nil))])
        let sessions = ServerSessions(parts.servers, door: postgresDoor)
        flight = try RPCListener.flight(configuration, group, sessions: sessions)
        mysql = try MySQLListener(configuration, group, sessions: sessions)
        let disk = DiskWatch(
            Files.absolute(configuration.dataDirectory ?? ""), endsProcess: configuration.gateways != nil, parts.metrics
        )
        self.disk = disk
        let gate = StartupGate()
        state.watchDatasets { parts.reasonsNotReady() }
        state.started(parts.servers) {
            parts.pending(at: gate, configuration.cluster)
                + (parts.archiving?.reasonsNotReady ?? []) + disk.reasonsNotReady
        }
        Certificates.shared.publish(to: parts.metrics)
        parts.metrics.computed("leibrix_datasets_not_ready", "Datasets without a READY epoch.") {
            parts.reasonsNotReady().count
        }
        state.serve(TenantMetrics(parts))
        parts.metrics.computed("leibrix_connections", "Open connections of all protocols.") { group.connections }
        try writeReadyFile()
    }

    private static func door(_ configuration: Configuration) throws(LeibrixError) -> PostgresDoorConfiguration {
        let tls = try configuration.listenerTLS(applicationProtocols: [PostgresDoorConfiguration.applicationProtocol])
        return PostgresDoorConfiguration(
            host: configuration.postgres.host, port: UInt16(configuration.postgres.port), connectionsMax: configuration.maxConnections,
            tls: tls)
    }

    /// For whoever started this process: the addresses, once every listener listens.
    private func writeReadyFile() throws(LeibrixError) {
        guard let path = configuration.readyFile else { return }
        var addresses: [JSON.Member] = [.init("pg", .string(postgres.description)), .init("http", .string(http.description))]
        addresses += RPCListener.member("rpc", rpc, configuration.rpc) + RPCListener.member("flight", flight, configuration.flight)
        if let mysql { addresses.append(mysql.member) }
        try Files.replace(Files.absolute(path), with: Array((JSON.object(addresses).text(indent: true) + "\n").utf8))
    }

    /// Drains: no new connections, idle ones told to go, running statements given `drain_timeout`, then ended.
    public func stop() async {
        Log.info("server.draining", .number("sessions", parts.sql.sessionCount))
        state.draining()
        disk.stop()
        rpc?.stop()
        parts.sql.stopAccepting()
        let (parts, drainMS) = (parts, configuration.drainTimeoutMS)
        // Those whose bytes are relayed end with the tenants' processes.
        async let others: Void? = try? BlockingPool(name: "stop-tenants", threads: 1).run { () throws(LeibrixError) in parts.closeProcesses(deadlineMS: drainMS) }
        async let mysqlClients: Void? = mysql?.shutdown(deadlineMS: drainMS)
        await postgresDoor.shutdown(deadlineMS: drainMS)
        await mysqlClients
        _ = await others
        flight?.stop()
        parts.sql.abandonAll()
        // The CPU time of loaders is known only while they run.
        _ = parts.cpu.nanos
        parts.datasets.shutdown()
        // The log's last writes take time: not on this pool.
        try? await BlockingPool(name: "stop", threads: 1).run { () throws(LeibrixError) in parts.close() }
        httpServer.stop()
        if let path = configuration.readyFile { try? Files.remove(Files.absolute(path)) }
        Log.info("server.stopped")
    }
}
