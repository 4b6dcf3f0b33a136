// The driver: reads a connection's bytes into its exchange, writes what comes out, closes when told. Each connection is one
// task on its loop.
public import Base
public import Doorway
internal import Platform
public import Reactor

public final class HTTPServer<Service: HTTPService>: Sendable {
    private let service: Service
    private let options: HTTPOptions
    private let console: ConsoleRoutes
    private let passwords = BlockingPool(name: "http-passwords", threads: HTTPLimits.passwordThreads)
    private let requests = RequestLimit()
    private let visitors = VisitorQueue()
    private let listener = Lock<Listener?>(nil)
    private let sockets = Lock<[ObjectIdentifier: Socket]>([:])
    /// The listener's port, picked by the system when 0 was asked for.
    public let localPort: UInt16

    public init(
        host: String, port: UInt16, group: EventLoopGroup, service: Service, options: HTTPOptions = HTTPOptions()
    ) throws(LeibrixError) {
        self.options = options
        console = ConsoleRoutes(options)
        self.service = service
        let made = try Listener(host: host, port: port, group: group)
        localPort = made.localPort
        listener.withLock { $0 = made }
        made.start { self.accept($0) }
    }

    /// Listens nowhere: answers requests that another process has let in.
    public init(service: Service) {
        self.service = service
        options = HTTPOptions()
        console = ConsoleRoutes(options)
        localPort = 0
    }

    /// Answers the one request that comes over this relay, as the record's user, and takes the descriptor. `ended` is called once it is over.
    public func take(_ record: ConnectionRecord, _ descriptor: Int32, group: EventLoopGroup, ended: @escaping @Sendable () -> Void) {
        group.adopt(descriptor, peer: record.peer) { socket in self.begin(socket, record, ended) }
    }

    /// Answers the one request that comes over this socket, as the record's user, and leaves it open. False when the answer broke off.
    public func answer(_ record: ConnectionRecord, over socket: Socket) async -> Bool { await serve(socket, record) }

    private func accept(_ socket: Socket) {
        let admitted = sockets.withLock { sockets in
            guard sockets.count < HTTPLimits.connectionsMax || Socket.evictLongestIdle(among: sockets.values) else {
                return false
            }
            sockets[ObjectIdentifier(socket)] = socket
            return true
        }
        guard admitted else { return socket.close() }
        begin(socket, nil) {}
    }

    private func begin(_ socket: Socket, _ record: ConnectionRecord?, _ ended: @escaping @Sendable () -> Void) {
        Task(executorPreference: socket.loop) {
            if await self.negotiateTLS(socket), await self.serve(socket, record), let record {
                let end: ByteBuffer = ByteBuffer()
                end.append(bytes: record.endMarker)
                try? await socket.flush(end)
            }
            socket.close()
            self.sockets.withLock { _ = $0.removeValue(forKey: ObjectIdentifier(socket)) }
            ended()
        }
    }

    /// Starts TLS when the client's first byte is that of a handshake. False when the connection is over.
    private func negotiateTLS(_ socket: Socket) async -> Bool {
        guard let tls = options.tls else { return true }
        let deadline = socket.loop.nowNanos + UInt64(HTTPLimits.idleTimeoutMS) * 1_000_000
        guard let first = await socket.peekByte(deadline: deadline) else { return false }
        guard first == 0x16 else { return true }
        return (try? await socket.startTLS(tls, deadline: deadline)) != nil
    }

    private func serve(_ socket: Socket, _ record: ConnectionRecord?) async -> Bool {
        var exchange = HTTPExchange(service: service)
        let login = HTTPLogin(socket, options, passwords: passwords) { [service] in service.sessions?.loginFailed($0) }
        let runner = QueryRunner(
            service: service, socket: socket, login: login, console: console, record: record, requests: requests,
            visitors: visitors)
        let input = ByteBuffer()
        let output = ByteBuffer()
        while true {
            let deadline = socket.loop.nowNanos + UInt64(HTTPLimits.idleTimeoutMS) * 1_000_000
            do throws(LeibrixError) {
                guard case .bytes(let count) = try await socket.read(into: input, max: HTTPLimits.readBytesMax, deadline: deadline, interruptible: true)
                else { return false }
                let bytes = input.bytes(at: 0, count: count)
                input.consume(count)
                let answer = exchange.receive(bytes.span)
                // Only a whole request counts, or a byte now and then would keep a connection from eviction.
                if !answer.steps.isEmpty, record == nil { socket.markIdle() }
                for step in answer.steps {
                    switch step {
                    case .answer(let bytes): output.append(bytes: bytes)
                    case .query(let request):
                        try await socket.flush(output)
                        guard try await runner.run(request), record == nil else { return true }
                    }
                }
                try await socket.flush(output)
                input.release()
                output.release()
                if answer.lingers { try await linger(socket, input) }
                if answer.close { return true }
            } catch {
                Log.debug("http.connection", .text("peer", socket.peer.description), .text("reason", error.message))
                return false
            }
        }
    }

    /// Takes and forgets what a refused client still sends, within bounds: closing before would reset the connection, and the
    /// answer with it.
    private func linger(_ socket: Socket, _ input: ByteBuffer) async throws(LeibrixError) {
        let deadline = socket.loop.nowNanos + UInt64(HTTPLimits.lingerMS) * 1_000_000
        var left = HTTPLimits.lingerBytesMax
        while left > 0, case .bytes(let count) = try await socket.read(
            into: input, max: HTTPLimits.readBytesMax, deadline: deadline, interruptible: true)
        {
            input.consume(count)
            left -= count
        }
    }

    /// Stops accepting and ends connections that wait for a request.
    public func stop() {
        listener.withLock { $0?.close() }
        for socket in sockets.withLock({ Array($0.values) }) { socket.interrupt() }
    }

    /// Ends every connection now.
    public func abort() {
        for socket in sockets.withLock({ Array($0.values) }) { socket.abort() }
    }

    public var connections: Int { sockets.withLock { $0.count } }
}
