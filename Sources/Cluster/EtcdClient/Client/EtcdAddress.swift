public import Base

/// Where a member of etcd listens: `http://host:port`, `https://host:port`, or `host:port`, which is http.
public struct EtcdAddress: Sendable, Hashable, CustomStringConvertible {
    public let host: String
    public let port: Int
    public let isEncrypted: Bool

    public init(host: String, port: Int, isEncrypted: Bool = false) {
        self.host = host
        self.port = port
        self.isEncrypted = isEncrypted
    }

    /// `isEncrypted`: what an address without a scheme is. Throws `configuration`.
    public init(_ text: some StringProtocol, isEncrypted: Bool = false) throws(LeibrixError) {
        let scheme = ["https://", "http://"].first { text.hasPrefix($0) }
        var rest = String(text.dropFirst(scheme?.count ?? 0))
        if rest.hasSuffix("/") { rest.removeLast() }
        guard let colon = rest.lastIndex(of: ":"), let port = Int(rest[rest.index(after: colon)...]), (1...65_535).contains(port), colon > rest.startIndex else {
            throw LeibrixError(.configuration, "\(text) is no address of etcd", hint: "Write http://HOST:PORT.")
        }
        let host = rest[..<colon]
        self.init(
            host: host.hasPrefix("[") && host.hasSuffix("]") ? String(host.dropFirst().dropLast()) : String(host), port: port,
            isEncrypted: scheme.map { $0 == "https://" } ?? isEncrypted)
    }

    public var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
    public var url: String { (isEncrypted ? "https://" : "http://") + description }
}
