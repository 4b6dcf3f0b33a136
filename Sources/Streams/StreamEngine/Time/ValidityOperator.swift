// Rows that are there for a time: WHERE ts > now() - INTERVAL '1 hour', as a view has to show it.
//
// A row leaves with +1 when its time begins and with -1 when it ends; in between it lies here. The clock is that of the log's records, so a
// replay makes the same rows.
internal import Base
internal import Platform

/// When a row is there: from `from` on, until before `until`, in microseconds since 1970.
struct ValidityPlan: Sendable {
    var from: Scalar?
    var until: Scalar?
}

final class ValidityOperator: Operator {
    private let clock: Clock
    private let program: Program
    private let hasFrom: Bool
    private let hasUntil: Bool
    private let columnCount: Int
    private let rows: RowStore
    private let out: RowBuffer
    /// When something happens to the row at an address.
    private let timers = TimerHeap()
    private let limit: Int
    private var outRows = 0
    private var mark = Int64.min

    /// Behind the child's columns stands one more, as `ArrivalOperator` has it, which nobody reads.
    init(_ plan: ValidityPlan, clock: Clock, child: PlanNode, limit: Int, next: Operator) {
        self.clock = clock
        self.limit = limit
        (hasFrom, hasUntil) = (plan.from != nil, plan.until != nil)
        program = ProgramCompiler.compile([plan.from, plan.until].compactMap { $0 }, inputTypes: child.types)
        columnCount = child.types.count
        rows = RowStore(child.kinds)
        out = RowBuffer(child.kinds + [.int])
        super.init("validity", next: next)
    }

    override var stateBytes: Int { rows.byteCount }
    override var stateKeys: Int { rows.count }
    override var bounds: [OperatorBound] { [OperatorBound(unit: "row", bytes: rows.rowBytes, countMax: limit, timeToLive: nil, note: "goes when its time has passed")] }

    override func push(_ chunk: Chunk) {
        rows.heap.settle()
        let now = clock.wallMicros()
        expire(now)
        program.run(chunk)
        counts.rowsIn += chunk.count
        mark = chunk.mark
        for row in 0..<chunk.count {
            if program.failed && program.errors[row] != 0 {
                counts.fail(1, 9_000 + UInt16(program.errors[row]))
                continue
            }
            let from = hasFrom ? program.result(0) : nil
            let until = hasUntil ? program.result(hasFrom ? 1 : 0) : nil
            let end = until?.ints[row] ?? .max
            if from?.isNull(row) ?? false || until?.isNull(row) ?? false || end <= now {
                counts.filtered += 1
            } else if rows.count >= limit {
                counts.fail(1, HotPathError.stateFull.rawValue)
            } else {
                take(rows.add(chunk, row, time: end, serial: from?.ints[row] ?? .min), now)
            }
        }
        flush()
    }

    private func take(_ record: Memory, _ now: Int64) {
        counts.buffered += 1
        if record.serial <= now { show(record) } else { timers.add(record.serial, Int64(record.address)) }
    }

    private func show(_ record: Memory) {
        emit(record, 1)
        record.isMatched = true
        if record.time == .max { return remove(record) }
        timers.add(record.time, Int64(record.address))
    }

    private func remove(_ record: Memory) {
        counts.buffered -= 1
        counts.emitted += 1
        rows.remove(record)
    }

    private func expire(_ now: Int64) {
        while timers.earliest <= now && timers.count > 0 {
            let record = Memory(address: UInt(timers.removeFirst().owner))
            if record.isMatched {
                emit(record, -1)
                remove(record)
            } else {
                show(record)
            }
        }
        flush()
    }

    private func emit(_ record: Memory, _ weight: Int8) {
        if outRows == StreamLimits.chunkRowsMax { flush() }
        rows.read(record, into: out.columns, first: 0, row: outRows)
        out.columns[columnCount].nulls[outRows] = 1
        out.weights[outRows] = weight
        outRows += 1
    }

    /// Texts of rows that went stay readable until the next chunk.
    private func flush() {
        if outRows == 0 { return }
        var chunk = out.chunk(outRows, mark: mark)
        chunk.weights = out.weights
        chunk.hasWeights = true
        counts.rowsOut += outRows
        outRows = 0
        next!.push(chunk)
    }

    override func tick(_ now: Int64) {
        rows.heap.settle()
        expire(now)
        next!.settle()
        super.tick(now)
    }

    override func save(_ writer: inout StateWriter) {
        writer.add(timers.count)
        timers.each { address in rows.save(Memory(address: UInt(address)), &writer, flags: 1) }
    }

    override func load(_ reader: inout StateReader) throws(LeibrixError) {
        let loader = RowLoader(rows.kinds)
        for _ in 0..<(try reader.integer()) {
            let (time, flags, serial) = (try reader.word(), try reader.word(), try reader.word())
            try loader.read(&reader)
            let record = rows.add(loader.chunk, 0, time: time, serial: serial)
            record.isMatched = flags & 1 == 1
            timers.add(record.isMatched ? time : serial, Int64(record.address))
            counts.buffered += 1
        }
    }
}
