// A worker's listener for the cluster's other processes: a primary's files, questions to a tenant's home, stages, HTTP requests that a gateway let in.
package import Base
internal import Catalog
internal import ClusterAdministration
package import ClusterStore
internal import ControlStore
internal import Coordination
internal import HTTPDoor
internal import Platform
internal import ProcessLink
package import Reactor
internal import Replicas
package import ServerConfiguration
package import Session
internal import Shards
internal import Visitors

package final class WorkerLinks: Sendable {
    /// A tenant's process is not suspended for so long after a standby's link. From then on the new copy keeps it awake.
    private static let arrivalNanos: UInt64 = 5_000_000_000

    private let parts: ServerParts
    private let homes: HomeKeeper
    private let http: HTTPServer<ServerState>
    private let replicas: ReplicaRequests
    private let pool = BlockingPool(name: "home-questions", threads: 8)
    private let requests = Lock((running: 0, isDraining: false))
    private let isLeaving = Lock(false)

    init(_ parts: ServerParts, _ homes: HomeKeeper) {
        self.parts = parts
        self.homes = homes
        replicas = ReplicaRequests(parts, homes)
        // The gateway has refused the origins that it does not allow.
        let state = ServerState(allowedOrigins: ["*"], workspace: parts.tenants.workspace)
        state.started(parts.servers) { [] }
        http = HTTPServer(service: state)
    }

    package func listen(_ configuration: Configuration, _ store: WorkerStore) throws(LeibrixError) -> Listener {
        let cluster = configuration.cluster
        let address = cluster.link ?? ListenAddress(host: configuration.postgres.host, port: 0)
        try ListenPolicy.checkEncryption(address, configuration)
        let tls: TLSContext? =
            if let files = cluster.certificateFiles { try Certificates.shared.server(files) } else { nil }
        return try Listener(host: address.host, port: UInt16(address.port), group: try EventLoopGroup(loops: configuration.reactors)) { socket in
            Task(executorPreference: socket.loop) {
                defer { socket.close() }
                guard let (link, request) = try? await Link.accept(socket, as: store.name, secret: store.secret, tls: tls) else { return }
                await self.serve(link, request)
            }
        }
    }

    /// `key`: of the session that the worker has counted for an HTTP request to a tenant's process.
    package func serve(_ link: Link, _ request: JSON, key: CancelKey? = nil) async {
        do throws(LeibrixError) { try await dispatch(link, request, key) } catch { try? await link.refuse(error) }
    }

    package func refuseStandbys() { isLeaving.withLock { $0 = true } }

    private func dispatch(_ link: Link, _ request: JSON, _ key: CancelKey?) async throws(LeibrixError) {
        let kind = request["kind"]?.string
        guard kind != "standby" || !isLeaving.withLock({ $0 }) else {
            throw LeibrixError(.shuttingDown, "the worker is shutting down")
        }
        if let lease = try await lease(for: request) {
            defer { extendLifetime(lease) }
            try await pass(link, request, to: lease.process)
            if kind == "standby" { await link.socket.loop.sleep(nanos: Self.arrivalNanos) }
            return
        }
        if let kind = kind.flatMap(ReplicaRequest.init(rawValue:)) {
            return try await link.reply(try await replicas.answer(kind, request))
        }
        switch kind {
        case "ping": try await link.reply()
        case "signal": try await link.reply(.bool(ClusterSessions.apply(request, to: parts.sql)))
        case "standby": try await homes.follow(link, request)
        case "shard": try await parts.shards?.answer(link, request)
        case "task": try await parts.tasks?.serve(link, request, parts.tenants)
        case "spread": try await parts.shards?.answerForPeriods(link, request)
        case "http":
            var record = try ConnectionRecord(json: request["record"] ?? .null)
            record.opening.key = key
            try await answer(link, record, end: request["end"]?.string ?? "")
        case "rows":
            try await link.reply(
                try await pool.run { [parts] () throws(LeibrixError) in try ClusterTables.answer(request, parts) })
        default: try await link.reply(try await pool.run { [parts] () throws(LeibrixError) in try parts.tenants.answer(request) })
        }
    }

    /// The tenant's process that serves a request; nil for this process.
    private func lease(for request: JSON) async throws(LeibrixError) -> TenantLease? {
        let user = request["record"]?["user"]?.string.flatMap { parts.principals.user($0) ?? Visitor.user($0) }
        let named = request["tenant"] ?? request["versions"]?.array?.first?["tenant"]
        guard let processes = parts.processes, let tenant = user?.tenant ?? named?.string else { return nil }
        // A process that does not run has no rows to show, views to update or sessions to end.
        let kind: String = request["kind"]?.string ?? ""
        if ["rows", "views", "ping", "signal"].contains(kind) || ReplicaRequest(rawValue: kind) != nil {
            return processes.running(tenant)?.lease(isForClient: false)
        }
        return try await processes.lease(of: tenant)
    }

    /// A plain connection is given away. Under TLS the cipher stays here, and plain bytes are relayed.
    private func pass(_ link: Link, _ request: JSON, to process: TenantProcess) async throws(LeibrixError) {
        let socket = link.socket
        let user = request["record"]?["user"]?.string
        let opening = SessionOpening(
            user: user ?? "", database: "", settings: [], peer: socket.peer.description, door: "link")
        let record = ConnectionRecord(opening, peer: socket.peer, isEncrypted: socket.isEncrypted, bytes: link.unread)
        let pair = socket.isEncrypted ? try socket.makePair() : nil
        defer { pair?.near.close() }
        let descriptor = if let pair { pair.far } else { try socket.duplicate() }
        func send(_ record: ConnectionRecord, _ descriptor: PassedDescriptor) {
            process.tell("cluster.link", ["request": request, "record": record.json], carrying: descriptor)
        }
        if user == nil {
            send(record, PassedDescriptor(taking: descriptor))
        } else {
            _ = try process.take(record, descriptor, farewell: { _ in [] }, send: send)
        }
        if let pair { await Relay.run(socket, pair.near) } else { socket.leave() }
    }

    /// What is refused before the request is read, the gateway may take elsewhere.
    private func answer(_ link: Link, _ record: ConnectionRecord, end: String) async throws(LeibrixError) {
        let isDraining = requests.withLock { requests in
            requests.running += 1
            return requests.isDraining
        }
        defer { requests.withLock { $0.running -= 1 } }
        let user = parts.principals.user(record.opening.user) ?? Visitor.user(record.opening.user)
        guard !isDraining, let user else {
            throw LeibrixError(.notReady, "the worker is shutting down, or has not heard of the user yet", hint: "Send the request again.")
        }
        try await parts.servers.prepare(user: record.opening.user, database: record.opening.database)
        // A home that is closing still has its engines.
        let home = parts.principals.tenant(user.tenant)?.home(of: record.opening.database) ?? HomeID(user.tenant)
        if record.opening.database != ReplicaProtocol.database { _ = try homes.storage(of: home) }
        try await link.reply()
        guard await http.answer(record, over: link.socket) else { return }
        let output = ByteBuffer()
        output.append(end)
        try await link.socket.flush(output)
    }

    /// Takes no more requests, and waits for those that run.
    package func drain(deadlineMS: Int) async {
        requests.withLock { $0.isDraining = true }
        try? await pool.run { [self] in for _ in 0..<deadlineMS / 5 where requests.withLock({ $0.running > 0 }) { Pause.milliseconds(5) } }
    }
}
