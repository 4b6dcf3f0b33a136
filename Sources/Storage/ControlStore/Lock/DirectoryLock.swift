internal import Base
internal import Glibc
internal import Platform

/// The exclusive right to a data directory: an flock on `{directory}/lock`, which the kernel drops with the process that has it. Those that work in the directory
/// for that process, tenants' processes, share another one on `{directory}/lock.helpers`. Where a server was killed they end by themselves, and the next one waits for that.
final class DirectoryLock: Sendable {
    private static let pauseMS = 20
    /// A server that ends has its last moments.
    private static let serverMS = 2_000
    /// What was killed is gone once the kernel has taken its memory back, however much that is and however busy the machine.
    private static let helpersMS = 120_000

    private let own: File
    private let helpers: File

    /// Throws `directoryLocked` when another process (or another store of this one) holds it.
    init(_ directory: String) throws(LeibrixError) {
        let own = try File(directory + "/lock", .create)
        guard Self.take(own, Self.serverMS) else {
            throw LeibrixError(
                .directoryLocked, "the data directory \(directory) is in use by another process",
                hint: "Stop that process, or start with another --data directory.")
        }
        let helpers = try File(directory + "/lock.helpers", .create)
        guard Self.take(helpers, Self.helpersMS) else {
            throw LeibrixError(
                .directoryLocked, "processes of tenants still work in the data directory \(directory), without their server",
                hint: "End those that are called \"leibrix tenant\", and start again.")
        }
        self.own = own
        self.helpers = helpers
    }

    private static func take(_ file: borrowing File, _ milliseconds: Int) -> Bool {
        for _ in 0..<milliseconds / pauseMS {
            if file.tryLock() { return true }
            Pause.milliseconds(pauseMS)
        }
        return file.tryLock()
    }

    /// Another descriptor of the helpers' lock.
    func share() throws(LeibrixError) -> Int32 {
        let copy = fcntl(helpers.descriptor, F_DUPFD_CLOEXEC, 4)
        guard copy >= 0 else { throw .io("duplicate", helpers.path) }
        return copy
    }
}
