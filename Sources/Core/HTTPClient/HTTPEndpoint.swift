public import Base
internal import Reactor

/// An http or https URL that is called now and then, on a connection of its own each time.
public struct HTTPEndpoint: Sendable {
    private static let timeoutMS = 5_000
    private static let responseBytesMax = 1 << 20

    public let url: String
    private let isEncrypted: Bool
    private let host: String
    private let port: Int
    private let path: String

    public init?(_ url: String) {
        isEncrypted = url.hasPrefix("https://")
        guard isEncrypted || url.hasPrefix("http://"), url.utf8.allSatisfy({ (33...126).contains($0) }) else {
            return nil
        }
        let rest = url.dropFirst(isEncrypted ? 8 : 7)
        var authority = rest.prefix { $0 != "/" }
        path = authority.endIndex == rest.endIndex ? "/" : String(rest[authority.endIndex...])
        if !authority.hasSuffix("]"), let colon = authority.lastIndex(of: ":") {
            guard let number = UInt16(authority[colon...].dropFirst()) else { return nil }
            port = Int(number)
            authority = authority[..<colon]
        } else {
            port = isEncrypted ? 443 : 80
        }
        guard !authority.isEmpty, !authority.contains(where: "@?#".contains) else { return nil }
        host = authority.filter { $0 != "[" && $0 != "]" }
        self.url = url
    }

    /// Whether nobody on the network can read or change what is exchanged.
    public var isSecure: Bool { isEncrypted || ["localhost", "127.0.0.1", "::1"].contains(host) }

    /// The body of a 2xx response, 1 MiB at most. Redirects are not followed. Blocks. Throws `io`.
    public func request(_ method: String, fields: [String] = [], body: String = "") throws(LeibrixError) -> [UInt8] {
        let tls = isEncrypted ? try TLSClientContext(roots: nil) : nil
        do throws(HTTPFailure) {
            let socket = try HTTPSocket(
                host: host, port: port, tls: tls, timeoutMS: Self.timeoutMS, readTimeoutMS: Self.timeoutMS)
            try socket.send(method, path, fields: fields, body: body)
            let head = try socket.head()
            guard (200..<300).contains(head.status) else { throw .lost("status \(head.status)") }
            if let length = head.length, length <= Self.responseBytesMax { return try socket.body(head) }
            var response: [UInt8] = []
            while head.length == nil, response.count <= Self.responseBytesMax {
                guard let chunk = try socket.chunk() else { return response }
                response += chunk
            }
            throw .lost("the response is larger than \(Self.responseBytesMax) bytes")
        } catch {
            throw LeibrixError(.io, "\(method) \(url) failed: \(error.reason)")
        }
    }
}
