// Segments of a log at rest have their whole length, mostly zeroes. A copy has the length, and takes the space of what is in it.
public import Base
public import Platform

public enum SparseCopy {
    /// Writes and syncs a new file; returns the bytes written. Its name is durable after a sync of the directory.
    public static func write(_ bytes: [UInt8], _ path: String, _ disk: any Disk = LinuxDisk()) throws(LeibrixError) -> Int {
        let file = try disk.openFile(path, .create)
        // Nothing is kept of what an earlier attempt left there.
        let end = used(bytes)
        try unsafe file.write(bytes.span.bytes.extracting(0..<end), at: 0)
        if end < bytes.count { try unsafe file.write([UInt8(0)].span.bytes, at: bytes.count - 1) }
        try file.sync()
        return end
    }

    /// How many bytes there are up to the last that is not zero. By words, since a segment has millions of bytes.
    private static func used(_ bytes: [UInt8]) -> Int {
        unsafe bytes.withUnsafeBytes { buffer in
            var end = buffer.count
            while end >= 8, unsafe buffer.loadUnaligned(fromByteOffset: end - 8, as: UInt64.self) == 0 { end -= 8 }
            while end > 0, unsafe buffer[end - 1] == 0 { end -= 1 }
            return end
        }
    }
}
