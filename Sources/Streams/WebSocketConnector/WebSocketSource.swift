internal import Base
internal import Catalog
internal import Columnar
internal import Connectors
internal import HTTPClient
internal import Platform

/// One JSON object per message. At most once: a WebSocket cannot be rewound, so there is no position.
final class WebSocketSource: SourceConnector {
    /// What the server's connections have read. While it is full they read no more, which slows their senders.
    private final class Inbox: Sendable {
        let state = Lock((messages: [[UInt8]](), bytes: 0, isOpen: true))
        private let bytesMax: Int

        init(bytesMax: Int) { self.bytesMax = bytesMax }

        func fill(from connection: WebSocketConnection) throws(HTTPFailure) {
            while state.withLock({ $0.isOpen }) {
                let messages = try connection.receive(waitMS: 1_000)
                state.withLock { state in
                    state.messages += messages
                    state.bytes += messages.reduce(0) { $0 + $1.count + 64 }
                }
                while state.withLock({ $0.isOpen && $0.bytes > bytesMax }) {
                    Pause.milliseconds(10)
                }
            }
        }

        func takeAll() -> [[UInt8]] { state.withLock { exchange(&$0, with: ([], 0, true)).messages } }
    }

    let schema: [DataType.Field]
    private let endpoint: WebSocketEndpoint
    private var subscription: String?
    private let decoder: RecordDecoder
    private let builder: BatchBuilder
    private let buffer: ConnectorMemory.Reservation
    private var client: WebSocketConnection?
    private var serving: (server: WebSocketServer, inbox: Inbox)?
    private var unread: ArraySlice<[UInt8]> = []

    init(_ spec: ConnectorSpec, _ context: ConnectorContext, _ runner: RunnerSettings, _ options: inout OptionReader)
        throws(LeibrixError)
    {
        try BatchBuilder.checkRead(spec.columns)
        schema = spec.columns
        buffer = try context.reserveBuffer(WebSocketLimits.bufferBytes, for: spec)
        endpoint = try WebSocketEndpoint(spec, context, &options)
        decoder = try RecordDecoder(.json, schema, ignoresUnknown: try options.ignoresUnknown())
        builder = try BatchBuilder(schema.map(\.type), capacity: runner.batchRows)
        if case .client = endpoint { subscription = try options.text("subscribe") }
    }

    func open() throws(LeibrixError) {
        switch endpoint {
        case .client(let service, let target, let token):
            client = try .dial(service, target: target, token: token)
            do throws(HTTPFailure) { try client?.send(subscription.map { [Array($0.utf8)] } ?? []) } catch {
                throw LeibrixError(webSocket: error)
            }
        case .server(let port, let token):
            let inbox = Inbox(bytesMax: buffer.bytes / 2)
            let server = try WebSocketServer(port: port, token: token) { (connection, _) throws(HTTPFailure) in
                try inbox.fill(from: connection)
            }
            serving = (server, inbox)
        }
    }

    func poll(_ rowsMax: Int) throws(LeibrixError) -> SourcePoll {
        if unread.isEmpty {
            do throws(HTTPFailure) {
                unread = ArraySlice(try client?.receive(waitMS: 0) ?? serving?.inbox.takeAll() ?? [])
            } catch { throw LeibrixError(webSocket: error) }
        }
        if unread.isEmpty { return .idle }
        var bad: [BadRecord] = []
        while builder.count < rowsMax, !builder.isFull, let message = unread.popFirst() {
            builder.beginRow()
            do throws(RecordFault) {
                try decoder.decode(message: message, message.indices, into: builder)
                builder.endRow()
            } catch { bad.append(BadRecord(reason: error.reason, place: "a message", raw: message)) }
        }
        return .rows(SourceRows(builder.take(), bad: bad))
    }

    func position() -> String { "" }
    func restore(_ position: String) {}

    func close() {
        client?.close(code: 1_001, reason: "")
        serving?.inbox.state.withLock { $0.isOpen = false }
        serving?.server.stop()
        (client, serving) = (nil, nil)
    }
}
