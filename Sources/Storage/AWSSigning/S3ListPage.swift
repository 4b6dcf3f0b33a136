internal import Base

/// One response of S3's ListObjectsV2.
package struct S3ListPage: Sendable {
    package struct Object: Sendable {
        package var key = ""
        package var bytes: Int64 = 0
        /// In ISO 8601.
        package var modified = ""
        package var entityTag: String?
    }

    package private(set) var objects: [Object] = []
    /// With a delimiter: the folders, each with the delimiter at its end.
    package private(set) var prefixes: [String] = []
    /// More follows, even if this page is empty.
    package private(set) var isTruncated = false
    package private(set) var continuationToken: String?

    /// nil for a body that is no whole listing.
    package init?(_ xml: [UInt8]) {
        guard let root = XMLNode.parse(xml), root.name.hasPrefix("List") else { return nil }
        let isEncoded: Bool = root["EncodingType"]?.text == "url"
        func key(_ node: XMLNode?) -> String {
            let text: String = node?.text ?? ""
            return isEncoded ? PercentEncoding.lenientlyDecoded(text.replacing("+", with: " ")) : text
        }
        objects = root.all("Contents").map {
            Object(
                key: key($0["Key"]), bytes: Int64($0["Size"]?.text ?? "") ?? 0,
                modified: $0["LastModified"]?.text ?? "",
                entityTag: $0["ETag"]?.text)
        }
        prefixes = root.all("CommonPrefixes").flatMap { $0.all("Prefix") }.map(key)
        isTruncated = root["IsTruncated"]?.text == "true"
        continuationToken = root["NextContinuationToken"].flatMap { $0.text.isEmpty ? nil : $0.text }
    }

    /// A key may have a control character, which XML cannot hold. Returns the query that asks for the same page with
    /// encoded keys, or nil if this one does so already.
    package static func queryWithEncodedKeys(_ query: [String: String]) -> [String: String]? {
        query["encoding-type"] == nil ? query.merging(["encoding-type": "url"]) { $1 } : nil
    }

    /// The query of the next page; nil where this one tells no way to go on.
    package func query(after query: [String: String]) -> [String: String]? {
        var next = query
        if let continuationToken {
            next["continuation-token"] = continuationToken
        } else if prefixes.isEmpty, let last = objects.last {
            (next["continuation-token"], next["start-after"]) = (nil, last.key)
        }
        return next == query ? nil : next
    }
}
