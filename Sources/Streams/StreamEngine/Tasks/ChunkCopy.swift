/// A chunk that outlives the call it came with.
final class ChunkCopy {
    let chunk: Chunk
    private let arena = Arena()

    /// Copies the first columns, which are of these kinds.
    init(_ original: Chunk, kinds: [LaneKind]) {
        let rows = original.count
        let columns = arena.lane(Vector.self, count: kinds.count)
        for (index, kind) in kinds.enumerated() {
            let source = original.columns[index]
            var vector = arena.vector(kind, count: rows)
            vector.hasNulls = source.hasNulls
            if source.hasNulls { vector.nulls.copy(from: source.nulls, count: rows) }
            if kind == .text {
                Self.copyTexts(source, to: vector, rows, arena)
            } else {
                vector.data.copy(from: source.data, count: kind.width * rows)
            }
            columns[index] = vector
        }
        var copy = Chunk(count: rows, columns: columns, mark: original.mark)
        if original.hasMarks {
            (copy.marks, copy.hasMarks) = (arena.lane(Int64.self, count: rows), true)
            copy.marks.copy(from: original.marks, count: rows)
        }
        if original.hasWeights {
            (copy.weights, copy.hasWeights) = (arena.lane(Int8.self, count: rows), true)
            copy.weights.copy(from: original.weights, count: rows)
        }
        chunk = copy
    }

    var byteCount: Int { arena.byteCount }

    private static func copyTexts(_ source: Vector, to target: Vector, _ rows: Int, _ arena: Arena) {
        var bytes = 0
        for row in 0..<rows where !source.isNull(row) && !source.texts[row].isInline {
            bytes += source.texts[row].count
        }
        var place = arena.take(bytes: bytes)
        for row in 0..<rows where !source.isNull(row) {
            var text = source.texts[row]
            if !text.isInline {
                text.copy(to: place)
                text = TextRef.over(place, count: text.count)
                place = place.advanced(by: text.count)
            }
            target.texts[row] = text
        }
    }
}
