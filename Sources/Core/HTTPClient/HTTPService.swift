package import Base
internal import Reactor

/// A server at an http:// or https:// address, for occasional requests. Each request has its own connection.
package struct HTTPService: Sendable {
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

    /// The Host field of requests.
    package var authority: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }

    /// Blocks. Throws `sourceUnavailable` where no response comes.
    package func request(_ method: String, _ path: String, fields: [String] = [], body: [UInt8] = [])
        throws(LeibrixError) -> (status: Int, body: [UInt8])
    {
        let tls = isSecure ? try TLSClientContext(roots: nil) : nil
        do throws(HTTPFailure) {
            let socket = try HTTPSocket(
                host: host, port: port, tls: tls, timeoutMS: Self.connectMS, readTimeoutMS: Self.readMS)
            try socket.send(method, basePath + path, fields: fields, bytes: body)
            let head = try socket.head()
            return (head.status, try socket.body(head))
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
