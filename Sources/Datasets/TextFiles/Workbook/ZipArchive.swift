// The directory of a ZIP file (PKWARE's APPNOTE, section 4.3), as far as workbooks use it.
internal import Base
internal import DuckDBKit

struct ZipArchive {
    private struct Entry {
        var method: Int
        var packedBytes: Int
        var bytes: Int
        var offset: Int
    }

    private static let directoryBytesMax = 16 << 20

    private let file: ReadableFile
    /// By name in lower case.
    private var entries: [String: Entry] = [:]

    static let damaged = LeibrixError(
        .invalidValue, "it is not a complete .xlsx workbook: it is cut, damaged or protected by a password",
        hint: "Save it again as .xlsx, without a password. If it is still being written, it is loaded when complete.")

    init(_ file: ReadableFile) throws(LeibrixError) {
        self.file = file
        let tail = try file.read(min(file.size, 66_000), at: max(file.size - 66_000, 0))
        guard let end = tail.indices.last(where: { tail.number(4, at: $0) == 0x0605_4B50 }) else { throw Self.damaged }
        var (size, offset) = (tail.number(4, at: end + 12), tail.number(4, at: end + 16))
        if tail.number(4, at: end - 20) == 0x0706_4B50 {
            let large = try file.read(56, at: tail.number(8, at: end - 12))
            (size, offset) = (large.number(8, at: 40), large.number(8, at: 48))
        }
        let directory = try file.read(min(size, Self.directoryBytesMax), at: offset)
        var at = 0
        while directory.number(4, at: at) == 0x0201_4B50 {
            let (name, extra) = (at + 46, at + 46 + directory.number(2, at: at + 28))
            let comment = extra + directory.number(2, at: at + 30)
            guard comment <= directory.count else { throw Self.damaged }
            entries[String(decoding: directory[name..<extra], as: UTF8.self).lowercased()] =
                Self.entry(directory, at: at, extra: extra..<comment)
            at = comment + directory.number(2, at: at + 32)
        }
    }

    private static func entry(_ directory: [UInt8], at: Int, extra: Range<Int>) -> Entry {
        var block = extra.lowerBound
        while block < extra.upperBound, directory.number(2, at: block) != 1 {
            block += 4 + directory.number(2, at: block + 2)
        }
        // ZIP64 keeps the values that do not fit in a block of their own, in this order.
        var next = block + 4
        let values = [24, 20, 42].map { field -> Int in
            guard directory.number(4, at: at + field) == 0xFFFF_FFFF else { return directory.number(4, at: at + field) }
            next += 8
            return directory.number(8, at: next - 8)
        }
        return Entry(
            method: directory.number(2, at: at + 10), packedBytes: values[1], bytes: values[0], offset: values[2])
    }

    /// Throws `limitExceeded` for a part that would be too large to read.
    func checkSizes() throws(LeibrixError) {
        guard entries.values.allSatisfy({ $0.bytes <= TextFileLimits.workbookPartBytesMax }) else {
            throw Self.tooLarge
        }
    }

    static let tooLarge = LeibrixError(
        .limitExceeded,
        "a part of the workbook unpacks to more than \(TextFileLimits.workbookPartBytesMax >> 30) GB, "
            + "the limit", hint: "Save the sheet as CSV.")

    /// nil where the archive has no such part.
    func tags(of name: String) throws(LeibrixError) -> XMLTags? {
        guard let entry = entries[name.lowercased()] else { return nil }
        let header = try file.read(30, at: entry.offset)
        guard header.number(4, at: 0) == 0x0403_4B50, entry.method == 0 || entry.method == 8 else { throw Self.damaged }
        let start = entry.offset + 30 + header.number(2, at: 26) + header.number(2, at: 28)
        return XMLTags(
            try ByteInput(file, start..<start + entry.packedBytes, codec: entry.method == 8 ? .deflate : nil))
    }
}

extension [UInt8] {
    /// Little-endian, of 48 bits at most; 0 outside the array.
    fileprivate func number(_ width: Int, at: Int) -> Int {
        guard at >= 0, at + width <= count else { return 0 }
        return self[at..<at + Swift.min(width, 6)].reversed().reduce(0) { $0 << 8 | Int($1) }
    }
}
