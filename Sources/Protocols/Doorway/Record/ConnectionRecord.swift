// What one process tells another of a client that has logged in, before the other goes on with the client's own bytes.
//
// Between processes of one machine the record is a message that carries the connection. In front of relayed bytes, over any stream, it is a frame:
//
//   offset  bytes  what
//   0       4      "LBXC"
//   4       4      length of what follows, least significant byte first
//   8       ..     the record as JSON; then the client's bytes as they are
//
// Members may be added at any time; `version` grows when an older reader would misunderstand.
public import Base
public import Reactor

public struct ConnectionRecord: Sendable {
    public static let version: Int64 = 1
    static let magic = Array("LBXC".utf8)
    /// A startup packet, its settings, and what was read behind them.
    static let bytesMax = 16 << 20

    private static func malformed(_ message: String, hint: String? = nil) -> LeibrixError { LeibrixError(.protocolViolation, message, hint: hint) }

    /// Who, to which database, with which settings, and by which door.
    public var opening: SessionOpening
    public var peer: Peer
    /// Whether the client's own connection is; the bytes that come with the record never are.
    public var isEncrypted: Bool
    /// What the client had sent already.
    public var bytes: [UInt8]
    /// Of an HTTP request: what the other process sends after the answer, unless that broke off.
    public var endMarker: [UInt8] = []

    public init(_ opening: SessionOpening, peer: Peer, isEncrypted: Bool, bytes: [UInt8] = []) {
        self.opening = opening
        self.peer = peer
        self.isEncrypted = isEncrypted
        self.bytes = bytes
    }

    public var json: JSON {
        let settings = opening.settings.map { JSON.array([.string($0.name), .string($0.value)]) }
        var members: [JSON.Member] = [
            .init("version", .integer(Self.version)), .init("door", .string(opening.door)), .init("user", .string(opening.user)),
            .init("database", .string(opening.database)), .init("settings", .array(settings)), .init("encrypted", .bool(isEncrypted)),
            .init("peer", ["host": .string(peer.host), "port": .integer(Int64(peer.port)), "loopback": .bool(peer.isLoopback)]),
            .init("bytes", .string(Base64.encode(bytes))),
        ]
        if let key = opening.key { members.append(.init("key", [.integer(Int64(key.processID)), .integer(Int64(key.secret))])) }
        if let token = opening.token { members.append(.init("token", token.json)) }
        if !endMarker.isEmpty { members.append(.init("end", .string(Base64.encode(endMarker)))) }
        return .object(members)
    }

    /// Throws `protocolViolation` for what is no record, or one of a later version.
    public init(json: JSON) throws(LeibrixError) {
        guard let version = json["version"]?.integer, version <= Self.version else {
            throw Self.malformed("a connection's record of a later version", hint: "Bring all processes to one release.")
        }
        guard let user = json["user"]?.string, let database = json["database"]?.string, let door = json["door"]?.string, let host = json["peer"]?["host"]?.string,
            let port = json["peer"]?["port"]?.integer, let bytes = Base64.decode(json["bytes"]?.string ?? "")
        else { throw Self.malformed("a connection's record without its user, database, door or peer") }
        let settings = (json["settings"]?.array ?? []).compactMap { pair -> (name: String, value: String)? in
            guard let texts = pair.array?.compactMap(\.string), texts.count == 2 else { return nil }
            return (texts[0], texts[1])
        }
        peer = Peer(host: host, port: UInt16(clamping: port), isLoopback: json["peer"]?["loopback"]?.bool ?? false)
        opening = SessionOpening(user: user, database: database, settings: settings, peer: peer.description, door: door)
        if let key = json["key"]?.array?.compactMap(\.integer), key.count == 2 {
            opening.key = CancelKey(processID: Int32(truncatingIfNeeded: key[0]), secret: Int32(truncatingIfNeeded: key[1]))
        }
        opening.token = json["token"].flatMap { TokenIdentity(json: $0) }
        isEncrypted = json["encrypted"]?.bool ?? false
        self.bytes = bytes
        endMarker = Base64.decode(json["end"]?.string ?? "") ?? []
    }
}

extension ConnectionRecord {
    /// The record in front of relayed bytes.
    public func append(to buffer: ByteBuffer) {
        let text = Array(json.text().utf8)
        buffer.append(bytes: Self.magic)
        buffer.append(bytes: (0..<4).map { UInt8(truncatingIfNeeded: text.count >> ($0 * 8)) })
        buffer.append(bytes: text)
    }

    /// Takes a record from the front of relayed bytes; nil, with nothing taken, until all of it is there. Throws `protocolViolation`.
    public static func take(from buffer: ByteBuffer) throws(LeibrixError) -> ConnectionRecord? {
        guard buffer.count >= 8 else { return nil }
        let head = buffer.bytes(at: 0, count: 8)
        let length = head[4...].reversed().reduce(0) { $0 << 8 | Int($1) }
        guard Array(head[..<4]) == magic, length <= bytesMax else { throw Self.malformed("these bytes are no connection's record") }
        guard buffer.count >= 8 + length else { return nil }
        let text = buffer.bytes(at: 8, count: length)
        buffer.consume(8 + length)
        return try ConnectionRecord(json: try JSON.parse(utf8: text))
    }
}
