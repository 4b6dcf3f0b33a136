// The requests that DuckDB cannot make: a GET that tells a missing object from a failure, and a conditional PUT.
internal import AWSSigning
package import Base
package import Catalog
internal import Columnar
internal import Connectors
package import HTTPClient

package struct S3Client: Sendable {
    private enum Style: String, CaseIterable { case path, vhost }

    package static let options = ["key", "secret", "session_token", "region", "endpoint", "url_style", "use_ssl"]

    private static let listPagesMax = 100_000

    private let signer: AWSSigner
    private let endpoint: HTTPService
    private let style: Style
    /// Clients that are made anew for rotated keys can share these.
    package var connections = HTTPConnections()
    /// No proxy unless one is given: behind it a tenant's addresses could not be checked.
    package var environment = HTTPEnvironment([])
    /// How long a request outlasts an outage. For work that nothing would try again, such as a restore.
    package var outageWaitMS = 0

    /// nil without a key. The machine's own credentials are never used: they are not the tenant's.
    package init?(_ options: inout OptionReader) throws(LeibrixError) {
        guard let key = try options.text("key") else { return nil }
        let region = PercentEncoding.encoded(try options.text("region") ?? "us-east-1")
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

    /// The response's body; nil for one of the `expected` statuses. Transient failures are retried. Blocks.
    package func request(
        _ method: String, _ location: String, query: [String: String] = [:], fields: [String] = [],
        body: [UInt8] = [], expected: [Int]
    ) throws(LeibrixError) -> [UInt8]? {
        var (retries, mayHaveHappened) = (S3Retries(outageWaitMS: outageWaitMS), false)
        while true {
            let response: HTTPService.Response
            do throws(LeibrixError) { response = try attempt(method, location, query, fields, body) } catch {
                guard error.code == .sourceUnavailable, retries.pause(after: error.message) else { throw error }
                mayHaveHappened = true
                continue
            }
            if response.status == 200 { return response.body }
            mayHaveHappened = mayHaveHappened || response.mayHaveRepeated || response.status >= 500
            let code =
                String(decoding: response.body, as: UTF8.self).enclosed(by: "<Code>", andLast: "</Code>")?.inside ?? ""
            let failure = "\(method) \(location): status \(response.status) \(code)"
            if S3Retries.isTransient(status: response.status, code: code), retries.pause(after: failure) { continue }
            guard expected.contains(response.status) else {
                throw LeibrixError(.sourceUnavailable, failure, hint: Self.hint(method, status: response.status))
            }
            // The object that is in the way of a conditional write may be its own earlier attempt's.
            guard method == "PUT", mayHaveHappened else { return nil }
            return try request("GET", location, expected: []) == body ? [] : nil
        }
    }

    private func attempt(
        _ method: String, _ location: String, _ query: [String: String], _ fields: [String], _ body: [UInt8]
    ) throws(LeibrixError) -> HTTPService.Response {
        let query = AWSSigner.query(query)
        var (service, path) = (
            endpoint, PercentEncoding.encoded(String(location.dropFirst("s3:/".count)), keeping: "/")
        )
        if style == .vhost {
            let bucket = path.dropFirst().prefix { $0 != "/" }
            service = try HTTPService("\(endpoint.isSecure ? "https" : "http")://\(bucket).\(endpoint.authority)")
            path.removeFirst(bucket.count + 1)
        }
        func send(hasChecksum: Bool) throws(LeibrixError) -> HTTPService.Response {
            let proof = signer.fields(
                method, host: service.hostField, path: path, query: query, body: body, hasChecksum: hasChecksum)
            return try service.response(
                method, query.isEmpty ? path : path + "?" + query, fields: fields + proof, body: body, environment,
                connections: connections)
        }
        let response = try send(hasChecksum: method == "PUT")
        // A store that does not know the field says so.
        let isRejected =
            method == "PUT" && [400, 501].contains(response.status)
            && String(decoding: response.body, as: UTF8.self).contains("x-amz-checksum")
        return isRejected ? try send(hasChecksum: false) : response
    }

    private static func hint(_ method: String, status: Int) -> String {
        if status == 429 || status >= 500 { return "The store is busy or failing: try again later." }
        guard status == 403, method == "GET" else { return "Check the bucket, the region and the keys." }
        return "Check the keys. They also need s3:ListBucket, without which a missing object is answered with 403."
    }

    /// The names below s3://bucket/folder.
    package func names(in folder: String) throws(LeibrixError) -> [String] {
        let parts = folder.parts(between: "/")
        let prefix = parts.dropFirst(2).map { $0 + "/" }.joined()
        var (names, query) = ([String](), ["list-type": "2", "prefix": prefix])
        for _ in 0..<Self.listPagesMax {
            let body = try request("GET", "s3://\(parts[1])/", query: query, expected: []) ?? []
            guard let page = S3ListPage(body) else {
                guard let encoded = S3ListPage.queryWithEncodedKeys(query) else { break }
                query = encoded
                continue
            }
            names += page.objects.map { String($0.key.dropFirst(prefix.count)) }
            guard page.isTruncated else { return names }
            guard let next = page.query(after: query) else { break }
            query = next
        }
        throw LeibrixError(.sourceUnavailable, "the listing of \(folder) does not advance", hint: "Try again.")
    }
}
