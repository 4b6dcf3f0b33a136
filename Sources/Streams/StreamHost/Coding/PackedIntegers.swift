// Frame-of-reference packing of 64-bit columns for the log, whose speed is the disk's. Keys, counts and the times of
// one batch mostly lie close together.
//
//   u8 width: 1, 2 or 4 · i64 minimum · rows * width bytes, each value less the minimum
internal import Base

enum PackedIntegers {
    /// Fewer rows fit one disk block either way.
    static let rowsMin = 256

    /// False, with nothing appended, where the values span more than 32 bits.
    static func append(_ values: Span<Int64>, to bytes: inout [UInt8]) -> Bool {
        var (low, high) = (Int64.max, Int64.min)
        for row in values.indices { (low, high) = (min(low, values[row]), max(high, values[row])) }
        switch UInt64(bitPattern: high &- low) {
        case ...0xFF: append(values, low, UInt8.self, to: &bytes)
        case ...0xFFFF: append(values, low, UInt16.self, to: &bytes)
        case ...0xFFFF_FFFF: append(values, low, UInt32.self, to: &bytes)
        default: return false
        }
        return true
    }

    private static func append<Narrow: FixedWidthInteger & BitwiseCopyable>(
        _ values: Span<Int64>, _ low: Int64, _: Narrow.Type, to bytes: inout [UInt8]
    ) {
        let width = MemoryLayout<Narrow>.size
        bytes.append(UInt8(width))
        bytes.append(integer: UInt64(bitPattern: low))
        let start = bytes.count
        bytes.append(contentsOf: repeatElement(0, count: values.count * width))
        unsafe bytes.withUnsafeMutableBytes { target in
            for row in values.indices {
                let difference = Narrow(truncatingIfNeeded: values[row] &- low)
                unsafe target.storeBytes(of: difference, toByteOffset: start &+ row &* width, as: Narrow.self)
            }
        }
    }

    /// Calls `store` with each row's number and value.
    static func read(
        _ bytes: [UInt8], at offset: inout Int, rows: Int, _ store: (Int, UInt64) -> Void
    ) throws(LeibrixError) {
        let width = try bytes.integer(UInt8.self, at: &offset)
        let low = try bytes.integer(UInt64.self, at: &offset)
        for row in 0..<rows {
            switch width {
            case 1: store(row, low &+ UInt64(try bytes.integer(UInt8.self, at: &offset)))
            case 2: store(row, low &+ UInt64(try bytes.integer(UInt16.self, at: &offset)))
            case 4: store(row, low &+ UInt64(try bytes.integer(UInt32.self, at: &offset)))
            default: throw .damagedRows
            }
        }
    }
}
