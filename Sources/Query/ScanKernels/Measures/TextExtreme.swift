internal import Glibc

/// The least or greatest text of each group, by its bytes.
final class TextExtreme: Accumulator {
    private let input: Input
    private let isGreatest: Bool
    private let best: GroupStates<Text>
    private let seen: GroupStates<Bool>
    /// For each worker: copies of the texts that an expression or a packed chunk gave, which its next block overwrites.
    private let heaps: [TextHeap]
    private let arena: Arena

    init(_ measure: Measure, groups: Int, _ part: Part) throws(KernelError) {
        (input, isGreatest, arena) = (measure.input, measure.kind == .max, part.arena)
        (best, seen) = (try GroupStates(count: groups, part), try GroupStates(count: groups, part))
        let lasts = measure.input.column.map { column in
            part.pieces.allSatisfy { $0.scan.chunks[column].encoding != .packed }
        }
        heaps = lasts == true ? [] : part.team.workers.map { _ in TextHeap() }
    }

    @inline(__always)
    private func beats(_ text: Text, _ other: Text) -> Bool {
        let order = unsafe Int(memcmp(text.base, other.base, min(text.count, other.count)))
        let difference = order != 0 ? order : text.count &- other.count
        return isGreatest ? difference > 0 : difference < 0
    }

    func add(_ block: Block, of piece: Piece, _ all: Groups, _ worker: Worker, slot: Int) throws(KernelError) {
        let (values, groups) = try worker.readValid(input, block, of: piece.scan, all)
        let (texts, best, seen) = (values.texts, best.slots[slot], seen.slots[slot])
        let heap = heaps.isEmpty ? nil : heaps[slot]
        let before = heap?.bytes ?? 0
        for index in groups.numbers.indices {
            let group = groups.numbers[index]
            guard !seen[id: group] || beats(texts[index], best[id: group]) else { continue }
            (best[id: group], seen[id: group]) = (heap?.add(texts[index]) ?? texts[index], true)
        }
        if let heap, heap.bytes > before { try arena.charge(heap.bytes - before) }
    }

    func endPass() -> Bool {
        let (total, isSet) = (best.total, seen.total)
        for (texts, seen) in zip(best.slots, seen.slots).dropFirst() {
            for group in texts.indices where seen[group] && (!isSet[group] || beats(texts[group], total[group])) {
                (total[group], isSet[group]) = (texts[group], true)
            }
        }
        return false
    }

    func write(_ groups: Buffer<UInt32>, to column: ResultColumn) {
        let texts = column.values.viewed(as: Text.self)
        for index in groups.indices {
            column.nulls[index] = !seen.total[id: groups[index]]
            texts[index] = column.nulls[index] ? Text() : best.total[id: groups[index]]
        }
    }
}
