internal import CScanKernels

/// Which version of the loops in CScanKernels runs.
enum Instructions: Sendable {
    case portable, avx2

    static let best: Instructions = lbx_has_avx2() ? .avx2 : .portable
}

/// One bit a row, lowest bit first.
typealias Bitmap = Buffer<UInt64>

@inline(__always)
func wordCount(bits: Int) -> Int { (bits + 63) >> 6 }

extension Buffer<UInt64> {
    @inline(__always)
    func has(_ bit: Int) -> Bool { self[bit >> 6] &>> UInt64(truncatingIfNeeded: bit) & 1 != 0 }

    @inline(__always)
    func set(_ bit: Int) { self[bit >> 6] |= 1 &<< UInt64(truncatingIfNeeded: bit) }

    @inline(__always)
    func clear(_ bit: Int) { self[bit >> 6] &= ~(1 &<< UInt64(truncatingIfNeeded: bit)) }

    /// Sets the first `bits`, and clears the rest of the last word.
    func setAll(bits: Int) {
        fill(.max)
        if bits & 63 != 0 { self[count - 1] = 1 << UInt64(bits & 63) - 1 }
    }

    func bitCount(_ instructions: Instructions = .best) -> Int {
        unsafe lbx_count_bits(instructions == .avx2, base, count)
    }

    /// Writes `first` plus the position of each set bit, and returns how many. `rows` needs room for 8 more.
    func list(from first: Int, into rows: Buffer<UInt32>, _ instructions: Instructions = .best) -> Int {
        assert(bitCount() + 8 <= rows.count)
        return unsafe lbx_list_bits(instructions == .avx2, base, count, UInt32(first), rows.base)
    }

    /// Clears the bits of the block's rows that do not pass. A block without a list starts at a whole byte.
    func keep(_ passing: Buffer<Bool>, of block: Block) {
        let eights = passing.prefix(block.list == nil ? block.count & ~7 : 0).viewed(as: UInt64.self)
        let bytes = viewed(as: UInt8.self).slice(block.start / 8, count: eights.count)
        // The product has the low bit of each of eight bytes in its highest byte.
        for index in eights.indices {
            bytes[index] &= UInt8(truncatingIfNeeded: (eights[index] &* 0x0102_0408_1020_4080) >> 56)
        }
        for index in 8 * eights.count..<block.count {
            let row = block.row(index)
            self[row >> 6] &= ~((passing[index] ? 0 : 1) &<< UInt64(truncatingIfNeeded: row))
        }
    }

    /// Clears the bits of the values, of `width` bytes each, that are in none of the ranges; if negated, in one.
    func keep(
        _ values: Buffer<UInt8>, width: Int, in ranges: [lbx_stored_range], isNegated: Bool,
        _ instructions: Instructions = .best
    ) {
        let rows = values.count / width
        assert(wordCount(bits: rows) <= count)
        unsafe lbx_keep_ranges(instructions == .avx2, values.base, width, rows, ranges, ranges.count, isNegated, base)
    }

    /// Clears the bits of the values that are no members; if negated, of the others. Only those of the range can be,
    /// and its first has bit `offset`.
    func keep(
        _ values: Buffer<UInt32>, in range: lbx_stored_range, members: Bitmap, offset: Int, isNegated: Bool,
        _ instructions: Instructions = .best
    ) {
        assert(wordCount(bits: values.count) <= count && offset + Int(range.span) < members.count * 64)
        unsafe lbx_keep_members(
            instructions == .avx2, values.base, values.count, range, members.base, UInt32(offset), isNegated, base)
    }
}
