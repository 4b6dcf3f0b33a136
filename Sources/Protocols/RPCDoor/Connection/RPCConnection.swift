// One client's connection, a task on its loop: it alone reads, writes and keeps the streams. What answers a call works elsewhere and puts into the outbox,
// which wakes this task.
internal import Base
internal import Platform
internal import Reactor

final class RPCConnection {
    /// What a TLS client sends first: a handshake record.
    private static let handshake: UInt8 = 22
    private static let outputBytes = 256 << 10

    private let socket: Socket
    private let server: RPCServer
    private let session: HTTP2Session
    private let outbox: Outbox
    private let output = ByteBuffer()
    private var exchanges: [Int32: Exchange] = [:]

    /// nil without memory.
    init?(_ socket: Socket, _ server: RPCServer) {
        guard let session = HTTP2Session() else { return nil }
        self.socket = socket
        self.server = server
        self.session = session
        outbox = Outbox(socket)
    }

    func run() async {
        do throws(LeibrixError) {
            if try await begin() { try await serve() }
        } catch { Log.debug("rpc.connection", .text("peer", socket.peer.description), .text("reason", error.message)) }
        for exchange in exchanges.values { exchange.end() }
    }

    /// False for a client that does not come as it must.
    private func begin() async throws(LeibrixError) -> Bool {
        guard let tls = server.tls else { return true }
        let deadline = socket.loop.nowNanos &+ RPCLimits.beginningNanos
        guard let first = await socket.peekByte(deadline: deadline) else { return false }
        guard first == Self.handshake else { return socket.peer.isLoopback }
        try await socket.startTLS(tls, deadline: deadline)
        return true
    }

    private func serve() async throws(LeibrixError) {
        let input = ByteBuffer()
        while true {
            for item in outbox.take() { deliver(item) }
            repeat {
                guard session.output(to: output, most: Self.outputBytes) else { return }
                let isFull = output.count >= Self.outputBytes
                try await socket.flush(output)
                guard isFull else { break }
            } while true
            if session.isOver { return }
            if exchanges.isEmpty { socket.markIdle() }
            for (stream, exchange) in exchanges where exchange.isWorking {
                exchange.stream?.clientTook(bytes: exchange.writtenBytes - (session.write(stream, []) ?? 0))
            }
            let deadline =
                (exchanges.values.compactMap { $0.stream?.waitingSinceNanos }.min() ?? socket.loop.nowNanos)
                &+ RPCLimits.idleNanos
            switch try await socket.read(into: input, max: RPCLimits.readBytes, deadline: deadline, interruptible: true) {
            case .bytes(let count):
                let isSound = session.receive(input.bytes(at: 0, count: count))
                input.consume(count)
                while let event = session.next() { hear(event) }
                if !isSound { return try await leave() }
            case .interrupted: if socket.isInterrupted { return try await leave() }
            case .timedOut where exchanges.isEmpty: return try await leave()
            case .timedOut: endStalledCalls()
            case .end: return
            }
        }
    }

    private func endStalledCalls() {
        for (id, exchange) in exchanges {
            guard let since = exchange.stream?.waitingSinceNanos, since + RPCLimits.idleNanos <= socket.loop.nowNanos
            else { continue }
            finish(id, LeibrixError(.idleTimeout, "the client has stopped sending or reading", hint: "Call again."))
        }
    }

    /// Ends what runs, tells the client to go elsewhere, and sends what there is.
    private func leave() async throws(LeibrixError) {
        for stream in exchanges.keys { finish(stream, LeibrixError(.shuttingDown, "the server stops", hint: "Call again: another one may answer.")) }
        session.sayGoodbye()
        _ = session.output(to: output, most: Self.outputBytes)
        try await socket.flush(output)
    }

    // MARK: What the client sends

    private func hear(_ event: HTTP2Session.Event) {
        switch event {
        case .field(let stream, let name, let value): exchanges[stream, default: Exchange()].fields.append((name, value))
        case .begun(let stream):
            socket.markBusy()
            open(stream)
        case .data(let stream, let bytes):
            if let reader = exchanges[stream]?.stream { return reader.received(bytes) }
            session.consume(stream, bytes: bytes.count)
            guard exchanges[stream]?.isFinished == false else { return }
            do throws(LeibrixError) { try exchanges[stream]?.take(bytes) } catch { return finish(stream, error) }
            work(stream)
        case .ended(let stream):
            exchanges[stream]?.hasEnded = true
            exchanges[stream]?.stream?.inputEnded()
            work(stream)
        case .closed(let stream): exchanges.removeValue(forKey: stream)?.end()
        }
    }

    private func open(_ stream: Int32) {
        guard let exchange = exchanges[stream] else { return }
        guard exchange.field(":method") == "POST", exchange.field("content-type")?.hasPrefix("application/grpc") == true else {
            exchanges[stream]?.isFinished = true
            return session.answer(stream, status: 415)
        }
        let path = (exchange.field(":path") ?? "").split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        if path.count == 3, let service = server.asyncServices.first(where: { $0.name == path[1] }),
            ProtoSchema.own.services[path[1]]?.contains(where: { $0.name == path[2] }) == true
        {
            return start(service, method: path[2], stream, exchange.fields)
        }
        sendHeaders(stream)
        guard path.count == 3, path[0].isEmpty, let service = server.services[path[1]],
            let method = ProtoSchema.own.services[path[1]]?.first(where: { $0.name == path[2] })
        else { return finish(stream, LeibrixError(.notSupported, "there is no method \(exchange.field(":path") ?? "")", hint: "Reflection lists those there are.")) }
        exchanges[stream]?.service = service
        exchanges[stream]?.method = method
        exchanges[stream]?.call = RPCCall(stream, exchange.fields, output: method.output, outbox, peer: socket.peer)
    }

    private func start(
        _ service: any AsyncRPCService, method: String, _ id: Int32, _ fields: [(name: String, value: String)]
    ) {
        let stream = RPCStream(id, fields, socket, outbox)
        exchanges[id]?.stream = stream
        exchanges[id]?.isWorking = true
        Task(executorPreference: socket.loop) { [outbox] in
            var failure: LeibrixError?
            do throws(LeibrixError) { try await service.serve(method, stream) } catch { failure = error }
            outbox.put(.done(id, failure))
        }
    }

    /// Has the next message answered, or ends a call that has all its answers.
    private func work(_ stream: Int32) {
        guard let message = exchanges[stream]?.next() else {
            if exchanges[stream]?.isAnswered == true { finish(stream, nil) }
            return
        }
        guard let exchange = exchanges[stream], let service = exchange.service, let method = exchange.method, let call = exchange.call else { return }
        do throws(LeibrixError) {
            let request = try ProtoSchema.own.decode(message, as: method.input)
            let isStarted = server.start(service, method, request, call) { [outbox] in outbox.put(.done(stream, $0)) }
            if !isStarted { throw LeibrixError(.tooManyConnections, "too many calls are answered at the moment", hint: "Call again later.") }
        } catch { finish(stream, error) }
    }

    // MARK: What is answered

    private func sendHeaders(_ stream: Int32, with header: (name: String, value: String) = ("", "")) {
        guard exchanges[stream]?.hasSentHeaders == false else { return }
        exchanges[stream]?.hasSentHeaders = true
        session.answer(stream, header: header)
    }

    private func deliver(_ item: Outbox.Item) {
        switch item {
        case .header(let stream, let name, let value): sendHeaders(stream, with: (name, value))
        case .consumed(let stream, let bytes): session.consume(stream, bytes: bytes, window: RPCLimits.windowBytes)
        case .message(let stream, let message, let tail):
            guard exchanges[stream]?.isFinished == false else { return }
            sendHeaders(stream)
            let length = message.count + tail.count
            let head = [0] + (0..<4).map { UInt8(truncatingIfNeeded: length >> (24 - $0 * 8)) }
            exchanges[stream]?.writtenBytes += length
            _ = session.write(stream, (head + message)[...])
            guard let waiting = session.write(stream, tail), waiting - length > RPCLimits.waitingBytesMax else {
                return
            }
            finish(stream, LeibrixError(.limitExceeded, "\(waiting) bytes wait for a client that does not take them"))
        case .done(let stream, let error):
            guard exchanges[stream]?.isFinished == false else { return }
            exchanges[stream]?.isWorking = false
            if error != nil || exchanges[stream]?.stream != nil { finish(stream, error) } else { work(stream) }
        }
    }

    private func finish(_ stream: Int32, _ error: LeibrixError?) {
        guard exchanges[stream]?.isFinished == false else { return }
        exchanges[stream]?.isFinished = true
        exchanges[stream]?.end()
        // What the client still sends is discarded, so it must not wait for credit.
        if let unread = exchanges[stream]?.stream.take()?.unreadBytes { session.consume(stream, bytes: unread) }
        sendHeaders(stream)
        var fields = [(name: "grpc-status", value: String(error?.code.grpcStatus ?? 0))]
        if let error {
            fields.append(("grpc-message", Self.escaped(error.message)))
            fields.append(("leibrix-code", error.code.rawValue))
            if let hint = error.hint { fields.append(("leibrix-hint", Self.escaped(hint))) }
        }
        session.finish(stream, fields)
    }

    /// Percent-encoded, as the protocol wants it.
    private static func escaped(_ text: String) -> String {
        PercentEncoding.encoded(text.utf8.prefix(4_096)) { (0x20...0x7E).contains($0) && $0 != UInt8(ascii: "%") }
    }
}
