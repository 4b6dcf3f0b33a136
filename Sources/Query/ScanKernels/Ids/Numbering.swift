// Dense ids for the values of a key, or of the argument of a distinct count, over the rows of one aggregation. NULL has
// the last id. The cheapest source that applies is taken:
//
// - time: the number of a time bucket, from precomputed boundaries.
// - offset: an integer minus the least, where the column's range is small.
// - stored: the ids that the cache keeps for each row group, in one space for the whole dataset.
// - listed: the ids of just these rows are found beforehand, and kept in the order of the rows. A virtual column has
//   them in its memo; other values are interned.

internal import CScanKernels

final class Numbering {
    private enum Source {
        case time(TimeSteps, column: Int)
        case offset(column: Int)
        case stored(ValueDictionary, column: Int)
        case listed(ValueDictionary, Buffer<UInt32>)
    }

    private let input: Input
    private let source: Source
    private let run: KernelRun
    /// What id 0 stands for: an integer, or an id of the source.
    private let first: Int64
    let nullId: UInt32

    var count: Int { Int(nullId) + 1 }

    /// For a host that keeps the ids. It must release their domain.
    var description: lbx_kernel_numbering {
        let domain: lbx_kernel_domain =
            switch source {
            case .stored(let dictionary, _): unsafe lbx_kernel_domain(dictionary, isStored: true)
            case .listed(let dictionary, _): unsafe lbx_kernel_domain(dictionary, isStored: false)
            case .time, .offset: unsafe lbx_kernel_domain()
            }
        return unsafe lbx_kernel_numbering(count: UInt32(count), first: first, domain: domain)
    }

    /// The bounds of a column whose integers serve as ids.
    static func denseBounds(of column: Int, _ request: Request, _ pieces: [Piece]) -> ClosedRange<Int64>? {
        guard request.columns[column].kind == .integer, let bounds = pieces.bounds(ofColumn: column) else { return nil }
        let limit = min(max(request.columns[column].distinct, 4_096), 1 << 26) * 16
        return Int128(bounds.upperBound) - Int128(bounds.lowerBound) < limit ? bounds : nil
    }

    init(_ input: Input, steps: TimeSteps? = nil, _ part: Part) throws(KernelError) {
        (self.input, run) = (input, part.run)
        var (least, greatest) = (Int64.max, Int64.min)
        if let steps, let column = input.column {
            source = .time(steps, column: column)
            for times in part.pieces.compactMap({ $0.times(ofColumn: column) }) {
                for interval in steps.intervals(of: times) {
                    let id = Int64(steps.ids[interval])
                    (least, greatest) = (min(least, id), max(greatest, id))
                }
            }
        } else if case .expression(let index) = input.source, let virtual = run.virtuals[index], virtual.hasMemo {
            source = .listed(virtual.dictionary, try Self.list(virtual, part))
            (least, greatest) = (0, Int64(virtual.dictionary.size.count) - 1)
        } else if let column = input.column, let bounds = Self.denseBounds(of: column, run.request, part.pieces) {
            (source, least, greatest) = (.offset(column: column), bounds.lowerBound, bounds.upperBound)
        } else if let column = input.column, let dictionary = run.dictionaries[column] {
            source = .stored(dictionary, column: column)
            for range in part.pieces.compactMap({ $0.scan.ids[column]?.range }) {
                (least, greatest) = (min(least, Int64(range.lowerBound)), max(greatest, Int64(range.upperBound)))
            }
        } else {
            let dictionary = ValueDictionary(input.kind)
            source = .listed(dictionary, try Self.list(input, dictionary, part))
            (least, greatest) = (0, Int64(dictionary.size.count) - 1)
        }
        (first, nullId) = least <= greatest ? (least, UInt32(greatest - least + 1)) : (0, 0)
    }

    private static func list(_ input: Input, _ dictionary: ValueDictionary, _ part: Part) throws(KernelError)
        -> Buffer<UInt32>
    {
        let all = try part.arena.allocate(UInt32.self, count: part.rowCount)
        try part.forEachBlock { (block, piece, worker, _) throws(KernelError) in
            let values = try worker.read(input, block, of: piece.scan)
            let ids = all.slice(piece.offset + block.position, count: block.count)
            worker.hashedKeys += block.count
            try part.arena.charge(dictionary.intern(values, hashes: worker.hashes, into: ids))
            if values.hasNulls { for index in ids.indices where values.nulls[index] { ids[index] = .max } }
        }
        return all
    }

    private static func list(_ virtual: VirtualColumn, _ part: Part) throws(KernelError) -> Buffer<UInt32> {
        let all = try part.arena.allocate(UInt32.self, count: part.rowCount)
        try part.forEachBlock { (block, piece, worker, _) throws(KernelError) in
            let codes = try virtual.codes(block, of: piece.scan, worker)
            let ids = all.slice(piece.offset + block.position, count: block.count)
            // The code of NULL wraps around to the greatest id.
            for index in ids.indices { ids[index] = codes[index] &- VirtualColumn.firstCode }
        }
        return all
    }

    /// Returns whether all rows are known to have the same id.
    func read(_ block: Block, of piece: Piece, _ worker: Worker, into result: Buffer<UInt32>) throws(KernelError)
        -> Bool
    {
        let (ids, first, nullId) = (result.prefix(block.count), first, nullId)
        var isConstant = false
        let chunk: Chunk
        switch source {
        case .listed(_, let all):
            Block(start: piece.offset + block.position, count: block.count).gather(all, into: ids) { min($0, nullId) }
            return false
        case .offset(let column):
            chunk = piece.scan.chunks[column]
            // A page that cannot be read is seen as zeros until the run ends with an error.
            chunk.mapIntegers(block, into: ids) { min(UInt32(truncatingIfNeeded: $0 &- first), nullId) }
            isConstant = chunk.encoding == .constant
        case .stored(_, let column):
            chunk = piece.scan.chunks[column]
            piece.scan.ids[column]?.read(block, of: chunk, from: UInt32(first), into: ids)
        case .time(let steps, let column):
            chunk = piece.scan.chunks[column]
            isConstant = readTimes(steps, column, block, piece, worker, into: ids)
        }
        let nulls = worker.tested.nulls
        if chunk.decodeNulls(block, into: nulls) {
            for index in ids.indices { ids[index] = nulls[index] ? nullId : ids[index] }
        }
        for condition in input.conditions {
            let passing = try condition.passing(block, piece.scan, worker)
            for index in ids.indices { ids[index] = passing[index] ? ids[index] : nullId }
        }
        return isConstant && !chunk.hasNulls && input.conditions.isEmpty
    }

    private func readTimes(
        _ steps: TimeSteps, _ column: Int, _ block: Block, _ piece: Piece, _ worker: Worker, into ids: Buffer<UInt32>
    ) -> Bool {
        guard let intervals = piece.times(ofColumn: column).map({ steps.intervals(of: $0) }) else { return false }
        let chunk = piece.scan.chunks[column]
        let usesBounds = intervals.count > 1 && piece.rows.count * 256 >= piece.scan.rows
        let bounds =
            usesBounds ? run.cache.blockBounds(of: run.request.columns[column], chunk, piece.scan, worker) : nil
        return steps.read(
            block, of: chunk, intervals: intervals, bounds: bounds, from: UInt32(first), into: ids,
            times: worker.tested.integers)
    }

    /// Tests at least the ids that a piece's rows have, and stops at the first that fails.
    func allIds(of piece: Piece, satisfy test: (UInt32) -> Bool) -> Bool {
        var ids: Range<UInt32> = 0..<nullId
        if case .offset(let column) = source, let bounds = piece.scan.chunks[column].bounds {
            ids = UInt32(bounds.lowerBound - first)..<UInt32(bounds.upperBound - first) + 1
        } else if case .stored(_, let column) = source, let range = piece.scan.ids[column]?.range {
            ids = range.lowerBound - UInt32(first)..<range.upperBound - UInt32(first) + 1
        }
        let mayBeNull = !input.conditions.isEmpty || input.column.map { piece.scan.chunks[$0].hasNulls } != false
        return (!mayBeNull || test(nullId)) && ids.allSatisfy(test)
    }

    /// The values that ids stand for. For time buckets they are the host's numbers.
    func values(of ids: Buffer<UInt32>, _ arena: Arena) throws(KernelError) -> ResultColumn {
        let column = try ResultColumn(count: ids.count, arena)
        for index in ids.indices {
            (column.values[index], column.nulls[index]) = (Int128(first) + Int128(ids[index]), ids[index] == nullId)
        }
        switch source {
        case .stored(let dictionary, _), .listed(let dictionary, _): dictionary.resolve(column)
        case .time, .offset: break
        }
        return column
    }
}
