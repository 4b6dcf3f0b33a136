// MySQL's client/server protocol on a port: a task a connection, on its socket's loop.
package import Base
internal import Doorway
internal import Platform
package import Reactor
package import SessionLink

package final class MySQLServer: Sendable {
    private let listener: Listener
    private let clients: ClientTable
    private let loop: EventLoop

    /// Listens at once. With `tls`, clients from other machines have to use it.
    package init(
        host: String, port: UInt16, tls: TLSContext?, connectionsMax: Int, sessions: any SessionProvider,
        group: EventLoopGroup
    ) throws(LeibrixError) {
        let (clients, key) = (ClientTable(sessions, limit: connectionsMax), try RSAKey())
        (self.clients, loop) = (clients, group.loops[0])
        listener = try Listener(host: host, port: port, group: group) { socket in
            Task(executorPreference: socket.loop) {
                let channel = PacketChannel(socket)
                do throws(LeibrixError) {
                    let id = try clients.add(socket)
                    defer { clients.remove(id) }
                    let (opening, response) = try await Handshake(
                        channel: channel, tls: tls, key: key, sessions: sessions
                    ).run(id)
                    socket.markBusy()
                    try await MySQLConnection(channel, clients, QuerySession(opening, id: id, client: socket, sessions))
                        .run(response, subject: opening.token?.subject)
                } catch {
                    if error.code != .io {
                        Log.info(
                            "mysql.refused", .text("peer", socket.peer.description), .text("reason", error.message))
                    }
                    channel.output.error(error)
                    _ = socket.flushNow(channel.output.buffer)
                }
                socket.close()
            }
        }
    }

    package var localPort: UInt16 { listener.localPort }

    /// Stops listening and closes idle connections. Running statements may finish until the deadline.
    package func shutdown(deadlineMS: Int) async {
        listener.close()
        for client in clients.all { client.socket.interrupt() }
        let deadline = loop.nowNanos &+ UInt64(max(0, deadlineMS)) &* 1_000_000
        while !clients.all.isEmpty, loop.nowNanos < deadline { await loop.sleep(nanos: 5_000_000) }
        for client in clients.all { clients.disconnect(client.id) }
        for _ in 0..<400 where !clients.all.isEmpty { await loop.sleep(nanos: 5_000_000) }
    }
}

/// The open connections, for the limit, KILL and shutdown.
final class ClientTable: Sendable {
    struct Client {
        let id: UInt32
        let socket: Socket
        /// People who share a user through tokens differ in their subjects.
        var session: (user: String, subject: String?, key: CancelKey)?
    }

    let sessions: any SessionProvider
    private let limit: Int
    private let clients = Lock<[UInt32: Client]>([:])

    init(_ sessions: any SessionProvider, limit: Int) { (self.sessions, self.limit) = (sessions, limit) }

    var all: [Client] { clients.withLock { Array($0.values) } }
    subscript(id: UInt32) -> Client? { clients.withLock { $0[id] } }

    /// Ids are random, so that a KILL which a load balancer sends to another gateway hits nobody.
    func add(_ socket: Socket) throws(LeibrixError) -> UInt32 {
        try clients.withLock { clients throws(LeibrixError) in
            guard clients.count < limit || Socket.evictLongestIdle(among: clients.values.map(\.socket)) else {
                throw LeibrixError(
                    .tooManyConnections, "too many connections", hint: "Use a pool, or raise max_connections.")
            }
            var id: UInt32 = 0
            while id == 0 || clients[id] != nil { id = Random.integer(UInt32.self) >> 1 }
            clients[id] = Client(id: id, socket: socket)
            return id
        }
    }

    func opened(_ id: UInt32, user: String, subject: String?, key: CancelKey) {
        clients.withLock { $0[id]?.session = (user, subject, key) }
    }
    func remove(_ id: UInt32) { _ = clients.withLock { $0.removeValue(forKey: id) } }

    /// Closes a connection, and cancels its statement until it is gone: one that has yet to begin misses a request.
    func disconnect(_ id: UInt32) {
        guard let socket = self[id]?.socket else { return }
        socket.abort()
        Task(executorPreference: socket.loop) {
            while true {
                await socket.loop.sleep(nanos: 50_000_000)
                guard let key = self[id]?.session?.key else { return }
                await self.sessions.cancel(key, client: socket)
            }
        }
    }
}
