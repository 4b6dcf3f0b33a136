/// Computes columns. Columns that are passed on as they are cost nothing.
final class ProjectOperator: Operator {
    private let program: Program
    private let outputs: Lane<Vector>
    private let outputCount: Int
    private let selection: Lane<Int32>
    private let buffer: RowBuffer
    private let arena = Arena()
    /// Set where its rows are updates of groups.
    private let keys: KeyProjection?

    init(_ program: Program, keys: KeyProjection?, next: Operator) {
        self.keys = keys
        self.program = program
        outputCount = program.results.count
        outputs = arena.lane(Vector.self, count: outputCount)
        selection = arena.lane(Int32.self, count: StreamLimits.chunkRowsMax)
        buffer = RowBuffer(program.resultTypes.map { $0.laneKind ?? .int })
        super.init("project", next: next)
    }

    override var compilableProgram: Program? { program }

    override func push(_ chunk: Chunk) {
        program.run(chunk)
        var index = 0
        while index < outputCount {
            outputs[index] = program.result(index)
            index += 1
        }
        var out = chunk
        out.columns = outputs
        counts.rowsIn += chunk.count
        if program.failed {
            if let keys, chunk.hasWeights { return pushKeepingDeletes(out, of: chunk, keys) }
            return pushWhole(out)
        }
        counts.emitted += chunk.count
        counts.rowsOut += chunk.count
        next!.push(out)
    }

    @inline(never)
    private func pushKeepingDeletes(_ chunk: Chunk, of input: Chunk, _ keys: KeyProjection) {
        keys.run(input)
        var count: Int = 0
        for row in 0..<chunk.count {
            buffer.copyRows(chunk, row, 1, to: count)
            if program.errors[row] == 0 || chunk.weight(row) <= 0 && keys.copy(row, to: buffer, at: count) {
                count += 1
            } else if chunk.weight(row) == 0 {
                // A tombstone is no row of the result.
                counts.filtered += 1
            } else {
                counts.fail(1, 9_000 + UInt16(program.errors[row]))
            }
        }
        counts.emitted += count
        counts.rowsOut += count
        var result: Chunk = buffer.chunk(count, mark: chunk.mark)
        (result.marks, result.hasMarks) = (buffer.marks, chunk.hasMarks)
        (result.weights, result.hasWeights) = (buffer.weights, true)
        if count > 0 { next!.push(result) }
    }

    /// Leaves out the rows that failed.
    @inline(never)
    private func pushWhole(_ chunk: Chunk) {
        var count = 0
        for row in 0..<chunk.count {
            if program.errors[row] != 0 {
                counts.fail(1, 9_000 + UInt16(program.errors[row]))
            } else {
                selection[count] = Int32(row)
                count += 1
            }
        }
        counts.emitted += count
        counts.rowsOut += count
        if count > 0 { next!.push(buffer.gather(chunk, selection, count)) }
    }
}
