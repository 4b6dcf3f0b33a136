internal import Base
internal import ClusterStore
internal import Doorway
internal import PostgresDoor
internal import Reactor
internal import SessionLink

/// Sessions for the protocols beside this gateway. Each is a gateway connection whose client has already logged in.
struct GatewaySessions: SessionProvider {
    let directory: GatewayDirectory
    let ledger: ConnectionLedger
    let configuration: GatewayConfiguration
    let group: EventLoopGroup
    let tokens: (any TokenVerifier)?

    func authentication(of user: String, peer: Peer) throws(LeibrixError) -> Authentication {
        let view = directory.view
        guard !view.users.isEmpty else { throw GatewayDirectory.unknownCluster }
        return view.authentication(of: user, isLoopback: peer.isLoopback)
    }

    func openLocal(_ opening: SessionOpening) -> (any TextSession)? { nil }

    func connect(_ opening: SessionOpening, client: Socket) throws(LeibrixError) -> Socket {
        let (near, far) = try client.makePair()
        group.adopt(far, peer: client.peer) { socket in
            guard let key = directory.add(socket, most: configuration.connectionsMax) else { return socket.close() }
            Task(executorPreference: socket.loop) {
                let connection = GatewayConnection(socket, key, directory, ledger, configuration)
                await connection.run(opening)
                directory.remove(connection.key)
                socket.close()
            }
        }
        return near
    }

    func cancel(_ key: CancelKey, client: Socket) async {
        await GatewayConnection(client, key, directory, ledger, configuration).cancel(key)
    }
}
