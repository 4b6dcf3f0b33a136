public import Base
internal import Platform
public import Reactor

/// What answers the calls of one service of proto/.
public protocol RPCService: Sendable {
    /// With its package: "leibrix.v1.ManagementService".
    var name: String { get }
    /// Answers one message by `call.send`, as often as the method says. May block. What it throws ends the call, with the status of the error's code.
    func answer(_ method: String, _ request: JSON, _ call: RPCCall) throws(LeibrixError)
}

/// One call, as its service sees it. Messages are JSON with the names of the .proto files.
public final class RPCCall: Sendable {
    public let peer: Peer
    public let metadata: [(name: String, value: String)]
    private let output: String
    private let stream: Int32
    private let outbox: Outbox
    private let bell = Doorbell()
    private let state = Lock(State())

    private struct State {
        var isOver = false
        var ended: (@Sendable () -> Void)?
    }

    init(_ stream: Int32, _ metadata: [(name: String, value: String)], output: String, _ outbox: Outbox, peer: Peer) {
        self.stream = stream
        self.metadata = metadata
        self.output = output
        self.outbox = outbox
        self.peer = peer
    }

    /// The client has ended the call, or is gone.
    public var isOver: Bool { state.withLock { $0.isOver } }

    /// Throws `cancelled` once the call is over.
    public func send(_ message: JSON) throws(LeibrixError) {
        guard !isOver else { throw LeibrixError(.cancelled, "the client has ended the call") }
        outbox.put(.message(stream, ProtoSchema.own.encode(message, as: output)))
    }

    /// Waits so long, or until the call is over. Whether it goes on.
    public func pause(milliseconds: Int) -> Bool {
        if !isOver { bell.wait(milliseconds: milliseconds) }
        return !isOver
    }

    /// Has `body` called, on any thread, when the call is over before its answer is.
    public func whenOver(_ body: (@Sendable () -> Void)?) {
        let isOver = state.withLock { state in
            state.ended = body
            return state.isOver
        }
        if isOver { body?() }
    }

    /// Has whoever answers the call stop, as when its client has left.
    public func end() {
        let ended = state.withLock { state in
            state.isOver = true
            defer { state.ended = nil }
            return state.ended
        }
        bell.ring()
        ended?()
    }
}

/// What threads have to say to the client; the connection's own task takes it.
final class Outbox: Sendable {
    enum Item: Sendable {
        case message(Int32, [UInt8], tail: ArraySlice<UInt8> = [])
        case header(Int32, name: String, value: String)
        /// The service has read so much of the request.
        case consumed(Int32, bytes: Int)
        /// One message of the client is answered.
        case done(Int32, LeibrixError?)
    }

    private let socket: Socket
    private let items = Lock<[Item]>([])

    init(_ socket: Socket) { self.socket = socket }

    func put(_ item: Item) {
        items.withLock { $0.append(item) }
        socket.nudge()
    }

    func take() -> [Item] {
        items.withLock { items in
            defer { items = [] }
            return items
        }
    }
}
