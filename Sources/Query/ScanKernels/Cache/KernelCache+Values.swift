// The memos of virtual columns that outlast a run. A signature names the expression and the version of every dimension
// that it reads, so a memo is never stale. One by id serves all row groups, also those that are appended later.
internal import Platform

extension Storage: Sized {}

/// What runs have computed of one expression.
struct KeptValues: Sendable {
    /// Of the codes in both kinds of memo.
    var dictionary: ValueDictionary?
    var dictionaryBytes: Int = 0
    var byId: Storage<UInt32>?
    /// What indexes `byId`: integers from `first` on, or the stored ids of `source`.
    var first: Int64?
    weak var source: ValueDictionary?
    var byRow: Derived<Storage<UInt16>> = Derived()
    /// Of a path that is filtered by; and what a row of those took last.
    var chunks: Derived<PathChunk> = Derived()
    var chunkBytesPerRow: Double = 2
    var benefit: Benefit = Benefit()
    /// How many runs have asked for it, and the last of them.
    var runs: Int = 0
    var lastRun: Int = -1
    /// Its codes do not fit a memo by row.
    var hasManyValues: Bool = false

    var bytes: Int { dictionaryBytes + (byId?.bytes ?? 0) + byRow.bytes + chunks.bytes }

    mutating func evict() {
        self = KeptValues(
            chunkBytesPerRow: chunkBytesPerRow, benefit: benefit, runs: runs, lastRun: lastRun,
            hasManyValues: hasManyValues)
    }

    mutating func dictionary(of kind: ValueKind) -> ValueDictionary {
        let own = dictionary ?? ValueDictionary(kind)
        dictionary = own
        return own
    }

    /// The size of a table for both the ids that `byId` has and these, and the place of its entries in that one.
    /// Moves `ids` to its origin. No place if `byId` is of other ids.
    fileprivate func covering(_ ids: inout ColumnIds) -> (count: Int, shift: Int?) {
        guard let count = byId?.buffer.count else { return (ids.count, nil) }
        switch ids.source {
        case .stored(let own) where own === source: return (max(count, ids.count), 0)
        case .offset(let wanted):
            guard let first else { break }
            let least = min(first, wanted)
            let end = max(Int128(first) + Int128(count), Int128(wanted) + Int128(ids.count)) - Int128(least)
            guard end <= 1 << KernelLimits.memoBitsMax else { break }
            (ids.source, ids.count) = (.offset(first: least), Int(end))
            return (Int(end), Int(first - least))
        default: break
        }
        return (ids.count, nil)
    }
}

extension KernelCache {
    /// The memo of an expression by these ids, which it may move to another origin. nil if there is no room for it.
    func table(of expression: HostExpression, by ids: inout ColumnIds, rows: Int)
        -> (table: Storage<UInt32>, dictionary: ValueDictionary)?
    {
        guard let signature = expression.signature else { return nil }
        var moved = ids
        let kept = state.withLock { state -> (Storage<UInt32>, ValueDictionary)? in
            var own = state.noteUse(ofValues: signature, rows: rows)
            let (count, shift) = own.covering(&moved)
            if let table = own.byId, let dictionary = own.dictionary, shift == 0, count == table.buffer.count {
                return (table, dictionary)
            }
            // Ids grow with each append, and should not make a copy each time.
            let size = count + (shift == nil ? 0 : count / 8)
            guard state.admits(4 * size - (own.byId?.bytes ?? 0), ofValues: signature) else { return nil }
            let table = Storage<UInt32>(count: size, zeroed: true)
            if let shift, let old = own.byId {
                let known = old.buffer.count - 1
                table.buffer.slice(shift + 1, count: known).copy(from: old.buffer.slice(1, count: known))
                extendLifetime(old)
            }
            (own.byId, own.first, own.source) = (table, nil, nil)
            if case .offset(let first) = moved.source { own.first = first }
            if case .stored(let source) = moved.source { own.source = source }
            let dictionary = own.dictionary(of: expression.kind)
            state.columns[signature]?.values = own
            return (table, dictionary)
        }
        if kept != nil { ids = moved }
        return kept
    }

    /// For each scan the memo of an expression by row. nil unless the expression is hot, and there is room.
    func rowTables(of expression: HostExpression, _ scans: [Scan], _ pieces: [Piece])
        -> (tables: [Storage<UInt16>?], dictionary: ValueDictionary)?
    {
        guard let signature = expression.signature else { return nil }
        let (groups, rows) = (
            pieces.filter { !$0.scan.group.isOpen }.map { ($0.scan.group, $0.scan.rows) }, pieces.rowCount
        )
        let kept = state.withLock { state -> KeptValues? in
            var own = state.noteUse(ofValues: signature, rows: rows)
            guard own.runs >= KernelLimits.hotExpressionRuns, !own.hasManyValues else { return nil }
            let missing = groups.filter { own.byRow.groups[$0.0] == nil }
            guard state.admits(missing.reduce(0) { $0 + 2 * $1.1 }, ofValues: signature) else { return nil }
            for (group, rows) in missing { own.byRow.add(Storage(count: rows, zeroed: true), for: group) }
            _ = own.dictionary(of: expression.kind)
            state.columns[signature]?.values = own
            return own
        }
        guard let kept, let dictionary = kept.dictionary else { return nil }
        return (scans.map { kept.byRow.groups[$0.group] }, dictionary)
    }

    /// Gives the scans that are to be filtered their kept paths, and tells them which others to keep.
    func preparePaths(_ request: Request) {
        for (index, column) in request.columns.enumerated() where column.path != nil {
            let scans = request.scans.filter { !$0.group.isOpen }
            let (groups, rows) = (scans.map { ($0.group, $0.rows) }, scans.reduce(0) { $0 + $1.rows })
            let (kept, isDue) = state.withLock { state -> (Derived<PathChunk>, Bool) in
                let own = state.noteUse(ofValues: column.signature, rows: rows)
                state[column].name = column.name
                let missing = groups.reduce(0) { $0 + (own.chunks.groups[$1.0] == nil ? $1.1 : 0) }
                let bytes = Int(Double(missing) * own.chunkBytesPerRow)
                let isHot = own.runs >= KernelLimits.hotExpressionRuns
                return (own.chunks, isHot && state.admits(bytes, ofValues: column.signature))
            }
            for scan in scans {
                if let own = kept.groups[scan.group] {
                    (scan.paths[index], scan.chunks[index]) = (own, own.chunk)
                } else if isDue {
                    scan.duePaths.append(index)
                }
            }
        }
    }

    func add(_ chunk: PathChunk, of column: Column, _ scan: Scan) {
        let (group, bytesPerRow) = (scan.group, Double(chunk.bytes) / Double(scan.rows))
        let isTypical = scan.rows >= KernelLimits.blockRows
        state.withLock { state in
            state[column].values.chunks.add(chunk, for: group)
            if isTypical { state[column].values.chunkBytesPerRow = bytesPerRow }
        }
    }

    /// After a run: counts the values that it has added.
    func noteValues(of expression: HostExpression, in dictionary: ValueDictionary) {
        guard let signature = expression.signature else { return }
        let size = dictionary.size
        state.withLock { state in
            guard var own = state.columns[signature]?.values, own.dictionary === dictionary else { return }
            own.dictionaryBytes = max(own.dictionaryBytes, size.bytes)
            if own.byId == nil, size.count + Int(VirtualColumn.firstCode) > UInt16.max {
                own.hasManyValues = true
                (own.dictionary, own.dictionaryBytes, own.byRow) = (nil, 0, Derived())
            }
            state.columns[signature]?.values = own
            state.trim()
        }
    }
}

extension KernelCache.State {
    fileprivate mutating func noteUse(ofValues signature: String, rows: Int) -> KeptValues {
        let run = runs
        if columns[signature] == nil {
            let known = columns.filter { $0.value.values.runs > 0 }
            if known.count >= KernelLimits.keptExpressionsMax,
                let coldest = known.min(by: { $0.value.values.lastRun < $1.value.values.lastRun })
            {
                columns[coldest.key] = nil
            }
        }
        var own = columns[signature] ?? ColumnCache(name: "")
        if own.values.lastRun != run { (own.values.runs, own.values.lastRun) = (own.values.runs + 1, run) }
        own.values.benefit.add(rows * KernelLimits.numberingCost, at: run)
        columns[signature] = own
        return own.values
    }

    fileprivate mutating func admits(_ bytes: Int, ofValues signature: String) -> Bool {
        guard let own = columns[signature]?.values, bytes > 0 else { return true }
        let worth = own.benefit.value(at: runs) / Double(own.bytes + bytes)
        return makeRoom(for: bytes, worth: worth / 2, sparing: (signature, .values))
    }
}
