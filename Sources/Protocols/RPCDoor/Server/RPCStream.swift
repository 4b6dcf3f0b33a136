package import Base
internal import Platform
package import Reactor

/// A service whose calls are tasks on the event loops. They hold no thread, and their messages stay encoded.
package protocol AsyncRPCService: Sendable {
    /// With its package, as in proto/.
    var name: String { get }
    /// Runs on the connection's loop and must not block. What it throws ends the call.
    func serve(_ method: String, _ stream: RPCStream) async throws(LeibrixError)
    /// The connection with this socket has ended.
    func disconnected(_ socket: Socket)
}

/// One call of an `AsyncRPCService`, used by one task at a time. Both directions have flow control: the client gets
/// credit only for bytes that `receive` has taken, and `send` waits while the client is behind.
package final class RPCStream: Sendable {
    private struct State {
        var input: [UInt8] = []
        var hasInputEnded = false
        var isOver = false
        var sentBytes = 0
        var takenBytes = 0
        var waiter: CheckedContinuation<Void, Never>?
        var waitingSinceNanos: UInt64?
        var onEnd: (@Sendable () -> Void)?
    }

    package let socket: Socket
    package let isEncrypted: Bool
    package let metadata: [(name: String, value: String)]
    private let id: Int32
    private let outbox: Outbox
    private let state = Lock(State())

    init(_ id: Int32, _ metadata: [(name: String, value: String)], _ socket: Socket, _ outbox: Outbox) {
        (self.id, self.metadata, self.socket, self.outbox) = (id, metadata, socket, outbox)
        isEncrypted = socket.isEncrypted
    }

    package func header(_ name: String) -> String? { metadata.first { $0.name == name }?.value }

    /// The next message; nil after the last. Throws `cancelled` once the call is over.
    package func receive(bytesMax: Int) async throws(LeibrixError) -> [UInt8]? {
        let head = try await read(5)
        if head.isEmpty { return nil }
        guard head.count == 5 else { throw WireReader.malformed("it is cut short") }
        let length = try Exchange.messageLength(head[...], bytesMax: bytesMax)
        let message = try await read(length)
        guard message.count == length else { throw WireReader.malformed("it is cut short") }
        return message
    }

    /// Fewer bytes only where the input ends.
    private func read(_ count: Int) async throws(LeibrixError) -> [UInt8] {
        var bytes: [UInt8] = []
        while bytes.count < count {
            try await wait { !$0.input.isEmpty || $0.hasInputEnded }
            let wanted = count - bytes.count
            let taken = state.withLock { state in
                let taken = Array(state.input.prefix(wanted))
                state.input.removeFirst(taken.count)
                return taken
            }
            if taken.isEmpty { break }
            bytes += taken
            outbox.put(.consumed(id, bytes: taken.count))
        }
        return bytes
    }

    /// Sets a response header. Call it before the first message.
    package func sendHeader(_ name: String, _ value: String) { outbox.put(.header(id, name: name, value: value)) }

    /// Sends `message` followed by `tail`, which spares bulk data a copy. Throws `cancelled` once the call is over.
    package func send(_ message: [UInt8], tail: ArraySlice<UInt8> = []) async throws(LeibrixError) {
        try await wait { $0.sentBytes - $0.takenBytes <= RPCLimits.aheadBytes }
        state.withLock { $0.sentBytes += message.count + tail.count }
        outbox.put(.message(id, message, tail: tail))
    }

    package var isOver: Bool { state.withLock { $0.isOver } }

    package func checkCancellation() throws(LeibrixError) {
        if isOver { throw LeibrixError(.cancelled, "the call was cancelled") }
    }

    /// `body` is called, on any thread, when the call is over.
    package func whenOver(_ body: (@Sendable () -> Void)?) {
        let isOver = state.withLock { state in
            state.onEnd = state.isOver ? nil : body
            return state.isOver
        }
        if isOver { body?() }
    }

    /// Makes the call's task stop, as when its client has left.
    package func end() {
        update { $0.isOver = true }
        state.withLock { $0.onEnd.take() }?()
    }

    func received(_ bytes: [UInt8]) { update { $0.input += bytes } }
    func inputEnded() { update { $0.hasInputEnded = true } }
    func clientTook(bytes: Int) { update { $0.takenBytes = bytes } }

    var unreadBytes: Int { state.withLock { $0.input.count } }

    /// Since when the call has waited for its client to send or to read.
    var waitingSinceNanos: UInt64? { state.withLock { $0.waitingSinceNanos } }

    private func update(_ change: @Sendable (inout State) -> Void) {
        let waiter = state.withLock { state in
            change(&state)
            return state.waiter.take()
        }
        waiter?.resume()
    }

    private func wait(until isReady: @Sendable (State) -> Bool) async throws(LeibrixError) {
        while !state.withLock({ $0.isOver || isReady($0) }) {
            await withCheckedContinuation { (waiter: CheckedContinuation<Void, Never>) in
                let waits = state.withLock { state in
                    if state.isOver || isReady(state) { return false }
                    state.waiter = waiter
                    state.waitingSinceNanos = state.waitingSinceNanos ?? socket.loop.nowNanos
                    return true
                }
                if !waits { waiter.resume() }
            }
        }
        state.withLock { $0.waitingSinceNanos = nil }
        try checkCancellation()
    }
}
