// Filters that the host evaluates come after all others, and see only visible rows in the time range. By then the
// rows are counted, so each gets a memo that suits them.

extension KernelRun {
    func applyExpressionFilters() throws(KernelError) {
        let scans = request.scans.filter { !$0.isSelected }
        let pieces = scans.map { Piece($0, rows: $0.inRange) }.filter { $0.rows.count > 0 }
        if !pieces.isEmpty {
            // Keys and measures may share these expressions, and read the scans with cached selections too.
            let all = request.scans.map { Piece($0, rows: $0.inRange) }.filter { $0.rows.count > 0 }
            try prepare(expressions: request.expressionFilters.map(\.source), all)
        }
        let filters = try ordered(request.expressionFilters, sampling: pieces)
        let team = team.limited(toRows: pieces.rowCount)
        try team.forEach(scans.count) { (index, slot) throws(KernelError) in
            let scan = scans[index]
            let found = try selector.keep(filters, among: scan.inRange, of: scan, team.workers[slot])
            try arena.charge(found.bytes)
            if let before = scan.reusable, before.rows.count == scan.selection.count {
                let cut = scan.inRange.count == before.rows.count ? nil : TimeCut(scan, of: request)
                scan.reusable = CachedSelection(
                    rows: found, rowsRead: before.rowsRead, cut: cut, filterVersion: scan.filterVersion)
            } else {
                scan.reusable = nil
            }
            (scan.selection, scan.inRange) = (found, found)
        }
    }

    func applyTransientFilters() throws(KernelError) {
        let pieces = request.scans.map { Piece($0, rows: $0.inRange) }.filter { $0.rows.count > 0 }
        guard !pieces.isEmpty else { return }
        try prepare(expressions: request.transientFilters.map(\.source), pieces)
        let filters = try ordered(request.transientFilters, sampling: pieces)
        let team = team.limited(toRows: pieces.rowCount)
        try team.forEach(pieces.count) { (index, slot) throws(KernelError) in
            let scan = pieces[index].scan
            let found = try selector.keep(filters, among: scan.inRange, of: scan, team.workers[slot])
            try arena.charge(found.bytes)
            (scan.selection, scan.inRange) = (found, found)
        }
    }

    /// First those that drop the most rows for their cost. Those that can fail keep their order, since each may guard
    /// the next.
    private func ordered(_ filters: [Filter], sampling pieces: [Piece]) throws(KernelError) -> [Filter] {
        let safe = filters.filter { !request.expressions[$0.source].mayFail }
        var costs = [Double](repeating: 0, count: safe.count)
        if safe.count > 1, let piece = pieces.max(by: { $0.rows.count < $1.rows.count }) {
            let worker = team.workers[0]
            try worker.enter(piece.scan)
            try piece.rows.forEachBlock(worker) { (block) throws(KernelError) in
                guard block.position == 0 else { return }
                for (index, filter) in safe.enumerated() {
                    let passing = try filter.passing(block, piece.scan, worker)
                    let dropped = passing.indices.count { !passing[$0] }
                    let cost = virtuals[filter.source]?.hasMemo == true ? 1 : KernelLimits.evaluationCost
                    costs[index] = Double(cost) / Double(dropped + 1)
                }
            }
        }
        return safe.indices.sorted { costs[$0] < costs[$1] }.map { safe[$0] }
            + filters.filter { request.expressions[$0.source].mayFail }
    }
}
