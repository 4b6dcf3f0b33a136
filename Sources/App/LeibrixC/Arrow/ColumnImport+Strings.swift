// Strings as our 16-byte entries: the length, then up to 12 bytes inline, or 4 bytes and the address of all of them.
internal import Base
internal import CLeibrix
internal import Columnar

extension ColumnImport {
    private static let inlineBytesMax = 12

    func strings(_ type: DataType, offsetWidth width: Int) throws(LeibrixError) -> Column {
        let offsets = try unsafe buffer(1)
        let end = unsafe count == 0 ? 0 : integer(offsets, count, width: width)
        let bytes = try unsafe buffer(2, mayBeEmpty: end == 0)
        let isText = type == .varchar
        return try converted(type) { row throws(LeibrixError) in
            let range = try unsafe range(offsets, row, width: width, end: end)
            return try unsafe Self.entry(bytes + range.lowerBound, count: range.count, isText: isText)
        }
    }

    /// The buffers are the bitmap, the views, any number with bytes, and the sizes of those.
    func views(_ type: DataType) throws(LeibrixError) -> Column {
        let views = try unsafe buffer(1)
        let last = unsafe Int(array.n_buffers) - 1
        let isText = type == .varchar
        return try converted(type) { row throws(LeibrixError) in
            let view = unsafe load(views, row, as: (UInt32, UInt32, UInt32, UInt32).self)
            let (length, index, offset) = (Int(view.0), Int(view.2), Int(view.3))
            if length <= Self.inlineBytesMax {
                return try unsafe Self.entry(views + (start + row) * 16 + 4, count: length, isText: isText)
            }
            guard index + 2 < last,
                try unsafe offset + length <= buffer(last).loadUnaligned(fromByteOffset: index * 8, as: Int.self)
            else { throw .malformedArrow("a view is out of range") }
            return try unsafe Self.entry(buffer(index + 2) + offset, count: length, isText: isText)
        }
    }

    private static func entry(_ start: UnsafeRawPointer, count: Int, isText: Bool) throws(LeibrixError) -> Int128 {
        guard count <= Int32.max else { throw .malformedArrow("a value is longer than 2 GB") }
        let bytes = unsafe UnsafeRawBufferPointer(start: start, count: count)
        if isText, unsafe bytes.reduce(0, |) >= 0x80, unsafe String(validating: bytes, as: UTF8.self) == nil {
            throw .invalidUTF8
        }
        if count > inlineBytesMax {
            let prefix = unsafe Int64(start.loadUnaligned(as: UInt32.self))
            return words(prefix &<< 32 | Int64(count), Int64(Int(bitPattern: start)))
        }
        return unsafe bytes.reversed().reduce(Int128(0)) { $0 &<< 8 | Int128($1) } &<< 32 | Int128(count)
    }
}
