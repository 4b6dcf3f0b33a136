// The selected rows, group by group and sorted within each group: what a window function or DISTINCT ON needs.
//
// Rows are listed with their groups' ids, and distributed by counting. That keeps the order of the scan, so the rows of
// a time series need no further sorting. Where only the first few of each group are wanted, a row that as many others
// precede is not listed at all, and a row group whose bounds allow only such rows is not read.
internal import CScanKernels

struct RowOrder {
    private struct Entry {
        /// The smaller, the earlier.
        var key: Int64
        var group: UInt32
        /// The scan's number, and the row in its low `rowBits`.
        var place: UInt32
    }

    private static let rowBits: UInt32 = 17
    /// The groups, or the keys of one large group, are divided into so many ranges, which threads sort side by side.
    private static let rangeCount: Int = 32
    private static let largeGroupRows: Int = 32_768
    private static let samplesPerRange: Int = 16

    private let part: Part
    private let input: Input
    private let isDescending: Bool
    private let nullKey: Int64
    private let rankMax: Int

    init(_ order: lbx_kernel_order, _ part: Part) {
        let measure = part.run.request.measures[0]
        (self.part, input, isDescending) = (part, measure.input, measure.kind == .max)
        (nullKey, rankMax) = (order.has_nulls_first ? .min : .max, Int(order.rank_max))
    }

    func emit() throws(KernelError) {
        var rows = Buffer<lbx_kernel_row>()
        if part.rowCount > 0 {
            let grouping = try Grouping(part)
            let (entries, ends) = try distribute(try list(grouping), groups: grouping.count)
            try sort(entries, ends: ends)
            rows = try mark(entries)
        }
        let column = try ResultColumn(count: 1, part.arena)
        column.values.viewed(as: Text.self)[0] = rows.viewed()
        try part.team.host.emit(step: nil, [column], count: 1)
        extendLifetime(part.arena)
    }

    private func list(_ grouping: Grouping) throws(KernelError) -> [Buffer<Entry>] {
        let cells = grouping.count * rankMax
        let picks =
            rankMax > 0 && rankMax <= KernelLimits.pickedRanksMax
            && cells <= min(KernelLimits.pickedCellsMax, part.rowCount)
        let best = picks ? try GroupStates<Int64>(count: cells, initial: .max, part) : nil
        let all = try part.arena.allocate(
            Entry.self, count: picks ? part.team.workers.count * KernelLimits.blockRows : part.rowCount)
        let lists = (0..<part.pieces.count).map { _ in EntryList() }
        // Rows mostly lie in the order of time, so the best ones are then met first.
        let isBackwards = picks && isDescending
        try part.team.forEach(lists.count) { (turn, slot) throws(KernelError) in
            let index = isBackwards ? lists.count - 1 - turn : turn
            let (piece, worker) = (part.pieces[index], part.team.workers[slot])
            if let best, isOutranked(piece, grouping, best: best.slots[slot]) { return }
            try worker.enter(piece.scan)
            try piece.rows.forEachBlock(worker) { (block) throws(KernelError) in
                var own = all.slice(
                    picks ? slot * KernelLimits.blockRows : piece.offset + block.position, count: block.count)
                try read(block, of: piece, grouping, worker, into: own)
                if let best {
                    let picked = pick(among: own, best: best.slots[slot])
                    guard picked.count > 0 else { return }
                    own = try part.arena.allocate(count: picked.count)
                    own.copy(from: picked)
                }
                lists[index].blocks.append(own)
            }
        }
        return lists.flatMap(\.blocks)
    }

    /// Whether each group that the piece may have is known to have `rankMax` rows before all of the piece's.
    private func isOutranked(_ piece: Piece, _ grouping: Grouping, best: Buffer<Int64>) -> Bool {
        guard input.kind == .integer, input.conditions.isEmpty, let column = input.column,
            let bounds = piece.scan.chunks[column].bounds, nullKey == .max || !piece.scan.chunks[column].hasNulls
        else { return false }
        let earliest = isDescending ? ~bounds.upperBound : bounds.lowerBound
        return grouping.allGroups(of: piece) { best[(Int($0) + 1) * rankMax - 1] < earliest }
    }

    private final class EntryList {
        var blocks: [Buffer<Entry>] = []
    }

    private func read(
        _ block: Block, of piece: Piece, _ grouping: Grouping, _ worker: Worker, into entries: Buffer<Entry>
    ) throws(KernelError) {
        let groups = try grouping.read(block, of: piece, worker).numbers
        let values = try worker.read(input, block, of: piece.scan)
        let (keys, flip) = (values.integers, Int64(isDescending ? -1 : 0))
        if input.kind == .real {
            // Adding zero makes the two zeros tie.
            for index in entries.indices {
                keys[index] = sortKey(Double(bitPattern: UInt64(bitPattern: keys[index])) + 0)
            }
        }
        let first = UInt32(piece.scan.index) << Self.rowBits
        for index in entries.indices {
            entries[index] = Entry(
                key: keys[index] ^ flip, group: groups[index],
                place: first | UInt32(truncatingIfNeeded: block.row(index)))
        }
        if values.hasNulls { for index in entries.indices where values.nulls[index] { entries[index].key = nullKey } }
    }

    /// Drops the entries that `rankMax` others precede. `best` has each group's smallest keys so far, ascending.
    private func pick(among entries: Buffer<Entry>, best: Buffer<Int64>) -> Buffer<Entry> {
        let (rankMax, last) = (rankMax, entries.count - 1)
        for step in entries.indices {
            let entry = entries[isDescending ? last &- step : step]
            let first = Int(entry.group) &* rankMax
            var place = first &+ rankMax &- 1
            guard entry.key < best[place] else { continue }
            while place > first, entry.key < best[place &- 1] {
                best[place] = best[place &- 1]
                place &-= 1
            }
            best[place] = entry.key
        }
        var kept = 0
        for index in entries.indices {
            let entry = entries[index]
            entries[kept] = entry
            kept &+= entry.key <= best[Int(entry.group) &* rankMax &+ rankMax &- 1] ? 1 : 0
        }
        return entries.prefix(kept)
    }

    /// The entries by group, and where each group ends.
    private func distribute(_ lists: [Buffer<Entry>], groups: Int) throws(KernelError)
        -> (Buffer<Entry>, ends: Buffer<UInt32>)
    {
        let ends = try part.arena.allocate(UInt32.self, count: groups + 1, zeroed: true)
        for list in lists { for index in list.indices { ends[id: list[index].group &+ 1] &+= 1 } }
        for group in 0..<groups { ends[group &+ 1] &+= ends[group] }
        let entries = try part.arena.allocate(Entry.self, count: Int(ends[groups]))
        for list in lists {
            for index in list.indices {
                let entry = list[index]
                entries[id: ends[id: entry.group]] = entry
                ends[id: entry.group] &+= 1
            }
        }
        return (entries, ends.prefix(groups))
    }

    private func sort(_ entries: Buffer<Entry>, ends: Buffer<UInt32>) throws(KernelError) {
        guard ends.count < Self.rangeCount, entries.count >= Self.largeGroupRows else {
            return try sortEach(entries, ends: ends)
        }
        for group in ends.indices {
            let own = Self.slice(of: entries, group, ends: ends)
            guard !Self.takeStoredOrder(own) else { continue }
            let (divided, rangeEnds) = try divide(own)
            try sortEach(divided, ends: rangeEnds)
            own.copy(from: divided)
        }
    }

    private func sortEach(_ entries: Buffer<Entry>, ends: Buffer<UInt32>) throws(KernelError) {
        let team = part.team.limited(toRows: entries.count)
        try team.forEach(Self.rangeCount) { (range, slot) throws(KernelError) in
            try team.workers[slot].enter(part.pieces[0].scan)
            for group in ends.count * range / Self.rangeCount..<ends.count * (range + 1) / Self.rangeCount {
                let own = Self.slice(of: entries, group, ends: ends)
                guard !Self.takeStoredOrder(own) else { continue }
                var unsorted = unsafe UnsafeMutableBufferPointer(start: own.base, count: own.count)
                unsafe unsorted.sort { $0.key < $1.key }
            }
        }
    }

    private static func slice(of entries: Buffer<Entry>, _ group: Int, ends: Buffer<UInt32>) -> Buffer<Entry> {
        let start = group == 0 ? 0 : Int(ends[group &- 1])
        return entries.slice(start, count: Int(ends[group]) &- start)
    }

    /// Returns whether they are sorted now: they were, or they were in reverse, as times are for DESC.
    private static func takeStoredOrder(_ entries: Buffer<Entry>) -> Bool {
        var end = 1
        while end < entries.count, entries[end &- 1].key <= entries[end].key { end &+= 1 }
        guard end < entries.count else { return true }
        guard entries[0].key == entries[end &- 1].key else { return false }
        while end < entries.count, entries[end &- 1].key >= entries[end].key { end &+= 1 }
        guard end == entries.count else { return false }
        var all = unsafe UnsafeMutableBufferPointer(start: entries.base, count: entries.count)
        unsafe all.reverse()
        return true
    }

    /// A copy by ranges of the keys, whose bounds come from a sample, and where each range ends.
    private func divide(_ entries: Buffer<Entry>) throws(KernelError) -> (Buffer<Entry>, ends: Buffer<UInt32>) {
        let sampleCount = Self.rangeCount * Self.samplesPerRange
        let samples = (0..<sampleCount).map { entries[entries.count * $0 / sampleCount].key }.sorted()
        let firstKeys = try part.arena.allocate(Int64.self, count: Self.rangeCount)
        for range in firstKeys.indices { firstKeys[range] = samples[range * Self.samplesPerRange] }
        let group = entries[0].group
        for index in entries.indices {
            var (range, step) = (0, Self.rangeCount / 2)
            while step > 0 {
                range &+= firstKeys[range &+ step] <= entries[index].key ? step : 0
                step >>= 1
            }
            entries[index].group = UInt32(truncatingIfNeeded: range)
        }
        let (divided, ends) = try distribute([entries], groups: Self.rangeCount)
        for index in divided.indices { divided[index].group = group }
        return (divided, ends)
    }

    /// Cuts each group after the peers of its row number `rankMax`.
    private func mark(_ entries: Buffer<Entry>) throws(KernelError) -> Buffer<lbx_kernel_row> {
        let rows = try part.arena.allocate(lbx_kernel_row.self, count: entries.count)
        let rankMax = rankMax == 0 ? Int.max : rankMax
        var (count, groupStart, peersStart) = (0, 0, 0)
        for index in entries.indices {
            let entry = entries[index]
            var marks = entry.key == nullKey ? LBX_ROW_IS_AMBIGUOUS : 0
            if index == 0 || entry.group != entries[index &- 1].group {
                (groupStart, peersStart) = (index, index)
                marks |= LBX_ROW_STARTS_GROUP | LBX_ROW_STARTS_PEERS
            } else if entry.key != entries[index &- 1].key {
                peersStart = index
                marks |= LBX_ROW_STARTS_PEERS
            }
            rows[count] = lbx_kernel_row(
                row: entry.place & (1 << Self.rowBits - 1),
                scan: UInt16(truncatingIfNeeded: entry.place >> Self.rowBits),
                marks: UInt16(truncatingIfNeeded: marks))
            count &+= peersStart &- groupStart < rankMax ? 1 : 0
        }
        return rows.prefix(count)
    }
}
