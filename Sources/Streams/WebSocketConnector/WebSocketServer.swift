internal import Base
internal import HTTPClient
internal import Platform

/// Serves a loopback port, with one thread per connection.
final class WebSocketServer: Sendable {
    /// Gets the parameters of the address. The connection ends when it returns.
    typealias Handler = @Sendable (WebSocketConnection, [String: String]) throws(HTTPFailure) -> Void

    private let listener: LoopbackListener
    private let pool = BlockingPool(name: "websocket", threads: WebSocketLimits.connectionsMax + 1)
    /// nil after `stop`.
    private let sockets = Lock<[HTTPSocket]?>([])

    init(port: Int, token: String, _ handler: @escaping Handler) throws(LeibrixError) {
        do throws(HTTPFailure) { listener = try LoopbackListener(port: port) } catch {
            throw LeibrixError(webSocket: error)
        }
        pool.start { [self] in
            while sockets.withLock({ $0 != nil }) {
                if let socket = listener.next(timeoutMS: WebSocketLimits.timeoutMS) {
                    serve(socket, token: token, handler)
                } else {
                    Pause.milliseconds(50)
                }
            }
        }
    }

    private func serve(_ socket: HTTPSocket, token: String, _ handler: @escaping Handler) {
        let isAdmitted = sockets.withLock { sockets in
            guard sockets?.count ?? .max < WebSocketLimits.connectionsMax else { return false }
            sockets?.append(socket)
            return true
        }
        guard isAdmitted else { return }
        pool.start { [self] in
            if let (connection, parameters) = try? WebSocketConnection.accept(socket, token: token) {
                try? handler(connection, parameters)
            }
            sockets.withLock { $0?.removeAll { $0 === socket } }
        }
    }

    func stop() {
        for socket in sockets.withLock({ $0.take() }) ?? [] { socket.interrupt() }
        listener.interrupt()
    }
}
