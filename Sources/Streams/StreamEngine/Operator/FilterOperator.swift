/// Passes on the rows for which the predicate is true.
final class FilterOperator: Operator {
    private let predicate: Program
    private let selection: Lane<Int32>
    private let buffer: RowBuffer
    private let arena = Arena()
    /// Set where it filters updates of groups: the columns that are read later and are not of the key.
    var updatedColumns: Set<Int>?
    private var tombstones: TombstoneMarker?

    init(_ predicate: Program, kinds: [LaneKind], needed: Set<Int>? = nil, next: Operator) {
        self.predicate = predicate
        buffer = RowBuffer(kinds, needed: needed)
        selection = arena.lane(Int32.self, count: StreamLimits.chunkRowsMax)
        super.init("filter", next: next)
    }

    override var compilableProgram: Program? { predicate }

    /// See `UpsertKey`.
    func sendTombstones() {
        tombstones = updatedColumns.map { TombstoneMarker(columnCount: buffer.columnCount, clearing: $0) }
    }

    override func push(_ chunk: Chunk) {
        predicate.run(chunk)
        let result = predicate.result(0)
        let bools = result.bools
        var count = 0
        if !result.hasNulls && !predicate.failed {
            for row in 0..<chunk.count {
                selection[count] = Int32(truncatingIfNeeded: row)
                count &+= Int(bools[row])
            }
        } else {
            count = selectCarefully(chunk, result)
        }
        counts.rowsIn += chunk.count
        counts.emitted += count
        counts.rowsOut += count
        counts.filtered += chunk.count - count
        if count == chunk.count { return next!.push(chunk) }
        if let tombstones { return next!.push(tombstones.marked(chunk, keeping: selection, count)) }
        if count > 0 { next!.push(buffer.gather(chunk, selection, count)) }
    }

    private func selectCarefully(_ chunk: Chunk, _ result: Vector) -> Int {
        var count = 0
        for row in 0..<chunk.count {
            if predicate.failed && predicate.errors[row] != 0 {
                // A delete that fails goes on as a tombstone.
                if chunk.weight(row) == 0 || chunk.weight(row) < 0 && tombstones != nil { continue }
                counts.failed += 1
                counts.lastError = 9_000 + Int(predicate.errors[row])
            } else if result.bools[row] != 0 && !result.isNull(row) {
                selection[count] = Int32(row)
                count += 1
            }
        }
        return count
    }
}
