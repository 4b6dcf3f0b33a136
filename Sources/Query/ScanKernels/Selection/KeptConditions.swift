// What earlier statements have found of a request's expression filters. A page's filter changes, but some of its
// conditions never do. From its second use on, such a condition has two sets for each row group: the rows that it was
// tested on, and those that passed. It is only ever evaluated for rows that a statement has reached, so it cannot fail
// where that statement would not have.
internal import Platform

struct KeptConditions {
    /// Of a scan's rows: those that are known to pass all filters, and the others that may pass.
    final class Split {
        var passing = Selection(all: 0)
        var open: Selection

        init(open: Selection) { self.open = open }
    }

    /// By the filter's expression, for those that were used before.
    private var known: [Int: (signature: String, groups: SelectionCache.Groups)] = [:]

    /// Notes the use of each condition.
    init(_ request: Request, _ cache: KernelCache) {
        let (signatures, isUse): ([Int: String], Bool) = (request.conditionSignatures, !request.host.isWarmUp)
        guard !signatures.isEmpty else { return }
        known = cache.state.withLock { state in
            defer { state.conditions.limit(to: state.budget / KernelLimits.selectionShare) }
            return signatures.compactMapValues { signature in
                if state.conditions.contains(signature) { return (signature, state.conditions.groups(of: signature)) }
                if isUse { state.conditions.add([:], to: signature) }
                return nil
            }
        }
    }

    var isEmpty: Bool { known.isEmpty }

    /// Whether it was used before, and is not known to keep many rows.
    func isSelective(_ filter: Filter) -> Bool {
        guard let groups = known[filter.source]?.groups.values else { return false }
        let tested: Int = groups.reduce(0) { $0 + ($1.tested?.count ?? 0) }
        return groups.reduce(0) { $0 + $1.rows.count } * KernelLimits.listedConditionRatio <= tested
    }

    /// Fewer rows are evaluated faster than sets of them are combined.
    private func applies(to scan: Scan) -> Bool {
        !scan.group.isOpen && scan.inRange.count >= KernelLimits.keptConditionRowsMin
    }

    func narrow(_ split: Split, of scan: Scan, by filters: [Filter], _ worker: Worker) {
        var (rows, passing): (Selection, Selection) = (split.open, split.open)
        for filter in filters {
            guard applies(to: scan), let own = known[filter.source]?.groups[scan.group], let tested = own.tested else {
                passing = Selection(all: 0)
                continue
            }
            let failed: Selection = tested.combined(with: own.rows, rows: scan.rows, worker) { $0 & ~$1 }
            rows = rows.combined(with: failed, rows: scan.rows, worker) { $0 & ~$1 }
            if passing.count > 0 { passing = passing.combined(with: own.rows, rows: scan.rows, worker, &) }
        }
        split.passing = passing
        split.open = passing.count == 0 ? rows : rows.combined(with: passing, rows: scan.rows, worker) { $0 & ~$1 }
    }

    /// Those of the open rows that pass the filter. `evaluate` gets the ones that it was never tested on.
    func keep(
        _ filter: Filter, among open: Selection, of scan: Scan, _ worker: Worker, _ cache: KernelCache,
        evaluate: (Selection) throws(KernelError) -> Selection
    ) throws(KernelError) -> Selection {
        guard open.count > 0, applies(to: scan), let (signature, groups) = known[filter.source] else {
            return try evaluate(open)
        }
        let (before, rows): (CachedSelection?, Int) = (groups[scan.group], scan.rows)
        let (tested, passed): (Selection, Selection) = (
            before?.tested ?? Selection(all: 0), before?.rows ?? Selection(all: 0)
        )
        let untested: Selection = open.combined(with: tested, rows: rows, worker) { $0 & ~$1 }
        let allPassed: Selection = try evaluate(untested).combined(with: passed, rows: rows, worker, |)
        if untested.count > 0 {
            var kept = CachedSelection(rows: allPassed, rowsRead: 0, filterVersion: 0)
            kept.tested = tested.combined(with: untested, rows: rows, worker, |)
            cache.state.withLock { [kept, group = scan.group] state in
                state.conditions.add(kept, of: group, to: signature)
                state.conditions.limit(to: state.budget / KernelLimits.selectionShare)
            }
        }
        return open.combined(with: allPassed, rows: rows, worker, &)
    }
}
