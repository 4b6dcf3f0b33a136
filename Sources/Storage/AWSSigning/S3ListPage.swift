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
        for element in xml.split(separator: UInt8(ascii: "<")) {
            guard let end = element.firstIndex(of: UInt8(ascii: ">")) else { continue }
            let text = element[(end + 1)...]
            switch String(decoding: element[..<end], as: UTF8.self) {
            case "Key": object.key = Self.unescaped(text)
            case "Size": object.bytes = Int64(Self.unescaped(text)) ?? 0
            case "LastModified": object.modified = Self.unescaped(text)
            case "/Contents":
                objects.append(object)
                object = Object()
            case "CommonPrefixes": isInPrefixes = true
            case "/CommonPrefixes": isInPrefixes = false
            case "Prefix" where isInPrefixes: prefixes.append(Self.unescaped(text))
            case "IsTruncated": isTruncated = Self.unescaped(text) == "true"
            case "NextContinuationToken" where !text.isEmpty: continuationToken = Self.unescaped(text)
            case let tag where tag.hasPrefix("/List"): isWhole = true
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

    private static let entities: [Substring: String] = ["amp": "&", "lt": "<", "gt": ">", "quot": "\"", "apos": "'"]

    private static func unescaped(_ bytes: ArraySlice<UInt8>) -> String {
        let pieces = bytes.split(separator: UInt8(ascii: "&"), omittingEmptySubsequences: false)
        var text = String(decoding: pieces[0], as: UTF8.self)
        for piece in pieces.dropFirst() {
            let end = piece.firstIndex(of: UInt8(ascii: ";")) ?? piece.endIndex
            let name = String(decoding: piece[..<end], as: UTF8.self)
            let number = name.hasPrefix("#x") ? UInt32(name.dropFirst(2), radix: 16) : UInt32(name.dropFirst())
            text += entities[name[...]] ?? number.flatMap { Unicode.Scalar($0) }.map { String($0) } ?? ""
            text += String(decoding: piece[end...].dropFirst(), as: UTF8.self)
        }
        return text
    }
}
