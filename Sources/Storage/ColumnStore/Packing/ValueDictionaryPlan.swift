// Wide values that repeat, such as UUIDs of visitors and hashed ids, as codes into a list in the order of first use.
internal import CPacking

struct ValueDictionaryPlan {
    private static let entriesMax: Int = 1 << 16

    private let rows: Int
    private let valueWidth: Int
    private let distinct: Int

    /// `distinct` is an estimate. nil if codes of two bytes are too few.
    init?(rows: Int, valueWidth: Int, distinct: Int) {
        guard distinct <= Self.entriesMax else { return nil }
        (self.rows, self.valueWidth, self.distinct) = (rows, valueWidth, distinct)
    }

    /// Estimated.
    var bytes: Int { rows * (distinct <= 256 ? 1 : 2) + distinct * valueWidth }

    /// nil if the estimate was far too low. Values are compared by their bits.
    func pack(_ values: UnsafeRawPointer) -> PackedData? {
        switch valueWidth {
        case 4: unsafe pack(bits: values.assumingMemoryBound(to: UInt32.self))
        case 8: unsafe pack(bits: values.assumingMemoryBound(to: UInt64.self))
        default: unsafe pack(bits: values.assumingMemoryBound(to: UInt128.self))
        }
    }

    @inline(__always)
    private func pack<Bits: FixedWidthInteger & BitwiseCopyable>(bits values: UnsafePointer<Bits>) -> PackedData? {
        let countMax = min(distinct + distinct / 4 + 64, Self.entriesMax)
        let mask = 1 << (Int.bitWidth - (2 * countMax).leadingZeroBitCount) - 1
        let entryBytes = aligned(countMax * valueWidth)
        let memory = AlignedBuffer(capacity: entryBytes + (mask + 1) * 4 + rows * 2)
        defer { extendLifetime(memory) }
        let entries = unsafe memory.elements(Bits.self)
        // A slot holds a code plus one.
        let slots = unsafe (memory.base + entryBytes).initializeMemory(as: UInt32.self, repeating: 0, count: mask + 1)
        let codes = unsafe UnsafeMutableRawPointer(slots + mask + 1).assumingMemoryBound(to: UInt16.self)
        // Values that were chosen to collide would take quadratic time.
        var (count, probesLeft) = (0, 8 * rows)
        for row in 0..<rows {
            let value = unsafe values[row]
            var slot = Int(truncatingIfNeeded: hashInteger(value)) & mask
            while unsafe slots[slot] != 0 && entries[Int(slots[slot]) &- 1] != value {
                (slot, probesLeft) = ((slot &+ 1) & mask, probesLeft &- 1)
            }
            if unsafe slots[slot] == 0 {
                guard count < countMax else { return nil }
                unsafe entries[count] = value
                count &+= 1
                unsafe slots[slot] = UInt32(truncatingIfNeeded: count)
            }
            guard probesLeft > 0 else { return nil }
            unsafe codes[row] = UInt16(truncatingIfNeeded: slots[slot] &- 1)
        }
        let width = count <= 256 ? 1 : 2
        let packed = PackedData(.values, lbx_packed(rows: rows, width: width, valueWidth: valueWidth, count: count))
        unsafe packed.table.copyMemory(from: entries, byteCount: count * valueWidth)
        if width == 1 {
            let stored = unsafe packed.stored.assumingMemoryBound(to: UInt8.self)
            for row in 0..<rows { unsafe stored[row] = UInt8(truncatingIfNeeded: codes[row]) }
        } else {
            unsafe packed.stored.copyMemory(from: codes, byteCount: rows * 2)
        }
        return packed
    }
}
