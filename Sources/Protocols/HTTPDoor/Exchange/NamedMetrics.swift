public import Base
public import Doorway
internal import Reactor

/// Metrics labelled with the names of tenants and relations, which only users may see.
public protocol NamedMetrics: Sendable {
    func authentication(user: String, isLoopback: Bool) throws(LeibrixError) -> Authentication
    /// Prometheus text, including the metrics that need no login.
    func text(for user: String) async throws(LeibrixError) -> String
}

extension NamedMetrics {
    /// False when the connection is to end.
    func answer(_ request: HTTPRequest, as user: String, over socket: Socket) async throws(LeibrixError) -> Bool {
        let text = try await text(for: user)
        let response = HTTPResponse(200, text, contentType: "text/plain; version=0.0.4; charset=utf-8")
        let output = ByteBuffer()
        output.append(bytes: response.encoded(withBody: request.method == "GET", close: !request.keepsAlive))
        try await socket.flush(output)
        return request.keepsAlive
    }
}
