// The login: caching_sha2_password, always with full authentication. The client sends its password inside TLS or
// encrypted with RSA, and it is checked against the stored SCRAM verifier. No other form of it is kept.
internal import Base
internal import Doorway
internal import Platform
internal import Reactor
internal import SessionLink

struct Handshake {
    private static let plugin = "caching_sha2_password"
    private static let (moreData, publicKeyRequest, fastSuccess, fullAuthentication): (UInt8, UInt8, UInt8, UInt8) = (
        1, 2, 3, 4
    )

    let channel: PacketChannel
    let tls: TLSContext?
    let key: RSAKey
    let sessions: any SessionProvider
    /// Printable, since clients take it for a text.
    private let nonce = Array(Base64.encode(Random.bytes(15)).utf8)
    private let deadline = Clock.system.monotonicNanos() + MySQLLimits.loginNanos

    /// Everything but the final OK.
    func run(_ id: UInt32) async throws(LeibrixError) -> (SessionOpening, HandshakeResponse) {
        let socket = channel.socket
        greet(id)
        var response = try HandshakeResponse(await receive())
        if response.isTLSRequest, let tls {
            try await socket.startTLS(tls, deadline: deadline)
            response = try HandshakeResponse(await receive())
        }
        guard !response.user.isEmpty else {
            throw LeibrixError(.undefinedUser, "the login names no user", hint: "Give one.")
        }
        guard tls == nil || socket.isEncrypted || socket.peer.isLoopback else {
            throw LeibrixError(
                .authenticationFailed, "this server requires TLS", hint: "Connect with --ssl-mode=REQUIRED.")
        }
        let opening = SessionOpening(
            user: response.user, database: "leibrix", settings: QuerySession.settings, peer: socket.peer.description,
            door: "mysql")
        let login = try await Login(
            opening, secret: password(response), peer: socket.peer, isEncrypted: socket.isEncrypted, sessions)
        return (login.opening, response)
    }

    private func receive() async throws(LeibrixError) -> [UInt8] {
        try await channel.exchange(deadline: deadline, isLogin: true)
    }

    private func greet(_ id: UInt32) {
        let capabilities = Capabilities.offered.union(tls == nil ? [] : .tls).rawValue
        channel.output.packet { out in
            out.append(UInt8(10))
            out.append(SessionState.version + "\0")
            out.append(little: Int(id), bytes: 4)
            out.append(bytes: Array(nonce[..<8]) + [0])
            out.append(little: capabilities, bytes: 2)
            out.append(little: PacketWriter.utf8mb4Bin, bytes: 1)
            out.append(little: Int(ServerStatus.autocommit), bytes: 2)
            out.append(little: capabilities >> 16, bytes: 2)
            // The nonce's length, and ten reserved bytes.
            out.append(little: nonce.count + 1, bytes: 11)
            out.append(bytes: Array(nonce[8...]) + [0])
            out.append(Self.plugin + "\0")
        }
    }

    /// nil where the client has none, or needs none.
    private func password(_ response: HandshakeResponse) async throws(LeibrixError) -> String? {
        var scramble = response.authData
        if case .trust = try sessions.authentication(of: response.user, peer: channel.socket.peer) {
            if response.plugin == Self.plugin, scramble.count > 1 {
                channel.output.packet([Self.moreData, Self.fastSuccess])
            }
            return nil
        }
        if response.plugin != Self.plugin {
            let switchPlugin: [UInt8] = [0xFE] + Array((Self.plugin + "\0").utf8)
            channel.output.packet(switchPlugin + nonce + [0])
            scramble = try await receive()
        }
        guard scramble.count > 1 else { return nil }
        channel.output.packet([Self.moreData, Self.fullAuthentication])
        var sent = try await receive()
        if !channel.socket.isEncrypted, sent.last == 0, sent.count != RSAKey.blockBytes {
            // mysql-connector in pure Python has no RSA, and sends the password as it is.
            guard channel.socket.peer.isLoopback else {
                throw LeibrixError(
                    .authenticationFailed, "the client sent its password unencrypted", hint: "Use TLS with this client."
                )
            }
        } else if !channel.socket.isEncrypted {
            if sent == [Self.publicKeyRequest] {
                channel.output.packet([Self.moreData] + key.publicPEM)
                sent = try await receive()
            }
            sent = try await key.decrypt(sent).enumerated().map { $1 ^ nonce[$0 % nonce.count] }
        }
        return String(decoding: sent.prefix { $0 != 0 }, as: UTF8.self)
    }
}
