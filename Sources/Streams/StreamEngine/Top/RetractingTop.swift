// The first rows of each group where rows may be taken back: all rows are kept, a tree a group in the order asked for. What
// a row changes among the first leaves: itself, and the one that moves out of or into them.
internal import Base

final class RetractingTop: TreeTop {
    private var sweeps = SweepSchedule()

    init(_ plan: TopPlan, child: PlanNode, limit: Int, next: Operator) {
        super.init("top", plan, child: child, ttl: nil, limit: limit, next: next)
    }

    override var bounds: [OperatorBound] {
        [OperatorBound(unit: "row", bytes: directory.bytesPerKey + tree.store.rowBytes, countMax: limit, timeToLive: nil, note: "goes when it is taken back")]
    }

    override func change(_ root: UInt, row: Int, weight: Int64, key: Memory) -> UInt? {
        let (before, copies) = tree.place(root, staged, row)
        if weight < 0 && copies == 0 { return nil }
        let room = Int64(plan.count) - before
        let changed = tree.change(root, staged, row, weight)
        // Equal rows stand together: only as many of them as have room are among the first.
        if !plan.isFinal && room > 0 && (weight > 0 ? copies < room : copies <= room) {
            if weight < 0 { emit(staged, row, -1) }
            // Of the others, one moves: the last of the first went, or the first of the rest.
            if let moved = tree.row(changed, at: weight > 0 ? Int64(plan.count) : Int64(plan.count) - 1) { emit(moved, weight > 0 ? -1 : 1) }
            if weight > 0 { emit(staged, row, 1) }
        }
        return changed
    }

    private func emit(_ columns: Lane<Vector>, _ row: Int, _ weight: Int8) {
        let index: Int = addOutputRow(weight: weight)
        for column in 0..<columnCount { copyValue(out.kinds[column], columns[column], row, out.columns[column], index) }
    }

    private func emit(_ node: Memory, _ weight: Int8) {
        tree.store.read(node, columnCount, into: out.columns, first: 0, row: addOutputRow(weight: weight))
    }

    override func emitGroup(_ key: Memory, weight: Int8) {
        for index in 0..<Int64(plan.count) {
            guard let node = tree.row(root(of: key), at: index) else { return }
            emit(node, weight)
        }
    }

    /// Frees the groups of windows that have closed.
    override func advance(_ watermark: Int64) {
        defer { super.advance(watermark) }
        guard plan.timeKey != nil, !plan.isFinal, sweeps.isDue(count: directory.count, watermark: watermark) else {
            return
        }
        for number in 0..<directory.used {
            if let time = time(of: number), time.clampedSum(plan.timeLag) < watermark { close(number) }
        }
        sweeps.didSweep(directory, watermark: watermark)
    }
}
