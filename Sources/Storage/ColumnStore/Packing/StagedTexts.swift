internal import CPacking

/// A column's strings one after the other. NULLs are empty, and 16 bytes beyond the last string can be read.
@safe
struct StagedTexts {
    let offsets: UnsafePointer<UInt32>
    let heap: UnsafePointer<UInt8>
    let rows: Int
    let nulls: Int
    let longest: Int

    var bytes: Int { unsafe Int(offsets[rows]) }

    @inline(__always)
    func range(_ row: Int) -> Range<Int> { unsafe Range(uncheckedBounds: (Int(offsets[row]), Int(offsets[row &+ 1]))) }
}

// MARK: Hexadecimal digits

extension StagedTexts {
    private static let hexLengths: ClosedRange<Int> = 16...128
    private static let uuidLength: Int = 36

    /// nil unless all are UUIDs, or equally many pairs of hexadecimal digits, in lower case.
    func packHex() -> PackedData? {
        guard Self.hexLengths.contains(longest), longest % 2 == 0, bytes == longest * (rows - nulls) else { return nil }
        let isUUID = unsafe longest == Self.uuidLength && heap[8] == UInt8(ascii: "-")
        let width = isUUID ? 16 : longest / 2
        let packed = PackedData(.hex, lbx_packed(rows: rows, width: width, count: longest))
        let stored = unsafe packed.stored.assumingMemoryBound(to: UInt8.self)
        for row in 0..<rows where !range(row).isEmpty {
            let text = unsafe heap + range(row).lowerBound
            let target = unsafe stored + row &* width
            guard unsafe isUUID ? parseUUID(text, into: target) : parseHex(text, bytes: width, into: target) else {
                return nil
            }
        }
        return packed
    }
}

@inline(__always)
private func parseHex(_ text: UnsafePointer<UInt8>, bytes: Int, into target: UnsafeMutablePointer<UInt8>) -> Bool {
    var invalid: UInt8 = 0
    func nibble(_ character: UInt8) -> UInt8 {
        let (digit, letter) = (character &- UInt8(ascii: "0"), character &- UInt8(ascii: "a"))
        invalid |= (digit > 9 ? 1 : 0) & (letter > 5 ? 1 : 0)
        return (character & 15) &+ (character &>> 6) &* 9
    }
    for index in 0..<bytes { unsafe target[index] = nibble(text[2 &* index]) &<< 4 | nibble(text[2 &* index &+ 1]) }
    return invalid == 0
}

@inline(__always)
private func parseUUID(_ text: UnsafePointer<UInt8>, into target: UnsafeMutablePointer<UInt8>) -> Bool {
    let hyphen = UInt8(ascii: "-")
    guard unsafe text[8] == hyphen, unsafe text[13] == hyphen, unsafe text[18] == hyphen, unsafe text[23] == hyphen,
        unsafe parseHex(text, bytes: 4, into: target), unsafe parseHex(text + 9, bytes: 2, into: target + 4),
        unsafe parseHex(text + 14, bytes: 2, into: target + 6), unsafe parseHex(text + 19, bytes: 2, into: target + 8)
    else { return false }
    return unsafe parseHex(text + 24, bytes: 6, into: target + 10)
}

// MARK: Symbols

extension StagedTexts {
    /// nil if the codes take more than `bytesMax`.
    func packSymbols(bytesMax: Int) -> PackedData? {
        guard longest <= Int(LBX_PACKED_TEXT_BYTES_MAX), bytes <= Int32.max else { return nil }
        let trainer = SymbolTrainer(self)
        let table = trainer.train()
        guard trainer.codeShare * Double(bytes) <= Double(bytesMax) else { return nil }
        let memory = AlignedBuffer(capacity: (rows + 1) * 4 + 2 * bytes + 8)
        defer { extendLifetime(memory) }
        let ends = unsafe memory.elements(UInt32.self)
        let codes = unsafe UnsafeMutableRawPointer(ends + rows + 1).assumingMemoryBound(to: UInt8.self)
        unsafe table.encode(self, into: codes, offsets: ends)
        guard unsafe ends[rows] <= bytesMax else { return nil }
        let (width, shift) = unsafe offsetShape(ends)
        var header = lbx_packed(rows: rows, width: width, shift: shift, count: longest)
        header.code_bytes = unsafe ends[rows]
        let packed = PackedData(.symbols, header)
        let anchors = unsafe packed.table.assumingMemoryBound(to: UInt32.self)
        let stored = unsafe packed.stored
        for row in 0...rows {
            let anchor = unsafe ends[(row &>> shift) &<< shift]
            unsafe anchors[row &>> shift] = anchor
            let distance = unsafe ends[row] &- anchor
            if width == 1 {
                unsafe stored.storeBytes(of: UInt8(distance), toByteOffset: row, as: UInt8.self)
            } else {
                unsafe stored.storeBytes(of: UInt16(distance), toByteOffset: row &* 2, as: UInt16.self)
            }
        }
        unsafe table.write(to: packed.symbols)
        unsafe packed.codes.copyMemory(from: codes, byteCount: Int(header.code_bytes))
        return packed
    }

    /// The width and block size with which the offsets take the fewest bytes. Blocks of one row always fit.
    private func offsetShape(_ offsets: UnsafePointer<UInt32>) -> (width: Int, shift: Int) {
        func fits(_ shift: Int, in limit: UInt32) -> Bool {
            stride(from: 0, through: rows, by: 1 << shift).allSatisfy { first in
                unsafe offsets[min(first + 1 << shift - 1, rows)] - offsets[first] <= limit
            }
        }
        // From 8 rows on, a block's anchor costs less than a second byte for each.
        if let shift = (3...7).last(where: { fits($0, in: 0xFF) }) { return (1, shift) }
        return (2, (0...10).last { fits($0, in: 0xFFFF) } ?? 0)
    }
}
