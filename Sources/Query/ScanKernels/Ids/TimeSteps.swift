/// A function of the time column that is constant between precomputed boundaries, such as the day in some zone.
struct TimeSteps {
    /// Ascending. The first is not after any time that is asked for.
    let starts: Buffer<Int64>
    /// The function's value from each start on, as a number.
    let ids: Buffer<UInt32>

    /// The last of the intervals that does not start after the time, or the first. It has no branch to mispredict.
    @inline(__always)
    func interval(of time: Int64, among first: Int, count: Int) -> Int {
        var (first, count) = (first, count)
        while count > 1 {
            let half = count >> 1
            first &+= half & -(starts[first &+ half] <= time ? 1 : 0)
            count &-= half
        }
        return first
    }

    func intervals(of times: ClosedRange<Int64>, among range: ClosedRange<Int>? = nil) -> ClosedRange<Int> {
        let (first, count) = (range?.lowerBound ?? 0, range?.count ?? starts.count)
        let lowest = interval(of: times.lowerBound, among: first, count: count)
        return lowest...interval(of: times.upperBound, among: lowest, count: first + count - lowest)
    }

    /// Writes each row's id minus `first`. `intervals` are those of all the rows. Returns whether all have the same.
    func read(
        _ block: Block, of chunk: Chunk, intervals: ClosedRange<Int>, bounds: BlockBounds?, from first: UInt32,
        into result: Buffer<UInt32>, times: Buffer<Int64>
    ) -> Bool {
        var (start, isConstant) = (0, true)
        while start < block.count {
            var (end, own) = (block.count, intervals)
            if let bounds {
                let number = block.row(start) / KernelLimits.blockRows
                own = self.intervals(of: bounds.bounds[number], among: intervals)
                end = block.countRows(before: (number + 1) * KernelLimits.blockRows, from: start)
            }
            let part = result.slice(start, count: end - start)
            if own.count == 1 {
                part.fill(ids[own.lowerBound] &- first)
            } else {
                chunk.decodeIntegers(block.slice(start, count: part.count), into: times)
                let (lowest, count) = (own.lowerBound, own.count)
                for index in part.indices {
                    part[index] = ids[interval(of: times[index], among: lowest, count: count)] &- first
                }
            }
            isConstant = isConstant && own.count == 1 && part[0] == result[0]
            start = end
        }
        return isConstant
    }
}

extension Block {
    /// The number of its rows that come before a row of the group, given that the one at `known` does.
    fileprivate func countRows(before limit: Int, from known: Int) -> Int {
        var (low, high) = (known + 1, count)
        while low < high {
            let middle = (low + high) / 2
            if row(middle) < limit { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
