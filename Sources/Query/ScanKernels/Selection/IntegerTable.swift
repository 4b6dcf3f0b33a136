/// A large set of integers that lie close together, such as the keys of the dimension rows that pass a filter.
struct IntegerTable {
    let keys: [Int64]
    private let first: Int64
    /// A bit for each integer of the range, and one more that stands for all others.
    private let members: Storage<UInt64>
    private let outside: UInt64

    /// nil if the keys are few or far apart.
    init?(_ keys: [Int64]) {
        let rangeMax: Int = min(max(512 * keys.count, KernelLimits.memberBitsMin), KernelLimits.memberBitsMax)
        guard keys.count > KernelLimits.comparedValuesMax, let least = keys.min(), let greatest = keys.max(),
            Int128(greatest) - Int128(least) < rangeMax
        else { return nil }
        let count: Int = Int(greatest - least) + 1
        (self.keys, first, outside) = (keys, least, UInt64(count))
        members = Storage(count: wordCount(bits: count + 1), zeroed: true)
        for key in keys { members.buffer.set(Int(key - least)) }
    }

    /// Clears the bits of the values that fail, whether or not they are NULL. False unless they are stored in 32 bits.
    func apply(to bits: Bitmap, _ chunk: Chunk, rows: Int, isNegated: Bool) -> Bool {
        guard chunk.encoding == .plain || chunk.encoding == .frame, chunk.width == 4,
            let range = chunk.storedRange(low: first, high: first + Int64(outside - 1))
        else { return false }
        let least: Int64 = chunk.encoding == .frame ? chunk.base : Int64(Int32.min)
        bits.keep(
            chunk.data.viewed(as: UInt32.self).prefix(rows), in: range, members: members.buffer,
            offset: Int(max(least, first) - first), isNegated: isNegated)
        return true
    }

    func test(_ block: Block, of chunk: Chunk, into passing: Buffer<Bool>) {
        let (table, first, outside) = (members.buffer, first, outside)
        chunk.mapIntegers(block, into: passing) {
            table.has(Int(truncatingIfNeeded: min(UInt64(bitPattern: $0 &- first), outside)))
        }
    }
}
