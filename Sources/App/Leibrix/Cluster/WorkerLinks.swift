// A worker's listener for the cluster's other processes: a primary's files, questions to a tenant's home, stages, HTTP requests that a gateway let in.
internal import Base
internal import Catalog
internal import ClusterStore
internal import ControlStore
internal import HTTPDoor
internal import Platform
internal import Reactor
internal import Session
internal import Shards

final class WorkerLinks: Sendable {
    private let parts: ServerParts
    private let homes: HomeKeeper
    private let http: HTTPServer<ServerState>
    private let pool = BlockingPool(name: "home-questions", threads: 2)
    private let requests = Lock((running: 0, isDraining: false))

    init(_ parts: ServerParts, _ homes: HomeKeeper) {
        self.parts = parts
        self.homes = homes
        // The gateway has refused the origins that it does not allow.
        let state = ServerState(allowedOrigins: ["*"])
        state.started(parts.servers) { [] }
        http = HTTPServer(service: state)
    }

    func listen(_ configuration: Configuration, _ store: WorkerStore) throws(LeibrixError) -> Listener {
        let cluster = configuration.cluster
        let address = cluster.link ?? ListenAddress(host: configuration.postgres.host, port: 0)
        try ListenPolicy.checkEncryption(address, configuration)
        let tls: TLSContext? = if let certificate = cluster.certificate, let key = cluster.key { try TLSContext(certificateFile: certificate, keyFile: key) } else { nil }
        return try Listener(host: address.host, port: UInt16(address.port), group: try EventLoopGroup(loops: configuration.reactors)) { socket in
            Task(executorPreference: socket.loop) {
                defer { socket.close() }
                guard let (link, request) = try? await Link.accept(socket, as: store.name, secret: store.secret, tls: tls) else { return }
                do throws(LeibrixError) { try await self.serve(link, request) } catch { try? await link.refuse(error) }
            }
        }
    }

    private func serve(_ link: Link, _ request: JSON) async throws(LeibrixError) {
        switch request["kind"]?.string {
        case "standby": try await homes.follow(link, request)
        case "shard": try await parts.shards?.answer(link, request)
        case "http": try await answer(link, try ConnectionRecord(json: request["record"] ?? .null), end: request["end"]?.string ?? "")
        default: try await link.reply(try await pool.run { [parts] () throws(LeibrixError) in try parts.tenants.answer(request) })
        }
    }

    /// What is refused before the request is read, the gateway may take elsewhere.
    private func answer(_ link: Link, _ record: ConnectionRecord, end: String) async throws(LeibrixError) {
        let isDraining = requests.withLock { requests in
            requests.running += 1
            return requests.isDraining
        }
        defer { requests.withLock { $0.running -= 1 } }
        guard !isDraining, let user = parts.principals.user(record.opening.user) else {
            throw LeibrixError(.notReady, "the worker is shutting down, or has not heard of the user yet", hint: "Send the request again.")
        }
        try await parts.servers.prepare(user: record.opening.user, database: record.opening.database)
        // A home that is closing still has its engines.
        _ = try homes.storage(of: user.tenant)
        try await link.reply()
        guard await http.answer(record, over: link.socket) else { return }
        let output = ByteBuffer()
        output.append(end)
        try await link.socket.flush(output)
    }

    /// Takes no more requests, and waits for those that run.
    func drain(deadlineMS: Int) async {
        requests.withLock { $0.isDraining = true }
        try? await pool.run { [self] in for _ in 0..<deadlineMS / 5 where requests.withLock({ $0.running > 0 }) { Pause.milliseconds(5) } }
    }
}
