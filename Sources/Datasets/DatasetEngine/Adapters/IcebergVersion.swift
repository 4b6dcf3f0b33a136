internal import Base

/// A table's current metadata file, and the mark that tells it from every other.
struct IcebergVersion {
    let location: String
    /// Size, time and ETag, for a name without a UUID: a table that is dropped and created again has a v1.metadata.json again.
    private var stamp = ""

    init(location: String) { self.location = location }

    init(_ file: SourceFile) {
        location = file.uri
        let hasUUID: Bool = file.name.count { $0 == "-" } >= 4
        if !hasUUID {
            stamp = "#\(file.bytes ?? 0)-\(file.age)" + (file.entityTag.map { "-" + MarkHash.of([$0]) } ?? "")
        }
    }

    /// A pinned snapshot is the same in whichever file.
    func mark(pinned: String?) -> String { location + (pinned.map { "@" + $0 } ?? stamp) }

    /// The one that was pinned.
    static func snapshot(inMark mark: String) -> String? {
        let rest: Substring = mark.dropFirst(location(inMark: mark).count)
        return rest.hasPrefix("@") && rest.count > 1 ? String(rest.dropFirst()) : nil
    }

    static func location(inMark mark: String) -> String {
        String(mark.dropLast(mark.fileName.drop { $0 != "#" && $0 != "@" }.count))
    }
}
