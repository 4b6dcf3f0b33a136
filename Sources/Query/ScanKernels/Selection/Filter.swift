// A condition on one column, a combination of such, or an expression that the host evaluates.
//
// Over a whole row group a condition becomes a few ranges of the stored values or dictionary codes, which vector
// instructions compare without decoding. Where it cannot, and for lists of rows, values are decoded and tested.
internal import CScanKernels

struct Filter {
    enum Test {
        case range(low: Int64, high: Int64)
        /// Of sort keys.
        case realRange(low: Int64, high: Int64)
        case integers(ValueSet<Int64>)
        case members(IntegerTable)
        case wide(ValueSet<Int128>)
        case texts(ValueSet<Text>)
        case notNull
        case expression
        case any([Filter])
        case all([Filter])
        /// Of a join's key set. Only an index looks at it, and the host tests the rows that it gives.
        case keys(hashes: [UInt64], integers: [Int64])
    }

    let test: Test
    /// A column of the request, or an expression of the host.
    let source: Int
    var isNegated: Bool = false

    var isKeySet: Bool { if case .keys = test { true } else { false } }
    var isExpression: Bool { if case .expression = test { true } else { false } }

    /// The columns that it reads and that are paths.
    func paths(among columns: [Column]) -> [Int] {
        switch test {
        case .any(let parts), .all(let parts): parts.flatMap { $0.paths(among: columns) }
        case .expression: []
        default: columns[source].path == nil ? [] : [source]
        }
    }

    /// The hashes of the values that alone can pass, by which an index finds their rows.
    var hashes: [UInt64]? {
        guard !isNegated else { return nil }
        switch test {
        case .integers(let set): return set.keys.count <= KernelLimits.indexedValuesMax ? set.keys.map(\.hash) : nil
        case .wide(let set): return set.keys.map(\.hash)
        case .texts(let set): return set.keys.map(\.hash)
        case .members(let table):
            return table.keys.count <= KernelLimits.indexedValuesMax ? table.keys.map(\.hash) : nil
        case .keys(let hashes, _): return hashes
        case .range, .realRange, .notNull, .expression, .any, .all: return nil
        }
    }

    /// Of `hashes`, those of the values that a row group with these bounds may have.
    func hashes(_ all: [UInt64], within bounds: ClosedRange<Int64>?) -> [UInt64] {
        guard case .keys(_, let integers) = test, let bounds, integers.count == all.count else { return all }
        return zip(integers, all).compactMap { bounds.contains($0) ? $1 : nil }
    }

    /// Clears the bits of the rows that fail.
    func apply(to bits: Bitmap, _ scan: Scan, _ worker: Worker) throws(KernelError) {
        switch test {
        case .expression: return try applyByBlocks(to: bits, scan, worker)
        case .any(let parts): return try Self.apply(anyOf: parts, to: bits, scan, worker)
        case .all(let parts):
            for part in parts { try part.apply(to: bits, scan, worker) }
            return
        default: break
        }
        let chunk = scan.chunks[source]
        if case .notNull = test {
            for index in bits.indices {
                let valid = chunk.encoding == .allNull ? 0 : chunk.validity?[index] ?? .max
                bits[index] &= isNegated ? ~valid : valid
            }
            return
        }
        if case .members(let table) = test {
            guard table.apply(to: bits, chunk, rows: scan.rows, isNegated: isNegated) else {
                return try applyByBlocks(to: bits, scan, worker)
            }
        } else if chunk.encoding != .packed || !applyPacked(to: bits, chunk, rows: scan.rows, worker) {
            guard let ranges = storedRanges(in: chunk, worker) else { return try applyByBlocks(to: bits, scan, worker) }
            bits.keep(chunk.data, width: chunk.width, in: ranges, isNegated: isNegated)
        }
        if let validity = chunk.validity { for index in bits.indices { bits[index] &= validity[index] } }
    }

    /// Each part tests only the rows that those before it have failed.
    private static func apply(anyOf parts: [Filter], to bits: Bitmap, _ scan: Scan, _ worker: Worker)
        throws(KernelError)
    {
        let memory = Storage<UInt64>(count: 2 * bits.count)
        defer { extendLifetime(memory) }
        let (failed, passing) = (memory.buffer.prefix(bits.count), memory.buffer.slice(bits.count, count: bits.count))
        failed.copy(from: bits)
        for part in parts {
            passing.copy(from: failed)
            try part.apply(to: passing, scan, worker)
            for word in failed.indices { failed[word] &= ~passing[word] }
        }
        for word in bits.indices { bits[word] &= ~failed[word] }
    }

    /// Whether testing all rows is faster than listing those that are left. An expression must not see the others.
    private func testsAllRows(_ bits: Bitmap, _ scan: Scan) -> Bool {
        switch test {
        case .members, .realRange: 3 * bits.bitCount() >= scan.rows
        default: false
        }
    }

    private func applyByBlocks(to bits: Bitmap, _ scan: Scan, _ worker: Worker) throws(KernelError) {
        guard testsAllRows(bits, scan) else {
            return try bits.forEachBlock(worker) { (block) throws(KernelError) in
                bits.keep(try passing(block, scan, worker), of: block)
            }
        }
        try Selection(all: scan.rows).forEachBlock(worker) { (block) throws(KernelError) in
            guard bits.slice(block.start / 64, count: wordCount(bits: block.count)).bitCount() > 0 else { return }
            bits.keep(try passing(block, scan, worker), of: block)
        }
    }

    /// Moves the rows that pass to the front, and returns them.
    func apply(to rows: Buffer<UInt32>, _ scan: Scan, _ worker: Worker) throws(KernelError) -> Buffer<UInt32> {
        if case .keys = test { return rows }
        var kept = 0
        for start in stride(from: 0, to: rows.count, by: KernelLimits.blockRows) {
            let part = rows.slice(start, count: min(KernelLimits.blockRows, rows.count - start))
            let passing = try passing(Block(list: part), scan, worker)
            for index in part.indices {
                rows[kept] = part[index]
                kept &+= passing[index] ? 1 : 0
            }
        }
        return rows.prefix(kept)
    }

    /// For each row of the block whether it passes, in the worker's memory.
    func passing(_ block: Block, _ scan: Scan, _ worker: Worker) throws(KernelError) -> Buffer<Bool> {
        let passing = worker.passing.prefix(block.count)
        var values = worker.tested
        switch test {
        case .expression:
            try worker.evaluate(source, block, of: scan, into: &values)
            for index in passing.indices { passing[index] = values.integers[index] != 0 }
        case .range(let low, let high):
            scan.chunks[source].decode(block, as: .integer, into: &values)
            let integers = values.integers
            for index in passing.indices { passing[index] = min(max(integers[index], low), high) == integers[index] }
            if low > high { passing.fill(false) }
        case .realRange(let low, let high):
            scan.chunks[source].decode(block, as: .real, into: &values)
            let reals = values.reals
            for index in passing.indices {
                let key = sortKey(reals[index])
                passing[index] = key >= low && key <= high
            }
        case .members(let table):
            table.test(block, of: scan.chunks[source], into: passing)
            values.hasNulls = scan.chunks[source].decodeNulls(block, into: values.nulls)
        case .keys:
            passing.fill(true)
            return passing
        case .any(let parts): return try Self.passing(parts, needsAll: false, block, scan, worker)
        case .all(let parts): return try Self.passing(parts, needsAll: true, block, scan, worker)
        case .integers(let set):
            scan.chunks[source].decode(block, as: .integer, into: &values)
            set.test(values.integers, into: passing)
        case .wide(let set):
            scan.chunks[source].decode(block, as: .wide, into: &values)
            set.test(values.memory, into: passing)
        case .texts(let set): test(block, of: scan.chunks[source], in: set, &values, into: passing, worker)
        case .notNull:
            let hasNulls = scan.chunks[source].decodeNulls(block, into: values.nulls)
            for index in passing.indices { passing[index] = (hasNulls && values.nulls[index]) == isNegated }
            return passing
        }
        if isNegated { for index in passing.indices { passing[index].toggle() } }
        if values.hasNulls { for index in passing.indices { passing[index] = passing[index] && !values.nulls[index] } }
        return passing
    }

    private static func passing(_ parts: [Filter], needsAll: Bool, _ block: Block, _ scan: Scan, _ worker: Worker)
        throws(KernelError) -> Buffer<Bool>
    {
        let memory = Storage<Bool>(count: block.count)
        defer { extendLifetime(memory) }
        let result = memory.buffer
        result.fill(needsAll)
        for part in parts {
            let own = try part.passing(block, scan, worker)
            for index in own.indices { result[index] = own[index] == needsAll ? result[index] : own[index] }
        }
        worker.passing.copy(from: result)
        return worker.passing.prefix(block.count)
    }

    private func test(
        _ block: Block, of chunk: Chunk, in set: ValueSet<Text>, _ values: inout Values, into passing: Buffer<Bool>,
        _ worker: Worker
    ) {
        guard chunk.encoding == .dictionary, chunk.dictionaryCount <= block.count else {
            chunk.decode(block, as: .text, into: &values)
            return set.test(values.texts, into: passing)
        }
        let byCode = worker.byCode.prefix(chunk.dictionaryCount)
        for code in byCode.indices { values.texts[code] = chunk.text(code) }
        set.test(values.texts, into: byCode)
        chunk.mapIntegers(block, into: passing) { byCode[Int(truncatingIfNeeded: $0)] }
        values.hasNulls = chunk.decodeNulls(block, into: values.nulls)
    }

    /// nil if the encoding has no stored integers, or the ranges would be many.
    private func storedRanges(in chunk: Chunk, _ worker: Worker) -> [lbx_stored_range]? {
        switch (test, chunk.encoding) {
        case (.range(let low, let high), .plain), (.range(let low, let high), .frame):
            return chunk.storedRange(low: low, high: high).map { [$0] } ?? []
        case (.integers(let set), .plain), (.integers(let set), .frame):
            guard set.keys.count <= KernelLimits.comparedValuesMax else { return nil }
            return set.keys.compactMap { chunk.storedRange(low: $0, high: $0) }
        case (.texts(let set), .dictionary):
            var ranges: [lbx_stored_range] = []
            for start in stride(from: 0, to: chunk.dictionaryCount, by: KernelLimits.blockRows) {
                let passing = worker.byCode.prefix(min(KernelLimits.blockRows, chunk.dictionaryCount - start))
                let texts = worker.tested.texts
                for index in passing.indices { texts[index] = chunk.text(start &+ index) }
                set.test(texts, into: passing)
                for index in passing.indices where passing[index] {
                    ranges.append(lbx_stored_range(low: UInt64(start + index), span: 0))
                }
            }
            // Comparing a code takes a hundredth of the time of looking its string up.
            return ranges.count <= 8 * KernelLimits.comparedValuesMax ? ranges : nil
        default: return nil
        }
    }
}

extension Chunk {
    /// Of a plain or framed chunk of integers, or a packed one's decoded values; nil if it can hold none of them.
    func storedRange(low: Int64, high: Int64) -> lbx_stored_range? {
        if encoding == .packed { return low <= high ? lbx_stored_range(low...high) : nil }
        let size = Int128(1) << (8 * width)
        let (origin, least) = encoding == .frame ? (Int128(base), Int128(base)) : (0, -size / 2)
        let (first, last) = (max(Int128(low), least), min(Int128(high), least + size - 1))
        guard first <= last else { return nil }
        return lbx_stored_range(low: UInt64(truncatingIfNeeded: first - origin), span: UInt64(last - first))
    }
}
