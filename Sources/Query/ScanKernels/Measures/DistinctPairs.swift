/// count(DISTINCT …) where bitmaps would be nearly empty: each row's group and id are listed, the list is partitioned by
/// hash, and each partition goes through a hash set that fits the cache.
final class DistinctPairs: Accumulator {
    /// For a NULL, and an empty slot.
    private static let absent: UInt64 = .max

    private let numbering: Numbering
    private let pairs: Buffer<UInt64>
    private let states: GroupStates<UInt32>
    private let part: Part

    init(_ numbering: Numbering, groups: Int, _ part: Part) throws(KernelError) {
        (self.numbering, self.part) = (numbering, part)
        (pairs, states) = (try part.arena.allocate(count: part.rowCount), try GroupStates(count: groups, part))
    }

    func add(_ block: Block, of piece: Piece, _ groups: Groups, _ worker: Worker, slot: Int) throws(KernelError) {
        _ = try numbering.read(block, of: piece, worker, into: worker.ids)
        let (own, ids, nullId) = (
            pairs.slice(piece.offset + block.position, count: block.count), worker.ids, numbering.nullId
        )
        for index in own.indices {
            own[index] = ids[index] == nullId ? Self.absent : UInt64(groups.numbers[index]) << 32 | UInt64(ids[index])
        }
    }

    func endPass() throws(KernelError) -> Bool {
        let partitions = try partition(try countFirstGroups())
        try part.team.forEach(partitions.count) { (index, slot) throws(KernelError) in
            try part.team.workers[slot].enter(part.pieces[0].scan)
            Self.count(partitions[index], into: states.slots[slot])
        }
        states.mergeCounts()
        return false
    }

    /// Counts each value for the first group that has it, and returns the pairs of its other groups. A visitor mostly
    /// has one city, and an order one customer, so few are left to hash.
    private func countFirstGroups() throws(KernelError) -> Buffer<UInt64> {
        guard AnchoredGroups.anchor(among: [numbering.count], rows: pairs.count) != nil else { return pairs }
        let first = try part.arena.allocate(UInt32.self, count: numbering.count, zeroed: true)
        let (pairs, counts) = (pairs, states.slots[0])
        var kept = 0
        for index in pairs.indices where pairs[index] != Self.absent {
            let pair = pairs[index]
            let (id, group) = (UInt32(truncatingIfNeeded: pair), UInt32(truncatingIfNeeded: pair >> 32))
            let isNew = first[id: id] == 0
            let known = isNew ? group &+ 1 : first[id: id]
            (first[id: id], pairs[kept]) = (known, pair)
            counts[id: group] &+= isNew ? 1 : 0
            kept &+= known == group &+ 1 ? 0 : 1
        }
        return pairs.prefix(kept)
    }

    private func partition(_ pairs: Buffer<UInt64>) throws(KernelError) -> [Buffer<UInt64>] {
        let count = min(pairs.count / KernelLimits.partitionRows, 1_024)
        guard count > 2 else { return [pairs] }
        func number(_ pair: UInt64) -> Int { Int(truncatingIfNeeded: (mix(pair, 0) >> 32 &* UInt64(count)) >> 32) }
        let ends = try part.arena.allocate(Int.self, count: count + 1, zeroed: true)
        for index in pairs.indices where pairs[index] != Self.absent { ends[number(pairs[index]) &+ 1] &+= 1 }
        for index in 1...count { ends[index] += ends[index - 1] }
        let sorted = try part.arena.allocate(UInt64.self, count: ends[count])
        let partitions = (0..<count).map { sorted.slice(ends[$0], count: ends[$0 + 1] - ends[$0]) }
        for index in pairs.indices where pairs[index] != Self.absent {
            let own = number(pairs[index])
            sorted[ends[own]] = pairs[index]
            ends[own] &+= 1
        }
        return partitions
    }

    private static func count(_ pairs: Buffer<UInt64>, into counts: Buffer<UInt32>) {
        // Equal pairs make a partition large, but its distinct ones are about as many as in any other.
        var size = 1 << (Int.bitWidth - (min(pairs.count, 4 * KernelLimits.partitionRows) + 1).leadingZeroBitCount + 1)
        while true {
            let table = Storage<UInt64>(count: size)
            defer { extendLifetime(table) }
            if fill(table.buffer, with: pairs) {
                let slots = table.buffer
                for index in slots.indices where slots[index] != absent { counts[Int(slots[index] >> 32)] &+= 1 }
                return
            }
            size *= 4
        }
    }

    /// False if the distinct pairs would fill more than three quarters of the slots.
    private static func fill(_ slots: Buffer<UInt64>, with pairs: Buffer<UInt64>) -> Bool {
        slots.fill(absent)
        var found = 0
        for index in pairs.indices where pairs[index] != absent {
            var place = Int(truncatingIfNeeded: mix(pairs[index], 0)) & (slots.count &- 1)
            while slots[place] != absent, slots[place] != pairs[index] { place = (place &+ 1) & (slots.count &- 1) }
            found &+= slots[place] == absent ? 1 : 0
            slots[place] = pairs[index]
            if found > slots.count / 4 * 3 { return false }
        }
        return true
    }

    func write(_ groups: Buffer<UInt32>, to column: ResultColumn) { column.write(states.total, of: groups) }
}
