// One message per epoch: {"epoch":7,"changes":[{"op":1,"row":{…}},…]}. An epoch is never split, so a reader that
// remembers the last one can resume without a gap or a duplicate.
internal import Base
internal import Catalog
internal import Columnar
internal import Connectors
internal import HTTPClient
internal import Platform

final class WebSocketSink: TransactionalSink {
    let batching = SinkBatching(rowsMax: 8_192, intervalMS: 0)
    private let endpoint: WebSocketEndpoint
    private let encoder: RecordEncoder
    private var buffer: ConnectorMemory.Reservation?
    private var client: Client?
    private var serving: (server: WebSocketServer, backlog: EpochBacklog)?

    /// A connection that also answers pings while no rows come.
    private final class Client: @unchecked Sendable {
        private let connection: WebSocketConnection
        private let turn = Lock(())
        private var ticker: Ticker?

        init(_ connection: WebSocketConnection) {
            self.connection = connection
            ticker = Ticker(name: "websocket", milliseconds: 500) { [weak self] in try? self?.send([]) }
        }

        func send(_ messages: [[UInt8]]) throws(LeibrixError) {
            try turn.withLock { (_) throws(LeibrixError) in
                do throws(HTTPFailure) {
                    // Notices a peer that has closed before rows are sent to it.
                    _ = try connection.receive(waitMS: 0)
                    try connection.send(messages)
                } catch { throw LeibrixError(webSocket: error) }
            }
        }

        func close() {
            ticker?.stop()
            turn.withLock { _ in connection.close(code: 1_001, reason: "") }
        }
    }

    init(_ spec: ConnectorSpec, _ context: ConnectorContext, _ options: inout OptionReader) throws(LeibrixError) {
        endpoint = try WebSocketEndpoint(spec, context, &options)
        encoder = RecordEncoder(.json, spec.columns, hasChanges: false)
        if case .server = endpoint {
            let requested = try options.size("buffer")
            buffer = try context.reserveBuffer(WebSocketLimits.bufferBytes, requested: requested, for: spec)
        }
    }

    /// No peer stores an epoch.
    func recover(identity: String) -> Int64? { nil }

    func resume(after epoch: Int64) throws(LeibrixError) {
        switch endpoint {
        case .client(let service, let target, let token):
            client = Client(try .dial(service, target: target, token: token))
        case .server(let port, let token):
            let backlog = EpochBacklog(after: epoch, bytesMax: buffer?.bytes ?? 0)
            serving = (try WebSocketServer(port: port, token: token, backlog.serve), backlog)
        }
    }

    func commit(_ parts: [SinkRows], epoch: Int64) throws(LeibrixError) {
        var messages: [EpochBacklog.Message] = []
        for part in parts {
            for row in 0..<part.batch.rowCount {
                let (epoch, isFirst) = (part.epoch(row), messages.last?.epoch != part.epoch(row))
                var text = isFirst ? Array(#"{"epoch":\#(epoch),"changes":["#.utf8) : messages.removeLast().text
                text += #"\#(isFirst ? "" : ","){"op":\#(part.isDelete(row) ? -1 : 1),"row":"#.utf8
                encoder.append(row: row, of: part.batch, to: &text)
                text += "}".utf8
                messages.append((epoch, text))
            }
        }
        for index in messages.indices { messages[index].text += "]}".utf8 }
        serving?.backlog.append(messages)
        try client?.send(messages.map(\.text))
    }

    func close() {
        client?.close()
        serving?.server.stop()
        (client, serving) = (nil, nil)
    }
}
