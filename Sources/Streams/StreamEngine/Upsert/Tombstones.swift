/// Turns the rows that a filter has not selected into tombstones, without copying values.
final class TombstoneMarker {
    private let columnCount: Int
    /// The columns outside the key, each with its own NULL bytes. Later expressions must not fail for values that the
    /// filter has ruled out.
    private let cleared: [(column: Int, nulls: Lane<UInt8>)]
    private let columns: Lane<Vector>
    private let weights: Lane<Int8>
    private let arena: Arena = Arena()

    init(columnCount: Int, clearing values: Set<Int>) {
        self.columnCount = columnCount
        cleared = values.map { [arena] in ($0, arena.lane(UInt8.self, count: StreamLimits.chunkRowsMax)) }
        columns = arena.lane(Vector.self, count: columnCount)
        weights = arena.lane(Int8.self, count: StreamLimits.chunkRowsMax)
    }

    func marked(_ chunk: Chunk, keeping selection: Lane<Int32>, _ count: Int) -> Chunk {
        weights.fill(0, count: chunk.count)
        for place in 0..<count { weights[Int(selection[place])] = chunk.weight(Int(selection[place])) }
        columns.copy(from: chunk.columns, count: columnCount)
        for (column, nulls) in cleared {
            for row in 0..<chunk.count { nulls[row] = weights[row] == 0 || chunk.columns[column].isNull(row) ? 1 : 0 }
            columns[column] = Vector(data: chunk.columns[column].data, nulls: nulls, hasNulls: true)
        }
        var result: Chunk = chunk
        (result.columns, result.weights, result.hasWeights, result.pin) = (columns, weights, true, nil)
        return result
    }
}

/// Removes the tombstones from chunks.
final class TombstoneFilter {
    private let buffer: RowBuffer
    private let selection: Lane<Int32>
    private let arena: Arena = Arena()

    init(_ kinds: [LaneKind]) {
        buffer = RowBuffer(kinds)
        selection = arena.lane(Int32.self, count: StreamLimits.chunkRowsMax)
    }

    func rows(of chunk: Chunk) -> Chunk {
        var count: Int = 0
        for row in 0..<chunk.count where chunk.weight(row) != 0 {
            selection[count] = Int32(row)
            count += 1
        }
        return count == chunk.count ? chunk : buffer.gather(chunk, selection, count)
    }
}
