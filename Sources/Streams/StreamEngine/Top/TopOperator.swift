// ROW_NUMBER() OVER (PARTITION BY … ORDER BY …) <= n, and ORDER BY … LIMIT n.
//
// A group is a chain of its best rows, best first, equal ones as they came. A row that gets in leaves with +1, the one it
// pushes out with -1: what a reader holds is at every moment the answer over all rows so far. A row that does not get in
// can never come back, because nothing that is in ever goes away by itself.
internal import Base

final class TopOperator: PartitionedTop {
    private let rows: RowStore
    private let probe: RowBuffer
    private let lanes = Arena()
    /// Rows that were computed, and their groups.
    private let selection: Lane<Int32>
    private let found: Lane<Memory>
    private let timers = TimerHeap()
    /// Offset of the number of rows in a group's record; the chain is before it.
    private var lengthOffset: Int { directory.stateOffset + 8 }

    /// Who reads its rows reads the columns `needed`.
    init(_ plan: TopPlan, child: PlanNode, needed: Set<Int>, limit: Int, next: Operator) {
        let kinds: [LaneKind] = plan.storedKinds(child)
        rows = RowStore(kinds, needed: needed.union(child.kinds.count..<kinds.count))
        probe = RowBuffer(kinds)
        selection = lanes.lane(Int32.self, count: StreamLimits.chunkRowsMax)
        found = lanes.lane(Memory.self, count: StreamLimits.chunkRowsMax)
        super.init("top", plan, child: child, groupBytes: 16, ttl: plan.ttl, limit: limit, next: next)
    }

    override var retracts: Bool { !plan.isFinal && !plan.order.isEmpty || expiry?.ttl.retracts == true }
    override var stateBytes: Int { directory.byteCount + rows.byteCount + (expiry?.byteCount ?? 0) }
    override var stateKeys: Int { rows.count }
    override var bounds: [OperatorBound] {
        let note = "\(plan.count) rows a group at most"
        return [
            OperatorBound(unit: "group", bytes: directory.bytesPerKey, countMax: plan.keys.isEmpty ? 1 : limit, timeToLive: plan.timeKey == nil ? nil : plan.timeLag, note: note),
            OperatorBound(unit: "row", bytes: rows.rowBytes, countMax: limit, timeToLive: plan.timeKey == nil ? nil : plan.timeLag, note: note),
        ]
    }

    override func push(_ chunk: Chunk) {
        rows.heap.settle()
        super.push(chunk)
    }

    override func apply(_ chunk: Chunk) {
        let whole = Chunk(count: chunk.count, columns: staged)
        var count = 0
        for row in 0..<chunk.count where !rejectIfFailed(row) {
            selection[count] = Int32(truncatingIfNeeded: row)
            count += 1
        }
        let isWhole = directory.locate(keys, selection, count, into: found)
        for index in 0..<count {
            if let expiry, found[index].address != directory.trash.address { expiry.touch(found[index]) }
            if !isWhole && found[index].address == directory.trash.address || rows.count >= limit {
                counts.fail(1, HotPathError.stateFull.rawValue)
            } else {
                take(whole, Int(selection[index]), found[index])
            }
        }
    }

    private func take(_ chunk: Chunk, _ row: Int, _ key: Memory) {
        let length = Int(key.load(lengthOffset, as: Int64.self))
        if length == 0, let timeKey = plan.timeKey, !keys[timeKey].isNull(row) {
            timers.add(keys[timeKey].ints[row], Int64(directory.number(of: key)))
        }
        guard let behind = place(chunk, row, key, length) else {
            counts.filtered += 1
            return
        }
        let record = rows.add(chunk, row, time: 0, serial: 0)
        insert(record, key, behind)
        key.store(Int64(length + 1), at: lengthOffset)
        counts.buffered += 1
        if length == plan.count { removeLast(key) }
        if !plan.isFinal { emit(record, 1) }
    }

    /// Behind how many rows of the group the row stands; nil when behind all of a full group.
    private func place(_ chunk: Chunk, _ row: Int, _ key: Memory, _ length: Int) -> Int? {
        var link = key.load(directory.stateOffset, as: UInt.self)
        var behind = 0
        while link != 0 {
            let record = Memory(address: link)
            if isBetter(chunk, row, record) { return behind }
            behind += 1
            link = record.next
        }
        return length < plan.count ? behind : nil
    }

    /// Whether the row stands before one of the group.
    private func isBetter(_ chunk: Chunk, _ row: Int, _ record: Memory) -> Bool {
        for index in plan.order.indices {
            let column = columnCount + index
            var other = probe.columns[column]
            rows.readColumn(record, column, into: other, 0)
            other.hasNulls = true
            let order = compareValues(probe.kinds[column], chunk.columns[column], row, other, 0, nullsFirst: plan.order[index].nullsFirst, descending: plan.order[index].isDescending)
            if order != 0 { return order < 0 }
        }
        return false
    }

    private func insert(_ record: Memory, _ key: Memory, _ behind: Int) {
        let first = key.load(directory.stateOffset, as: UInt.self)
        if behind == 0 {
            record.next = first
            return key.store(record.address, at: directory.stateOffset)
        }
        var place = Memory(address: first)
        for _ in 1..<behind { place = Memory(address: place.next) }
        record.next = place.next
        place.next = record.address
    }

    private func removeLast(_ key: Memory) {
        var place = Memory(address: key.load(directory.stateOffset, as: UInt.self))
        for _ in 1..<plan.count { place = Memory(address: place.next) }
        let last = Memory(address: place.next)
        place.next = 0
        key.store(Int64(plan.count), at: lengthOffset)
        counts.buffered -= 1
        if plan.isFinal {
            counts.filtered += 1
        } else {
            counts.emitted += 1
            emit(last, -1)
        }
        rows.remove(last)
    }

    private func emit(_ record: Memory, _ weight: Int8) {
        rows.read(record, columnCount, into: out.columns, first: 0, row: addOutputRow(weight: weight))
    }

    /// Closes the groups that no row can enter any more.
    override func advance(_ watermark: Int64) {
        if plan.timeKey != nil && !plan.isFinal {
            while timers.earliest.addingReportingOverflow(plan.timeLag).partialValue < watermark && timers.count > 0 { close(Int(timers.removeFirst().owner)) }
        }
        super.advance(watermark)
    }

    override func close(_ number: Int) {
        let key = directory.record(number)
        var link = key.load(directory.stateOffset, as: UInt.self)
        while link != 0 {
            let record = Memory(address: link)
            link = record.next
            counts.buffered -= 1
            counts.emitted += 1
            rows.remove(record)
        }
        directory.remove(key, number: number)
    }

    override func expire(_ key: Memory) {
        if plan.ttl?.retracts == true { emitGroup(key, weight: -1) }
        close(directory.number(of: key))
    }

    override func emitGroup(_ key: Memory, weight: Int8) {
        var link: UInt = key.load(directory.stateOffset, as: UInt.self)
        while link != 0 {
            emit(Memory(address: link), weight)
            link = Memory(address: link).next
        }
    }

    override func save(_ writer: inout StateWriter) {
        writer.add(rows.count)
        for number in 0..<directory.used where directory.isLive(directory.record(number)) {
            let key = directory.record(number)
            var link = key.load(directory.stateOffset, as: UInt.self)
            while link != 0 {
                directory.saveKeys(key, &writer)
                rows.save(Memory(address: link), &writer)
                link = Memory(address: link).next
            }
        }
        expiry?.save(&writer)
    }

    override func load(_ reader: inout StateReader) throws(LeibrixError) {
        let row = KeyRow(directory.kinds)
        let loader = RowLoader(rows.kinds)
        for _ in 0..<(try reader.integer()) {
            try row.read(&reader)
            for _ in 0..<3 { _ = try reader.word() }
            try loader.read(&reader)
            guard row.belongs(plan.partition, reader) else { continue }
            let before = directory.count
            guard let key = row.record(in: directory) else { throw LeibrixError(.streamStateFull, "a checkpoint holds more groups than there may be") }
            if directory.count != before, let timeKey = plan.timeKey, row.vectors[timeKey].nulls[0] == 0 {
                timers.add(row.vectors[timeKey].ints[0], Int64(directory.number(of: key)))
            }
            let length = Int(key.load(lengthOffset, as: Int64.self))
            insert(rows.add(loader.chunk, 0, time: 0, serial: 0), key, length)
            key.store(Int64(length + 1), at: lengthOffset)
            counts.buffered += 1
        }
        try expiry?.load(&reader)
    }
}

/// Negative when the first value stands before the second.
func compareValues(
    _ kind: LaneKind, _ a: Vector, _ first: Int, _ b: Vector, _ second: Int, nullsFirst: Bool, descending: Bool
) -> Int {
    let (isNull, isOtherNull) = (a.isNull(first), b.isNull(second))
    if isNull || isOtherNull { return isNull == isOtherNull ? 0 : isNull == nullsFirst ? -1 : 1 }
    let order: Int
    switch kind {
    case .bool: order = Int(a.bools[first]) - Int(b.bools[second])
    case .int: order = a.ints[first] < b.ints[second] ? -1 : a.ints[first] > b.ints[second] ? 1 : 0
    case .double: order = isLess(a.doubles[first], b.doubles[second]) ? -1 : isLess(b.doubles[second], a.doubles[first]) ? 1 : 0
    case .huge: order = a.huges[first] < b.huges[second] ? -1 : a.huges[first] > b.huges[second] ? 1 : 0
    case .text: order = TextRef.compare(a.texts[first], b.texts[second])
    }
    return descending ? -order : order
}
