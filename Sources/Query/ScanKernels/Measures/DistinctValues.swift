/// Each group's distinct values, of any kind, for a count that other workers' rows add to. The ids are found as for a
/// count, and only then resolved.
final class DistinctValues: Accumulator {
    private enum Marks {
        /// One bit for each pair of a group and an id.
        case bits(GroupStates<UInt64>, wordsPerGroup: Int)
        /// Where those would be nearly empty.
        case listed(GroupedValues<UInt32>)
    }

    private let numbering: Numbering
    private let marks: Marks
    private let arena: Arena
    /// Where each group's values end.
    private let ends: Buffer<Int>
    private var values: Buffer<Int128> = Buffer()

    init(_ input: Input, groups: Int, _ part: Part) throws(KernelError) {
        let numbering = try Numbering(input, part)
        let words = wordCount(bits: numbering.count)
        (self.numbering, arena, ends) = (numbering, part.arena, try part.arena.allocate(count: groups))
        if DistinctBitmaps.suits(numbering, groups: groups, rows: part.rowCount) {
            marks = .bits(try GroupStates(count: words * groups, part), wordsPerGroup: words)
        } else {
            marks = .listed(try GroupedValues(groups: groups, part))
        }
    }

    func add(_ block: Block, of piece: Piece, _ groups: Groups, _ worker: Worker, slot: Int) throws(KernelError) {
        _ = try numbering.read(block, of: piece, worker, into: worker.ids)
        let (ids, numbers, nullId) = (worker.ids, groups.numbers, numbering.nullId)
        switch marks {
        case .bits(let states, let wordsPerGroup):
            let (bits, stride) = (states.slots[slot], wordsPerGroup * 64)
            for index in numbers.indices { bits.set(Int(numbers[index]) &* stride &+ Int(ids[index])) }
        case .listed(let listed): listed.add(block, of: piece, groups) { ids[$0] == nullId ? nil : ids[$0] }
        }
    }

    func endPass() throws(KernelError) -> Bool {
        let ids: Buffer<UInt32>
        switch marks {
        case .bits(let states, let wordsPerGroup): ids = try list(states, wordsPerGroup: wordsPerGroup)
        case .listed(let listed): ids = try withoutDuplicates(listed)
        }
        values = try numbering.values(of: ids, arena).values
        return false
    }

    private func list(_ states: GroupStates<UInt64>, wordsPerGroup: Int) throws(KernelError) -> Buffer<UInt32> {
        states.merge(|)
        let ids = try arena.allocate(UInt32.self, count: states.total.bitCount() + 8)
        var end = 0
        for group in ends.indices {
            let own = states.total.slice(group * wordsPerGroup, count: wordsPerGroup)
            own.clear(Int(numbering.nullId))
            end += own.list(from: 0, into: ids.slice(end, count: ids.count - end))
            ends[group] = end
        }
        return ids.prefix(end)
    }

    private func withoutDuplicates(_ listed: GroupedValues<UInt32>) throws(KernelError) -> Buffer<UInt32> {
        let ids = listed.order()
        let seen = try arena.allocate(UInt64.self, count: wordCount(bits: numbering.count), zeroed: true)
        var end = 0
        for group in ends.indices {
            let (own, start) = (listed.values(of: group), end)
            for index in own.indices where !seen.has(Int(own[index])) {
                seen.set(Int(own[index]))
                ids[end] = own[index]
                end += 1
            }
            for index in start..<end { seen.clear(Int(ids[index])) }
            ends[group] = end
        }
        return ids.prefix(end)
    }

    func write(_ groups: Buffer<UInt32>, to column: ResultColumn) {
        for index in groups.indices {
            let group = Int(groups[index])
            let start = group == 0 ? 0 : ends[group - 1]
            column.values[index] = values.slice(start, count: ends[group] - start).addressAndCount
        }
    }
}
