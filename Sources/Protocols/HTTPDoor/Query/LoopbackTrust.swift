// Loopback trusts `admin` until a password is set, because only someone at the machine can connect from there. A proxy
// on the machine connects from there for anyone, and so does a browser for a site whose name points at loopback.
internal import Base

enum LoopbackTrust {
    private static let forwardingHeaders: Set<String> = [
        "forwarded", "via", "x-real-ip", "x-client-ip", "true-client-ip", "cf-connecting-ip", "x-original-url",
        "x-original-uri", "x-original-forwarded-for", "x-envoy-external-address", "x-envoy-expected-rq-timeout-ms",
    ]

    /// Throws `permissionDenied` unless the request may be `admin`'s without a login.
    static func check(_ request: HTTPRequest, _ options: HTTPOptions) throws(LeibrixError) {
        let reason: String
        if options.embedsPages {
            // A proxy need not add any header, and a server that embeds pages almost always has one.
            reason = "this server embeds pages"
        } else if request.headers.contains(where: { isForwarding($0.name) }) {
            reason = "it came through a proxy"
        } else if !request.values("host").allSatisfy(isLoopback) {
            reason = "it is not addressed to localhost"
        } else {
            return
        }
        throw LeibrixError(
            .permissionDenied, "the request needs a login, because \(reason)", hint: HTTPOptions.passwordHint)
    }

    private static func isForwarding(_ header: String) -> Bool {
        header.hasPrefix("x-forwarded") || forwardingHeaders.contains(header)
    }

    /// The addresses of all interfaces count too: a server prints them as its URL, and they reach only this machine.
    private static func isLoopback(_ host: String) -> Bool {
        let name = host.hasPrefix("[") ? host.prefix { $0 != "]" }.dropFirst() : host.prefix { $0 != ":" }
        if ["localhost", "::1", "::", "0.0.0.0"].contains(name.lowercased()) { return true }
        let numbers = name.split(separator: ".", omittingEmptySubsequences: false).map { UInt8($0) }
        return numbers.count == 4 && numbers[0] == 127 && !numbers.contains(nil)
    }
}
