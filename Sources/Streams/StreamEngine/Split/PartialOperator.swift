// A task's half of an aggregation: the states of the groups of one push, which the home merges. They all leave when
// the push ends, before its watermark. So nothing is kept between two records of the log, and no clock is needed.
internal import Base

final class PartialOperator: Operator {
    private let input: AggregateInput
    private let state: AggregateState
    private let keyCount: Int
    private let out: RowBuffer
    private let scratch = TextScratch()
    private var writer = StateWriter()
    private var mark = Int64.min
    private var passedMark = Int64.min

    init(_ input: AggregateInput, layout: AggregateLayout, next: Operator) {
        self.input = input
        state = AggregateState(layout: layout)
        keyCount = layout.keyKinds.count
        out = RowBuffer(layout.keyKinds + [.text, .int])
        super.init("partial aggregate", next: next)
    }

    override var stateBytes: Int { state.byteCount }

    override func push(_ chunk: Chunk) {
        if state.table.count + chunk.count > state.limit { flush() }
        state.settle()
        var (selection, count) = input.run(chunk, counts)
        input.bind(state)
        if !state.table.locate(state.keys, selection, count, into: input.records) {
            (selection, count) = input.dropRefused(selection, count, state.table.trash, counts)
        }
        // Values of DISTINCT arguments are keys here. Their states stay empty, and the home fills them.
        for index in 0..<state.primitiveCount where state.primitives[index].distinctSet < 0 {
            state.apply(state.primitives[index], input.records, selection, count, chunk.weights, false)
        }
        counts.buffered += count
    }

    override func advance(_ watermark: Int64) { mark = max(mark, watermark) }

    override func settle() {
        flush()
        super.settle()
    }

    override func tick(_ now: Int64) {
        flush()
        super.tick(now)
    }

    private func flush() {
        let table = state.table
        var first = 0
        while first < table.used {
            let count = min(table.used - first, StreamLimits.chunkRowsMax)
            for row in 0..<count { write(table.record(first + row), to: row) }
            counts.rowsOut += count
            next!.push(out.chunk(count, mark: passedMark))
            scratch.reset()
            first += count
        }
        if first > 0 { state.reset() }
        (counts.emitted, counts.buffered) = (counts.emitted + counts.buffered, 0)
        guard mark > passedMark else { return }
        passedMark = mark
        next!.advance(mark)
    }

    private func write(_ record: Memory, to row: Int) {
        for key in 0..<keyCount { state.table.readKey(record, key, into: out.columns[key], row) }
        writer.reset()
        state.saveStates(record, &writer)
        let (states, marks) = (out.columns[keyCount], out.columns[keyCount + 1])
        (states.nulls[row], marks.nulls[row]) = (0, 0)
        states.texts[row] = writer.text(in: scratch)
        marks.ints[row] = mark
    }
}

/// The end of a task's plan. It has its watermark in checkpoints, since the home must be told it again after a restart
/// even if no other row comes.
final class CutOperator: Operator {
    private var mark = Int64.min

    init(next: Operator) { super.init("to home", next: next) }

    override func push(_ chunk: Chunk) {
        counts.rowsIn += chunk.count
        counts.emitted += chunk.count
        counts.rowsOut += chunk.count
        super.push(chunk)
    }

    override func advance(_ watermark: Int64) {
        mark = max(mark, watermark)
        super.advance(mark)
    }

    override func save(_ writer: inout StateWriter) { writer.add(mark) }
    override func load(_ reader: inout StateReader) throws(LeibrixError) { advance(try reader.word()) }
}

extension AggregateState {
    /// Merges the states in the last argument, which a `PartialOperator` wrote, into the rows' records.
    @inline(never)
    func mergePartials(_ records: Lane<Memory>, _ selection: Lane<Int32>, _ count: Int) {
        let states = arguments[layout.argumentKinds.count - 1]
        for index in 0..<count {
            var reader = StateReader(states.texts[Int(selection[index])].bytes)
            do throws(LeibrixError) {
                try loadStates(table.trash, &reader, heapScratch)
                merge(table.trash, into: records[index])
            } catch {
                counts?.failed += 1
                counts?.lastError = Int(HotPathError.unreadablePartial.rawValue)
            }
            heapScratch.reset()
        }
        releaseTexts(table.trash)
    }
}
