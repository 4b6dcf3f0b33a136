// A request whose user another process serves: its bytes go there over a connection of its own, and the answer comes back as it is.
internal import Base
internal import Doorway
internal import Reactor

struct RequestRelay {
    private let taker: any ConnectionTaker
    private let client: Socket

    init(_ taker: any ConnectionTaker, _ client: Socket) {
        self.taker = taker
        self.client = client
    }

    /// False when the client's connection is to end. Throws what the client can still be told.
    func run(_ request: HTTPRequest, _ opening: SessionOpening) async throws(LeibrixError) -> Bool {
        let (near, far) = try client.makePair()
        defer { near.close() }
        let kept = try taker.take(ConnectionRecord(opening, peer: client.peer, isEncrypted: false), far) { _ in [] }
        // The other process ends what nobody waits for.
        client.whenPeerCloses { near.abort() }
        defer { client.whenPeerCloses(nil) }
        let buffer = ByteBuffer()
        buffer.append(bytes: request.relayed)
        var hasBegun = false
        do throws(LeibrixError) {
            try await near.flush(buffer)
            while case .bytes = try await near.read(into: buffer) {
                hasBegun = true
                try await client.flush(buffer)
            }
        } catch { if hasBegun { return false } }
        guard hasBegun else {
            throw LeibrixError(.shuttingDown, "the tenant's process has ended before it answered", hint: "Send the request again.", sqlState: "57P02")
        }
        // An answer that broke off must not look whole; one to HTTP/1.0 may end with its connection.
        return request.keepsAlive && request.minorVersion == 1 && !kept.isLost
    }
}

extension HTTPRequest {
    /// As it is sent on: who asks was proved here, and the body's length is known by now.
    var relayed: [UInt8] {
        let own: Set<String> = ["authorization", "content-length", "transfer-encoding", "expect"]
        var head = "\(method) \(target) HTTP/1.\(minorVersion)\r\n"
        for header in headers where !own.contains(header.name) { head += "\(header.name): \(header.value)\r\n" }
        return Array("\(head)content-length: \(body.count)\r\n\r\n".utf8) + body
    }
}
