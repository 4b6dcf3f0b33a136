internal import Base

/// A table's current metadata file, and the mark that tells it from every other.
struct IcebergVersion {
    let location: String
    /// Size and time, for a name without a UUID: a table that is dropped and created again has a v1.metadata.json again.
    private var stamp = ""

    init(location: String) { self.location = location }

    init(_ file: SourceFile) {
        location = file.uri
        if !file.name.contains("-") { stamp = "#\(file.bytes ?? 0)-\(file.age)" }
    }

    /// A pinned snapshot is the same in whichever file.
    func mark(pinned: String?) -> String { location + (pinned.map { "@" + $0 } ?? stamp) }

    static func location(inMark mark: String) -> String {
        String(mark.dropLast(mark.fileName.drop { $0 != "#" && $0 != "@" }.count))
    }
}
