// The first rows of each group with their numbers: ROW_NUMBER(), RANK() or DENSE_RANK() OVER (PARTITION BY … ORDER BY …) <= n, the number being a
// column of the result.
//
// A row that comes or goes moves those behind it. The first rows before and after it are compared, and what differs leaves: the old ones with -1, then the
// new ones with +1. Where nothing is taken back, what is not among the first can never get there, and goes.
internal import Base

final class RankOperator: Operator {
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

    private let plan: TopPlan
    private let rank: TopPlan.Rank
    private let program: Program
    private let directory: KeyTable
    private let tree: RowTree
    private let keys: Lane<Vector>
    private let staged: Lane<Vector>
    private let columnCount: Int
    private let kinds: [LaneKind]
    private let before: Region
    private let after: Region
    private let out: RowBuffer
    private let limit: Int
    private let rowOfOne: Lane<Int32>
    private let found: Lane<Memory>
    private let timers = TimerHeap()
    private let probe: Vector
    private let expiry: KeyExpiry?
    private var outRows = 0
    private var mark = Int64.min
    private let arena = Arena()

    init(_ plan: TopPlan, _ rank: TopPlan.Rank, child: PlanNode, limit: Int, next: Operator) {
        self.plan = plan
        self.rank = rank
        self.limit = limit
        program = ProgramCompiler.compile(plan.keys + plan.order.map(\.scalar), inputTypes: child.types)
        let stateBytes = 8 + (plan.ttl == nil ? 0 : KeyExpiry.recordBytes)
        directory = KeyTable(kinds: plan.keys.map { $0.type.laneKind ?? .int }, stateBytes: stateBytes, limit: limit)
        expiry = plan.ttl.map { [directory] in KeyExpiry($0, directory, offset: directory.stateOffset + 8) }
        columnCount = child.kinds.count
        kinds = child.kinds + plan.order.map { $0.scalar.type.laneKind ?? .int }
        let first = plan.order.enumerated().map {
            RowTree.Order(child.kinds.count + $0.offset, isDescending: $0.element.isDescending, nullsFirst: $0.element.nullsFirst)
        }
        tree = RowTree(kinds, order: first + child.kinds.indices.map { RowTree.Order($0) })
        (before, after) = (Region(kinds), Region(kinds))
        out = RowBuffer(child.kinds + [.int])
        keys = arena.lane(Vector.self, count: plan.keys.count)
        staged = arena.lane(Vector.self, count: kinds.count)
        rowOfOne = arena.lane(Int32.self, count: 1)
        found = arena.lane(Memory.self, count: 1)
        probe = arena.vector(.int, count: 1)
        super.init("rank", next: next)
    }

    override var stateBytes: Int { directory.byteCount + tree.store.byteCount + (expiry?.byteCount ?? 0) }
    override var stateTTL: StateTTL? { plan.ttl }
    override var stateKeys: Int { tree.count }
    override var bounds: [OperatorBound] {
        let note = plan.retracts ? "goes when it is taken back" : "those with numbers up to \(plan.count)"
        return [OperatorBound(unit: "row", bytes: directory.bytesPerKey + tree.store.rowBytes, countMax: limit, timeToLive: plan.timeKey == nil ? nil : plan.timeLag, note: note)]
    }

    override func push(_ chunk: Chunk) {
        directory.heap.settle()
        tree.store.heap.settle()
        expiry?.expire { expire($0) }
        program.run(chunk)
        counts.rowsIn += chunk.count
        mark = max(mark, chunk.mark)
        for key in 0..<plan.keys.count { keys[key] = program.result(key) }
        for column in 0..<columnCount { staged[column] = chunk.columns[column] }
        for index in 0..<plan.order.count { staged[columnCount + index] = program.result(plan.keys.count + index) }
        for row in 0..<chunk.count {
            if program.failed && program.errors[row] != 0 {
                counts.fail(1, 9_000 + UInt16(program.errors[row]))
            } else {
                take(row, Int64(chunk.weight(row)))
            }
        }
        flush()
    }

    private func take(_ row: Int, _ weight: Int64) {
        rowOfOne[0] = Int32(row)
        let groups = directory.count
        guard weight < 0 || tree.count < limit, directory.locate(keys, rowOfOne, 1, into: found) else { return counts.fail(1, HotPathError.stateFull.rawValue) }
        let key = found[0]
        expiry?.touch(key)
        if directory.count != groups, let timeKey = plan.timeKey, !keys[timeKey].isNull(row) { timers.add(keys[timeKey].ints[row], Int64(directory.number(of: key))) }
        let root = key.load(directory.stateOffset, as: UInt.self)
        if weight < 0 && tree.find(root, staged, row) == nil {
            if root == 0 { directory.remove(key, number: directory.number(of: key)) }
            return counts.fail(1, HotPathError.missingRow.rawValue)
        }
        if !plan.isFinal { read(root, into: before) }
        var changed = tree.change(root, staged, row, weight)
        counts.buffered += Int(weight)
        if weight < 0 { counts.emitted += 2 }
        read(changed, into: after)
        if !plan.isFinal { tellChanges(weight) }
        if !plan.retracts { changed = pruned(changed) }
        if changed == 0 { directory.remove(key, number: directory.number(of: key)) } else { key.store(changed, at: directory.stateOffset) }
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
        if outRows == StreamLimits.chunkRowsMax { flush() }
        for column in 0..<columnCount { copyValue(out.kinds[column], region.rows.columns[column], row, out.columns[column], outRows) }
        out.columns[columnCount].ints[outRows] = region.ranks[row]
        out.columns[columnCount].nulls[outRows] = 0
        out.weights[outRows] = weight
        outRows += 1
    }

    private func flush() {
        if outRows == 0 { return }
        var chunk = out.chunk(outRows, mark: mark)
        chunk.weights = out.weights
        chunk.hasWeights = !plan.isFinal
        counts.rowsOut += outRows
        outRows = 0
        next!.push(chunk)
    }

    /// Closes the groups that no row can enter any more.
    override func advance(_ watermark: Int64) {
        if let timeKey = plan.timeKey, !plan.isFinal {
            while timers.count > 0, timers.earliest.addingReportingOverflow(plan.timeLag).partialValue < watermark {
                // A group that retractions have emptied leaves its timer behind, and its record to another group.
                let (time, number): (Int64, Int64) = timers.removeFirst()
                if directory.time(of: Int(number), key: timeKey, using: probe) == time { close(Int(number)) }
            }
        }
        super.advance(watermark)
    }

    private func close(_ number: Int) {
        let key = directory.record(number)
        let root = key.load(directory.stateOffset, as: UInt.self)
        counts.buffered -= Int(tree.rows(root))
        counts.emitted += Int(tree.rows(root))
        tree.remove(root)
        directory.remove(key, number: number)
    }

    override func tick(_ now: Int64) {
        if let expiry {
            expiry.expire { expire($0) }
            flush()
            next!.settle()
        }
        super.tick(now)
    }

    private func expire(_ key: Memory) {
        read(key.load(directory.stateOffset, as: UInt.self), into: before)
        for row in 0..<before.count { emit(before, row, -1) }
        close(directory.number(of: key))
    }

    override func finish() {
        if plan.isFinal {
            for number in 0..<directory.used where directory.isLive(directory.record(number)) {
                read(directory.record(number).load(directory.stateOffset, as: UInt.self), into: after)
                for row in 0..<after.count { emit(after, row, 1) }
            }
            flush()
        }
        counts.emitted += counts.buffered
        counts.buffered = 0
        super.finish()
    }

    override func save(_ writer: inout StateWriter) {
        writer.add(directory.count)
        for number in 0..<directory.used where directory.isLive(directory.record(number)) {
            let key = directory.record(number)
            directory.saveKeys(key, &writer)
            tree.save(key.load(directory.stateOffset, as: UInt.self), &writer)
        }
        expiry?.save(&writer)
    }

    override func load(_ reader: inout StateReader) throws(LeibrixError) {
        let row = KeyRow(directory.kinds)
        let loader = TreeLoader(tree)
        for _ in 0..<(try reader.integer()) {
            try row.read(&reader)
            guard row.belongs(plan.partition, reader) else {
                _ = try loader.read(&reader, keeps: false)
                continue
            }
            guard let key = row.record(in: directory) else { throw LeibrixError(.streamStateFull, "a checkpoint holds more groups than there may be") }
            if let timeKey = plan.timeKey, row.vectors[timeKey].nulls[0] == 0 { timers.add(row.vectors[timeKey].ints[0], Int64(directory.number(of: key))) }
            let root = try loader.read(&reader)
            key.store(root, at: directory.stateOffset)
            counts.buffered += Int(tree.rows(root))
        }
        try expiry?.load(&reader)
    }
}
