// The rows of one row group by the hash of one column's value, at about two bytes a row. A lookup gives the rows of a
// bucket, among which the filter then finds those with the value. Rows are stored as 16 bits, so each bucket has one
// run for each 65,536 rows.

final class RowIndex: @unchecked Sendable {
    private let starts: Storage<UInt32>
    private let rows: Storage<UInt16>
    private let mask: UInt32
    private let runs: Int

    var bytes: Int { starts.bytes + rows.bytes }

    static func buckets(rows: Int, distinct: Int) -> Int {
        1 << (Int.bitWidth - max(min(distinct * 4, rows / 8), 1).leadingZeroBitCount - 1)
    }

    /// A counting sort, which keeps each bucket's rows in order.
    init(_ chunk: Chunk, of column: Column, rows count: Int, worker: Worker) {
        let buckets = Self.buckets(rows: count, distinct: column.distinct)
        (mask, runs) = (UInt32(buckets - 1), (count + 0xFFFF) >> 16)
        (starts, rows) = (Storage(count: buckets * runs + 2, zeroed: true), Storage(count: count))
        let all = Storage<UInt32>(count: count)
        defer { extendLifetime(all) }
        let (places, starts, rows) = (all.buffer, starts.buffer, rows.buffer)
        Self.hash(chunk, as: column.kind, into: places, worker)
        for row in places.indices {
            places[row] = (places[row] & mask) &* UInt32(runs) &+ UInt32(truncatingIfNeeded: row >> 16)
            starts[id: places[row] &+ 2] &+= 1
        }
        for place in 2..<starts.count { starts[place] &+= starts[place &- 1] }
        for row in places.indices {
            rows[id: starts[id: places[row] &+ 1]] = UInt16(truncatingIfNeeded: row)
            starts[id: places[row] &+ 1] &+= 1
        }
    }

    private static func hash(_ chunk: Chunk, as kind: ValueKind, into hashes: Buffer<UInt32>, _ worker: Worker) {
        func write<Key: InternedKey>(_ keys: Buffer<Key>, to part: Buffer<UInt32>) {
            for index in part.indices { part[index] = UInt32(truncatingIfNeeded: keys[index].hash) }
        }
        if chunk.encoding == .dictionary {
            let byCode = (0..<chunk.dictionaryCount).map { UInt32(truncatingIfNeeded: chunk.text($0).hash) }
            return chunk.mapIntegers(Block(start: 0, count: hashes.count), into: hashes) { byCode[Int($0)] }
        }
        var values = worker.values
        for start in stride(from: 0, to: hashes.count, by: KernelLimits.blockRows) {
            let part = hashes.slice(start, count: min(KernelLimits.blockRows, hashes.count - start))
            chunk.decode(Block(start: start, count: part.count), as: kind, into: &values)
            switch kind {
            case .text: write(values.texts, to: part)
            case .wide: write(values.memory, to: part)
            default: write(values.integers, to: part)
            }
        }
    }

    func buckets(of hashes: [UInt64]) -> [Int] {
        let buckets = hashes.map { Int(UInt32(truncatingIfNeeded: $0) & mask) }
        return buckets.count > 1 ? Array(Set(buckets)) : buckets
    }

    func rowCount(in buckets: [Int]) -> Int {
        buckets.reduce(0) { $0 + Int(starts.buffer[($1 + 1) * runs] - starts.buffer[$1 * runs]) }
    }

    /// In ascending order. `result` needs room for 8 more. `bits` is scratch memory, with one for each row.
    func rows(in buckets: [Int], into result: Buffer<UInt32>, bits: Bitmap) -> Buffer<UInt32> {
        let (starts, rows) = (starts.buffer, rows.buffer)
        var count = 0
        for bucket in buckets {
            for run in 0..<runs {
                for place in starts[bucket * runs + run]..<starts[bucket * runs + run + 1] {
                    result[count] = UInt32(rows[id: place]) | UInt32(truncatingIfNeeded: run << 16)
                    count &+= 1
                }
            }
        }
        if buckets.count > 1, count > bits.count / 32 {
            bits.fill(0)
            for index in 0..<count { bits.set(Int(result[index])) }
            _ = bits.list(from: 0, into: result)
        } else if buckets.count > 1 {
            var found = unsafe UnsafeMutableBufferPointer(start: result.base, count: count)
            unsafe found.sort()
        }
        return result.prefix(count)
    }
}
