// The rows of a data file that are deleted, as Delta and Iceberg both store them: a Roaring bitmap of 64 bits behind a magic number.
//
//   in a file   u32 length (highest byte first), the vector, a checksum
//   vector      u32 magic, u64 count of bitmaps, then of each the u32 that its rows begin with and the bitmap
//   bitmap      a cookie with the count of containers, which of them are runs, u16 key and u16 (rows - 1) of each, their offsets, the containers
//   container   u16 rows; or 65,536 bits when there are more than 4,096; or a u16 count of runs, and u16 first and u16 (length - 1) of each
package import Base

package struct DeletionVector {
    package enum Place: Sendable {
        case inline([UInt8])
        case file(String, offset: Int)
    }

    private static let magic = 1_681_511_377
    private static let (plainCookie, runsCookie) = (12_346, 12_347)
    private static let listedRowsMax = 4_096

    /// A bit a row, up to the last that is deleted; the first row is the highest bit, as in DuckDB's BIT.
    package private(set) var mask: [UInt8] = [0]
    private var cursor = ByteCursor([], name: "")

    /// Without a deleted row.
    package init() {}

    /// Adds a stored vector of the data file `data`. `read` gives a whole file.
    package mutating func add(_ place: Place, of data: String, read: (String) throws(LeibrixError) -> [UInt8])
        throws(LeibrixError)
    {
        switch place {
        case .inline(let bytes): cursor = ByteCursor(bytes[...], name: "the deletion vector of \(data)")
        case .file(let path, let offset):
            cursor = ByteCursor(try read(path)[...], name: path)
            try cursor.bytes(offset)
            cursor = ByteCursor(try cursor.bytes(cursor.bigEndian(4)), name: path)
        }
        try readVector()
    }

    private mutating func readVector() throws(LeibrixError) {
        guard try cursor.littleEndian(4) == Self.magic else { throw cursor.damaged }
        let bitmaps = try cursor.littleEndian(8)
        guard bitmaps != 0 else { return }
        // No file has 2^32 rows.
        guard bitmaps == 1, try cursor.littleEndian(4) == 0 else { throw cursor.damaged }
        let cookie = try cursor.littleEndian(4)
        let hasRuns = cookie & 0xFFFF == Self.runsCookie
        guard hasRuns || cookie == Self.plainCookie else { throw cursor.damaged }
        let count = hasRuns ? cookie >> 16 + 1 : try cursor.littleEndian(4)
        let areRuns = Array(try cursor.bytes(hasRuns ? (count + 7) / 8 : 0))
        var heads = ByteCursor(try cursor.bytes(count * 4), name: cursor.name)
        if !hasRuns || count >= 4 { try cursor.bytes(count * 4) }
        for index in 0..<count {
            let isRuns = hasRuns && areRuns[index / 8] >> (index % 8) & 1 == 1
            try readContainer(base: heads.littleEndian(2) << 16, rows: heads.littleEndian(2) + 1, isRuns: isRuns)
        }
    }

    private mutating func readContainer(base: Int, rows: Int, isRuns: Bool) throws(LeibrixError) {
        if isRuns {
            for _ in 0..<(try cursor.littleEndian(2)) {
                let first = try base + cursor.littleEndian(2)
                for row in try first...first + cursor.littleEndian(2) { delete(row) }
            }
        } else if rows <= Self.listedRowsMax {
            for _ in 0..<rows { delete(try base + cursor.littleEndian(2)) }
        } else {
            for (index, byte) in try cursor.bytes(8_192).enumerated() {
                for bit in 0..<8 where byte >> bit & 1 == 1 { delete(base + index * 8 + bit) }
            }
        }
    }

    package mutating func delete(_ row: Int) {
        if row / 8 >= mask.count { mask += repeatElement(0, count: row / 8 + 1 - mask.count) }
        mask[row / 8] |= 0x80 >> UInt8(row % 8)
    }

    /// An SQL condition that holds for the rows that are not deleted. `mask` is a BIT, and `row` a row's number in its file.
    package static func keeps(row: String, mask: String) -> String {
        "CASE WHEN \(row) < bit_length(\(mask)) THEN get_bit(\(mask), \(row)::INTEGER) = 0 ELSE true END"
    }
}
