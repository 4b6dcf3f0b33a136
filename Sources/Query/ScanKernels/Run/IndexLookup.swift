// For a scan that is no aggregate, such as that of a customer's latest rows: the rows that pass its filters, in the row
// groups where an index, a cached path or the selection of another tile has them at once. The others are left to the
// scan, which may stop early. One that does not may also ask about costly conditions (KeptConditions.swift).

struct IndexLookup {
    let request: Request
    let cache: KernelCache

    /// Emits the rows of each such row group, as a result of the step with the scan's number.
    func run() throws(KernelError) {
        guard request.expressionFilters.isEmpty else {
            let run = KernelRun(request, cache: cache)
            defer { extendLifetime(run) }
            return try run.listRows()
        }
        let (due, selector) = (cache.prepare(request), Selector(request, cache: cache))
        let worker = Worker(request.host, number: 0, groupRowsMax: request.scans.reduce(0) { max($0, $1.rows) })
        defer { extendLifetime(worker) }
        for scan in request.scans {
            try selector.buildIndexes(due[scan.index], of: scan, worker)
            defer { extendLifetime(scan) }
            // Filters pass over many rows faster than a list of them can be handed over.
            var known = scan.isSelected ? scan.selection.list : nil
            if scan.isSelected, scan.selection.count == 0 { known = Buffer() }
            if known == nil {
                known = try selector.lookUp(scan, worker)
                if known == nil { known = try selector.selectByPaths(scan, worker) }
            } else {
                try worker.enter(scan, rows: scan.rowsRead)
            }
            if let known { try request.host.emit(rows: known, ofScan: scan.index) }
        }
        cache.noteLookups(of: request)
    }
}
