// A client whose user another process serves goes there once it has logged in, and that process's door goes on with it from the next byte.
//
// A plain connection is given away whole, so that its statements cost nothing here. Over TLS the cipher stays here, and plain bytes are relayed.
internal import Base
internal import Doorway
internal import Reactor

extension PostgresConnection {
    /// True when the client is somebody else's, and this door is done with it.
    func passOn(_ opening: SessionOpening) async throws(LeibrixError) -> Bool {
        guard let taker = try await service.taker(for: opening) else { return false }
        try await flush()
        let record = ConnectionRecord(
            opening, peer: socket.peer, isEncrypted: socket.isEncrypted, bytes: input.isEmpty ? [] : input.bytes(at: 0, count: input.count))
        guard socket.isEncrypted else {
            try taker.take(record, try socket.duplicate(), farewell: Self.farewell)
            socket.leave()
            return true
        }
        let (near, far) = try socket.makePair()
        do throws(LeibrixError) { try taker.take(record, far, farewell: Self.farewell) } catch {
            near.close()
            throw error
        }
        input.discard()
        await Relay.run(socket, near)
        return true
    }

    @Sendable private static func farewell(_ error: LeibrixError) -> [UInt8] {
        let message = ByteBuffer()
        message.report(error, .fatal)
        return message.bytes(at: 0, count: message.count)
    }

    /// The other half: as `start`, for a client who has logged in elsewhere.
    func goOn(_ record: ConnectionRecord) async throws(LeibrixError) -> Bool {
        input.append(bytes: record.bytes)
        do throws(LeibrixError) {
            try await service.prepare(user: record.opening.user, database: record.opening.database)
            session = try service.openSession(record.opening)
            reporter = SessionReporter(session, record.opening)
        } catch {
            try await fail(error)
            return false
        }
        await welcome()
        return true
    }
}
