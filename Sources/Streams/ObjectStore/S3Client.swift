// The requests that DuckDB cannot make: a GET that tells a missing object from a failure, and a conditional PUT.
internal import AWSSigning
package import Base
package import Catalog
internal import Columnar
internal import Connectors
internal import HTTPClient

package struct S3Client: Sendable {
    private enum Style: String, CaseIterable { case path, vhost }

    package static let options = ["key", "secret", "session_token", "region", "endpoint", "url_style", "use_ssl"]

    private let signer: AWSSigner
    private let endpoint: HTTPService
    private let style: Style

    /// nil without a key. The machine's own credentials are never used: they are not the tenant's.
    package init?(_ options: inout OptionReader) throws(LeibrixError) {
        guard let key = try options.text("key") else { return nil }
        let region = HTTPService.escaped(try options.text("region") ?? "us-east-1")
        signer = AWSSigner(
            service: "s3", region: region, key: key,
            secret: try options.required("secret", of: "S3", example: "${S3_SECRET}"),
            sessionToken: try options.text("session_token"))
        style = try options.choice("url_style", default: options.has("endpoint") ? .path : .vhost)
        let address = try options.text("endpoint") ?? "s3.\(region).amazonaws.com"
        let scheme = try options.boolean("use_ssl") ?? true ? "https://" : "http://"
        endpoint = try HTTPService(Place.isURL(address) ? address : scheme + address)
    }

    package var createSecretSQL: String {
        let texts = [
            ("KEY_ID", signer.key), ("SECRET", signer.secret), ("SESSION_TOKEN", signer.sessionToken ?? ""),
            ("REGION", signer.region), ("ENDPOINT", endpoint.hostField), ("URL_STYLE", style.rawValue),
        ]
        return
            "CREATE OR REPLACE SECRET (TYPE s3, USE_SSL \(endpoint.isSecure), \(texts.map { "\($0) \(sqlString($1))" }.joined(separator: ", ")))"
    }

    /// The response's body; nil for one of the `expected` statuses.
    package func request(
        _ method: String, _ location: String, query: [String: String] = [:], fields: [String] = [],
        body: [UInt8] = [], expected: [Int]
    ) throws(LeibrixError) -> [UInt8]? {
        let query = AWSSigner.query(query)
        var (service, path) = (endpoint, HTTPService.escaped(String(location.dropFirst("s3:/".count)), keeping: "/"))
        if style == .vhost {
            let bucket = path.dropFirst().prefix { $0 != "/" }
            service = try HTTPService("\(endpoint.isSecure ? "https" : "http")://\(bucket).\(endpoint.authority)")
            path.removeFirst(bucket.count + 1)
        }
        let response = try service.request(
            method, query.isEmpty ? path : path + "?" + query,
            fields: fields + signer.fields(method, host: service.hostField, path: path, query: query, body: body),
            body: body)
        if response.status == 200 { return response.body }
        if expected.contains(response.status) { return nil }
        let code =
            String(decoding: response.body, as: UTF8.self).enclosed(by: "<Code>", andLast: "</Code>")?.inside ?? ""
        throw LeibrixError(
            .sourceUnavailable, "\(method) \(location): status \(response.status) \(code)",
            hint: "Check the bucket, the region and the keys.")
    }

    /// The names below s3://bucket/folder. Neither they nor the folder may have characters that XML escapes.
    package func names(in folder: String) throws(LeibrixError) -> [String] {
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
}
