internal import Base
internal import Platform

/// How far a file was read, and how to recognize it under any name.
struct FileProgress: Hashable {
    /// Of a file that is read by rows: its size.
    var bytes = 0
    var rows = 0
    /// Read to its end, where the format has one.
    var isWhole = false
    /// Inside a record that was too long.
    var isSkipping = false
    /// The last line was read without a line end.
    var isUnterminated = false
    var inode: UInt64 = 0
    /// A hash of the first and the last bytes that were read; nil in positions of releases that had none.
    var fingerprint: UInt64?

    /// FNV-1a, which must stay the same: positions are stored.
    static func fingerprint(head: ArraySlice<UInt8>, tail: ArraySlice<UInt8>) -> UInt64 {
        var hash: UInt64 = 0xCBF2_9CE4_8422_2325
        for byte in head + tail { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01B3 }
        return hash
    }

    /// The fingerprint of a file's first `bytes` bytes.
    static func fingerprint(of path: String, bytes: Int) throws(LeibrixError) -> UInt64 {
        let file = try File(path, .read)
        let count = min(bytes, ConnectorLimits.fingerprintBytes)
        return fingerprint(head: try file.read(count, at: 0)[...], tail: try file.read(count, at: bytes - count)[...])
    }

    /// Whether a file begins with what was read.
    func isContinued(by file: ListedFile) throws(LeibrixError) -> Bool {
        guard file.size >= bytes else { return false }
        guard let fingerprint else { return true }
        return try fingerprint == Self.fingerprint(of: file.path, bytes: bytes)
    }
}

/// A file as a listing found it. While all of this stays the same, so does its content.
struct ListedFile: Hashable {
    let path: String
    let size: Int
    let inode: UInt64
    let modifiedNanos: Int64

    /// nil for a folder, and where there is nothing.
    init?(_ path: String) {
        guard let status = Files.status(path), !status.isDirectory else { return nil }
        (self.path, size, inode, modifiedNanos) = (path, status.size, status.inode, status.modifiedNanos)
    }
}
