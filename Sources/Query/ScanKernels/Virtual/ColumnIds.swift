/// Dense ids for the values of a column, by which a virtual column finds what it has computed. NULL has id 0.
struct ColumnIds {
    enum Source {
        /// An integer minus `first`.
        case offset(first: Int64)
        case stored(ValueDictionary)
        /// The times of one step share an id.
        case steps(TimeSteps, KernelCache, Column)
    }

    let column: Int
    var source: Source
    var count: Int

    /// `scratch` is overwritten.
    func read(_ block: Block, of scan: Scan, into result: Buffer<UInt32>, scratch: Values, _ worker: Worker) {
        let (ids, chunk) = (result.prefix(block.count), scan.chunks[column])
        switch source {
        case .offset(let first):
            // A page that cannot be read is seen as zeros until the run ends with an error.
            let last = UInt32(count - 1)
            chunk.mapIntegers(block, into: ids) { min(UInt32(truncatingIfNeeded: $0 &- first &+ 1), last) }
        case .stored: scan.ids[column]?.read(block, of: chunk, from: .max, into: ids)
        case .steps(let steps, let cache, let own):
            let intervals = steps.intervals(of: chunk.bounds ?? .min ... .max)
            let usesBounds = intervals.count > 1 && scan.inRange.count * 256 >= scan.rows
            _ = steps.read(
                block, of: chunk, intervals: intervals,
                bounds: usesBounds ? cache.blockBounds(of: own, chunk, scan, worker) : nil, from: .max, into: ids,
                times: scratch.integers)
        }
        if chunk.decodeNulls(block, into: scratch.nulls) {
            for index in ids.indices { ids[index] = scratch.nulls[index] ? 0 : ids[index] }
        }
    }
}
