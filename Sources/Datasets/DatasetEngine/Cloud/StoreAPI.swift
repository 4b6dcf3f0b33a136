internal import Base
internal import HTTPClient

/// How one kind of object store is asked for a listing or an object. It sends nothing; `BucketClient` does.
protocol StoreAPI: Sendable {
    /// By the names of a catalog's options.
    var settings: [String: String] { get }
    /// Whether a listing can begin after a key.
    var startsAfterKey: Bool { get }
    /// nil for a path that only DuckDB can reach.
    func locate(_ path: String) -> StoreKey?
    /// Of a listing's first page.
    func query(prefix: String, after start: String?, isRecursive: Bool, count: Int?) -> [String: String]
    /// nil for a body that is no whole listing.
    func listing(_ body: [UInt8], answering query: [String: String]) -> StoreListing?
    /// A signed GET or HEAD. `region` is given where the store has corrected the catalog's.
    func request(_ method: String, _ place: StoreKey, query: [String: String], region: String?) throws(LeibrixError)
        -> StoreRequest
}

struct StoreKey: Sendable {
    var bucket: String
    /// Empty for the bucket itself.
    var key: String

    /// From "bucket/key".
    init(_ path: String) {
        let pieces = path.unicodeScalars.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        (bucket, key) = (String(pieces[0]), pieces.count > 1 ? String(pieces[1]) : "")
    }
}

struct StoreRequest {
    var service: HTTPService
    var target: String
    var fields: [String] = []
    /// That it is signed for.
    var region: String?
}

/// One page.
struct StoreListing {
    var objects: [(key: String, bytes: Int64, micros: Int64, entityTag: String?)] = []
    /// Each ends in a slash.
    var prefixes: [String] = []
    var isTruncated = false
    /// The query of the next page; nil where this one tells no way to go on.
    var next: [String: String]?
}
