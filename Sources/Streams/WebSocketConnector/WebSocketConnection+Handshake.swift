// The opening handshake (RFC 6455, section 4).
internal import Base
internal import CWslay
internal import Catalog
internal import HTTPClient
internal import Platform
internal import Reactor

extension WebSocketConnection {
    private static let upgrade = ["Upgrade: websocket", "Connection: Upgrade"]

    static func dial(_ service: HTTPService, target: String, token: String?) throws(LeibrixError) -> WebSocketConnection
    {
        let (tls, timeout) = (service.isSecure ? try TLSClientContext(roots: nil) : nil, WebSocketLimits.timeoutMS)
        do throws(HTTPFailure) {
            let socket = try HTTPSocket(
                host: service.host, port: service.port, tls: tls, timeoutMS: timeout, readTimeoutMS: timeout)
            let key = Base64.encode(Random.bytes(16))
            let authorization = token.map { ["Authorization: Bearer \($0)"] } ?? []
            try socket.send(
                "GET", target,
                fields: upgrade + ["Sec-WebSocket-Version: 13", "Sec-WebSocket-Key: \(key)"] + authorization)
            let (status, fields) = try head(socket)
            guard status == "101", fields["sec-websocket-accept"] == answer(to: key) else {
                throw .unreachable("the handshake failed with status \(status.prefix(3))")
            }
            return try WebSocketConnection(socket, isServer: false)
        } catch { throw LeibrixError(webSocket: error) }
    }

    /// Returns the connection and the parameters of its address. Browsers can pass the token only as one of those.
    static func accept(_ socket: HTTPSocket, token: String) throws(HTTPFailure) -> (
        WebSocketConnection, [String: String]
    ) {
        let (target, fields) = try head(socket)
        let pairs = target.drop { $0 != "?" }.dropFirst().split(separator: "&").map {
            $0.split(separator: "=", maxSplits: 1).map { PercentEncoding.lenientlyDecoded(String($0)) }
        }
        let parameters = Dictionary(pairs.filter { $0.count == 2 }.map { ($0[0], $0[1]) }) { $1 }
        let given = fields["authorization"] ?? "Bearer " + (parameters["token"] ?? "")
        let isKnown = Digest.constantTimeEqual(Array(given.utf8), Array("Bearer \(token)".utf8))
        guard isKnown, let key = fields["sec-websocket-key"], fields["sec-websocket-version"] == "13" else {
            try respond(socket, isKnown ? "400 Bad Request" : "401 Unauthorized", ["Content-Length: 0"])
            throw .unreachable("the handshake was refused")
        }
        try respond(socket, "101 Switching Protocols", upgrade + ["Sec-WebSocket-Accept: " + answer(to: key)])
        return (try WebSocketConnection(socket, isServer: true), parameters)
    }

    private static func respond(_ socket: HTTPSocket, _ status: String, _ fields: [String]) throws(HTTPFailure) {
        try socket.sendAll(Array((["HTTP/1.1 " + status] + fields + ["", ""]).joined(separator: "\r\n").utf8))
    }

    /// The first line's second word, which is the target or the status, and the fields by their names in lower case.
    private static func head(_ socket: HTTPSocket) throws(HTTPFailure) -> (String, [String: String]) {
        let word = try socket.line().parts(between: " ").dropFirst().first ?? ""
        var fields: [String: String] = [:]
        for _ in 0..<WebSocketLimits.headerLinesMax {
            let parts = try socket.line().split(separator: ":", maxSplits: 1)
            if parts.isEmpty { return (word, fields) }
            if parts.count == 2 { fields[parts[0].lowercased()] = String(parts[1].drop { $0 == " " }) }
        }
        throw .lost("the handshake has too many fields")
    }

    private static func answer(to key: String) -> String {
        var digest = [UInt8](repeating: 0, count: 20)
        unsafe lbx_websocket_sha1(key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11", &digest)
        return Base64.encode(digest)
    }
}
