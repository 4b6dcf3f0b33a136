package import Base

/// A server at an http:// or https:// address, reached through libcurl.
package struct HTTPService: Sendable {
    package struct Response: Sendable {
        package let status: Int
        package let body: [UInt8]
        /// Where a redirect leads.
        package let location: String?
        /// A kept connection broke, so the server may have had the request twice.
        package let mayHaveRepeated: Bool
        package let entityTag: String?
        /// Where Retry-After is a number.
        package let retryAfterSeconds: Int?
        /// S3 names it when it turns away a request that was signed for another.
        package let bucketRegion: String?
        /// These describe the resource in the answer to a HEAD, which has no body.
        package let contentLength: Int64?
        package let lastModified: String?
    }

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

    /// The same, through the environment's proxy and with its certificate authorities. Without `connections` the
    /// request has a connection of its own.
    package func response(
        _ method: String, _ path: String, fields: [String], body: [UInt8], _ environment: HTTPEnvironment,
        connections: HTTPConnections? = nil
    ) throws(LeibrixError) -> Response {
        let handle = if let kept = connections?.take() { kept } else { try CurlHandle() }
        let response = try handle.perform(
            method, origin + basePath + path, fields: ["Host: " + hostField] + fields, body: body,
            proxy: environment.proxy(for: self), roots: environment.roots)
        connections?.keep(handle)
        return response
    }
}
