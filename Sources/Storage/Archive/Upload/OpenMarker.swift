internal import Base
internal import Platform

/// A file beside a database's logs, which is written after its head is open, and removed before that is closed.
/// So a start that cannot reach the bucket still knows whether it may take commits: a closed head, and no head at all,
/// vouch for all later times. It is written through the database's disk, and so reaches a standby.
struct OpenMarker: Sendable {
    private let disk: any Disk
    private let directory: String
    /// The file's content. It says nothing about the head in another archive.
    private let location: [UInt8]

    init(_ disk: any Disk, directory: String, location: String) {
        (self.disk, self.directory, self.location) = (disk, directory, Array(location.utf8))
    }

    private var path: String { directory + "/archive-open" }

    var exists: Bool {
        guard let file = try? disk.openFile(path, .read) else { return false }
        return (try? file.read(file.size(), at: 0)) == location
    }

    func write() throws(LeibrixError) {
        guard !exists else { return }
        try disk.install(path) { (file) throws(LeibrixError) in try unsafe file.write(location.span.bytes, at: 0) }
    }

    func remove() throws(LeibrixError) {
        guard disk.hasFile(path) else { return }
        try disk.removeFile(path)
        try disk.syncDirectory(directory)
    }
}
