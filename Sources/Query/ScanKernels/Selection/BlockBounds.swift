/// The least and greatest time in each block of a row group. Rows mostly arrive in the order of time, so most blocks lie
/// in one day, and inside or outside a query's range, and their times need not be read.
final class BlockBounds: Sendable {
    let bounds: [ClosedRange<Int64>]

    var bytes: Int { 128 + bounds.count * 16 }

    init(_ chunk: Chunk, rows: Int, worker: Worker) {
        let times = worker.tested.integers
        bounds = stride(from: 0, to: rows, by: KernelLimits.blockRows).map { start in
            let block = Block(start: start, count: min(KernelLimits.blockRows, rows - start))
            chunk.decodeIntegers(block, into: times)
            var (least, greatest) = (Int64.max, Int64.min)
            // What is stored for a NULL only widens the bounds.
            for index in 0..<block.count { (least, greatest) = (min(least, times[index]), max(greatest, times[index])) }
            return least...greatest
        }
    }
}
