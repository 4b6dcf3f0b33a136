internal import Glibc

/// The proxies and certificate authorities that environment variables name, read as curl reads them.
package struct HTTPEnvironment: Sendable {
    private let variables: [String: String]

    /// From "NAME=value" texts.
    package init(_ assignments: [String]) {
        let pairs = assignments.map { ($0.prefix { $0 != "=" }, $0.drop { $0 != "=" }.dropFirst()) }
        variables = Dictionary(pairs.map { (String($0), String($1)) }) { first, _ in first }
    }

    /// A PEM file; nil for the system's.
    var roots: String? { value("CURL_CA_INFO") ?? value("CURL_CA_BUNDLE") }

    private func value(_ name: String) -> String? {
        [variables[name], variables[name.uppercased()]].compactMap(\.self).first { !$0.isEmpty }
    }

    /// The proxy's address, which may have a login.
    func proxy(for target: HTTPService) -> String? {
        let exempt = (value("no_proxy") ?? "").lowercased().split { $0 == "," || $0 == " " }
        let host = "." + target.host.lowercased()
        guard let address = value(target.isSecure ? "https_proxy" : "http_proxy") ?? value("all_proxy"),
            !exempt.contains(where: { $0 == "*" || host.hasSuffix("." + $0.drop { $0 == "." }) }),
            !exempt.contains(where: { Self.isInRange(target.host, $0) })
        else { return nil }
        return address
    }

    /// Whether the host is an address in a range such as 10.0.0.0/8.
    private static func isInRange(_ host: String, _ range: Substring) -> Bool {
        let parts = range.split(separator: "/")
        guard parts.count == 2, let length = Int(parts[1]), let first = bytes(ofAddress: String(parts[0])),
            let own = bytes(ofAddress: host), own.count == first.count, (0...8 * own.count).contains(length)
        else { return false }
        return (0..<length).allSatisfy { (own[$0 / 8] ^ first[$0 / 8]) & (0x80 >> ($0 % 8)) == 0 }
    }

    private static func bytes(ofAddress text: String) -> [UInt8]? {
        let isVersion6 = text.contains(":")
        var bytes = [UInt8](repeating: 0, count: isVersion6 ? 16 : 4)
        return unsafe inet_pton(isVersion6 ? AF_INET6 : AF_INET, text, &bytes) == 1 ? bytes : nil
    }
}
