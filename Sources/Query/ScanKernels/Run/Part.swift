internal import Platform

/// Rows whose groups are computed together: all of a run, one step's, or those of a window of time.
struct Part {
    let run: KernelRun
    private(set) var team: Team
    let pieces: [Piece]
    let rowCount: Int
    let arena: Arena

    init(_ pieces: [Piece], of run: KernelRun, team: Team) {
        var (numbered, rowCount) = (pieces.filter { $0.rows.count > 0 }, 0)
        for index in numbered.indices {
            numbered[index].offset = rowCount
            rowCount += numbered[index].rows.count
        }
        (self.run, self.pieces, self.rowCount, arena) = (run, numbered, rowCount, Arena(team.host))
        self.team = team.limited(toRows: rowCount)
    }

    func mayBeNull(_ input: Input) -> Bool {
        guard input.conditions.isEmpty || input.isZeroOtherwise else { return true }
        switch input.source {
        case .column(let column): return pieces.contains { $0.scan.chunks[column].hasNulls }
        case .constant: return false
        case .expression: return true
        }
    }

    func forEachBlock(_ body: (Block, Piece, Worker, _ slot: Int) throws(KernelError) -> Void) throws(KernelError) {
        try team.forEach(pieces.count) { (index, slot) throws(KernelError) in
            let (piece, worker) = (pieces[index], team.workers[slot])
            try worker.enter(piece.scan)
            try piece.rows.forEachBlock(worker) { (block) throws(KernelError) in try body(block, piece, worker, slot) }
        }
    }

    /// Computes its groups and hands them to the host, also if there are none.
    func aggregate(step: Int?) throws(KernelError) {
        let request = run.request
        guard rowCount > 0 else {
            let empty = try ResultColumn(count: 0, arena)
            let columns = Array(repeating: empty, count: request.keys.count + request.measures.count)
            return try team.host.emit(step: step, columns, count: 0)
        }
        let grouping = try Grouping(self)
        // A worker's arrays must be cleared and merged, which has to cost less than it saves.
        var limited = self
        limited.team = team.limited(to: 1 + rowCount / grouping.count / 2)
        try limited.accumulate(grouping, step: step)
    }

    private func accumulate(_ grouping: Grouping, step: Int?) throws(KernelError) {
        let request = run.request
        let rows = try Count(nil, groups: grouping.count, self)
        var measures: [any Accumulator] = []
        var gathered: [Int: GatheredValues] = [:]
        for measure in request.measures {
            let input = measure.input
            if measure.kind == .quantile, input.conditions.isEmpty, case .expression(let expression) = input.source {
                let values =
                    if let known = gathered[expression] { known } else {
                        try GatheredValues(input, groups: grouping.count, self)
                    }
                gathered[expression] = values
                measures.append(GatheredQuantile(measure, of: values))
                continue
            }
            let countsRows = measure.kind == .count && !mayBeNull(measure.input)
            measures.append(countsRows ? rows : try makeAccumulator(measure, groups: grouping.count))
        }
        var unfinished: [any Accumulator] = [rows] + measures.filter { $0 !== rows }
        for values in gathered.values { unfinished.append(values) }
        while !unfinished.isEmpty {
            try forEachBlock { [unfinished] (block, piece, worker, slot) throws(KernelError) in
                let groups = try grouping.read(block, of: piece, worker)
                for measure in unfinished { try measure.add(block, of: piece, groups, worker, slot: slot) }
            }
            for measure in exchange(&unfinished, with: []) where try measure.endPass() { unfinished.append(measure) }
        }
        Invariant.audit(
            rows.counts.indices.reduce(0) { $0 + Int(rows.counts[$1]) } == rowCount,
            "each selected row is counted in one group")
        var groups = try occupied(rows.counts)
        if step == nil, let top = request.top {
            let ranked = request.measures[top.measure]
            let isReal = ranked.kind == .sum && ranked.input.kind == .real
            groups = try top.candidates(among: groups, by: measures[top.measure], isReal: isReal, arena)
        }
        var columns = try grouping.values(of: groups, arena)
        for measure in measures {
            columns.append(try ResultColumn(count: groups.count, extraDoubles: measure.extraDoubles, arena))
            measure.write(groups, to: columns[columns.count - 1])
        }
        try team.host.emit(step: step, columns, count: groups.count)
        extendLifetime((grouping, measures, arena))
    }

    private func occupied(_ counts: Buffer<UInt32>) throws(KernelError) -> Buffer<UInt32> {
        let groups = try arena.allocate(UInt32.self, count: min(counts.count, rowCount) + 1)
        var found = 0
        for group in counts.indices {
            groups[found] = UInt32(truncatingIfNeeded: group)
            found &+= counts[group] != 0 ? 1 : 0
        }
        return groups.prefix(found)
    }

    private func makeAccumulator(_ measure: Measure, groups: Int) throws(KernelError) -> any Accumulator {
        let input = measure.input
        switch (measure.kind, input.kind) {
        case (.count, _): return try Count(input, groups: groups, self)
        case (.sum, .real): return try Fold<RealSum>(measure, groups: groups, self)
        case (.sum, .wide): return try Fold<WideSum>(measure, groups: groups, self)
        case (.sum, _) where hasNarrowSums(input): return try Fold<NarrowSum>(measure, groups: groups, self)
        case (.sum, _): return try Fold<IntegerSum>(measure, groups: groups, self)
        case (.squares, _): return try Fold<SquareSum>(measure, groups: groups, self)
        case (.min, .text), (.max, .text): return try TextExtreme(measure, groups: groups, self)
        case (.min, .wide): return try Fold<WideLeast>(measure, groups: groups, self)
        case (.max, .wide): return try Fold<WideGreatest>(measure, groups: groups, self)
        case (.min, _): return try Fold<Least>(measure, groups: groups, self)
        case (.max, _): return try Fold<Greatest>(measure, groups: groups, self)
        case (.quantile, _): return try Quantile(measure, groups: groups, self)
        case (.moments, _): return try Moments(measure, groups: groups, self)
        case (.set, _):
            if let dense = try DenseSets(input, groups: groups, self) { return dense }
            return try ListedSets(input, groups: groups, self)
        case (.values, _): return try DistinctValues(input, groups: groups, self)
        case (.counts, _): return try ValueCounts(input, groups: groups, self)
        case (.distinct, _):
            let numbering = try Numbering(input, self)
            return DistinctBitmaps.suits(numbering, groups: groups, rows: rowCount)
                ? try DistinctBitmaps(numbering, groups: groups, self)
                : try DistinctPairs(numbering, groups: groups, self)
        }
    }

    private func hasNarrowSums(_ input: Input) -> Bool {
        let bounds: ClosedRange<Int64>? =
            switch input.source {
            case .column(let column): pieces.bounds(ofColumn: column)
            case .constant(let constant): constant...constant
            case .expression: nil
            }
        return bounds.map { max($0.lowerBound.magnitude, $0.upperBound.magnitude) < Int64.max / Int64(rowCount) }
            ?? false
    }
}
