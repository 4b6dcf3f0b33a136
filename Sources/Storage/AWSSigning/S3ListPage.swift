/// One response of S3's ListObjectsV2.
package struct S3ListPage: Sendable {
    package struct Object: Sendable {
        package var key = ""
        package var bytes: Int64 = 0
        /// In ISO 8601.
        package var modified = ""
    }

    package private(set) var objects: [Object] = []
    /// With a delimiter: the folders, each with the delimiter at its end.
    package private(set) var prefixes: [String] = []
    /// More follows, even if this page is empty.
    package private(set) var isTruncated = false
    package private(set) var continuationToken: String?

    /// nil for a body that is no whole listing.
    package init?(_ xml: [UInt8]) {
        var (object, isInPrefixes, isWhole) = (Object(), false, false)
        for (tag, text) in ListingXML.tags(in: xml) {
            switch tag {
            case "Key": object.key = ListingXML.unescaped(text)
            case "Size": object.bytes = Int64(ListingXML.unescaped(text)) ?? 0
            case "LastModified": object.modified = ListingXML.unescaped(text)
            case "/Contents":
                objects.append(object)
                object = Object()
            case "CommonPrefixes": isInPrefixes = true
            case "/CommonPrefixes": isInPrefixes = false
            case "Prefix" where isInPrefixes: prefixes.append(ListingXML.unescaped(text))
            case "IsTruncated": isTruncated = ListingXML.unescaped(text) == "true"
            case "NextContinuationToken" where !text.isEmpty: continuationToken = ListingXML.unescaped(text)
            case _ where tag.hasPrefix("/List"): isWhole = true
            default: break
            }
        }
        guard isWhole else { return nil }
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
