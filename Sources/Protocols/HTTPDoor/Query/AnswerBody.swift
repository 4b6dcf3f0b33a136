// The body of an answer on its way out. While it is small it stays here, and goes out with its length; beyond a piece it
// goes out in chunks (RFC 9112, section 7.1), each sent before the next is made: a client that does not read stops the query.
// A failure after the first piece leaves the chunks without an end, which no client takes for a whole answer.
// HTTP/1.0 has no chunks, and its answers end with the connection: after a failure that is reset.
internal import Base
internal import Reactor

final class AnswerBody {
    private let socket: Socket
    private let request: HTTPRequest
    var status = 200
    var contentType = "application/json"
    var fields: [(name: String, value: String)]
    private let close: Bool
    private var coding: ContentCoding?
    private var compressor: Compressor?
    private let wire = ByteBuffer()
    /// What has been written and not sent.
    let plain = ByteBuffer()
    private(set) var hasBegun = false

    init(_ request: HTTPRequest, to socket: Socket, fields: [(name: String, value: String)]) {
        self.request = request
        self.socket = socket
        self.fields = fields
        close = !request.keepsAlive
        coding = ContentCoding(accepting: request.values("accept-encoding"))
    }

    private var isChunked: Bool { request.minorVersion == 1 }

    /// Sends what is there, once it is a piece.
    func flushIfFull() async throws(LeibrixError) {
        if plain.count >= HTTPLimits.pieceBytes { try await send(isLast: false) }
    }

    /// Sends what is there before a subscription waits for rows. A compressor would hold it back.
    func flushBeforeWaiting() async throws(LeibrixError) {
        if !hasBegun {
            coding = nil
            fields.insert(HTTPResponse.liveField, at: 0)
        }
        try await send(isLast: false)
    }

    /// `files` is for a body that many requests get.
    func finish(with files: CompressedFiles? = nil) async throws(LeibrixError) {
        if hasBegun { return try await send(isLast: true) }
        var content = plain.bytes(at: 0, count: plain.count)
        plain.discard()
        var head = HTTPHead(status, contentType: contentType, close: close)
        for (name, value) in fields { head.add(name, value) }
        if let coding, content.count >= HTTPLimits.compressBytesMin {
            if let files {
                content = try await files.compressed(content, at: request.path, coding)
            } else {
                content = try coding.compress(content)
            }
            head.add("Content-Encoding", coding.rawValue)
        }
        head.add("Content-Length", "\(content.count)")
        wire.append(bytes: head.bytes)
        if request.method != "HEAD" { wire.append(bytes: content) }
        try await socket.flush(wire)
    }

    private func begin() throws(LeibrixError) {
        hasBegun = true
        socket.resetsOnClose = !isChunked
        var head = HTTPHead(status, contentType: contentType, close: close || !isChunked)
        for (name, value) in fields { head.add(name, value) }
        if isChunked { head.add("Transfer-Encoding", "chunked") }
        if let coding {
            compressor = try Compressor(coding)
            head.add("Content-Encoding", coding.rawValue)
        }
        wire.append(bytes: head.bytes)
    }

    private func send(isLast: Bool) async throws(LeibrixError) {
        if !hasBegun { try begin() }
        var piece = plain.bytes(at: 0, count: plain.count)
        plain.discard()
        if coding != nil { piece = try compressed(piece, isLast: isLast) }
        if isChunked {
            if !piece.isEmpty { wire.append(String(piece.count, radix: 16) + "\r\n") }
            wire.append(bytes: piece)
            if !piece.isEmpty { wire.append("\r\n") }
            if isLast { wire.append("0\r\n\r\n") }
        } else {
            wire.append(bytes: piece)
        }
        try await socket.flush(wire)
        if isLast { socket.resetsOnClose = false }
    }

    /// For an answer that another process writes. `pass` tells whether it was whole, and throws only before its first
    /// byte. False when the connection is to end.
    func relay(_ pass: () async throws(LeibrixError) -> Bool) async throws(LeibrixError) -> Bool {
        var isWhole: Bool = true
        socket.resetsOnClose = !isChunked
        defer { if isWhole { socket.resetsOnClose = false } }
        isWhole = try await pass()
        return isWhole && isChunked && !close
    }

    private func compressed(_ piece: [UInt8], isLast: Bool) throws(LeibrixError) -> [UInt8] {
        let out = ByteBuffer()
        switch compressor {
        case .some(let compressor): try compressor.run(piece, isLast: isLast, into: out)
        case .none: return piece
        }
        return out.bytes(at: 0, count: out.count)
    }

    /// Whether the connection ends after this answer.
    var endsConnection: Bool { close || hasBegun && !isChunked }
}
