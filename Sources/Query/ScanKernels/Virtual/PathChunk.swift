// A path into a nested column, such as a map's key, as a chunk of one row group. Filters and indexes then take it as
// they take a stored column. Texts get a dictionary, and integers the smallest width.

final class PathChunk: Sized, @unchecked Sendable {
    let chunk: Chunk
    let bytes: Int
    private let memory: [any Sized]

    /// All other rows are NULL. For a few rows nothing is narrowed, which would take longer than computing them.
    init(_ column: Column, for rows: Selection, of scan: Scan, _ worker: Worker) throws(KernelError) {
        let width = column.kind == .wide ? 16 : column.kind == .text ? 4 : 8
        let validity = Storage<UInt64>(count: wordCount(bits: scan.rows), zeroed: true)
        var data = Storage<UInt8>(count: scan.rows * width, zeroed: true)
        let texts = Interner<Text>()
        try rows.forEachBlock(worker) { (block) throws(KernelError) in
            var values = worker.values
            try worker.askHost(column.path ?? 0, block, of: scan, arguments: [], into: &values)
            for index in 0..<block.count where !values.nulls[index] { validity.buffer.set(block.row(index)) }
            switch column.kind {
            case .text:
                let codes = worker.ids.prefix(block.count)
                texts.intern(values.texts.prefix(block.count), hashes: worker.hashes, into: codes)
                block.scatter(codes, into: data.buffer.viewed())
            case .wide: block.scatter(values.memory, into: data.buffer.viewed())
            default: block.scatter(values.integers, into: data.buffer.viewed())
            }
        }
        var chunk = Chunk(encoding: column.kind == .text ? .dictionary : .plain, width: width, data: data.buffer)
        var memory: [any Sized] = [validity]
        chunk.validity = validity.buffer
        if column.kind == .text { memory += Self.writeDictionary(texts.keys, to: &chunk) }
        if rows.count == scan.rows, let narrow = Self.narrow(&chunk, kind: column.kind, rows: scan.rows) {
            data = narrow
        }
        extendLifetime(texts)
        (self.chunk, self.memory) = (chunk, memory + [data])
        bytes = memory.reduce(data.bytes) { $0 + $1.bytes }
    }

    private static func writeDictionary(_ texts: Buffer<Text>, to chunk: inout Chunk) -> [any Sized] {
        let offsets = Storage<UInt32>(count: texts.count + 1)
        let heap = Storage<UInt8>(count: texts.indices.reduce(0) { $0 + texts[$1].count })
        var end = 0
        for code in texts.indices {
            offsets.buffer[code] = UInt32(end)
            heap.buffer.slice(end, count: texts[code].count).copy(from: texts[code])
            end += texts[code].count
        }
        offsets.buffer[texts.count] = UInt32(end)
        (chunk.offsets, chunk.heap) = (offsets.buffer, heap.buffer)
        return [offsets, heap]
    }

    /// Returns the chunk's new data; nil if it stays as it is.
    private static func narrow(_ chunk: inout Chunk, kind: ValueKind, rows: Int) -> Storage<UInt8>? {
        guard kind == .text || kind == .integer, let validity = chunk.validity else { return nil }
        var (least, greatest) = (Int64(0), Int64(chunk.dictionaryCount - 1))
        if kind == .integer {
            let values = chunk.data.viewed(as: Int64.self)
            (least, greatest) = (.max, .min)
            for row in values.indices where validity.has(row) {
                (least, greatest) = (min(least, values[row]), max(greatest, values[row]))
            }
            if least > greatest { (least, greatest) = (0, 0) }
        }
        let span = UInt64(bitPattern: greatest &- least)
        let width = span <= UInt8.max ? 1 : span <= UInt16.max ? 2 : span <= UInt32.max ? 4 : 8
        guard width < chunk.width else { return nil }
        let (data, all) = (Storage<UInt8>(count: rows * width), Block(start: 0, count: rows))
        switch width {
        case 1: chunk.mapIntegers(all, into: data.buffer) { UInt8(truncatingIfNeeded: $0 &- least) }
        case 2: chunk.mapIntegers(all, into: data.buffer.viewed()) { UInt16(truncatingIfNeeded: $0 &- least) }
        default: chunk.mapIntegers(all, into: data.buffer.viewed()) { UInt32(truncatingIfNeeded: $0 &- least) }
        }
        (chunk.encoding, chunk.width) = (kind == .text ? .dictionary : .frame, width)
        (chunk.base, chunk.data) = (least, data.buffer)
        return data
    }
}

extension Block {
    /// Sets each row's element of `target` to the row's value.
    @inline(__always)
    fileprivate func scatter<Element>(_ values: Buffer<Element>, into target: Buffer<Element>) {
        for index in 0..<count { target[row(index)] = values[index] }
    }
}
