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

    func test(_ block: Block, of chunk: Chunk, into passing: Buffer<Bool>) {
        let (table, first, outside) = (members.buffer, first, outside)
        chunk.mapIntegers(block, into: passing) {
            table.has(Int(truncatingIfNeeded: min(UInt64(bitPattern: $0 &- first), outside)))
        }
    }
}
