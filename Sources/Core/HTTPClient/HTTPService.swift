package import Base
internal import Reactor

/// A server at an http:// or https:// address, for occasional requests. Each request has its own connection.
package struct HTTPService: Sendable {
    package struct Response: Sendable {
        package let status: Int
        package let body: [UInt8]
        /// Where a redirect leads.
        package let location: String?
    }

    private static let connectMS = 5_000
    private static let readMS = 30_000

    package let host: String
    package let port: Int
    package let isSecure: Bool
    /// The address's own path, without a slash at its end.
    package let basePath: String

    package init(_ address: String) throws(LeibrixError) {
        isSecure = address.hasPrefix("https://")
        let rest = address.dropFirst(isSecure ? 8 : 7)
        let authority = rest.prefix { $0 != "/" }
        let colon = authority.hasSuffix("]") ? nil : authority.lastIndex(of: ":")
        let number = colon.map { UInt16(authority[$0...].dropFirst()) } ?? (isSecure ? 443 : 80)
        host = String(authority[..<(colon ?? authority.endIndex)].filter { $0 != "[" && $0 != "]" })
        guard isSecure || address.hasPrefix("http://"), let number, !host.isEmpty,
            rest.utf8.allSatisfy({ (33..<127).contains($0) }), !authority.contains(where: "@?#".contains)
        else {
            throw LeibrixError(
                .invalidOption, "a server's address is malformed",
                hint: "Write scheme://host:port/path, without a user or password.")
        }
        port = Int(number)
        let path = rest.dropFirst(authority.count)
        basePath = String(path.hasSuffix("/") ? path.dropLast() : path)
    }

    package var authority: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }

    /// The Host field of requests, which leaves the scheme's default port out.
    package var hostField: String {
        port == (isSecure ? 443 : 80) ? String(authority.dropLast("\(port)".count + 1)) : authority
    }

    package var origin: String { (isSecure ? "https://" : "http://") + hostField }

    /// Blocks. Throws `sourceUnavailable` where no response comes.
    package func request(_ method: String, _ path: String, fields: [String] = [], body: [UInt8] = [])
        throws(LeibrixError) -> (status: Int, body: [UInt8])
    {
        let response = try response(method, path, fields: fields, body: body, HTTPEnvironment([]))
        return (response.status, response.body)
    }

    /// The same, through the environment's proxy and with its certificate authorities.
    package func response(
        _ method: String, _ path: String, fields: [String], body: [UInt8], _ environment: HTTPEnvironment
    ) throws(LeibrixError) -> Response {
        let tls = isSecure ? try TLSClientContext(roots: environment.roots) : nil
        let proxy = try environment.proxy(for: self)
        var (target, fields) = (basePath + path, ["Host: " + hostField, "Connection: close"] + fields)
        do throws(HTTPFailure) {
            let socket = try HTTPSocket(
                host: proxy?.service.host ?? host, port: proxy?.service.port ?? port, tls: proxy == nil ? tls : nil,
                timeoutMS: Self.connectMS, readTimeoutMS: Self.readMS)
            if let proxy, let tls {
                try socket.send("CONNECT", authority, fields: ["Host: " + authority] + proxy.fields)
                let status = try socket.head().status
                guard status == 200 else { throw .unreachable("the proxy answered \(status) for \(authority)") }
                try socket.startTLS(host: host, tls)
            } else if let proxy {
                (target, fields) = (origin + target, fields + proxy.fields)
            }
            try socket.send(method, target, fields: fields, bytes: body)
            let head = try socket.head()
            return Response(status: head.status, body: try socket.lastBody(head), location: head.location)
        } catch {
            throw LeibrixError(.sourceUnavailable, error.reason, hint: "Check the address, and that the server runs.")
        }
    }

    /// Percent-encodes all but RFC 3986's unreserved characters and those of `keeping`.
    package static func escaped(_ text: String, keeping: String = "") -> String {
        text.utf8.map { byte in
            let isPlain = byte &- 48 < 10 || (byte | 32) &- 97 < 26 || ("-._~" + keeping).utf8.contains(byte)
            return isPlain
                ? String(UnicodeScalar(byte)) : (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
        }.joined()
    }
}
