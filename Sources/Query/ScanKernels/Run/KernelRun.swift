// One request from start to end:
//
// 1. Each row group's rows are selected: from the cache, through an index, or by the filters. Indexes that are due are
//    built on the way, a few row groups in each run, or left to a warm-up.
// 2. The number of rows is now known, and decides how keys get their ids, and expressions their memos.
// 3. The rows are divided into parts, whose groups are computed and handed to the host. Or they are sorted (RowOrder),
//    or listed with their ids (RowListing).
internal import Platform

final class KernelRun {
    let request: Request
    let cache: KernelCache
    /// By column: the dictionary of the ids that all scans with rows have.
    private(set) var dictionaries: [ValueDictionary?]
    /// By expression, for those that have a memo or arguments.
    var virtuals: [VirtualColumn?]
    var prepared: Set<Int> = []
    let team: Team
    let selector: Selector
    let arena: Arena

    init(_ request: Request, cache: KernelCache) {
        (self.request, self.cache, dictionaries) = (request, cache, request.columns.map { _ in nil })
        virtuals = request.expressions.map { _ in nil }
        let (host, rowsMax) = (request.host, request.scans.reduce(0) { max($0, $1.rows) })
        let count = min(host.workers, 1 + request.scans.reduce(0) { $0 + $1.rows } / KernelLimits.rowsPerWorker)
        team = Team(host: host, workers: (0..<count).map { Worker(host, number: $0, groupRowsMax: rowsMax) })
        (selector, arena) = (Selector(request, cache: cache), Arena(host))
    }

    func run() throws(KernelError) {
        defer { noteValues() }
        try compute()
        let hashedKeys = team.workers.reduce(0) { $0 + $1.hashedKeys }
        if hashedKeys > 0 { try request.host.emit(hashedKeys: hashedKeys) }
    }

    private func compute() throws(KernelError) {
        try select()
        let pieces = request.scans.map { Piece($0, rows: $0.inRange) }
        let inputs =
            request.keys.filter { $0.steps == nil }.map(\.input)
            + request.measures.filter { $0.kind == .distinct || $0.kind == .values }.map(\.input)
        let withRows = pieces.filter { $0.rows.count > 0 }
        for column in Set(inputs.compactMap(\.column)) { try findIds(of: column, for: .numbering, withRows) }
        let read = request.keys.map(\.input) + request.measures.flatMap { [$0.input, $0.second].compactMap(\.self) }
        try prepare(expressions: read.flatMap(\.expressions), withRows)
        if let order = request.order {
            let part = Part(pieces, of: self, team: team)
            if let listing = RowListing(part) { return try listing.emit() }
            return try RowOrder(order, part).emit()
        }
        let steps = (request.scans.last?.step ?? -1) + 1
        if request.wantsSteps,
            steps <= KernelLimits.cheapStepsMax || pieces.rowCount >= steps * KernelLimits.stepRowsMin
        {
            var byStep = [[Piece]](repeating: [], count: steps)
            for piece in pieces { byStep[piece.scan.step].append(piece) }
            let team = team.limited(toRows: pieces.rowCount)
            try team.forEach(steps) { (step, slot) throws(KernelError) in
                let own = steps == 1 ? team : Team(host: team.host, workers: [team.workers[slot]])
                try Part(byStep[step], of: self, team: own).aggregate(step: step)
            }
        } else if let windows = TimeWindows(request, pieces, workers: team.workers.count) {
            try team.forEach(windows.count) { (index, slot) throws(KernelError) in
                let worker = team.workers[slot]
                let own = try windows.pieces(of: index, selector, worker)
                try Part(own, of: self, team: Team(host: team.host, workers: [worker])).aggregate(step: nil)
            }
        } else {
            try Part(pieces, of: self, team: team).aggregate(step: nil)
        }
    }

    func noteValues() {
        for (expression, virtual) in zip(request.expressions, virtuals) {
            if let virtual { cache.noteValues(of: expression, in: virtual.dictionary) }
        }
    }

    /// With `listed`, only the expression filters that it finds selective apply.
    func select(listed: KeptConditions? = nil) throws(KernelError) {
        let scans = request.scans
        let due = cache.prepare(request)
        let work = scans.reduce(0) { sum, scan in
            let isCheap = request.filters.isEmpty || scan.isSelected || !scan.indexes.isEmpty
            return sum + (isCheap && due[scan.index].isEmpty ? scan.rows / 256 : scan.rows / 4)
        }
        let team = team.limited(toRows: work)
        try team.forEach(scans.count) { (index, slot) throws(KernelError) in
            let (scan, worker) = (scans[index], team.workers[slot])
            try selector.buildIndexes(due[index], of: scan, worker)
            if scan.isSelected || request.filters.isEmpty {
                try worker.enter(scan, rows: scan.rowsRead)
            } else {
                try selector.select(scan, worker)
                try arena.charge(scan.selection.bytes)
            }
            if !scan.isSelected, !scan.group.isOpen {
                scan.reusable = CachedSelection(
                    rows: scan.selection, rowsRead: scan.rowsRead, filterVersion: scan.filterVersion)
            }
            if let visible = scan.visible {
                scan.selection = scan.selection.intersection(visible, rows: scan.rows, worker)
                try arena.charge(scan.selection.bytes)
            }
            scan.inRange = scan.selection
            if let range = scan.range, scan.selection.count > 0 {
                scan.inRange = try selector.cut(scan, low: range.low, high: range.high, worker)
            }
            Invariant.audit(
                scan.inRange.count <= scan.selection.count && scan.selection.count <= scan.rows,
                "a selection, also a cached one, has only rows of its row group")
        }
        if !request.expressionFilters.isEmpty { try applyExpressionFilters(listed: listed) }
        cache.noteSelections(of: request)
        if !request.transientFilters.isEmpty { try applyTransientFilters() }
    }

    /// By the first rows of the middle row group.
    private func hasLongTexts(_ column: Int, _ pieces: [Piece]) -> Bool {
        let (scan, worker): (Scan, Worker) = (pieces[pieces.count / 2].scan, team.workers[0])
        guard (try? worker.enter(scan)) != nil else { return false }
        let block: Block = Block(start: 0, count: min(scan.rows, KernelLimits.blockRows / 8))
        var values: Values = worker.values
        scan.chunks[column].decode(block, as: .text, into: &values)
        return (0..<block.count).reduce(0) { $0 + values.texts[$1].count } >= block.count * KernelLimits.longTextBytes
    }

    /// Later calls for a column must be for rows that the first had too.
    func findIds(of column: Int, for use: IdsUse, _ pieces: [Piece]) throws(KernelError) {
        guard dictionaries[column] == nil, Numbering.denseBounds(of: column, request, pieces) == nil,
            let dictionary = cache.ids(
                of: column, for: use, request, pieces, hasLongTexts: { hasLongTexts(column, pieces) })
        else { return }
        let missing = pieces.map(\.scan).filter { $0.ids[column] == nil }
        let team = team.limited(
            toRows: 8 * missing.reduce(0) { $0 + GroupIds.cost(of: $1.chunks[column], rows: $1.rows) })
        let own = request.columns[column]
        try team.forEach(missing.count) { (index, slot) throws(KernelError) in
            let (scan, worker) = (missing[index], team.workers[slot])
            try worker.enter(scan)
            let ids = GroupIds(
                scan.chunks[column], kind: own.kind, rows: scan.rows, dictionary: dictionary, worker: worker)
            scan.ids[column] = ids
            // What the cache has no room for any more is the statement's memory.
            if !cache.add(ids, from: dictionary, of: own, scan.group) { try arena.charge(ids.bytes + ids.addedBytes) }
        }
        dictionaries[column] = dictionary
    }
}
