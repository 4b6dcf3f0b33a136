// Clients of a cluster log in here and are brought to a worker that has what they ask for. A gateway keeps nothing: any number of them may
// run, and a client may come to any.
public import Base
public import ClusterStore
internal import Coordination
public import EtcdClient
public import HTTPDoor
internal import Platform
public import Reactor
package import SessionLink
public import TokenAuth

public final class Gateway: Sendable {
    private let listener: Listener
    private let directory: GatewayDirectory
    private let group: EventLoopGroup
    private let follower: ClusterFollower
    /// For an HTTP door beside it.
    public let requests: any RequestForwarder
    /// Maps tokens to the cluster's users; nil where none are accepted.
    public let tokens: JWTVerifier?
    /// For Flight and MySQL beside it.
    package let sessions: any SessionProvider

    /// Listens at once; clients that come before the cluster is known wait for it. Throws when the address cannot be had.
    public init(_ configuration: GatewayConfiguration, _ client: EtcdClient, keys: ClusterKeys = ClusterKeys(), group: EventLoopGroup) throws(LeibrixError) {
        let directory = GatewayDirectory()
        let ledger = ConnectionLedger(client, keys: keys) { directory.view }
        self.directory = directory
        self.group = group
        let tokens = try JWTVerifier(configuration.tokens) { directory.view.users[$0] }
        self.tokens = tokens
        sessions = GatewaySessions(
            directory: directory, ledger: ledger, configuration: configuration, group: group, tokens: tokens)
        requests = RequestRouter(directory: directory, configuration: configuration)
        follower = ClusterFollower(client, keys: keys, cluster: .first) { directory.hear($0, keys) }
        listener = try Listener(host: configuration.host, port: configuration.port, group: group) { socket in
            guard let key = directory.add(socket, most: configuration.connectionsMax) else { return socket.close() }
            Task(executorPreference: socket.loop) {
                let connection = GatewayConnection(socket, key, directory, ledger, configuration)
                connection.tokens = tokens
                await connection.run()
                directory.remove(connection.key)
                socket.close()
            }
        }
    }

    public var localPort: UInt16 { listener.localPort }
    public var connections: Int { directory.count }
    public var metrics: MetricsRegistry { directory.metrics }
    /// The cluster as this gateway last heard of it.
    public var view: ClusterView { directory.view }

    /// Stops listening, lets running statements finish until the deadline, then ends them.
    public func shutdown(deadlineMS: Int) async {
        listener.close()
        directory.drain()
        let loop = group.loops[0]
        let deadline = loop.nowNanos &+ UInt64(max(0, deadlineMS)) &* 1_000_000
        while directory.count > 0, loop.nowNanos < deadline { await loop.sleep(nanos: 5_000_000) }
        directory.abort()
        for _ in 0..<400 where directory.count > 0 { await loop.sleep(nanos: 5_000_000) }
        follower.stop()
    }
}
