// Selections and indexes: what a run finds of them, which indexes it is to build, and what is learned from it.
internal import Platform

extension KernelCache {
    /// Gives the scans their cached selections or indexes. Returns for each the columns whose index it is to build.
    func prepare(_ request: Request) -> [[Int]] {
        let scans = request.scans
        let indexed = Self.indexableColumns(of: request)
        let (signature, columns) = (request.filterSignature, indexed.map { request.columns[$0] })
        let (selections, known) = state.withLock { state in
            state.runs += 1
            return (state.selections.groups(of: signature), columns.map { state.indexed($0) })
        }
        // With the client's selections a warm-up would skip the filters that it is to build for.
        for scan in scans where !request.host.isWarmUp {
            guard let selection = selections[scan.group], selection.filterVersion == scan.filterVersion,
                selection.cut?.contains(TimeCut(scan, of: request)) ?? true
            else { continue }
            (scan.selection, scan.rowsRead, scan.isSelected) = (selection.rows, selection.rowsRead, true)
        }
        preparePaths(request)
        var due = [[Int]](repeating: [], count: scans.count)
        let rows = scans.reduce(0) { $0 + $1.rows }
        var allowance = request.host.isWarmUp ? Int.max : max(KernelLimits.indexBuildRows, rows / 8)
        // A scan uses one index, so a second would only delay this run. Queries without the first build it.
        var hasIndex: [Bool] = Array(repeating: false, count: scans.count)
        for (column, cache) in zip(indexed, known) where cache.wantsIndex {
            var missing: [Scan] = []
            for scan in scans {
                if let position = cache.index.groups.index(forKey: scan.group) {
                    hasIndex[scan.index] = true
                    // Most tiles find their rows listed, and retaining an unused index costs a cache miss.
                    if scan.isSelected, scan.selection.count == 0 || scan.selection.list != nil { continue }
                    let index: RowIndex = cache.index.groups.values[position]
                    scan.indexes[column] = index
                    if scan.rows - index.coveredRows > scan.rows / KernelLimits.openIndexGrowth { missing.append(scan) }
                } else if scan.takesIndex, !scan.group.isOpen || request.columns[column].path == nil,
                    !hasIndex[scan.index] || cache.isIndexDeclared
                {
                    missing.append(scan)
                }
            }
            guard !missing.isEmpty, allowance > 0, admitsIndex(on: request.columns[column], missing) else { continue }
            if missing.reduce(0, { $0 + $1.rows }) > KernelLimits.freeIndexRowsMax, request.host.defersBuild() {
                for scan in missing { hasIndex[scan.index] = true }
                continue
            }
            for scan in missing.reversed() where allowance > 0 || cache.isIndexDeclared {
                due[scan.index].append(column)
                hasIndex[scan.index] = true
                allowance -= scan.rows
            }
        }
        return due
    }

    /// The one whose filter should keep the fewest rows comes first.
    private static func indexableColumns(of request: Request) -> [Int] {
        let shares = request.filters.compactMap { filter in
            filter.hashes.map {
                (filter.source, Double($0.count) / Double(request.columns[filter.source].distinct + 1))
            }
        }
        return Dictionary(shares, uniquingKeysWith: min).sorted { ($0.value, $0.key) < ($1.value, $1.key) }.map(\.key)
    }

    private func admitsIndex(on column: Column, _ missing: [Scan]) -> Bool {
        let bytes = missing.reduce(0) { $0 + RowIndex.bytes(rows: $1.rows, distinct: column.distinct) }
        return state.withLock { state in
            let worth = state[column].benefit(of: .index, at: state.runs) / Double(state[column].index.bytes + bytes)
            // One that has saved nothing yet displaces nothing.
            return state.makeRoom(for: bytes, worth: worth > 0 ? worth / 2 : -1, sparing: (column.signature, .index))
        }
    }

    func add(_ index: RowIndex, of column: Column, _ group: GroupKey) {
        state.withLock { $0[column].index.add(index, for: group) }
    }

    /// Caches the selections that a run has computed, and counts what indexes saved or would have saved.
    func noteSelections(of request: Request) {
        let scans = request.scans.filter { !$0.isSelected }
        guard request.filters.count + request.expressionFilters.count > 0, !scans.isEmpty else { return }
        var seen = [(rows: Int, before: Int, after: Int)](repeating: (0, 0, 0), count: request.columns.count)
        for scan in scans where scan.takesIndex {
            for (column, before, after) in scan.filtered {
                seen[column] = (seen[column].rows + scan.rows, seen[column].before + before, seen[column].after + after)
            }
        }
        let found = scans.compactMap { scan in scan.reusable.map { (scan.group, $0) } }
        if !found.isEmpty {
            let selections = SelectionCache.Groups(found) { $1 }
            state.withLock { [signature = request.filterSignature] in $0.selections.add(selections, to: signature) }
        }
        guard !request.host.isWarmUp else { return }
        let missed = seen.map { $0.before >= KernelLimits.indexSelectivity * ($0.after + 1) ? $0.rows : 0 }
        noteIndexUse(request.columns, scans, missedRows: missed)
    }

    /// A lookup reads no row without an index, so a column's number of values must tell whether one would pay.
    func noteLookups(of request: Request) {
        guard !request.host.isWarmUp else { return }
        var missed = [Int](repeating: 0, count: request.columns.count)
        let rows = request.scans.reduce(0) { $0 + ($1.usedIndex == nil && $1.takesIndex ? $1.rows : 0) }
        for filter in request.filters {
            let valuesMin: Int = filter.isKeySet ? KernelLimits.keySetValuesMin : KernelLimits.lookupValuesMin
            guard let values = filter.hashes?.count, request.columns[filter.source].distinct >= values * valuesMin
            else { continue }
            missed[filter.source] = rows
        }
        noteIndexUse(request.columns, request.scans, missedRows: missed)
    }

    /// `missedRows`: for each column those that an index would have spared.
    private func noteIndexUse(_ columns: [Column], _ scans: [Scan], missedRows: [Int]) {
        var sparedRows = [Int](repeating: 0, count: columns.count)
        for scan in scans { if let column = scan.usedIndex { sparedRows[column] += scan.rows } }
        state.withLock { [sparedRows] state in
            for (index, column) in columns.enumerated() {
                let missed = missedRows[index] >= KernelLimits.indexRowsMin ? missedRows[index] : 0
                guard missed + sparedRows[index] > 0 else { continue }
                let run = state.runs
                state[column].index.benefit.add(missed + sparedRows[index], at: run)
                state[column].indexDemand += missed > 0 ? 1 : 0
                state[column].indexHits += sparedRows[index] > 0 ? 1 : 0
            }
            state.trim()
        }
    }
}
