// A connection to a worker from another process of the cluster: for a standby's files, questions to a home, stages, and HTTP requests of gateways.
//
//   frame     u32 length, most significant byte first; then as many bytes
//   caller    nonce              proof, request as JSON
//   worker           nonce, proof                       answer as JSON; then what the request's "kind" brings with it
//
// A proof is the HMAC of the side's name and both nonces under the cluster's secret. With the cluster's certificates all of it is inside TLS.
public import Base
public import Coordination
internal import Platform
public import Reactor

/// Used on its socket's loop, by one task at a time.
public final class Link: @unchecked Sendable {
    private static let frameBytesMax = 8 << 20
    private static let nonceBytes = 32
    private static let greetingNanos: UInt64 = 5_000_000_000
    private static let beatNanos: UInt64 = 100_000_000

    public let socket: Socket
    private let input = ByteBuffer()
    private let output = ByteBuffer()
    private var isSending = false
    private var isAbandoned = false

    private init(_ socket: Socket) { self.socket = socket }

    /// Continues a link that another process accepted, with the bytes that it had read ahead.
    public init(continuing socket: Socket, unread: [UInt8]) {
        self.socket = socket
        input.append(bytes: unread)
    }

    /// What was read beyond the last frame.
    public var unread: [UInt8] { input.isEmpty ? [] : input.bytes(at: 0, count: input.count) }

    /// Sends a request; `answer` reads what comes of it. Throws `io` when the worker cannot be reached.
    public static func open(
        _ worker: WorkerReport, _ request: JSON, secret: String, tls: TLSClientContext?, on loop: EventLoop,
        deadline: UInt64 = .max
    ) async throws(LeibrixError) -> Link {
        guard let (host, port) = worker.link.flatMap(WorkerReport.endpoint) else {
            throw LeibrixError(.notReady, "worker \(worker.name) has no cluster.link", hint: "Bring it to this release.")
        }
        let deadline = min(deadline, loop.nowNanos &+ greetingNanos)
        let link = Link(try await Socket.connect(host: host, port: port, on: loop, deadline: deadline))
        do throws(LeibrixError) {
            if let tls { try await link.socket.startTLS(with: host, tls, applicationProtocols: [], deadline: deadline) }
            let nonce = Random.bytes(nonceBytes)
            try await link.send(nonce)
            let nonces = nonce + (try await link.receive(deadline, bytesMax: nonceBytes))
            // Another worker may have the port by now.
            try await link.expect(proof("worker " + worker.name, nonces, secret), deadline)
            try await link.send(proof("caller", nonces, secret))
            try await link.send(Array(request.text().utf8))
        } catch {
            link.socket.close()
            throw error
        }
        return link
    }

    /// The worker's side. Throws for a caller that does not know the secret.
    public static func accept(_ socket: Socket, as name: String, secret: String, tls: TLSContext?) async throws(LeibrixError) -> (link: Link, request: JSON) {
        let (link, deadline) = (Link(socket), socket.loop.nowNanos &+ greetingNanos)
        if let tls { try await socket.startTLS(tls, deadline: deadline) }
        let nonce = Random.bytes(nonceBytes)
        let nonces = try await link.receive(deadline, bytesMax: nonceBytes) + nonce
        try await link.send(nonce)
        try await link.send(proof("worker " + name, nonces, secret))
        try await link.expect(proof("caller", nonces, secret), deadline)
        return (link, try JSON.parse(utf8: try await link.receive(deadline)))
    }

    private static func proof(_ side: String, _ nonces: [UInt8], _ secret: String) -> [UInt8] {
        Digest.hmacSHA256(key: Array(secret.utf8), Array(side.utf8) + [0] + nonces)
    }

    private func expect(_ proof: [UInt8], _ deadline: UInt64) async throws(LeibrixError) {
        guard Digest.constantTimeEqual(try await receive(deadline, bytesMax: proof.count), proof) else {
            throw LeibrixError(.io, "\(socket.peer) does not prove the cluster's secret", hint: "It belongs to another cluster, or is another worker than expected.")
        }
    }

    /// Runs `body`, and meanwhile sends empty frames, by which the other side tells work that takes long from a worker that is gone. `abandoned` is called again and
    /// again once that side has left.
    package func keepingAlive(abandoned: @escaping @Sendable () -> Void, _ body: () async throws(LeibrixError) -> Void) async throws(LeibrixError) {
        socket.whenPeerCloses { [weak self] in self?.isAbandoned = true }
        let beats = Task(executorPreference: socket.loop) { [self] in
            while true {
                await socket.loop.sleep(nanos: Self.beatNanos)
                guard !Task.isCancelled else { return }
                if isAbandoned { abandoned() }
                guard !isSending, !isAbandoned else { continue }
                if output.isEmpty { output.append(integer: UInt32(0)) }
                _ = socket.flushNow(output)
            }
        }
        defer { beats.cancel() }
        try await body()
    }

    /// The next frame that is not empty. Throws `io` when none at all has come for so long.
    package func receive(patienceNanos: UInt64, bytesMax: Int) async throws(LeibrixError) -> [UInt8] {
        while true {
            let frame = try await receive(socket.loop.nowNanos &+ patienceNanos, bytesMax: bytesMax)
            if !frame.isEmpty { return frame }
        }
    }

    package func send(_ bytes: [UInt8], endingWith last: UInt8? = nil) async throws(LeibrixError) {
        isSending = true
        defer { isSending = false }
        output.append(integer: UInt32(bytes.count + (last == nil ? 0 : 1)))
        output.append(bytes: bytes)
        if let last { output.append(bytes: [last]) }
        try await socket.flush(output)
    }

    func receive(_ deadline: UInt64 = .max, bytesMax: Int = frameBytesMax) async throws(LeibrixError) -> [UInt8] {
        while true {
            if input.count >= 4 {
                let length = Int(input.integer(at: 0, as: UInt32.self))
                guard length <= bytesMax else { throw LeibrixError(.protocolViolation, "\(socket.peer) sent a frame of \(length) bytes") }
                if input.count >= 4 + length {
                    defer { input.consume(4 + length) }
                    return input.bytes(at: 4, count: length)
                }
            }
            guard case .bytes = try await socket.read(into: input, deadline: deadline) else {
                throw LeibrixError(.io, "\(socket.peer) is gone, or does not answer", hint: "leibrix status tells which workers there are.", sqlState: "08006")
            }
        }
    }

    public func reply(_ value: JSON = .null) async throws(LeibrixError) { try await send(Array((["value": value] as JSON).text().utf8)) }
    public func refuse(_ error: LeibrixError) async throws(LeibrixError) { try await send(Array(LeaderAnswer(.failure(error)).text.utf8)) }

    /// What the other side replied; throws what it refused with.
    @discardableResult
    public func answer(_ deadline: UInt64 = .max) async throws(LeibrixError) -> JSON {
        let bytes = try await receive(deadline)
        if let value = try JSON.parse(utf8: bytes)["value"] { return value }
        return .integer(try LeaderAnswer(String(decoding: bytes, as: UTF8.self)).result.get().first ?? 0)
    }
}
