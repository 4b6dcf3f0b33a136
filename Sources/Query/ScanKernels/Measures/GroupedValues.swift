/// The values of a part's rows, collected by any number of threads and then ordered by group.
struct GroupedValues<Value> {
    /// The group of a row without a value.
    private static var absent: UInt32 { .max }

    private let rowGroups: Buffer<UInt32>
    private let rowValues: Buffer<Value>
    private let ordered: Buffer<Value>
    /// Where each group's values end, once they are ordered.
    private let ends: Buffer<Int>

    init(groups: Int, _ part: Part) throws(KernelError) {
        rowGroups = try part.arena.allocate(count: part.rowCount)
        rowValues = try part.arena.allocate(count: part.rowCount)
        ordered = try part.arena.allocate(count: part.rowCount)
        ends = try part.arena.allocate(count: groups + 1, zeroed: true)
    }

    /// `groups` may be fewer than the block's rows. `value` is nil for a NULL.
    @inline(__always)
    func add(_ block: Block, of piece: Piece, _ groups: Groups, value: (Int) -> Value?) {
        let start = piece.offset + block.position
        let (own, values) = (rowGroups.slice(start, count: block.count), rowValues.slice(start, count: block.count))
        own.fill(Self.absent)
        for index in groups.numbers.indices {
            if let value = value(index) { (own[index], values[index]) = (groups.numbers[index], value) }
        }
    }

    /// A counting sort. Returns the values of all groups, in their order.
    func order() -> Buffer<Value> {
        for row in rowGroups.indices where rowGroups[row] != Self.absent { ends[Int(rowGroups[row]) + 1] += 1 }
        for group in 1..<ends.count { ends[group] += ends[group - 1] }
        for row in rowGroups.indices where rowGroups[row] != Self.absent {
            ordered[ends[id: rowGroups[row]]] = rowValues[row]
            ends[id: rowGroups[row]] += 1
        }
        return ordered.prefix(ends[ends.count - 1])
    }

    /// After `order`.
    func values(of group: Int) -> Buffer<Value> {
        let start = group == 0 ? 0 : ends[group - 1]
        return ordered.slice(start, count: ends[group] - start)
    }
}

extension Buffer {
    /// As a result's value has a list.
    var addressAndCount: Int128 { unsafe Int128(count) << 64 | Int128(UInt(bitPattern: base)) }
}
