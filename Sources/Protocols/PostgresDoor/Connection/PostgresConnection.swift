// The driver of one connection: reads bytes, lets the machine say what they mean, asks the session, writes the answers.
// It runs as one task on its socket's loop from accept to close.
//
// Output is flushed when no whole message is left to read, on Flush, and when the buffer is full. Before waiting, empty
// buffers give back all memory but a little, so that an idle connection holds that, this object, its task and its session.
internal import Base
internal import Columnar
internal import Doorway
internal import Platform
internal import Reactor
internal import ValueFormats

/// Not generic over the service: that is not specialized across modules, and looks up type metadata for each message.
final class PostgresConnection {
    let service: any DoorService
    let socket: Socket
    let configuration: PostgresDoorConfiguration
    let registry: ConnectionRegistry
    let id: UInt64

    let input = ByteBuffer()
    let output = ByteBuffer()
    var machine = ConnectionMachine()
    var context = FormatContext()
    var session: (any DoorSession)? {
        didSet { context.userTypes = session }
    }
    var statements = StatementTable()
    var portals = PortalTable()
    var descriptions = RowDescriptions()
    private var lastTextFormats: [WireFormat] = []
    /// The client is gone: errors are no longer the statement's.
    var isBroken = false
    /// Where the last CommandComplete begins in `output`.
    var commandTagOffset: Int?
    /// The unnamed statement, while the client has not been told its columns.
    var unsent: UnsentStatement?
    /// Of a client that does not speak UTF-8.
    var recoder: OutputRecoder?
    var reporter: SessionReporter?

    init(
        service: any DoorService, socket: Socket, configuration: PostgresDoorConfiguration,
        registry: ConnectionRegistry, id: UInt64
    ) {
        self.service = service
        self.socket = socket
        self.configuration = configuration
        self.registry = registry
        self.id = id
    }

    /// With a `record` the client has logged in elsewhere.
    func run(_ record: ConnectionRecord? = nil) async {
        do throws(LeibrixError) {
            let isOpen = if let record { try await goOn(record) } else { try await start() }
            if isOpen { try await serve() }
        } catch {
            Log.debug("postgres.lost", .text("peer", socket.peer.description), .text("reason", error.message))
        }
        await closePortals().finished()
        await session?.close()
        session = nil
        socket.close()
        registry.remove(id)
    }

    /// Text format for every column. A repeated statement allocates nothing.
    func textFormats(_ statement: PreparedStatement) -> [WireFormat] {
        let count = statement.columns.count
        if count == 0 { return [] }
        if lastTextFormats.count != count { lastTextFormats = Array(repeating: .text, count: count) }
        return lastTextFormats
    }

    // MARK: - Bytes

    /// Sends what is in the output buffer, and waits while the client does not take it.
    func flush() async throws(LeibrixError) {
        guard !output.isEmpty else { return }
        if unsent?.descriptionRange != nil { unsent = nil }
        recoder?.recode(output)
        do throws(LeibrixError) {
            try await socket.flush(output)
        } catch {
            isBroken = true
            throw error
        }
    }

    /// Sends the buffer when it is full.
    func flushIfFull() async throws(LeibrixError) {
        if output.count >= DoorLimits.outputBytes { try await flush() }
    }

    /// Reports an error that ends the connection.
    func fail(_ error: LeibrixError) async throws(LeibrixError) {
        output.report(error, .fatal)
        try await flush()
    }

    /// Tells of a statement that has failed. One that is cancelled because its session is ended says so, and is the last: after a mere cancel the client would go on.
    func report(failure error: LeibrixError, offset: Int = 0) async throws(LeibrixError) {
        if isBroken { throw error }
        output.report(notices: session?.takeFunctionNotices() ?? [])
        guard error.code == .cancelled, session?.isTerminated == true else { return output.report(error, .error, offset: offset) }
        output.report(.terminated, .fatal)
        try? await flush()
        isBroken = true
        throw .terminated
    }

    // MARK: - The loop

    /// Messages whose answer is at hand are worked off without a suspension.
    private func serve() async throws(LeibrixError) {
        while true {
            let action: ConnectionMachine.Action
            if let ready = readyAction() {
                action = ready
            } else if let next = try await nextAction() {
                action = next
            } else {
                return
            }
            switch action {
            case .simpleQuery(let sql):
                unsent = nil
                try await simpleQuery(sql)
            case .flush: try await flush()
            case .refuse(let error, let thenReady):
                output.report(error, .error)
                if thenReady { ready() }
            case .terminate: return
            case .fail(let error): return try await fail(error)
            default:
                do throws(LeibrixError) {
                    if case .goesOn(let rest) = try extended(action) { try await rest() }
                } catch {
                    try await extendedFailed(error)
                }
            }
            if output.count >= DoorLimits.outputBytes { try await flush() }
        }
    }

    /// What the next message means, where all of it is there.
    func readyAction() -> ConnectionMachine.Action? {
        do throws(LeibrixError) {
            return try FrontendDecoder.next(input, encoding: recoder?.encoding).map { machine.received($0) }
        } catch {
            return .fail(error)
        }
    }

    /// What the next message means; nil when the connection is over.
    func nextAction() async throws(LeibrixError) -> ConnectionMachine.Action? {
        while true {
            if let action = readyAction() { return action }
            try await flush()
            input.release(keeping: DoorLimits.idleBufferBytes)
            output.release(keeping: DoorLimits.idleBufferBytes)
            switch try await socket.read(into: input, deadline: idleDeadline(), interruptible: true) {
            case .bytes: continue
            case .end: return nil
            case .timedOut: return .fail(LeibrixError(.idleTimeout, "terminating connection due to idle timeout", sqlState: idleState))
            case .interrupted where !socket.isInterrupted:
                guard session?.isTerminated != true else {
                    return .fail(.terminated)
                }
                sendNotifications()
            case .interrupted:
                return .fail(LeibrixError(.shuttingDown, "terminating connection due to administrator command", hint: "The server is stopping; connect again later."))
            }
        }
    }

    private func idleDeadline() -> UInt64 {
        guard let session else { return .max }
        let limits = session.idleTimeoutMS
        let limit = session.transactionStatus == .idle ? limits.session : limits.inTransaction
        return limit <= 0 ? .max : socket.loop.nowNanos &+ UInt64(limit) &* 1_000_000
    }

    private var idleState: String { session?.transactionStatus == .idle ? "57P05" : "25P03" }
}
