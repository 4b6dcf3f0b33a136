internal import AWSSigning
internal import Base
internal import Catalog
internal import HTTPClient

/// S3, and Google Cloud Storage's XML API, which is the same.
struct S3API: StoreAPI {
    /// By the names of a catalog's options. `endpoint` has its scheme.
    let settings: [String: String]

    var startsAfterKey: Bool { true }

    static func isDirectoryBucket(_ path: String) -> Bool {
        StoreKey(ObjectStore.withoutScheme(path)).bucket.hasSuffix("--x-s3")
    }

    func locate(_ path: String) -> StoreKey? {
        let place = StoreKey(ObjectStore.withoutScheme(path))
        // Directory buckets list in no order, and only whole folders.
        return Self.isDirectoryBucket(path) ? nil : place
    }

    func query(prefix: String, after start: String?, isRecursive: Bool, count: Int?) -> [String: String] {
        var query = ["list-type": "2", "prefix": prefix]
        (query["start-after"], query["max-keys"]) = (start, count.map { String($0) })
        if !isRecursive { query["delimiter"] = "/" }
        return query
    }

    func listing(_ body: [UInt8], answering query: [String: String]) -> StoreListing? {
        guard let page = S3ListPage(body) else { return nil }
        return StoreListing(
            objects: page.objects.map { ($0.key, $0.bytes, Instant.parseMicros($0.modified) ?? 0, $0.entityTag) },
            prefixes: page.prefixes, isTruncated: page.isTruncated, next: page.query(after: query))
    }

    func request(_ method: String, _ place: StoreKey, query: [String: String], region: String?) throws(LeibrixError)
        -> StoreRequest
    {
        let region = region ?? settings["region"] ?? "us-east-1"
        let scheme = settings["use_ssl"] == "false" ? "http" : "https"
        var service = try HTTPService(settings["endpoint"] ?? "\(scheme)://s3.\(region).amazonaws.com")
        let (name, query) = (PercentEncoding.encoded(place.bucket), AWSSigner.query(query))
        var path = "/" + PercentEncoding.encoded(place.key, keeping: "/")
        // Amazon's certificates do not cover a bucket with a dot in its name.
        if settings["url_style"] == "path" || settings["endpoint"] == nil && place.bucket.contains(".") {
            path = "/" + name + path
        } else {
            let scheme = service.isSecure ? "https" : "http"
            service = try HTTPService("\(scheme)://\(name).\(service.authority)\(service.basePath)")
        }
        var request = StoreRequest(service: service, target: query.isEmpty ? path : path + "?" + query, region: region)
        if let token = settings["bearer_token"], !token.isEmpty {
            request.fields = ["Authorization: Bearer " + token]
        } else if let key = settings["key"], !key.isEmpty {
            let signer = AWSSigner(
                service: "s3", region: region, key: key, secret: settings["secret"] ?? "",
                sessionToken: settings["session_token"].flatMap { $0.isEmpty ? nil : $0 })
            request.fields = signer.fields(
                method, host: service.hostField, path: service.basePath + path, query: query, body: [])
        }
        return request
    }
}
