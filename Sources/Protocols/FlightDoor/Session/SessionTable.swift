internal import Base
internal import Doorway
internal import Platform
internal import RPCDoor
internal import Reactor
internal import SessionLink

/// Logs callers in and finds their sessions: by the token of a Handshake, otherwise by connection and credentials.
final class SessionTable: Sendable {
    private struct Key: Hashable {
        /// nil for a token, which is valid on any connection.
        var connection: ObjectIdentifier?
        /// SHA-256 of the credentials, so that the table holds no password.
        var digest: [UInt8]

        init(_ secret: String, on socket: Socket? = nil) {
            (connection, digest) = (socket.map { ObjectIdentifier($0) }, Digest.sha256(Array(secret.utf8)))
        }
    }

    private struct Entry {
        let session: FlightSession
        var connections: Set<ObjectIdentifier> = []
        var usedNanos: UInt64
    }

    private let provider: any SessionProvider
    private let entries = Lock<[Key: Entry]>([:])

    init(_ provider: any SessionProvider) { self.provider = provider }

    func issueToken(_ stream: RPCStream) async throws(LeibrixError) -> String {
        let credentials = try Credentials(stream.header("authorization"))
        if credentials.isBearer, let token = credentials.secret {
            _ = try await session(of: stream)
            return token
        }
        let token = randomHandle()
        _ = try await logIn(credentials, as: Key(token), stream)
        return token
    }

    /// Call on the stream's loop. Throws `authenticationFailed`.
    func session(of stream: RPCStream) async throws(LeibrixError) -> FlightSession {
        try stream.checkCancellation()
        let credentials = try Credentials(stream.header("authorization"))
        let own = Key("\(stream.header("authorization") ?? "")\n\(stream.header("database") ?? "")", on: stream.socket)
        let issued = credentials.isBearer ? use(Key(credentials.secret ?? ""), stream) : nil
        if let session = issued ?? use(own, stream) {
            if try await session.login.isStillValid(from: stream.socket.peer, provider) { return session }
            remove(session)
        }
        return try await logIn(credentials, as: own, stream)
    }

    private func use(_ key: Key, _ stream: RPCStream) -> FlightSession? {
        let now = stream.socket.loop.nowNanos
        return entries.withLock { entries in
            guard let entry = entries[key], !Self.hasExpired(entry, now) else { return nil }
            entries[key]?.usedNanos = now
            entries[key]?.connections.insert(ObjectIdentifier(stream.socket))
            return entry.session
        }
    }

    private static func hasExpired(_ entry: Entry, _ now: UInt64) -> Bool {
        entry.connections.isEmpty && entry.usedNanos + FlightLimits.tokenIdleNanos < now
    }

    private func logIn(_ credentials: Credentials, as key: Key, _ stream: RPCStream) async throws(LeibrixError)
        -> FlightSession
    {
        let socket = stream.socket
        let opening = SessionOpening(
            user: credentials.user, database: stream.header("database") ?? "leibrix",
            settings: [("application_name", "grpc"), (SessionReport.name, "on")],
            peer: socket.peer.description, door: "flight")
        let login = try await Login(
            opening, secret: credentials.secret, peer: socket.peer, isEncrypted: stream.isEncrypted, provider)
        // A connection that ended during the login would never remove its entry.
        try stream.checkCancellation()
        if let concurrent = use(key, stream) { return concurrent }
        let (session, now) = (FlightSession(login, client: socket, provider), socket.loop.nowNanos)
        let evicted = entries.withLock { entries -> FlightSession? in
            entries = entries.filter { !Self.hasExpired($0.value, now) }
            let own = entries.values.filter { $0.session.user == session.user }
            entries[key] = Entry(session: session, connections: [ObjectIdentifier(socket)], usedNanos: now)
            return own.count < FlightLimits.sessionsPerUserMax ? nil : own.min { $0.usedNanos < $1.usedNanos }?.session
        }
        if let evicted { remove(evicted) }
        return session
    }

    func remove(_ session: FlightSession) {
        entries.withLock { entries in entries = entries.filter { $0.value.session !== session } }
        session.release()
    }

    /// A session without a connection gives up its transactions and statements. Its token stays valid.
    func disconnected(_ socket: Socket) {
        let connection = ObjectIdentifier(socket)
        let orphans = entries.withLock { entries in
            var orphans: [FlightSession] = []
            for (key, entry) in entries where entry.connections.contains(connection) {
                if entry.connections.count == 1 { orphans.append(entry.session) }
                if key.connection == nil { entries[key]?.connections.remove(connection) } else { entries[key] = nil }
            }
            return orphans
        }
        for session in orphans { session.release() }
    }
}

/// The `authorization` header. A caller without one is `admin`, whom loopback trusts until a password is set.
private struct Credentials {
    var user = "admin"
    var secret: String?

    var isBearer: Bool { user.isEmpty }

    init(_ header: String?) throws(LeibrixError) {
        guard let parts = header?.split(separator: " ", maxSplits: 1) else { return }
        let (scheme, value) = (parts.first?.lowercased(), String(parts.dropFirst().first ?? ""))
        if scheme == "bearer" {
            (user, secret) = ("", value)
            return
        }
        // Go's client leaves out the padding.
        guard scheme == "basic",
            let bytes = Base64.decode(value + String(repeating: "=", count: -value.utf8.count & 3)),
            let colon = bytes.firstIndex(of: UInt8(ascii: ":"))
        else {
            throw LeibrixError(.authenticationFailed, "the authorization cannot be read", hint: "Send Basic or Bearer.")
        }
        user = String(decoding: bytes[..<colon], as: UTF8.self)
        secret = String(decoding: bytes[(colon + 1)...], as: UTF8.self)
    }
}

/// 192 random bits as text.
func randomHandle() -> String { Base64.encode(Random.bytes(24)) }
