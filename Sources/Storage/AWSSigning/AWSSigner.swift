internal import Base
internal import Columnar
internal import Platform
internal import Reactor

/// Signs requests with AWS Signature Version 4.
package struct AWSSigner: Sendable {
    package let key: String
    package let secret: String
    package let sessionToken: String?
    package let region: String
    private let service: String

    package init(service: String, region: String, key: String, secret: String, sessionToken: String?) {
        (self.service, self.region, self.key, self.secret, self.sessionToken) = (
            service, region, key, secret, sessionToken
        )
    }

    /// The header fields to add. `path` and `query` are escaped as they are sent, and the query is sorted by name.
    /// `hasChecksum` adds the body's checksum, which a bucket with Object Lock requires. `operation` is for the
    /// services that take theirs in a header field.
    package func fields(
        _ method: String, host: String, path: String, query: String, body: [UInt8], hasChecksum: Bool = false,
        operation: String? = nil
    ) -> [String] {
        let digits = MomentText.timestamp(Clock.system.wallMicros(), .signed).filter(\.isNumber)
        let time = "\(digits.prefix(8))T\(digits.dropFirst(8).prefix(6))Z"
        let digest = Digest.sha256(body)
        let hash = Value.hexadecimal(digest)
        var signed = [("host", host), ("x-amz-content-sha256", hash), ("x-amz-date", time)]
        if hasChecksum { signed.insert(("x-amz-checksum-sha256", Base64.encode(digest)), at: 1) }
        if let sessionToken { signed.append(("x-amz-security-token", sessionToken)) }
        if let operation { signed.append(("x-amz-target", operation)) }
        let (names, lines) = (signed.map(\.0).joined(separator: ";"), signed.map { "\($0):\($1)" })
        // Every service but S3 escapes the path a second time.
        let signedPath = service == "s3" ? path : PercentEncoding.encoded(path, keeping: "/")
        let canonical = ([method, signedPath, query] + lines + ["", names, hash]).joined(separator: "\n")
        let scope = [String(digits.prefix(8)), region, service, "aws4_request"]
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

    /// A query in the order and spelling that signatures need.
    package static func query(_ parameters: [String: String]) -> String {
        parameters.sorted { $0.key < $1.key }.map { "\($0)=\(PercentEncoding.encoded($1))" }.joined(separator: "&")
    }
}
