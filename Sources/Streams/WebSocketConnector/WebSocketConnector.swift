internal import Base
internal import Catalog
package import Connectors
internal import HTTPClient

package enum WebSocketConnector {
    /// Adds WEBSOCKET as a source and as a sink.
    package static func add(to registry: ConnectorRegistry) {
        var defaults = RunnerSettings()
        defaults.pollMS = 10
        let shared = ["url", "listen", "token"]
        registry.addSource(
            "websocket", options: shared + ["subscribe", "unknown"], defaults: defaults, infer: nil,
            WebSocketSource.init)
        registry.addTransactionalSink("websocket", options: shared + ["buffer"], WebSocketSink.init)
    }
}

enum WebSocketLimits {
    static let connectionsMax = 64
    static let headerLinesMax = 100
    /// For the handshake, and for a peer to make room for what is sent.
    static let timeoutMS = 5_000
    static let pingNanos: UInt64 = 20_000_000_000
    /// Messages that wait for a source, and that a sink keeps for its readers.
    static let bufferBytes = (2 << 20)...(16 << 20)
}

enum WebSocketEndpoint {
    case client(HTTPService, target: String, token: String?)
    /// The token is required: any web page may open a WebSocket to a loopback port.
    case server(port: Int, token: String)

    init(_ spec: ConnectorSpec, _ context: ConnectorContext, _ options: inout OptionReader) throws(LeibrixError) {
        guard spec.format?.lowercased() ?? "json" == "json", options.has("url") != options.has("listen") else {
            throw LeibrixError(
                .streamConnector, "WEBSOCKET takes either url or listen, and JSON only",
                hint: "Say url = 'wss://host/path', or listen = 9000.")
        }
        if let port = try options.integer("listen", in: 1...65_535) {
            try context.checkPlace?(.host("127.0.0.1", port: String(port)))
            self = .server(
                port: Int(port), token: try options.required("token", of: "a WEBSOCKET server", example: "${TOKEN}"))
            return
        }
        let url = try options.text("url") ?? ""
        let service = try HTTPService(url.hasPrefix("ws") ? "http" + url.dropFirst(2) : "")
        self = .client(
            service, target: service.basePath + (url.hasSuffix("/") || service.basePath.isEmpty ? "/" : ""),
            token: try options.text("token"))
    }
}
