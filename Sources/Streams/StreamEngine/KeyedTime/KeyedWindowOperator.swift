// Tumbling, hopping and cumulating windows that close by their key's watermark. Keys may be far apart in time, so
// windows have no tables of their own as in `WindowOperator`: the window's end is a further key of one table. A record
// holds, before the states:
//
//     serial number, 0 until it has a timer | rows waiting
//
// Columns that leave: keys, start, end, results.
internal import Base

final class KeyedWindowOperator: Operator {
    private let input: AggregateInput
    private let watermarks: KeyWatermarks
    private let spec: WindowSpec
    private let lateness: Int64
    private let mode: EmitMode
    private let groups: AggregateState
    private let keyCount: Int
    private let ends: Vector
    private let out: RowBuffer
    private let lateOutput: Operator?
    private let lateBuffer: RowBuffer
    private let rowOfOne: Lane<Int32>
    private let found: Lane<Memory>
    private var outRows = 0
    private var mark = Int64.min
    private var serial: Int64 = 0
    private let arena = Arena()

    private var serialOffset: Int { groups.table.stateOffset }
    private var waitingOffset: Int { groups.table.stateOffset + 8 }
    private var emitsEachRow: Bool { mode == .onUpdate || mode == .changes }

    init(
        _ input: AggregateInput, layout: AggregateLayout, _ settings: WindowOperator.Settings,
        watermarks: KeyWatermarks, late: Operator?, next: Operator
    ) {
        (self.input, self.watermarks, lateOutput) = (input, watermarks, late)
        (spec, lateness, mode) = (settings.spec, settings.lateness, settings.mode)
        keyCount = layout.keyKinds.count
        var windowLayout = layout
        windowLayout.keyKinds.append(.int)
        windowLayout.headerBytes = 16
        groups = AggregateState(layout: windowLayout, limit: settings.limit)
        ends = arena.vector(.int, count: StreamLimits.chunkRowsMax)
        groups.keys[keyCount] = ends
        out = RowBuffer(layout.keyKinds + [.int, .int] + settings.resultKinds)
        lateBuffer = RowBuffer(settings.inputKinds)
        rowOfOne = arena.lane(Int32.self, count: 1)
        found = arena.lane(Memory.self, count: 1)
        super.init("window", next: next)
    }

    override var stateBytes: Int { groups.byteCount }
    override var stateKeys: Int { groups.table.count }
    override var bounds: [OperatorBound] {
        let note = "goes when its key's watermark has passed the window's end and the lateness"
        return groups.bounds(
            unit: "key and window", countMax: groups.limit, timeToLive: spec.size + lateness, note: note)
    }

    override func push(_ chunk: Chunk) {
        let (selection, count) = input.run(chunk, counts)
        groups.settle()
        input.bind(groups)
        let times = input.program.result(keyCount + input.argumentCount)
        for index in 0..<count {
            let row = Int(selection[index])
            rowOfOne[0] = Int32(row)
            if times.isNull(row) {
                counts.fail(1, HotPathError.nullEventTime.rawValue)
            } else {
                add(chunk, row, times.ints[row])
            }
        }
        flush()
    }

    /// A row is counted with its latest window.
    private func add(_ chunk: Chunk, _ row: Int, _ time: Int64) {
        guard time > .min + spec.size + abs(spec.offset), let lastEnd = spec.end(time, 0) else {
            return counts.fail(1, HotPathError.overflow.rawValue)
        }
        let watermark = chunk.mark(row)
        guard lastEnd.clampedSum(lateness) > watermark else {
            counts.late += 1
            lateOutput?.push(lateBuffer.gather(chunk, rowOfOne, 1))
            return
        }
        var step = spec.windowsPerRow - 1
        while step > 0 {
            if let end = spec.end(time, step), end.clampedSum(lateness) > watermark { _ = update(chunk, row, end) }
            step -= 1
        }
        guard let group = update(chunk, row, lastEnd) else { return counts.fail(1, HotPathError.stateFull.rawValue) }
        if emitsEachRow {
            counts.emitted += 1
        } else {
            group.store(group.load(waitingOffset, as: Int.self) + 1, at: waitingOffset)
            counts.buffered += 1
        }
    }

    /// Adds a row to one window, and returns its group; nil if there is no room for it.
    private func update(_ chunk: Chunk, _ row: Int, _ end: Int64) -> Memory? {
        ends.ints[row] = end
        guard !groups.isFull(1), groups.table.locate(groups.keys, rowOfOne, 1, into: found) else { return nil }
        let group = found[0]
        let isNew = group.load(serialOffset, as: Int64.self) == 0
        if isNew {
            serial += 1
            open(group, serial: serial)
        }
        if outRows + 2 > StreamLimits.chunkRowsMax { flush() }
        let retracts = mode == .changes && !isNew
        if retracts { append(-1) }
        groups.update(found, rowOfOne, 1, chunk)
        if emitsEachRow { append(1) }
        if retracts, lastTwoRowsAreEqual { outRows -= 2 }
        return group
    }

    private func open(_ group: Memory, serial: Int64) {
        group.store(serial, at: serialOffset)
        let end = group.load(groups.table.keyOffset(keyCount), as: Int64.self)
        watermarks.schedule(TimerForest.Timer(time: end, serial: serial, owner: group), group: group, of: groups.table)
    }

    /// Writes the row of the group in `found`.
    private func append(_ weight: Int8) {
        groups.read(found, 1, into: out.columns, start: outRows, resultColumn: keyCount + 2)
        let (starts, ends) = (out.columns[keyCount], out.columns[keyCount + 1])
        let end = starts.ints[outRows]
        (starts.ints[outRows], ends.ints[outRows], ends.nulls[outRows]) = (spec.start(end: end), end, 0)
        out.weights[outRows] = weight
        outRows += 1
    }

    private var lastTwoRowsAreEqual: Bool {
        for column in keyCount + 2..<out.columnCount {
            var vector = out.columns[column]
            vector.hasNulls = true
            if !sameValue(out.kinds[column], vector, outRows - 2, vector, outRows - 1) { return false }
        }
        return true
    }

    private func flush() {
        if outRows == 0 { return }
        var chunk = out.chunk(outRows, mark: mark)
        (chunk.weights, chunk.hasWeights) = (out.weights, mode == .changes)
        counts.rowsOut += outRows
        outRows = 0
        next!.push(chunk)
    }

    override func advance(_ watermark: Int64) {
        watermarks.raise(to: watermark)
        closeWindows()
        let held = watermark == .max ? watermark : watermark.clampedSum(-lateness)
        guard held > mark else { return }
        mark = held
        next!.advance(held)
    }

    override func tick(_ now: Int64) {
        watermarks.tick(now)
        closeWindows()
        super.tick(now)
    }

    override func finish() {
        advance(.max)
        super.finish()
    }

    private func closeWindows() {
        watermarks.fire { timer in
            if outRows == StreamLimits.chunkRowsMax { flush() }
            found[0] = timer.owner
            if !emitsEachRow { append(1) }
            let waiting = timer.owner.load(waitingOffset, as: Int.self)
            counts.buffered -= waiting
            counts.emitted += waiting
            groups.remove(timer.owner)
        }
        flush()
    }

    override func save(_ writer: inout StateWriter) {
        watermarks.save(&writer)
        writer.add(mark)
        writer.add(serial)
        writer.add(groups.table.count)
        for number in 0..<groups.table.used where groups.table.isLive(groups.table.record(number)) {
            let group = groups.table.record(number)
            groups.table.saveKeys(group, &writer)
            writer.add(group.advanced(by: serialOffset), count: 16)
            groups.saveStates(group, &writer)
        }
    }

    override func load(_ reader: inout StateReader) throws(LeibrixError) {
        try watermarks.load(&reader) { (reader) throws(LeibrixError) in
            (mark, serial) = (try reader.word(), try reader.word())
            let (row, scratch) = (KeyRow(groups.table.kinds), TextScratch())
            for _ in 0..<(try reader.integer()) {
                try row.read(&reader)
                guard let group = row.record(in: groups.table) else {
                    throw LeibrixError(.streamStateFull, "a checkpoint holds more windows than the operator may")
                }
                try reader.copy(to: group.advanced(by: serialOffset), count: 16)
                open(group, serial: group.load(serialOffset, as: Int64.self))
                counts.buffered += group.load(waitingOffset, as: Int.self)
                scratch.reset()
                try groups.loadStates(group, &reader, scratch)
            }
        }
    }
}
