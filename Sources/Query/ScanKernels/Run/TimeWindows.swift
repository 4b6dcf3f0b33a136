/// Distinct counts and quantiles need much memory for each group. Where the groups are days or the like, and row groups
/// lie in the order of time, a few of them at a time are computed by one thread, within its cache.
struct TimeWindows {
    private let ranges: [ClosedRange<Int64>]
    private let pieces: [Piece]
    private let column: Int

    var count: Int { ranges.count }

    /// nil where windows do not apply or do not pay.
    init?(_ request: Request, _ all: [Piece], workers: Int) {
        let pieces = all.filter { $0.rows.count > 0 }
        guard request.measures.contains(where: { [.distinct, .quantile, .set, .values, .counts].contains($0.kind) }),
            pieces.rowCount >= KernelLimits.rowsPerWorker, let key = request.keys.first(where: { $0.steps != nil }),
            let steps = key.steps, let column = key.input.column, column == request.timeColumn,
            !pieces.contains(where: { $0.scan.chunks[column].hasNulls }),
            // A group must lie in one window, which the hours of the day would not.
            steps.ids.indices.dropFirst().allSatisfy({ steps.ids[$0 - 1] <= steps.ids[$0] })
        else { return nil }
        let changes = steps.ids.indices.dropFirst().filter { steps.ids[$0 - 1] != steps.ids[$0] }
        let count = min(changes.count + 1, max(pieces.count / KernelLimits.windowGroups, 2 * workers))
        guard count >= 2 * workers else { return nil }
        let starts = [Int64.min] + (1..<count).map { steps.starts[changes[$0 * (changes.count + 1) / count - 1]] }
        let ranges = starts.indices.map { starts[$0]...($0 + 1 < count ? starts[$0 + 1] - 1 : .max) }
        let visits = pieces.reduce(0) { sum, piece in
            sum + (piece.times(ofColumn: column).map { times in ranges.count { $0.overlaps(times) } } ?? 0)
        }
        guard visits <= 2 * (pieces.count + count) else { return nil }
        (self.ranges, self.pieces, self.column) = (ranges, pieces, column)
    }

    func pieces(of window: Int, _ selector: Selector, _ worker: Worker) throws(KernelError) -> [Piece] {
        var found: [Piece] = []
        for piece in pieces where piece.times(ofColumn: column)?.overlaps(ranges[window]) == true {
            let (low, high) = (max(piece.low, ranges[window].lowerBound), min(piece.high, ranges[window].upperBound))
            let rows = try selector.cut(piece.scan, low: low, high: high, worker)
            found.append(Piece(piece.scan, rows: rows, low: low, high: high))
        }
        return found
    }
}
