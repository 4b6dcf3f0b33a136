// Finds the rows of a row group that pass a request's filters, and those among them that lie in a time range. The
// first do not depend on the range, so the tiles of a page share them through the cache.

struct Selector {
    let request: Request
    let cache: KernelCache
    /// For each filter, the hashes by which an index finds its rows.
    private let hashes: [[UInt64]?]
    /// For each filter, its columns that are paths.
    private let paths: [[Int]]

    init(_ request: Request, cache: KernelCache) {
        (self.request, self.cache, hashes) = (request, cache, request.filters.map(\.hashes))
        paths = request.filters.map { Array(Set($0.paths(among: request.columns))) }
    }

    func buildIndexes(_ columns: [Int], of scan: Scan, _ worker: Worker) throws(KernelError) {
        for column in columns {
            try worker.enter(scan)
            if request.columns[column].path != nil { try computeWholePath(column, of: scan, worker) }
            let index = RowIndex(scan.chunks[column], of: request.columns[column], rows: scan.rows, worker: worker)
            scan.indexes[column] = index
            cache.add(index, of: request.columns[column], scan.group)
        }
    }

    /// The rows that pass, in the worker's memory; nil unless an index leaves few to look at.
    func lookUp(_ scan: Scan, _ worker: Worker) throws(KernelError) -> Buffer<UInt32>? {
        guard var rows = candidates(scan, worker) else { return nil }
        scan.rowsRead = rows.count
        try worker.enter(scan, rows: rows.count)
        for (index, filter) in request.filters.enumerated() where rows.count > 0 {
            let computed = try computePaths(of: index, for: Selection(copying: rows), of: scan, worker)
            defer { extendLifetime(computed) }
            rows = try filter.apply(to: rows, scan, worker)
        }
        return rows
    }

    /// As `lookUp`, for filters on paths that are cached or due. DuckDB's own scan would decode each whole map or list.
    func selectByPaths(_ scan: Scan, _ worker: Worker) throws(KernelError) -> Buffer<UInt32>? {
        guard paths.contains(where: { !$0.isEmpty }) else { return nil }
        let missing: [Int] = paths.joined().filter { scan.paths[$0] == nil }
        guard missing.isEmpty || missing.allSatisfy(scan.duePaths.contains) && !request.host.defersBuild() else {
            return nil
        }
        try worker.enter(scan)
        for column in missing { try computeWholePath(column, of: scan, worker) }
        let bits: Bitmap = worker.bitmap(rows: scan.rows)
        bits.setAll(bits: scan.rows)
        for filter in request.filters { try filter.apply(to: bits, scan, worker) }
        guard bits.bitCount() <= worker.candidates.count - 8 else { return nil }
        scan.rowsRead = bits.list(from: 0, into: worker.candidates)
        try worker.enter(scan, rows: scan.rowsRead)
        return worker.candidates.prefix(scan.rowsRead)
    }

    /// Sets the scan's selection, and the rows that each filter alone was seen to keep.
    func select(_ scan: Scan, _ worker: Worker) throws(KernelError) {
        if let rows = try lookUp(scan, worker) {
            scan.selection = Selection(copying: rows)
            return
        }
        try worker.enter(scan, rows: scan.rows)
        let bits = worker.bitmap(rows: scan.rows)
        bits.setAll(bits: scan.rows)
        var remaining = scan.rows
        for (index, filter) in request.filters.enumerated() where remaining > 0 {
            let computed = try computePaths(of: index, for: Selection(copying: bits, rows: scan.rows), of: scan, worker)
            defer { extendLifetime(computed) }
            try filter.apply(to: bits, scan, worker)
            let before = exchange(&remaining, with: bits.bitCount())
            if hashes[index] != nil { scan.filtered.append((filter.source, before, remaining)) }
        }
        scan.selection = Selection(copying: bits, rows: scan.rows)
    }

    /// Gives the scan a filter's paths for at least these rows. The result owns the chunks that serve only those.
    private func computePaths(of filter: Int, for rows: @autoclosure () -> Selection, of scan: Scan, _ worker: Worker)
        throws(KernelError) -> [PathChunk]
    {
        var partial: [PathChunk] = []
        for column in paths[filter] where scan.paths[column] == nil {
            let rows = rows()
            if scan.duePaths.contains(column), rows.count * KernelLimits.pathBuildRatio >= scan.rows {
                try computeWholePath(column, of: scan, worker)
            } else {
                let own = try PathChunk(request.columns[column], for: rows, of: scan, worker)
                scan.chunks[column] = own.chunk
                partial.append(own)
            }
        }
        return partial
    }

    private func computeWholePath(_ column: Int, of scan: Scan, _ worker: Worker) throws(KernelError) {
        guard scan.paths[column] == nil else { return }
        let own = try PathChunk(request.columns[column], for: Selection(all: scan.rows), of: scan, worker)
        (scan.paths[column], scan.chunks[column]) = (own, own.chunk)
        if scan.duePaths.contains(column) { cache.add(own, of: request.columns[column], scan) }
    }

    /// Those of some rows that pass more filters.
    func keep(_ filters: [Filter], among rows: Selection, of scan: Scan, _ worker: Worker) throws(KernelError)
        -> Selection
    {
        guard rows.count > 0 else { return rows }
        defer { extendLifetime(rows) }
        try worker.enter(scan)
        if let list = rows.list {
            var kept = worker.candidates.prefix(list.count)
            kept.copy(from: list)
            for filter in filters { kept = try filter.apply(to: kept, scan, worker) }
            return Selection(copying: kept)
        }
        let bits = worker.bitmap(rows: scan.rows)
        rows.write(to: bits)
        for filter in filters { try filter.apply(to: bits, scan, worker) }
        return Selection(copying: bits, rows: scan.rows)
    }

    /// The candidates of the index that has the fewest, if they are few.
    private func candidates(_ scan: Scan, _ worker: Worker) -> Buffer<UInt32>? {
        var indexed: [(index: RowIndex, hashes: [UInt64], column: Int)] = []
        for (filter, hashes) in zip(request.filters, hashes) {
            guard let all = hashes, let index = scan.indexes[filter.source] else { continue }
            indexed.append((index, filter.hashes(all, within: scan.chunks[filter.source].bounds), filter.source))
        }
        var (best, limit) = (indexed.count == 1 ? indexed[0] : nil, min(scan.rows / 16, worker.candidates.count - 8))
        for own in indexed where indexed.count > 1 {
            guard let count = own.index.rowCount(of: own.hashes, end: scan.rows, limit: limit) else { continue }
            (best, limit) = (own, count)
        }
        guard let (index, hashes, column) = best,
            let rows = index.rows(
                of: hashes, end: scan.rows, limit: limit, into: worker.candidates, bits: worker.bitmap(rows: scan.rows))
        else { return nil }
        scan.usedIndex = column
        return rows
    }

    /// The scan's selected rows that lie in the range, which never holds NULL.
    func cut(_ scan: Scan, low: Int64, high: Int64, _ worker: Worker) throws(KernelError) -> Selection {
        let (selection, chunk) = (scan.selection, scan.chunks[request.timeColumn])
        defer { extendLifetime(selection) }
        if let bounds = chunk.bounds {
            if bounds.lowerBound > high || bounds.upperBound < low { return Selection(all: 0) }
            if bounds.lowerBound >= low, bounds.upperBound <= high, !chunk.hasNulls { return selection }
        }
        let filter = Filter(test: .range(low: low, high: high), source: request.timeColumn)
        guard selection.list == nil, [.plain, .frame, .packed].contains(chunk.encoding),
            let stored = chunk.storedRange(low: low, high: high)
        else { return try keep([filter], among: selection, of: scan, worker) }
        let bits = worker.bitmap(rows: scan.rows)
        selection.write(to: bits)
        let blocks = cache.blockBounds(of: request.columns[request.timeColumn], chunk, scan, worker)
        for (block, bounds) in blocks.bounds.enumerated() where bounds.lowerBound < low || bounds.upperBound > high {
            let start = block * KernelLimits.blockRows
            let count = min(KernelLimits.blockRows, scan.rows - start)
            let words = bits.slice(start / 64, count: wordCount(bits: count))
            if bounds.lowerBound > high || bounds.upperBound < low {
                words.fill(0)
            } else if chunk.encoding == .packed {
                let times = chunk.unpackedIntegers(Block(start: start, count: count), worker)
                words.keep(times, width: 8, in: [stored], isNegated: false)
            } else {
                let times = chunk.data.slice(start * chunk.width, count: count * chunk.width)
                words.keep(times, width: chunk.width, in: [stored], isNegated: false)
            }
        }
        try Filter(test: .notNull, source: request.timeColumn).apply(to: bits, scan, worker)
        return Selection(copying: bits, rows: scan.rows)
    }
}
