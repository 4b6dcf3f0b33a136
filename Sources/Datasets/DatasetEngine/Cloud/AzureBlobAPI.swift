// List Blobs and Get Blob, with a shared key or a SAS token. An account with a hierarchical namespace answers them too.
internal import AWSSigning
internal import Base
internal import Catalog
internal import HTTPClient
internal import Platform
internal import Reactor

struct AzureBlobAPI: StoreAPI {
    /// The first that tells a hierarchical namespace's directories from files.
    private static let version = "2020-10-02"
    private static let months: [Substring] = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split(separator: " ")
    /// From 1 January 1970 on.
    private static let weekdays: [Substring] = "Thu Fri Sat Sun Mon Tue Wed".split(separator: " ")

    /// By the names of a catalog's options. `endpoint` has its scheme.
    let settings: [String: String]

    var startsAfterKey: Bool { false }
    private var account: String { settings["account"] ?? "" }

    /// Returns ACCOUNT.DOMAIN, where a path names it.
    static func host(of path: String) -> String? {
        let authority: String = StoreKey(ObjectStore.withoutScheme(path)).bucket
        return authority.contains(".") ? authority.parts(between: "@").last : nil
    }

    /// Returns the form in which DuckDB opens a wasbs:// path, without a scheme.
    static func hostFirst(_ path: String) -> String {
        let place: StoreKey = StoreKey(path)
        return place.bucket.parts(between: "@").reversed().joined(separator: "/") + "/" + place.key
    }

    /// A path begins with CONTAINER, CONTAINER@ACCOUNT.DOMAIN or ACCOUNT.DOMAIN/CONTAINER.
    func locate(_ path: String) -> StoreKey? {
        var place = StoreKey(ObjectStore.withoutScheme(path))
        guard place.bucket.contains(".") else { return place }
        let names = place.bucket.parts(between: "@")
        guard names.count <= 2, names.last?.hasPrefix(account + ".") == true else { return nil }
        guard names.count == 2 else { return StoreKey(place.key) }
        place.bucket = names[0]
        return place
    }

    func query(prefix: String, after start: String?, isRecursive: Bool, count: Int?) -> [String: String] {
        var query = ["restype": "container", "comp": "list"]
        (query["prefix"], query["maxresults"]) = (prefix.isEmpty ? nil : prefix, count.map { String($0) })
        if !isRecursive { query["delimiter"] = "/" }
        return query
    }

    func listing(_ body: [UInt8], answering query: [String: String]) -> StoreListing? {
        guard let root = XMLNode.parse(body), root.name == "EnumerationResults" else { return nil }
        func name(_ entry: XMLNode) -> String {
            let text: String = entry["Name"]?.text ?? ""
            return entry["Name"]?.attributes["Encoded"] == "true" ? PercentEncoding.lenientlyDecoded(text) : text
        }
        var listing: StoreListing = StoreListing(prefixes: (root["Blobs"]?.all("BlobPrefix") ?? []).map(name))
        for blob in root["Blobs"]?.all("Blob") ?? [] {
            func property(_ name: String) -> String { blob["Properties"]?[name]?.text ?? "" }
            guard property("ResourceType") != "directory" else { continue }
            let micros: Int64 = Self.micros(ofDate: property("Last-Modified")) ?? 0
            listing.objects.append((name(blob), Int64(property("Content-Length")) ?? 0, micros, property("Etag")))
        }
        if let marker = root["NextMarker"]?.text, !marker.isEmpty {
            let next: [String: String] = query.merging(["marker": marker]) { $1 }
            (listing.isTruncated, listing.next) = (true, next == query ? nil : next)
        }
        return listing
    }

    func request(_ method: String, _ place: StoreKey, query: [String: String], region: String?) throws(LeibrixError)
        -> StoreRequest
    {
        let endpoint = settings["endpoint"] ?? "https://\(account).blob.core.windows.net"
        let service = try HTTPService(endpoint.replacing(".dfs.", with: ".blob.", maxReplacements: 1))
        let path =
            "/" + PercentEncoding.encoded(place.bucket + (place.key.isEmpty ? "" : "/" + place.key), keeping: "/")
        let token = settings["sas_token"].map { String($0.drop { $0 == "?" }) } ?? ""
        let parameters = [AWSSigner.query(query), token].filter { !$0.isEmpty }.joined(separator: "&")
        var fields = ["x-ms-date:" + Self.date(micros: Clock.system.wallMicros()), "x-ms-version:" + Self.version]
        if let key = settings["account_key"].flatMap({ Base64.decode($0) }) {
            // The empty lines are those of the standard header fields, none of which is sent.
            let resource =
                ["/" + account + service.basePath + path] + query.sorted { $0.key < $1.key }.map { "\($0):\($1)" }
            let text = ([method] + [String](repeating: "", count: 11) + fields + resource).joined(separator: "\n")
            let signature = Base64.encode(Digest.hmacSHA256(key: key, Array(text.utf8)))
            fields.append("Authorization: SharedKey \(account):\(signature)")
        }
        return StoreRequest(
            service: service, target: parameters.isEmpty ? path : path + "?" + parameters, fields: fields)
    }

    /// Such as "Thu, 01 Jan 2026 00:00:00 GMT".
    static func date(micros: Int64) -> String {
        let (days, second) = Int(micros / 1_000_000).quotientAndRemainder(dividingBy: 86_400)
        let day = CivilDate(daysSinceEpoch: days)
        let time = [second / 3_600, second / 60 % 60, second % 60].map { padded($0, 2) }.joined(separator: ":")
        return "\(weekdays[days % 7]), \(padded(day.day, 2)) \(months[day.month - 1]) \(day.year) \(time) GMT"
    }

    static func micros(ofDate text: String) -> Int64? {
        let words = text.split(separator: " ")
        guard words.count == 6, let month = months.firstIndex(of: words[2]) else { return nil }
        return Instant.parseMicros("\(words[3])-\(padded(month + 1, 2))-\(words[1])T\(words[4])Z")
    }
}
