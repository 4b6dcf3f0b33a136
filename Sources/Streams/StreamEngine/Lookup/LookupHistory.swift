internal import Base

/// What a lookup answered for each row that is still there. A retraction must remove the rows that were joined then,
/// whatever the lookup would answer now. Equal rows are retracted in the reverse order of their arrival.
final class LookupHistory {
    /// By input row: the root of its answers, and how many equal rows there are.
    private let rows: KeyTable
    /// The lookup's columns, then the number of the equal row they were joined with, which orders first.
    private let answers: RowTree
    private let width: Int
    private let staged: Lane<Vector>
    private let selection: Lane<Int32>
    private let current: Lane<Memory>
    private let arena = Arena()

    init(left: [LaneKind], right: [LaneKind]) {
        width = right.count
        rows = KeyTable(kinds: left, stateBytes: 16)
        let order = [RowTree.Order(right.count, isDescending: true)] + right.indices.map { RowTree.Order($0) }
        answers = RowTree(right + [.int], order: order)
        staged = arena.lane(Vector.self, count: width + 1)
        staged[width] = arena.vector(.int, count: StreamLimits.chunkRowsMax)
        selection = arena.lane(Int32.self, count: 1)
        current = arena.lane(Memory.self, count: 1)
    }

    var byteCount: Int { rows.byteCount + answers.store.byteCount }
    var count: Int { rows.count }

    private var root: UInt {
        get { current[0].load(rows.stateOffset, as: UInt.self) }
        set { current[0].store(newValue, at: rows.stateOffset) }
    }

    private var copies: Int64 {
        get { current[0].load(rows.stateOffset + 8, as: Int64.self) }
        set { current[0].store(newValue, at: rows.stateOffset + 8) }
    }

    func settle() {
        rows.heap.settle()
        answers.store.heap.settle()
    }

    /// Adds an input row, which `record` then gives its answers. False at the limit of keys.
    func insert(_ chunk: Chunk, _ row: Int) -> Bool {
        selection[0] = Int32(row)
        guard rows.locate(chunk.columns, selection, 1, into: current) else { return false }
        copies += 1
        return true
    }

    /// Adds or removes the answer that stands in the last columns of a joined row.
    func record(_ joined: RowBuffer, _ row: Int, weight: Int64 = 1) {
        for column in 0..<width {
            staged[column] = joined.columns[joined.columnCount - width + column]
            staged[column].hasNulls = true
        }
        staged[width].ints[row] = copies
        root = answers.change(root, staged, row, weight)
    }

    /// Removes an input row, and writes each of its answers into the row of `joined` that `makeRow` returns.
    func retract(_ chunk: Chunk, _ row: Int, into joined: RowBuffer, makeRow: () -> Int) {
        guard let found = rows.find(chunk.columns, row) else { return }
        current[0] = found
        let numberOffset = Int(answers.store.offsets[width])
        while let answer = answers.row(root, at: 0), answer.load(numberOffset, as: Int64.self) == copies {
            let target = makeRow()
            answers.store.read(answer, width, into: joined.columns, first: joined.columnCount - width, row: target)
            record(joined, target, weight: -1)
        }
        copies -= 1
        if copies == 0 { rows.remove(found, number: rows.number(of: found)) }
    }

    func save(_ writer: inout StateWriter) {
        writer.add(rows.count)
        for number in 0..<rows.used where rows.isLive(rows.record(number)) {
            current[0] = rows.record(number)
            rows.saveKeys(current[0], &writer)
            writer.add(copies)
            answers.save(root, &writer)
        }
    }

    func load(_ reader: inout StateReader) throws(LeibrixError) {
        let (key, loader) = (KeyRow(rows.kinds), TreeLoader(answers))
        for _ in 0..<(try reader.integer()) {
            try key.read(&reader)
            guard let record = key.record(in: rows) else {
                throw LeibrixError(.streamStateFull, "a checkpoint holds more rows than the lookup join may")
            }
            current[0] = record
            copies = try reader.word()
            root = try loader.read(&reader)
        }
    }
}
