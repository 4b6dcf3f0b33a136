// The requests to S3 that DuckDB cannot make: a listing of one level or from a key on, and a GET without a HEAD before it.
// Rows are read by DuckDB alone.
internal import AWSSigning
internal import Base
internal import Catalog
internal import HTTPClient
internal import Platform
internal import ProcessLink

struct BucketClient: Sendable {
    /// What a loader's clients share from one request to the next.
    final class Session: Sendable {
        let connections = HTTPConnections()
        /// By bucket, where the store has corrected the catalog's.
        let regions = Lock<[String: String]>([:])
    }

    struct Page: Sendable {
        var files: [SourceFile] = []
        /// Names; none in a recursive listing.
        var folders: [String] = []
        /// The query of the next page.
        var next: [String: String]?
    }

    private static let retryPausesMS = [100, 400, 1_600]
    /// A request that has timed out is not repeated.
    private static let retryNanos: UInt64 = 10_000_000_000
    private static let redirectsMax: Int = 5
    private static let pagesMax = 100_000

    /// By the names of a catalog's options. `endpoint` has its scheme.
    let settings: [String: String]
    let session: Session

    /// The first page of what is in a folder and begins with `prefix`; with `start`, of the names after that one.
    func page(
        in folder: String, prefix: String = "", after start: String? = nil, isRecursive: Bool = false,
        count: Int? = nil
    ) throws(LeibrixError) -> Page {
        let base = Self.parts(folder + "/").key
        var query = ["list-type": "2", "prefix": base + prefix]
        (query["start-after"], query["max-keys"]) = (start.map { base + $0 }, count.map { String($0) })
        if !isRecursive { query["delimiter"] = "/" }
        return try page(in: folder, query)
    }

    func page(in folder: String, _ query: [String: String]) throws(LeibrixError) -> Page {
        let (bucket, base) = Self.parts(folder + "/")
        let response = try get(bucket, key: "", query)
        guard response.status == 200, let listed = S3ListPage(response.body) else {
            throw Self.failure(folder, response)
        }
        func relative(_ key: String) -> String { String(decoding: key.utf8.dropFirst(base.utf8.count), as: UTF8.self) }
        var page = Page()
        // Some writers make an empty object for each folder.
        for object in listed.objects where !object.key.hasSuffix("/") {
            let micros = Instant.parseMicros(object.modified) ?? 0
            page.files.append(
                SourceFile(object: "\(folder)/\(relative(object.key))", bytes: object.bytes, micros: micros))
        }
        page.folders = listed.prefixes.map { String(relative($0).dropLast()) }
        guard listed.isTruncated else { return page }
        page.next = listed.query(after: query)
        guard page.next != nil else { throw Self.stuck(folder) }
        return page
    }

    /// A first page with all that follow it.
    func completed(_ first: Page, in folder: String) throws(LeibrixError) -> Page {
        var all = first
        for _ in 0..<Self.pagesMax {
            guard let query = all.next else { return all }
            let more = try page(in: folder, query)
            all.files += more.files
            all.folders += more.folders
            all.next = more.next
        }
        throw Self.stuck(folder)
    }

    /// The files directly in a folder.
    func files(in folder: String, prefix: String = "", after start: String? = nil) throws(LeibrixError) -> [SourceFile]
    {
        try completed(try page(in: folder, prefix: prefix, after: start), in: folder).files
    }

    /// nil where there is no such object.
    func read(_ path: String) throws(LeibrixError) -> [UInt8]? {
        let (bucket, key) = Self.parts(path)
        let response = try get(bucket, key: key, [:])
        guard [200, 404].contains(response.status) else { throw Self.failure(path, response) }
        return response.status == 200 ? response.body : nil
    }

    private static func parts(_ path: String) -> (bucket: String, key: String) {
        let pieces = path.unicodeScalars.split(separator: "/", maxSplits: 3, omittingEmptySubsequences: false)
        return (pieces.count > 2 ? String(pieces[2]) : "", pieces.count > 3 ? String(pieces[3]) : "")
    }

    private func get(_ bucket: String, key: String, _ query: [String: String]) throws(LeibrixError)
        -> HTTPService.Response
    {
        var pauses = Self.retryPausesMS[...]
        let begun = Clock.system.monotonicNanos()
        func mayRetry() -> Bool {
            guard Clock.system.monotonicNanos() - begun < Self.retryNanos, let pause = pauses.popFirst() else {
                return false
            }
            Pause.milliseconds(pause)
            return true
        }
        while true {
            let region = session.regions.withLock { $0[bucket] } ?? settings["region"] ?? "us-east-1"
            let response: HTTPService.Response
            do throws(LeibrixError) { response = try attempt(bucket, region, key, query) } catch {
                if error.code == .sourceUnavailable, mayRetry() { continue }
                throw Self.unavailable("s3://\(bucket)/\(key): \(error.message)")
            }
            if [301, 307, 400].contains(response.status), let right = response.bucketRegion, right != region,
                CatalogSpec.isHostLabel(right), mayRetry()
            {
                session.regions.withLock { $0[bucket] = right }
            } else if ![408, 429, 500, 502, 503, 504].contains(response.status) || !mayRetry() {
                return response
            }
        }
    }

    private func attempt(_ bucket: String, _ region: String, _ key: String, _ query: [String: String])
        throws(LeibrixError) -> HTTPService.Response
    {
        let scheme = settings["use_ssl"] == "false" ? "http" : "https"
        var service = try HTTPService(settings["endpoint"] ?? "\(scheme)://s3.\(region).amazonaws.com")
        let (name, query) = (HTTPService.escaped(bucket), AWSSigner.query(query))
        var path = "/" + HTTPService.escaped(key, keeping: "/")
        // Amazon's certificates do not cover a bucket with a dot in its name.
        if settings["url_style"] == "path" || settings["endpoint"] == nil && bucket.contains(".") {
            path = "/" + name + path
        } else {
            let scheme = service.isSecure ? "https" : "http"
            service = try HTTPService("\(scheme)://\(name).\(service.authority)\(service.basePath)")
        }
        var fields: [String] = []
        if let key = settings["key"], !key.isEmpty {
            let signer = AWSSigner(
                service: "s3", region: region, key: key, secret: settings["secret"] ?? "",
                sessionToken: settings["session_token"].flatMap { $0.isEmpty ? nil : $0 })
            fields = signer.fields(
                "GET", host: service.hostField, path: service.basePath + path, query: query, body: [])
        }
        var response = try send(to: service, query.isEmpty ? path : path + "?" + query, fields: fields)
        // The signature is for the first address alone. The loader's guard checks each further host.
        for _ in 0..<Self.redirectsMax {
            guard [301, 302, 303, 307, 308].contains(response.status), let location = response.location,
                response.bucketRegion == nil || response.bucketRegion == region
            else { break }
            let address = location.hasPrefix("/") ? service.origin + location : location
            let pieces = address.split(separator: "/", maxSplits: 3, omittingEmptySubsequences: false)
            service = try HTTPService(pieces.prefix(3).joined(separator: "/"))
            response = try send(to: service, "/" + (pieces.dropFirst(3).first ?? ""), fields: [])
        }
        return response
    }

    private func send(to service: HTTPService, _ target: String, fields: [String]) throws(LeibrixError)
        -> HTTPService.Response
    {
        // A proxy would take a loopback address for its own machine.
        let isLocal = ["localhost", "127.0.0.1", "::1"].contains { ("." + service.host).hasSuffix("." + $0) }
        let environment = HTTPEnvironment((isLocal ? ["no_proxy=*"] : []) + ChildProcess.environment)
        return try service.response(
            "GET", target, fields: fields, body: [], environment, connections: session.connections)
    }

    private static func failure(_ path: String, _ response: HTTPService.Response) -> LeibrixError {
        let text = String(decoding: response.body.prefix(1_000), as: UTF8.self)
        let code = text.enclosed(by: "<Code>", andLast: "</Code>")?.inside ?? ""
        var error = unavailable("\(path): the store answered HTTP \(response.status) \(code)")
        if (300..<500).contains(response.status) { error.hint = "Check the bucket, its region, and the keys." }
        return error
    }

    private static func stuck(_ folder: String) -> LeibrixError {
        unavailable("the listing of \(folder) does not advance")
    }

    private static func unavailable(_ message: String) -> LeibrixError {
        LeibrixError(
            .sourceUnavailable, message,
            hint: "Epochs that are READY keep serving; the source is asked again by itself.")
    }
}
