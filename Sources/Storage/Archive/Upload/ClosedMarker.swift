internal import Base
internal import Platform

/// A file beside a database's logs, which is durable before its head is closed, and removed after that is open again.
/// So a start that cannot reach the bucket still knows whether the archive vouches for later commits. It is written
/// through the database's disk, and so reaches a standby.
struct ClosedMarker: Sendable {
    private let disk: any Disk
    private let directory: String

    init(_ disk: any Disk, directory: String) { (self.disk, self.directory) = (disk, directory) }

    private var path: String { directory + "/archive-closed" }

    var exists: Bool { disk.hasFile(path) }

    func write() throws(LeibrixError) {
        try disk.openFile(path, .create).sync()
        try disk.syncDirectory(directory)
    }

    func remove() throws(LeibrixError) {
        guard exists else { return }
        try disk.removeFile(path)
        try disk.syncDirectory(directory)
    }
}
