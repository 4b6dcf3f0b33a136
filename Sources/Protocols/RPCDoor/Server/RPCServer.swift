// gRPC (grpc.io, "gRPC over HTTP2") for services of proto/: a listener whose connections are a task each, and threads for what answers, which may block.
// Every server also has health and reflection.
package import Base
internal import Platform
package import Reactor

public final class RPCServer: Sendable {
    let services: [String: any RPCService]
    let asyncServices: [any AsyncRPCService]
    let tls: TLSContext?
    private let workers = BlockingPool(name: "rpc", threads: RPCLimits.threads)
    private let watchers = BlockingPool(name: "rpc-watch", threads: RPCLimits.watchersMax)
    private let watching = Lock(0)
    private let listener = Lock<Listener?>(nil)
    private let sockets = Lock<[ObjectIdentifier: Socket]>([:])
    /// The listener's port, picked by the system when 0 was asked for.
    public let localPort: UInt16

    /// With `tls`, which must offer `h2`, connections from elsewhere have to use it.
    package init(
        host: String, port: UInt16, tls: TLSContext? = nil, group: EventLoopGroup, services: [any RPCService],
        asyncServices: [any AsyncRPCService] = []
    ) throws(LeibrixError) {
        let names =
            services.map(\.name) + asyncServices.map(\.name) + [HealthService.serviceName] + ReflectionService.names
        let all = services + [HealthService(names)] + ReflectionService.names.map { ReflectionService($0, names) }
        self.services = Dictionary(all.map { ($0.name, $0) }) { $1 }
        self.asyncServices = asyncServices
        self.tls = tls
        let made = try Listener(host: host, port: port, group: group)
        localPort = made.localPort
        listener.withLock { $0 = made }
        made.start { self.accept($0) }
    }

    private func accept(_ socket: Socket) {
        let isAdmitted = sockets.withLock { sockets in
            guard sockets.count < RPCLimits.connectionsMax || Socket.evictLongestIdle(among: sockets.values) else {
                return false
            }
            sockets[ObjectIdentifier(socket)] = socket
            return true
        }
        guard isAdmitted else { return socket.close() }
        Task(executorPreference: socket.loop) {
            if let connection = RPCConnection(socket, self) { await connection.run() }
            socket.close()
            for service in self.asyncServices { service.disconnected(socket) }
            self.sockets.withLock { _ = $0.removeValue(forKey: ObjectIdentifier(socket)) }
        }
    }

    /// Has the service answer one message on a thread of its own. False when there are too many already.
    func start(_ service: any RPCService, _ method: ProtoSchema.Method, _ request: JSON, _ call: RPCCall, _ done: @escaping @Sendable (LeibrixError?) -> Void) -> Bool {
        let goesOn = method.givesMany && !method.takesMany
        let isAdmitted =
            goesOn
            ? watching.withLock { count in
                count += 1
                return count <= RPCLimits.watchersMax
            } : workers.queued < RPCLimits.queuedMax
        let leave: @Sendable () -> Void = { [self] in if goesOn { watching.withLock { $0 -= 1 } } }
        guard isAdmitted else {
            leave()
            return false
        }
        (goesOn ? watchers : workers).start {
            var failure: LeibrixError?
            do throws(LeibrixError) { try service.answer(method.name, request, call) } catch { failure = error }
            leave()
            done(failure)
        }
        return true
    }

    /// Takes no more connections, and ends those there are once their clients know.
    public func stop() {
        listener.withLock { $0?.close() }
        for socket in sockets.withLock({ Array($0.values) }) { socket.interrupt() }
    }
}
