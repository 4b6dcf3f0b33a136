// The rows of one row group by the hash of one column's value, at two to four bytes a row. A lookup gives the rows of a
// bucket, among which the filter then finds those with the value. Rows are stored as 16 bits, so each bucket has one
// run for each 65,536 rows.
internal import Platform

final class RowIndex: @unchecked Sendable {
    private let starts: Storage<UInt32>
    private let rows: Storage<UInt16>
    /// Where several values share each bucket: eight more bits of each row's hash. They are read by words.
    private let tags: Storage<UInt8>?
    private let mask: UInt32
    private let runs: Int

    var bytes: Int { starts.bytes + rows.bytes + (tags?.bytes ?? 0) }
    /// An open row group may have taken more since.
    var coveredRows: Int { rows.buffer.count }

    private static func buckets(rows: Int, distinct: Int) -> Int {
        1 << (Int.bitWidth - max(min(distinct * 4, rows / 8), 1).leadingZeroBitCount - 1)
    }

    private static func hasTags(rows: Int, distinct: Int) -> Bool { distinct * 4 > rows / 8 }

    static func bytes(rows: Int, distinct: Int) -> Int {
        (hasTags(rows: rows, distinct: distinct) ? 3 : 2) * rows + 8 * buckets(rows: rows, distinct: distinct)
    }

    /// A counting sort, which keeps each bucket's rows in order.
    init(_ chunk: Chunk, of column: Column, rows count: Int, worker: Worker) {
        let buckets = Self.buckets(rows: count, distinct: column.distinct)
        (mask, runs) = (UInt32(buckets - 1), (count + 0xFFFF) >> 16)
        (starts, rows) = (Storage(count: buckets * runs + 2, zeroed: true), Storage(count: count))
        tags = Self.hasTags(rows: count, distinct: column.distinct) ? Storage(count: count + 8, zeroed: true) : nil
        let all = Storage<UInt32>(count: count)
        defer { extendLifetime(all) }
        let (hashes, starts, rows, tags) = (all.buffer, starts.buffer, rows.buffer, tags?.buffer)
        let (mask, runs) = (mask, UInt32(runs))
        func run(of row: Int) -> UInt32 { (hashes[row] & mask) &* runs &+ UInt32(truncatingIfNeeded: row >> 16) }
        Self.hash(chunk, as: column.kind, into: hashes, worker)
        for row in hashes.indices { starts[id: run(of: row) &+ 2] &+= 1 }
        for place in 2..<starts.count { starts[place] &+= starts[place &- 1] }
        for row in hashes.indices {
            let place: UInt32 = starts[id: run(of: row) &+ 1]
            rows[id: place] = UInt16(truncatingIfNeeded: row)
            tags?[id: place] = UInt8(truncatingIfNeeded: hashes[row] >> 24)
            starts[id: run(of: row) &+ 1] = place &+ 1
        }
        Invariant.audit(Int(starts[buckets * Int(runs)]) == count, "an index has each row of its row group")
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

    /// Calls `visit` for the rows below `end` that may have one of the values, some twice, until it returns false.
    @inline(__always)
    private func forEachRow(of hashes: [UInt64], end: Int, _ visit: (UInt32) -> Bool) {
        let (starts, rows, tags, mask, runs) = (starts.buffer, rows.buffer, tags?.buffer, mask, runs)
        func firstRun(of index: Int) -> Int { Int(UInt32(truncatingIfNeeded: hashes[index]) & mask) &* runs }
        // An index is seldom in the processor's cache, so both steps of a probe are asked for some values ahead.
        let ahead: Int = KernelLimits.prefetchedProbes
        for step in 0..<hashes.count + 2 * ahead {
            if step < hashes.count { starts.prefetch(firstRun(of: step)) }
            if step >= ahead, step &- ahead < hashes.count {
                let place = Int(starts[firstRun(of: step &- ahead)])
                tags?.prefetch(place)
                if tags == nil { rows.prefetch(place) }
            }
            guard step >= 2 * ahead else { continue }
            let (first, hash): (Int, UInt64) = (firstRun(of: step &- 2 * ahead), hashes[step &- 2 * ahead])
            let tag = UInt8(truncatingIfNeeded: hash >> 24)
            if let tags, !Self.mayHave(tag, in: tags, from: Int(starts[first]), to: Int(starts[first &+ runs])) {
                continue
            }
            for run in 0..<runs {
                for place in starts[first &+ run]..<starts[first &+ run &+ 1] where tags?[id: place] ?? tag == tag {
                    let row = UInt32(rows[id: place]) | UInt32(truncatingIfNeeded: run << 16)
                    if Int(row) < end, !visit(row) { return }
                }
            }
        }
        for row in min(coveredRows, end)..<end where !visit(UInt32(truncatingIfNeeded: row)) { return }
    }

    /// Most row groups lack a key, which this tells eight tags at a time. It may look at some beyond the end.
    @inline(__always)
    private static func mayHave(_ tag: UInt8, in tags: Buffer<UInt8>, from start: Int, to end: Int) -> Bool {
        let ones: UInt64 = 0x0101_0101_0101_0101
        var (zeros, place): (UInt64, Int) = (0, start)
        while place < end {
            let differences: UInt64 = tags.load(UInt64.self, at: place) ^ ones &* UInt64(tag)
            zeros |= (differences &- ones) & ~differences
            place &+= 8
        }
        return zeros & ones << 7 != 0
    }

    /// An upper bound for a row group that has `end` rows now; nil if it is above `limit`.
    func rowCount(of hashes: [UInt64], end: Int, limit: Int) -> Int? {
        var count: Int = 0
        forEachRow(of: hashes, end: end) { _ in
            count &+= 1
            return count <= limit
        }
        return count <= limit ? count : nil
    }

    /// In ascending order; nil if `rowCount` is above `limit`. `result` needs room for 8 more than that. `bits` is
    /// scratch memory, with one for each row.
    func rows(of hashes: [UInt64], end: Int, limit: Int, into result: Buffer<UInt32>, bits: Bitmap) -> Buffer<UInt32>? {
        var count: Int = 0
        forEachRow(of: hashes, end: end) { row in
            result[count] = row
            count &+= 1
            return count <= limit
        }
        guard count <= limit else { return nil }
        guard hashes.count > 1, count > 1 else { return result.prefix(count) }
        if count > bits.count / 32 {
            bits.fill(0)
            for index in 0..<count { bits.set(Int(result[index])) }
            return result.prefix(bits.list(from: 0, into: result))
        }
        var found = unsafe UnsafeMutableBufferPointer(start: result.base, count: count)
        unsafe found.sort()
        var kept: Int = 1
        for index in 1..<count where result[index] != result[kept &- 1] {
            result[kept] = result[index]
            kept &+= 1
        }
        return result.prefix(kept)
    }
}
