// The first rows of each group with their numbers: ROW_NUMBER(), RANK() or DENSE_RANK() OVER (PARTITION BY … ORDER BY …) <= n, the number being a
// column of the result.
//
// A row that comes or goes moves those behind it. The first rows before and after it are compared, and what differs leaves: the old ones with -1, then the
// new ones with +1. Where nothing is taken back, what is not among the first can never get there, and goes.
internal import Base

final class RankOperator: TreeTop {
    /// The first rows of a group at one moment.
    private final class Region {
        let rows: RowBuffer
        let nodes: Lane<UInt>
        let ranks: Lane<Int64>
        var count = 0
        private let arena = Arena()

        init(_ kinds: [LaneKind]) {
            rows = RowBuffer(kinds)
            for column in kinds.indices { rows.columns[column].hasNulls = true }
            nodes = arena.lane(UInt.self, count: StreamLimits.chunkRowsMax)
            ranks = arena.lane(Int64.self, count: StreamLimits.chunkRowsMax)
        }
    }

    private let rank: TopPlan.Rank
    private let before: Region
    private let after: Region
    private let timers = TimerHeap()

    init(_ plan: TopPlan, _ rank: TopPlan.Rank, child: PlanNode, limit: Int, next: Operator) {
        let kinds: [LaneKind] = plan.storedKinds(child)
        (self.rank, before, after) = (rank, Region(kinds), Region(kinds))
        super.init("rank", plan, child: child, ttl: plan.ttl, limit: limit, next: next)
    }

    override var bounds: [OperatorBound] {
        let note = plan.retracts ? "goes when it is taken back" : "those with numbers up to \(plan.count)"
        return [OperatorBound(unit: "row", bytes: directory.bytesPerKey + tree.store.rowBytes, countMax: limit, timeToLive: plan.timeKey == nil ? nil : plan.timeLag, note: note)]
    }

    override func change(_ root: UInt, row: Int, weight: Int64, key: Memory) -> UInt? {
        if weight < 0 && tree.find(root, staged, row) == nil { return nil }
        if root == 0 { addTimer(for: key) }
        if !plan.isFinal { read(root, into: before) }
        let changed: UInt = tree.change(root, staged, row, weight)
        read(changed, into: after)
        if !plan.isFinal { tellChanges(weight) }
        return plan.retracts ? changed : pruned(changed)
    }

    override func didLoad(_ key: Memory) { addTimer(for: key) }

    private func addTimer(for key: Memory) {
        guard plan.timeKey != nil, case let number = directory.number(of: key), let time = time(of: number) else {
            return
        }
        timers.add(time, Int64(number))
    }

    /// The rows with numbers up to the plan's. Of more than a chunk, the first.
    private func read(_ root: UInt, into region: Region) {
        region.count = 0
        var distinct: Int64 = 0
        var index: Int64 = 0
        while region.count < StreamLimits.chunkRowsMax, let node = tree.row(root, at: index) {
            let place = region.count
            tree.store.read(node, kinds.count, into: region.rows.columns, first: 0, row: place)
            let isPeer = place > 0 && isPeer(region.rows, place - 1, place)
            if !isPeer { distinct += 1 }
            let number =
                switch rank {
                case .rowNumber: index + 1
                case .rank: isPeer ? region.ranks[place - 1] : index + 1
                case .denseRank: distinct
                }
            if number > Int64(plan.count) { return }
            region.nodes[place] = node.address
            region.ranks[place] = number
            region.count += 1
            index += 1
        }
    }

    private func isPeer(_ rows: RowBuffer, _ first: Int, _ second: Int) -> Bool {
        for column in columnCount..<kinds.count where !sameValue(kinds[column], rows.columns[column], first, rows.columns[column], second) { return false }
        return true
    }

    /// Without the rows behind the first ones, which nothing can bring back.
    private func pruned(_ root: UInt) -> UInt {
        var root = root
        while tree.rows(root) > Int64(after.count), let last = tree.row(root, at: tree.rows(root) - 1) {
            tree.store.read(last, kinds.count, into: before.rows.columns, first: 0, row: StreamLimits.chunkRowsMax - 1)
            root = tree.change(root, before.rows.columns, StreamLimits.chunkRowsMax - 1, -1)
            counts.buffered -= 1
            counts.filtered += 1
        }
        return root
    }

    /// What is no more leaves first.
    private func tellChanges(_ weight: Int64) {
        for isNew in [false, true] {
            var (old, new) = (0, 0)
            while old < before.count || new < after.count {
                let isSame = old < before.count && new < after.count && before.nodes[old] == after.nodes[new]
                if isSame {
                    if before.ranks[old] != after.ranks[new] { isNew ? emit(after, new, 1) : emit(before, old, -1) }
                    old += 1
                    new += 1
                } else if new < after.count && (weight > 0 || old >= before.count) {
                    if isNew { emit(after, new, 1) }
                    new += 1
                } else {
                    if !isNew { emit(before, old, -1) }
                    old += 1
                }
            }
        }
    }

    private func emit(_ region: Region, _ row: Int, _ weight: Int8) {
        let index: Int = addOutputRow(weight: weight)
        for column in 0..<columnCount {
            copyValue(out.kinds[column], region.rows.columns[column], row, out.columns[column], index)
        }
        out.columns[columnCount].ints[index] = region.ranks[row]
        out.columns[columnCount].nulls[index] = 0
    }

    override func emitGroup(_ key: Memory, weight: Int8) {
        read(root(of: key), into: before)
        for row in 0..<before.count { emit(before, row, weight) }
    }

    /// Closes the groups that no row can enter any more.
    override func advance(_ watermark: Int64) {
        while !plan.isFinal, timers.count > 0, timers.earliest &+ plan.timeLag < watermark {
            // A group that retractions have emptied leaves its timer behind, and its record to another group.
            let (due, number): (Int64, Int64) = timers.removeFirst()
            if time(of: Int(number)) == due { close(Int(number)) }
        }
        super.advance(watermark)
    }
}
