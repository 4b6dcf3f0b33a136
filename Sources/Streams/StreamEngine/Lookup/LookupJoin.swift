// Each row with what a lookup has for its key when the row is worked on: a chunk's keys are asked in one call.
// Nothing is kept, unless rows may be retracted (LookupHistory) or the lookup is out of reach (WaitingInput).
internal import Base
internal import Columnar

final class LookupJoin: Operator {
    private let plan: LookupPlan
    private let program: Program
    private let residual: Program?
    private let asked: KeyBatch
    private let reader: ChunkReader
    private let keys: Lane<Vector>
    private let out: RowBuffer
    private let candidate: RowBuffer
    private let leftCount: Int
    private let history: LookupHistory?
    private let selection: Lane<Int32>
    private var outRows = 0
    private var hasWeights = false
    private var mark = Int64.min
    private var waiting: WaitingInput?
    private var retryMicros = Int64.min
    private static let retryPauseMicros: Int64 = 500_000
    private let arena = Arena()

    init(_ plan: LookupPlan, child: PlanNode, next: Operator) {
        self.plan = plan
        let types = plan.definition.columns.map(\.type)
        program = ProgramCompiler.compile(plan.keys, inputTypes: child.types)
        residual = plan.residual.map { ProgramCompiler.compile([$0], inputTypes: child.types + types) }
        asked = KeyBatch(plan.keys.map(\.type))
        reader = ChunkReader(types)
        keys = arena.lane(Vector.self, count: plan.keys.count)
        leftCount = child.kinds.count
        let kinds = child.kinds + types.map { $0.laneKind ?? .int }
        history = plan.keepsAnswers ? LookupHistory(left: child.kinds, right: Array(kinds[leftCount...])) : nil
        out = RowBuffer(kinds)
        candidate = RowBuffer(kinds)
        selection = arena.lane(Int32.self, count: StreamLimits.chunkRowsMax)
        super.init(plan.title, next: next)
    }

    override var stateBytes: Int { (history?.byteCount ?? 0) + (waiting?.byteCount ?? 0) }
    override var stateKeys: Int { history?.count ?? 0 }
    /// Waiting rows come last, and only if there are any: earlier releases wrote none.
    override func save(_ writer: inout StateWriter) {
        history?.save(&writer)
        guard let waiting else { return }
        writer.add(retryMicros)
        waiting.save(&writer)
    }

    override func load(_ reader: inout StateReader) throws(LeibrixError) {
        try history?.load(&reader)
        if reader.isAtEnd { return }
        retryMicros = try reader.word()
        counts.buffered += try startWaiting().load(&reader)
    }

    private func startWaiting() -> WaitingInput {
        let backlog: LookupBacklog = plan.definition.source.backlog ?? LookupBacklog()
        let input: WaitingInput = WaitingInput(Array(out.kinds[..<leftCount]), backlog)
        waiting = input
        return input
    }

    override func push(_ chunk: Chunk) {
        counts.rowsIn += chunk.count
        if waiting == nil, process(chunk) { return }
        (waiting ?? startWaiting()).append(chunk)
        counts.buffered += chunk.count
    }

    override func advance(_ watermark: Int64) {
        if let waiting { waiting.append(.watermark(watermark)) } else { super.advance(watermark) }
    }

    override func idle(_ isIdle: Bool) {
        if let waiting { waiting.append(.idle(isIdle)) } else { super.idle(isIdle) }
    }

    override func finish() {
        if let waiting { waiting.append(.finish) } else { super.finish() }
    }

    override func tick(_ now: Int64) {
        // Keys are not silent while their rows wait here.
        if waiting != nil { interrupt(until: now) }
        if let waiting, now >= retryMicros {
            retryMicros = now + Self.retryPauseMicros
            if resume(waiting) { (self.waiting, retryMicros) = (nil, .min) }
            super.settle()
        }
        super.tick(now)
    }

    /// Returns whether nothing is left.
    private func resume(_ waiting: WaitingInput) -> Bool {
        while let event = waiting.first {
            switch event {
            case .rows(let chunk, _):
                guard process(chunk) else { return false }
                counts.buffered -= chunk.count
            case .watermark(let watermark): super.advance(watermark)
            case .idle(let isIdle): super.idle(isIdle)
            case .finish: super.finish()
            }
            waiting.removeFirst()
        }
        return true
    }

    /// Returns false, and changes nothing, where the rows have to wait for the lookup.
    private func process(_ chunk: Chunk) -> Bool {
        history?.settle()
        program.run(chunk)
        mark = chunk.mark
        for key in 0..<plan.keys.count { keys[key] = program.result(key) }
        return process(chunk, 0..<chunk.count)
    }

    private func process(_ chunk: Chunk, _ rows: Range<Int>) -> Bool {
        var count = 0
        for row in rows where isAsked(row) && (history == nil || chunk.weight(row) > 0) {
            selection[count] = Int32(row)
            count += 1
        }
        var answer = LookupAnswer(rows: Batch(rowCount: 0, columns: [], owner: nil), keyRows: [])
        var isFailed = false
        if count > 0 {
            do throws(LeibrixError) {
                answer = try plan.lookUp(asked.fill(keys, selection, count))
            } catch {
                if error.code == .sourceUnavailable, plan.definition.source.backlog != nil { return false }
                if plan.asksNulls, count > 1 {
                    // One row's list has failed, which must not take the other rows with it.
                    let middle: Int = rows.lowerBound + rows.count / 2
                    return process(chunk, rows.lowerBound..<middle) && process(chunk, middle..<rows.upperBound)
                }
                isFailed = true
            }
            if !fits(answer, count) { isFailed = true }
        }
        if isFailed { counts.fail(count, HotPathError.lookupFailed.rawValue) }
        join(chunk, rows, answer, count, isFailed)
        flush()
        return true
    }

    private func isAsked(_ row: Int) -> Bool {
        if program.failed && program.errors[row] != 0 { return false }
        for key in 0..<plan.keys.count where !plan.asksNulls && keys[key].isNull(row) { return false }
        return true
    }

    /// Whether an answer is one to the question.
    private func fits(_ answer: LookupAnswer, _ count: Int) -> Bool {
        guard answer.rows.rowCount == answer.keyRows.count else { return false }
        if answer.rows.rowCount == 0 { return true }
        guard answer.rows.columns.count == reader.types.count else { return false }
        for (column, type) in zip(answer.rows.columns, reader.types) where column.type.base != type.base { return false }
        var last: Int32 = 0
        for key in answer.keyRows {
            if key < last || Int(key) >= count { return false }
            last = key
        }
        return true
    }

    /// Rows in their order, each with its answers.
    private func join(_ chunk: Chunk, _ rows: Range<Int>, _ answer: LookupAnswer, _ count: Int, _ isFailed: Bool) {
        var asked = 0
        var place = 0
        var read = 0..<0
        for row in rows {
            if program.failed && program.errors[row] != 0 {
                counts.fail(1, 9_000 + UInt16(program.errors[row]))
                continue
            }
            let isAsked = asked < count && Int(selection[asked]) == row
            if isAsked && isFailed {
                asked += 1
                continue
            }
            if let history, chunk.weight(row) < 0 {
                history.retract(chunk, row, into: out) {
                    append(chunk, row, nil)
                    return outRows - 1
                }
                counts.emitted += 1
                continue
            }
            guard history?.insert(chunk, row) ?? true else {
                if isAsked { asked += 1 }
                while place < answer.keyRows.count && Int(answer.keyRows[place]) < asked { place += 1 }
                counts.fail(1, HotPathError.stateFull.rawValue)
                continue
            }
            var found = false
            while isAsked && place < answer.keyRows.count && Int(answer.keyRows[place]) == asked {
                if !read.contains(place) {
                    read = place..<min(place + StreamLimits.chunkRowsMax, answer.keyRows.count)
                    // Rows at hand may show texts of the answer: it lives until the chunk has left.
                    reader.read(answer.rows, read)
                }
                if isPair(chunk, row, place - read.lowerBound) {
                    append(chunk, row, place - read.lowerBound)
                    found = true
                }
                place += 1
            }
            if isAsked { asked += 1 }
            if !found && plan.isLeft { append(chunk, row, nil) }
            if found || plan.isLeft { counts.emitted += 1 } else { counts.filtered += 1 }
        }
    }

    private func isPair(_ chunk: Chunk, _ row: Int, _ other: Int) -> Bool {
        guard let residual else { return true }
        fill(candidate, chunk, row, other, 0)
        residual.run(candidate.chunk(1, mark: .min))
        if residual.failed { counts.failPair(9_000 + UInt16(residual.errors[0])) }
        return !residual.failed && !residual.result(0).isNull(0) && residual.result(0).bools[0] != 0
    }

    private func fill(_ buffer: RowBuffer, _ chunk: Chunk, _ row: Int, _ other: Int?, _ target: Int) {
        for column in 0..<leftCount { copyValue(buffer.kinds[column], chunk.columns[column], row, buffer.columns[column], target) }
        for column in leftCount..<buffer.columnCount {
            if let other {
                copyValue(buffer.kinds[column], reader.columns[column - leftCount], other, buffer.columns[column], target)
            } else {
                buffer.columns[column].nulls[target] = 1
            }
        }
    }

    private func append(_ chunk: Chunk, _ row: Int, _ other: Int?) {
        if outRows == StreamLimits.chunkRowsMax { flush() }
        fill(out, chunk, row, other, outRows)
        if chunk.weight(row) > 0 { history?.record(out, outRows) }
        out.marks[outRows] = chunk.mark(row)
        out.weights[outRows] = chunk.weight(row)
        hasWeights = hasWeights || chunk.hasWeights
        outRows += 1
    }

    private func flush() {
        if outRows == 0 { return }
        var chunk = out.chunk(outRows, mark: mark)
        chunk.marks = out.marks
        chunk.hasMarks = true
        chunk.weights = out.weights
        chunk.hasWeights = hasWeights
        counts.rowsOut += outRows
        outRows = 0
        hasWeights = false
        next!.push(chunk)
    }
}
