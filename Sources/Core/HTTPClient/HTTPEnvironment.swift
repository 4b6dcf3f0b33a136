internal import Base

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

    /// `fields` sign in to the proxy.
    func proxy(for target: HTTPService) throws(LeibrixError) -> (service: HTTPService, fields: [String])? {
        let exempt = (value("no_proxy") ?? "").lowercased().split { $0 == "," || $0 == " " }
        let host = "." + target.host.lowercased()
        guard let address = value(target.isSecure ? "https_proxy" : "http_proxy") ?? value("all_proxy"),
            !exempt.contains(where: { $0 == "*" || host.hasSuffix("." + $0.drop { $0 == "." }) })
        else { return nil }
        let rest = address.hasPrefix("http://") ? address.dropFirst("http://".count) : address[...]
        guard rest.firstRange(of: "://") == nil else {
            throw LeibrixError(
                .notSupported, "the proxy for \(target.host) is not an http:// proxy",
                hint: "Name one that is, or add the host to NO_PROXY.")
        }
        guard let at = rest.lastIndex(of: "@") else { return (try HTTPService("http://" + rest), []) }
        let login = Base64.encode(Self.unescaped(rest[..<at]))
        return (try HTTPService("http://" + rest[at...].dropFirst()), ["Proxy-Authorization: Basic " + login])
    }

    private static func unescaped(_ text: Substring) -> [UInt8] {
        let pieces = text.split(separator: "%", omittingEmptySubsequences: false)
        return pieces.dropFirst().reduce(into: Array(pieces[0].utf8)) { bytes, piece in
            let byte = UInt8(piece.prefix(2), radix: 16)
            bytes += [byte ?? UInt8(ascii: "%")] + piece.dropFirst(byte == nil ? 0 : 2).utf8
        }
    }
}
