// The requests to an object store that DuckDB cannot make: a listing of one level or from a key on, and a GET without a
// HEAD before it. Rows are read by DuckDB alone.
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
        /// By endpoint and bucket, where the store has corrected the catalog's.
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

    let api: any StoreAPI
    let session: Session

    /// The first page of what is in a folder and begins with `prefix`. The store may leave out the names up to `start`.
    func page(
        in folder: String, prefix: String = "", after start: String? = nil, isRecursive: Bool = false,
        count: Int? = nil
    ) throws(LeibrixError) -> Page {
        let base = try locate(folder + "/").key
        return try page(
            in: folder,
            api.query(prefix: base + prefix, after: start.map { base + $0 }, isRecursive: isRecursive, count: count))
    }

    func page(in folder: String, _ query: [String: String]) throws(LeibrixError) -> Page {
        let place = try locate(folder + "/")
        let response = try get(StoreKey(place.bucket), query, for: folder)
        guard response.status == 200, let listed = api.listing(response.body, answering: query) else {
            if response.status == 200, api is S3API, let encoded = S3ListPage.queryWithEncodedKeys(query) {
                return try self.page(in: folder, encoded)
            }
            throw Self.failure(folder, response)
        }
        func relative(_ key: String) -> String {
            String(decoding: key.utf8.dropFirst(place.key.utf8.count), as: UTF8.self)
        }
        var page = Page()
        // Some writers make an empty object for each folder.
        for object in listed.objects where !object.key.hasSuffix("/") {
            page.files.append(
                SourceFile(
                    object: "\(folder)/\(relative(object.key))", bytes: object.bytes, micros: object.micros,
                    entityTag: object.entityTag))
        }
        // Some stores name the folder itself among those in it.
        page.folders = listed.prefixes.map(relative).filter { !$0.isEmpty }.map { String($0.dropLast()) }
        guard listed.isTruncated else { return page }
        page.next = listed.next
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

    /// The files directly in a folder, each once and in order; with `start`, those after that name.
    func files(in folder: String, prefix: String = "", after start: String? = nil) throws(LeibrixError) -> [SourceFile]
    {
        let all = try completed(try page(in: folder, prefix: prefix, after: start), in: folder).files
        return SourceFiles.ordered(all.filter { start?.utf8.lexicographicallyPrecedes($0.name.utf8) ?? true })
    }

    /// nil where there is no such object.
    func read(_ path: String) throws(LeibrixError) -> [UInt8]? {
        let response = try get(try locate(path), [:], for: path)
        guard [200, 404].contains(response.status) else { throw Self.failure(path, response) }
        return response.status == 200 ? response.body : nil
    }

    /// Returns nil where there is no such object. One that exists is found without the permission to list.
    func file(_ path: String) throws(LeibrixError) -> SourceFile? {
        let response: HTTPService.Response = try get(try locate(path), [:], for: path, method: "HEAD")
        if response.status == 404 { return nil }
        if response.status == 200, let bytes = response.contentLength, bytes > 0 {
            let micros: Int64 = response.lastModified.flatMap(AzureBlobAPI.micros) ?? 0
            return SourceFile(object: path, bytes: bytes, micros: micros, entityTag: response.entityTag)
        }
        guard response.status < 500 else { throw Self.failure(path, response) }
        // Some stores answer for a folder as for an empty object, and S3 may answer 403 for a missing key.
        return try listedFile(path)
    }

    func listedFile(_ path: String) throws(LeibrixError) -> SourceFile? {
        let name: String = path.fileName
        return try files(in: String(path.dropLast(name.count + 1)), prefix: name).first { $0.name == name }
    }

    /// The region that the store has named for a path's bucket, in place of the catalog's.
    func correctedRegion(at path: String) -> String? { session.regions.withLock { $0[regionKey(path)] } }

    private func regionKey(_ path: String) -> String {
        "\(api.settings["endpoint"] ?? "") \(StoreKey(ObjectStore.withoutScheme(path)).bucket)"
    }

    private func locate(_ path: String) throws(LeibrixError) -> StoreKey {
        guard let place = api.locate(path) else { throw SourceFiles.missing(path) }
        return place
    }

    private func get(_ place: StoreKey, _ query: [String: String], for path: String, method: String = "GET")
        throws(LeibrixError)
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
            let request = try api.request(method, place, query: query, region: correctedRegion(at: path))
            let response: HTTPService.Response
            do throws(LeibrixError) { response = try attempt(method, request) } catch {
                if error.code == .sourceUnavailable, mayRetry() { continue }
                throw Self.unavailable("\(path): \(error.message)")
            }
            if [301, 307, 400].contains(response.status), let right = response.bucketRegion, right != request.region,
                CatalogSpec.isHostLabel(right), mayRetry()
            {
                session.regions.withLock { $0[regionKey(path)] = right }
            } else if ![408, 429, 500, 502, 503, 504].contains(response.status) || !mayRetry() {
                return response
            }
        }
    }

    private func attempt(_ method: String, _ request: StoreRequest) throws(LeibrixError) -> HTTPService.Response {
        var service = request.service
        var response = try send(method, to: service, request.target, fields: request.fields)
        // The signature is for the first address alone. The loader's guard checks each further host.
        for _ in 0..<Self.redirectsMax {
            guard [301, 302, 303, 307, 308].contains(response.status), let location = response.location,
                response.bucketRegion == nil || response.bucketRegion == request.region
            else { break }
            let address = location.hasPrefix("/") ? service.origin + location : location
            let pieces = address.split(separator: "/", maxSplits: 3, omittingEmptySubsequences: false)
            service = try HTTPService(pieces.prefix(3).joined(separator: "/"))
            response = try send(method, to: service, "/" + (pieces.dropFirst(3).first ?? ""), fields: [])
        }
        return response
    }

    private func send(_ method: String, to service: HTTPService, _ target: String, fields: [String])
        throws(LeibrixError)
        -> HTTPService.Response
    {
        // A proxy would take a loopback address for its own machine.
        let isLocal = ["localhost", "127.0.0.1", "::1"].contains { ("." + service.host).hasSuffix("." + $0) }
        let environment = HTTPEnvironment((isLocal ? ["no_proxy=*"] : []) + ChildProcess.environment)
        return try service.response(
            method, target, fields: fields, body: [], environment, connections: session.connections)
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
