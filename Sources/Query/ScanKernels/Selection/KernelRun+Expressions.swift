// Filters that the host evaluates come after all others, and see only visible rows in the time range. By then the
// rows are counted, so each gets a memo that suits them.

extension KernelRun {
    func applyExpressionFilters(listed: KeptConditions?) throws(KernelError) {
        let scans = request.scans.filter { !$0.isSelected }
        guard !scans.isEmpty else { return }
        let kept: KeptConditions = listed ?? KeptConditions(request, cache)
        let wanted: [Filter] = request.expressionFilters.filter { listed?.isSelective($0) ?? true }
        let parts: [KeptConditions.Split] = scans.map { KeptConditions.Split(open: $0.inRange) }
        let splitters: Team = team.limited(toRows: kept.isEmpty ? 0 : scans.reduce(0) { $0 + $1.rows / 16 })
        try splitters.forEach(scans.count) { (index, slot) throws(KernelError) in
            kept.narrow(parts[index], of: scans[index], by: wanted, splitters.workers[slot])
        }
        let pieces = zip(scans, parts).map { Piece($0, rows: $1.open) }.filter { $0.rows.count > 0 }
        if !pieces.isEmpty {
            // Keys and measures may share these expressions, and read the scans with cached selections too.
            let all = request.scans.map { Piece($0, rows: $0.inRange) }.filter { $0.rows.count > 0 }
            try prepare(expressions: wanted.map(\.source), listed == nil ? all : pieces)
        }
        let filters = try ordered(wanted, sampling: pieces)
        let team = team.limited(toRows: pieces.rowCount)
        try team.forEach(scans.count) { (index, slot) throws(KernelError) in
            let (scan, worker, passing) = (scans[index], team.workers[slot], parts[index].passing)
            var found: Selection = parts[index].open
            for filter in filters {
                found = try kept.keep(filter, among: found, of: scan, worker, cache) { (rows) throws(KernelError) in
                    try selector.keep([filter], among: rows, of: scan, worker)
                }
            }
            if passing.count > 0 { found = found.combined(with: passing, rows: scan.rows, worker, |) }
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

    /// For a scan that returns rows: lists those that may pass, if some of its conditions were used before.
    func listRows() throws(KernelError) {
        let kept = KeptConditions(request, cache)
        guard request.expressionFilters.contains(where: kept.isSelective) else { return }
        defer { noteValues() }
        try select(listed: kept)
        for scan in request.scans where scan.inRange.count * KernelLimits.listedConditionRatio <= 2 * scan.rows {
            let (bits, rows) = (team.workers[0].bitmap(rows: scan.rows), Storage<UInt32>(count: scan.inRange.count + 8))
            defer { extendLifetime(rows) }
            scan.inRange.write(to: bits)
            try request.host.emit(rows: rows.buffer.prefix(bits.list(from: 0, into: rows.buffer)), ofScan: scan.index)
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
