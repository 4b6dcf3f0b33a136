/// A large set of integers that lie close together, such as the keys of the dimension rows that pass a filter.
struct IntegerTable {
    let keys: [Int64]
    private let first: Int64
    /// One more than the range has integers: the last stands for all others.
    private let members: Storage<Bool>

    /// nil if the keys are few or far apart.
    init?(_ keys: [Int64]) {
        guard keys.count > KernelLimits.comparedValuesMax, let least = keys.min(), let greatest = keys.max(),
            Int128(greatest) - Int128(least) < min(max(64 * keys.count, 1 << 18), 1 << 24)
        else { return nil }
        (self.keys, first, members) = (keys, least, Storage(count: Int(greatest - least) + 2, zeroed: true))
        for key in keys { members.buffer[Int(key - least)] = true }
    }

    func test(_ block: Block, of chunk: Chunk, into passing: Buffer<Bool>) {
        let (table, first) = (members.buffer, first)
        let outside = UInt64(table.count - 1)
        chunk.mapIntegers(block, into: passing) {
            table[Int(truncatingIfNeeded: min(UInt64(bitPattern: $0 &- first), outside))]
        }
    }
}
