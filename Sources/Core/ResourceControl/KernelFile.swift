internal import Base
internal import Platform

/// Files of procfs and cgroupfs. They report no size, and take each value in one write.
enum KernelFile {
    private static let bytesMax = 64 << 10

    /// Empty if the file cannot be read.
    static func words(_ path: String) -> [String] {
        let bytes = (try? File(path, .read).read(bytesMax, at: 0)) ?? []
        return String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace).map(String.init)
    }

    static func write(_ value: String, to path: String) throws(LeibrixError) {
        let bytes = Array(value.utf8)
        try unsafe File(path, .create).write(bytes.span.bytes, at: 0)
    }
}
