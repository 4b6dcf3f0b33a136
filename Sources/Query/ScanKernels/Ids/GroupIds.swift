/// The ids of a column's values in one row group, from the dictionary that all its row groups share. Immutable.
final class GroupIds: @unchecked Sendable {
    let range: ClosedRange<UInt32>
    /// By the chunk's own codes if it has a dictionary, and otherwise by row, as offsets from the least.
    private let storage: Storage<UInt8>
    private let width: Int
    /// By which the dictionary grew for them.
    let addedBytes: Int

    var bytes: Int { storage.bytes }

    /// The values that must be looked up to make them.
    static func cost(of chunk: Chunk, rows: Int) -> Int { chunk.encoding == .dictionary ? chunk.dictionaryCount : rows }

    init(_ chunk: Chunk, kind: ValueKind, rows: Int, dictionary: ValueDictionary, worker: Worker) {
        let isCoded = chunk.encoding == .dictionary
        let all = Storage<UInt32>(count: Self.cost(of: chunk, rows: rows))
        defer { extendLifetime(all) }
        let ids = all.buffer
        var (values, added) = (worker.values, 0)
        for start in stride(from: 0, to: ids.count, by: KernelLimits.blockRows) {
            let block = Block(start: start, count: min(KernelLimits.blockRows, ids.count - start))
            if isCoded {
                for index in 0..<block.count { values.texts[index] = chunk.text(start + index) }
            } else {
                chunk.decode(block, as: kind, into: &values)
            }
            added += dictionary.intern(values, hashes: worker.hashes, into: ids.slice(start, count: block.count))
        }
        var (least, greatest) = (UInt32.max, UInt32.min)
        for index in ids.indices { (least, greatest) = (min(least, ids[index]), max(greatest, ids[index])) }
        addedBytes = added
        worker.hashedKeys += ids.count
        range = min(least, greatest)...greatest
        width = isCoded || greatest - range.lowerBound > UInt16.max ? 4 : 2
        storage = Storage(count: ids.count * width)
        let whole = Block(start: 0, count: ids.count)
        if width == 4 {
            whole.gather(ids, into: storage.buffer.viewed()) { $0 &- least }
        } else {
            whole.gather(ids, into: storage.buffer.viewed()) { UInt16(truncatingIfNeeded: $0 &- least) }
        }
    }

    /// Writes each row's id minus `first`.
    func read(_ block: Block, of chunk: Chunk, from first: UInt32, into ids: Buffer<UInt32>) {
        let shift = range.lowerBound &- first
        if chunk.encoding == .dictionary {
            let byCode = storage.buffer.viewed(as: UInt32.self)
            chunk.mapIntegers(block, into: ids) { byCode[Int(truncatingIfNeeded: $0)] &+ shift }
        } else if width == 4 {
            block.gather(storage.buffer.viewed(as: UInt32.self), into: ids) { $0 &+ shift }
        } else {
            block.gather(storage.buffer.viewed(as: UInt16.self), into: ids) { UInt32($0) &+ shift }
        }
    }
}
