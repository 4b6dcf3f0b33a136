package import Base
package import Doorway
package import PostgresDoor
package import Reactor

/// The sessions of a server or a worker, whether their tenant is in this process or in its own.
package struct ServerSessions<Service: DoorService>: SessionProvider {
    private let service: Service
    private let door: PostgresDoor<Service>

    package init(_ service: Service, door: PostgresDoor<Service>) { (self.service, self.door) = (service, door) }

    package func authentication(of user: String, peer: Peer) throws(LeibrixError) -> Authentication {
        try service.authentication(user: user, database: "", isLoopback: peer.isLoopback, isEncrypted: false)
    }

    package var tokens: (any TokenVerifier)? { service.tokens }

    package func loginFailed(_ opening: SessionOpening) { service.loginFailed(opening) }

    package func openLocal(_ opening: SessionOpening) async throws(LeibrixError) -> (any TextSession)? {
        guard try await service.taker(for: opening) == nil else { return nil }
        try await service.prepare(user: opening.user, database: opening.database)
        return LocalSession(try service.openSession(opening))
    }

    package func connect(_ opening: SessionOpening, client: Socket) async throws(LeibrixError) -> Socket {
        let taker = try await service.taker(for: opening)
        let record = ConnectionRecord(opening, peer: client.peer, isEncrypted: client.isEncrypted)
        let (near, far) = try client.makePair()
        guard let taker else {
            door.take(record, far) {}
            return near
        }
        do throws(LeibrixError) {
            try taker.take(record, far) { error in
                let message = ByteBuffer()
                message.report(error, .fatal)
                return message.bytes(at: 0, count: message.count)
            }
        } catch {
            near.close()
            throw error
        }
        return near
    }

    package func cancel(_ key: CancelKey, client: Socket) async { service.cancel(key) }
}
