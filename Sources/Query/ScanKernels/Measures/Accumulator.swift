/// One measure for all groups of an aggregation. Each worker adds to arrays of its own, which are merged after a pass.
protocol Accumulator: AnyObject {
    func add(_ block: Block, of piece: Piece, _ groups: Groups, _ worker: Worker, slot: Int) throws(KernelError)
    /// Returns whether it needs to see all rows once more.
    func endPass() throws(KernelError) -> Bool
    /// How many of `ResultColumn.extras` each group has.
    var extraDoubles: Int { get }
    func write(_ groups: Buffer<UInt32>, to column: ResultColumn)
}

extension Accumulator {
    var extraDoubles: Int { 0 }
}

extension Worker {
    /// The values of a block that are not NULL, at the front of `values`, and their groups.
    func readValid(_ input: Input, _ block: Block, of scan: Scan, _ groups: Groups) throws(KernelError)
        -> (values: Values, groups: Groups)
    {
        let values = try read(input, block, of: scan)
        guard values.hasNulls else { return (values, groups) }
        func compact<Element>(_ elements: Buffer<Element>, from source: Buffer<Element>) -> Int {
            var kept = 0
            for index in groups.numbers.indices {
                elements[kept] = source[index]
                kept &+= values.nulls[index] ? 0 : 1
            }
            return kept
        }
        switch input.kind {
        case .integer, .real: _ = compact(values.integers, from: values.integers)
        case .wide, .text: _ = compact(values.memory, from: values.memory)
        case .opaque: break
        }
        let kept = compact(validGroups, from: groups.numbers)
        return (values, Groups(numbers: validGroups.prefix(kept), isConstant: groups.isConstant && kept > 0))
    }
}

/// One array for each worker, with an element for each group.
struct GroupStates<State> {
    let slots: [Buffer<State>]

    /// Without `initial` all bytes are zero.
    init(count: Int, initial: State? = nil, _ part: Part) throws(KernelError) {
        var slots: [Buffer<State>] = []
        for _ in part.team.workers {
            slots.append(try part.arena.allocate(count: count, zeroed: initial == nil))
            if let initial { slots[slots.count - 1].fill(initial) }
        }
        self.slots = slots
    }

    /// After `merge`.
    var total: Buffer<State> { slots[0] }

    @inline(__always)
    func merge(_ combine: (State, State) -> State) {
        let total = total
        for other in slots.dropFirst() {
            for group in total.indices { total[group] = combine(total[group], other[group]) }
        }
    }
}

extension GroupStates<UInt32> {
    func mergeCounts() { merge(&+) }

    func count(_ groups: Groups, slot: Int) {
        let (counts, numbers) = (slots[slot], groups.numbers)
        if groups.isConstant {
            counts[id: numbers[0]] &+= UInt32(numbers.count)
        } else {
            for index in numbers.indices { counts[id: numbers[index]] &+= 1 }
        }
    }
}

extension ResultColumn {
    /// A count for each group.
    func write(_ counts: Buffer<UInt32>, of groups: Buffer<UInt32>) {
        for index in groups.indices { values[index] = Int128(counts[id: groups[index]]) }
    }
}
