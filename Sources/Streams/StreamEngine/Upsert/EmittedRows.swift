internal import Base

/// The last row that a sink was given for each key. A tombstone becomes the delete of that row, and nothing if there is
/// none: a sink never deletes what it did not write. The stream's outlet drives it, behind all cores.
final class EmittedRows: Operator {
    private let key: [Int]
    private let directory: KeyTable
    private let rows: RowStore
    private let out: RowBuffer
    private let account: StateAccount
    /// The part of the key that is a window's bound, and how far it may lie before the watermark.
    private let window: (key: Int, lag: Int64)?
    private var sweeps: SweepSchedule = SweepSchedule()
    private let keys: Lane<Vector>
    private let probe: Vector
    private let rowOfOne: Lane<Int32>
    private let found: Lane<Memory>
    private let arena: Arena = Arena()

    init(_ relation: PlannedRelation, key: [Int], _ account: StateAccount) {
        let kinds: [LaneKind] = relation.node.kinds
        (self.key, self.account) = (key, account)
        directory = KeyTable(kinds: key.map { kinds[$0] }, stateBytes: 8)
        (rows, out) = (RowStore(kinds), RowBuffer(kinds))
        window = key.indices.compactMap { place in relation.times[key[place]].map { (place, $0) } }.first
        keys = arena.lane(Vector.self, count: key.count)
        probe = arena.vector(.int, count: 1)
        rowOfOne = arena.lane(Int32.self, count: 1)
        found = arena.lane(Memory.self, count: 1)
        super.init("emitted rows", next: nil)
    }

    override var stateBytes: Int { directory.byteCount + rows.byteCount }

    /// The rows for the sink. They are valid until the next call, and as long as the chunk.
    func resolved(_ chunk: Chunk) -> Chunk {
        directory.heap.settle()
        rows.heap.settle()
        for place in 0..<key.count { keys[place] = chunk.columns[key[place]] }
        var count: Int = 0
        for row in 0..<chunk.count {
            if chunk.weight(row) <= 0, let entry = directory.find(keys, row) {
                rows.read(lastRow(entry), into: out.columns, first: 0, row: count)
                out.weights[count] = -1
                remove(entry)
            } else if chunk.weight(row) == 0 {
                continue
            } else {
                out.copyRows(chunk, row, 1, to: count)
                if chunk.weight(row) > 0 { remember(chunk, row) }
            }
            count += 1
        }
        charge(account)
        var result: Chunk = out.chunk(count, mark: chunk.mark)
        (result.weights, result.hasWeights) = (out.weights, true)
        return result
    }

    private func lastRow(_ entry: Memory) -> Memory {
        Memory(address: entry.load(directory.stateOffset, as: UInt.self))
    }

    private func remember(_ chunk: Chunk, _ row: Int) {
        let known: Int = directory.count
        rowOfOne[0] = Int32(row)
        // The groups themselves have the same limit.
        guard directory.locate(keys, rowOfOne, 1, into: found) else { return }
        if directory.count == known { rows.remove(lastRow(found[0])) }
        found[0].store(rows.add(chunk, row, time: 0, serial: 0).address, at: directory.stateOffset)
    }

    private func remove(_ entry: Memory) {
        rows.remove(lastRow(entry))
        directory.remove(entry, number: directory.number(of: entry))
    }

    /// The rows of closed windows are final.
    override func advance(_ watermark: Int64) {
        guard let window, sweeps.isDue(count: directory.count, watermark: watermark) else { return }
        for number in 0..<directory.used {
            guard let time = directory.time(of: number, key: window.key, using: probe) else { continue }
            if time.clampedSum(window.lag) < watermark { remove(directory.record(number)) }
        }
        sweeps.didSweep(directory, watermark: watermark)
    }

    override func save(_ writer: inout StateWriter) {
        writer.add(directory.count)
        for number in 0..<directory.used where directory.isLive(directory.record(number)) {
            rows.save(lastRow(directory.record(number)), &writer)
        }
    }

    override func load(_ reader: inout StateReader) throws(LeibrixError) {
        let loader: RowLoader = RowLoader(rows.kinds)
        for _ in 0..<max(try reader.integer(), 0) {
            _ = (try reader.word(), try reader.word(), try reader.word())
            try loader.read(&reader)
            _ = resolved(loader.chunk)
        }
    }
}
