// The requests that DuckDB cannot make: a GET that tells a missing object from a failure, and a conditional PUT.
// They are signed with AWS Signature Version 4.
package import Base
package import Catalog
internal import Columnar
internal import Connectors
internal import HTTPClient
internal import Platform
internal import Reactor

package struct S3Client: Sendable {
    private enum Style: String, CaseIterable { case path, vhost }

    package static let options = ["key", "secret", "session_token", "region", "endpoint", "url_style", "use_ssl"]

    private let key: String
    private let secret: String
    private let token: String?
    private let region: String
    private let endpoint: HTTPService
    private let style: Style

    /// nil without a key. The machine's own credentials are never used: they are not the tenant's.
    package init?(_ options: inout OptionReader) throws(LeibrixError) {
        guard let key = try options.text("key") else { return nil }
        self.key = key
        secret = try options.required("secret", of: "S3", example: "${S3_SECRET}")
        token = try options.text("session_token")
        region = HTTPService.escaped(try options.text("region") ?? "us-east-1")
        style = try options.choice("url_style", default: options.has("endpoint") ? .path : .vhost)
        let address = try options.text("endpoint") ?? "s3.\(region).amazonaws.com"
        let scheme = try options.boolean("use_ssl") ?? true ? "https://" : "http://"
        endpoint = try HTTPService(Place.isURL(address) ? address : scheme + address)
    }

    package var createSecretSQL: String {
        let host = endpoint.port == (endpoint.isSecure ? 443 : 80) ? endpoint.host : endpoint.authority
        let texts = [
            "KEY_ID": key, "SECRET": secret, "SESSION_TOKEN": token ?? "", "REGION": region, "ENDPOINT": host,
            "URL_STYLE": style.rawValue,
        ]
        return
            "CREATE SECRET (TYPE s3, USE_SSL \(endpoint.isSecure), \(texts.map { "\($0) \(sqlString($1))" }.joined(separator: ", ")))"
    }

    /// The response's body; nil for one of the `expected` statuses.
    package func request(
        _ method: String, _ location: String, query: [String: String] = [:], fields: [String] = [],
        body: [UInt8] = [], expected: [Int]
    ) throws(LeibrixError) -> [UInt8]? {
        let query = query.sorted { $0.key < $1.key }.map { "\($0)=\(HTTPService.escaped($1))" }.joined(separator: "&")
        var (service, path) = (endpoint, HTTPService.escaped(String(location.dropFirst("s3:/".count)), keeping: "/"))
        if style == .vhost {
            let bucket = path.dropFirst().prefix { $0 != "/" }
            service = try HTTPService("\(endpoint.isSecure ? "https" : "http")://\(bucket).\(endpoint.authority)")
            path.removeFirst(bucket.count + 1)
        }
        let response = try service.request(
            method, query.isEmpty ? path : path + "?" + query,
            fields: fields + signature(method, path, query, host: service.authority, body), body: body)
        if response.status == 200 { return response.body }
        if expected.contains(response.status) { return nil }
        let code =
            String(decoding: response.body, as: UTF8.self).enclosed(by: "<Code>", andLast: "</Code>")?.inside ?? ""
        throw LeibrixError(
            .sourceUnavailable, "\(method) \(location): status \(response.status) \(code)",
            hint: "Check the bucket, the region and the keys.")
    }

    /// The names below s3://bucket/folder. Neither they nor the folder may have characters that XML escapes.
    func names(in folder: String) throws(LeibrixError) -> [String] {
        let parts = folder.parts(between: "/")
        let prefix = parts.dropFirst(2).map { $0 + "/" }.joined()
        var keys: [String] = []
        while true {
            var query = ["list-type": "2", "prefix": prefix]
            query["start-after"] = keys.last
            let body = try request("GET", "s3://\(parts[1])/", query: query, expected: []) ?? []
            let elements = String(decoding: body, as: UTF8.self).parts(between: "<")
            keys += elements.filter { $0.hasPrefix("Key>") }.map { String($0.dropFirst(4)) }
            guard elements.contains("IsTruncated>true") else { return keys.map { String($0.dropFirst(prefix.count)) } }
            guard keys.last != query["start-after"] else {
                throw LeibrixError(.sourceUnavailable, "the listing of \(folder) does not advance", hint: "Try again.")
            }
        }
    }

    private func signature(_ method: String, _ path: String, _ query: String, host: String, _ body: [UInt8])
        -> [String]
    {
        let digits = MomentText.timestamp(Clock.system.wallMicros(), .signed).filter(\.isNumber)
        let (time, hash) = (
            "\(digits.prefix(8))T\(digits.dropFirst(8).prefix(6))Z", Value.hexadecimal(Digest.sha256(body))
        )
        var signed = [("host", host), ("x-amz-content-sha256", hash), ("x-amz-date", time)]
        if let token { signed.append(("x-amz-security-token", token)) }
        let (names, lines) = (signed.map(\.0).joined(separator: ";"), signed.map { "\($0):\($1)" })
        let canonical = ([method, path, query] + lines + ["", names, hash]).joined(separator: "\n")
        let scope = [String(digits.prefix(8)), region, "s3", "aws4_request"]
        let text = [
            "AWS4-HMAC-SHA256", time, scope.joined(separator: "/"),
            Value.hexadecimal(Digest.sha256(Array(canonical.utf8))),
        ]
        let mac = (scope + [text.joined(separator: "\n")]).reduce(Array("AWS4\(secret)".utf8)) {
            Digest.hmacSHA256(key: $0, Array($1.utf8))
        }
        let proof = "Credential=\(key)/\(text[2]), SignedHeaders=\(names), Signature=\(Value.hexadecimal(mac))"
        return lines.dropFirst() + ["Authorization: \(text[0]) \(proof)"]
    }
}
