// A request whose user another process serves: its bytes go there over a connection of its own, and the answer comes back as it is.
internal import Base
internal import Doorway
internal import Platform
internal import Reactor
internal import ValueFormats

struct RequestRelay {
    private let taker: any ConnectionTaker
    private let client: Socket

    init(_ taker: any ConnectionTaker, _ client: Socket) {
        self.taker = taker
        self.client = client
    }

    /// False when the answer broke off. Throws what the client can still be told.
    func run(_ request: HTTPRequest, _ opening: SessionOpening) async throws(LeibrixError) -> Bool {
        let (near, far) = try client.makePair()
        defer { near.close() }
        var record: ConnectionRecord = ConnectionRecord(opening, peer: client.peer, isEncrypted: false)
        // No UTF-8 has its first byte, so a subscription's rows are not held back as its possible beginning.
        let marker: [UInt8] = [0xFE] + Base64.encode(Random.bytes(12)).utf8
        record.endMarker = marker
        try taker.take(record, far) { _ in [] }
        // The other process ends what nobody waits for.
        client.whenPeerCloses { near.abort() }
        defer { client.whenPeerCloses(nil) }
        let (buffer, output) = (ByteBuffer(), ByteBuffer())
        buffer.append(bytes: request.relayed)
        var hasBegun = false
        do throws(LeibrixError) {
            try await near.flush(buffer)
            while case .bytes = try await near.read(into: buffer) {
                hasBegun = true
                let count: Int = min(buffer.count, marker.count)
                let tail: [UInt8] = buffer.bytes(at: buffer.count - count, count: count)
                let held: Int = (0...count).last { marker.starts(with: tail.suffix($0)) } ?? 0
                output.append(0..<buffer.count - held, of: buffer)
                buffer.consume(buffer.count - held)
                try await client.flush(output)
            }
        } catch { if hasBegun { return false } }
        guard hasBegun else {
            throw LeibrixError(.shuttingDown, "the tenant's process has ended before it answered", hint: "Send the request again.", sqlState: "57P02")
        }
        return buffer.count == marker.count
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
