// Disk space that is held back in `{data}/reserve`, so that a server with a full disk can start and can drop things.
//
// The space is lent for one operation, by truncating the file, and taken back afterwards: loads and inserts would
// otherwise use it up. Any process of the server may borrow. A borrower holds a shared lock on the file, and refilling
// needs the exclusive one.
internal import Base
internal import Glibc
internal import Platform

package struct DiskReserve: Sendable {
    /// A segment of a log, and a checkpoint of the tables.
    private static let bytesMax = 32 << 20
    /// Stays free, for directories and other metadata.
    private static let marginBytes = 256 << 10

    private let directory: String
    private var path: String { directory + "/reserve" }

    package init(_ dataDirectory: String) { directory = dataDirectory }

    /// The bytes that it holds.
    package var bytes: Int { Files.status(path)?.size ?? 0 }

    /// Frees all of it until the loan ends. nil if the disk has room anyway, or there is no reserve.
    package func borrow() -> Loan? { borrow(keeping: 0) }

    /// Frees half of it: queries can overlap for any length of time, and writers take what is free meanwhile.
    package func borrowForReading() -> Loan? { borrow(keeping: fullBytes / 2) }

    private func borrow(keeping kept: Int) -> Loan? {
        guard let free = Files.freeBytes(at: directory), free < Self.bytesMax, let file = try? File(path, .write),
            flock(file.descriptor, LOCK_SH) == 0, let size = try? file.size()
        else { return nil }
        if size > kept { try? file.truncate(to: kept) }
        return Loan(file, self, bytes: size)
    }

    /// Grows back to `earlierBytes` as far as there is room, and to its full size if there is plenty.
    package func refill(to earlierBytes: Int) {
        let (size, full) = (bytes, fullBytes)
        guard size < full, let free = Files.freeBytes(at: directory) else { return }
        let wanted = size + free >= 2 * full ? full : min(earlierBytes, size + free - Self.marginBytes)
        guard wanted > size, let file = try? File(path, Files.exists(path) ? .write : .createNew), file.tryLock()
        else { return }
        _ = posix_fallocate(file.descriptor, 0, off_t(wanted))
    }

    /// At most a quarter of the file system.
    private var fullBytes: Int {
        var status = statvfs()
        guard unsafe statvfs(directory, &status) == 0 else { return 0 }
        return min(Self.bytesMax, Int(clamping: UInt128(status.f_blocks) * UInt128(status.f_frsize) / 4))
    }

    /// Ends when it is released, at the latest.
    package final class Loan: Sendable {
        private let file: File
        private let reserve: DiskReserve
        private let bytes: Int

        fileprivate init(_ file: consuming File, _ reserve: DiskReserve, bytes: Int) {
            self.file = file
            self.reserve = reserve
            self.bytes = bytes
        }

        deinit { end() }

        package func end() {
            _ = flock(file.descriptor, LOCK_UN)
            reserve.refill(to: bytes)
        }
    }
}
