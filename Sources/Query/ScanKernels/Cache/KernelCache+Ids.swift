// Stored ids: whether a run is to use them, which may mean to build them first.
internal import Platform

/// What a run would do for each of its rows without stored ids.
enum IdsUse {
    /// Look its value up in a dictionary of the run's own.
    case numbering
    /// Evaluate an expression.
    case memo

    /// Whether building `cost` ids takes much longer than that.
    func isDelayed(byBuilding cost: Int, rows: Int, distinct: Int) -> Bool {
        let weight = self == .memo && distinct > KernelLimits.cachedValuesMax ? KernelLimits.uncachedIdCost : 1
        return (cost - KernelLimits.freeIdsMax) * weight > rows + rows / 4
    }
}

extension KernelCache {
    /// Gives the scans the ids that they have. Returns the dictionary from which the others are to get theirs, or nil if
    /// the run had better number just its own rows.
    func ids(of index: Int, for use: IdsUse, _ request: Request, _ pieces: [Piece], hasLongTexts: () -> Bool)
        -> ValueDictionary?
    {
        let (column, rows) = (request.columns[index], pieces.rowCount)
        let known = state.withLock { state in
            let run = state.runs
            state[column].ids.benefit.add(rows * KernelLimits.numberingCost, at: run)
            if let dictionary = state[column].dictionary {
                state[column].idsHits += 1
                state.noteGrowth(of: dictionary, column)
            }
            return state[column]
        }
        for piece in pieces { piece.scan.ids[index] = known.ids.groups[piece.scan.group] }
        let missing = pieces.map(\.scan).filter { $0.ids[index] == nil }
        guard !missing.isEmpty else { return known.dictionary }
        let cost = missing.reduce(0) { $0 + GroupIds.cost(of: $1.chunks[index], rows: $1.rows) }
        // Their dictionary would be a second copy of the column.
        if known.dictionary == nil, column.kind == .text,
            column.distinct * KernelLimits.longTextRepeatsMin > request.datasetRows,
            hasLongTexts()
        {
            return nil
        }
        // A new value takes its bytes, a slot, and room to grow.
        let values = min(cost, max(column.distinct - (known.dictionary?.size.count ?? 0), cost / 64))
        let estimate = cost * 3 + values * (column.kind == .text ? 48 : column.kind == .wide ? 24 : 16)
        let bytes = max(estimate, known.idsBytesPerGroup * missing.count)
        let (host, isDelayed) = (request.host, use.isDelayed(byBuilding: cost, rows: rows, distinct: column.distinct))
        return state.withLock { state in
            // Another run has replaced the dictionary that the scans' ids are of.
            guard known.dictionary == nil || state[column].dictionary === known.dictionary else { return nil }
            guard (rows + state[column].numberedRows) * KernelLimits.idsBuildRatio >= cost else {
                state[column].numberedRows += rows >= KernelLimits.idsDemandRowsMin ? rows : 0
                return nil
            }
            let worth = state[column].benefit(of: .ids, at: state.runs) / Double(state[column].bytes(of: .ids) + bytes)
            guard state.makeRoom(for: bytes, worth: worth / 2, sparing: (column.signature, .ids)) else { return nil }
            if isDelayed, host.defersBuild() { return nil }
            let dictionary = state[column].dictionary ?? ValueDictionary(column.kind)
            (state[column].dictionary, state[column].numberedRows) = (dictionary, 0)
            return dictionary
        }
    }

    /// Returns false if the ids are not kept: the group is open, or the dictionary has been evicted.
    func add(_ ids: GroupIds, from dictionary: ValueDictionary, of column: Column, _ group: GroupKey) -> Bool {
        let dictionaryBytes = dictionary.bytes
        return state.withLock { state in
            guard state[column].dictionary === dictionary else { return false }
            if !group.isOpen {
                state[column].ids.add(ids, for: group)
                state[column].internedGroups += 1
            }
            state[column].dictionaryBytes = max(state[column].dictionaryBytes, dictionaryBytes)
            state.trim()
            return state[column].dictionary === dictionary && !group.isOpen
        }
    }
}

extension KernelCache.State {
    /// Translations make a dictionary grow between runs. It cannot forget the values that other columns have lent it,
    /// so it starts again once they are far more than its own.
    fileprivate mutating func noteGrowth(of dictionary: ValueDictionary, _ column: Column) {
        let (borrowed, bytes) = (dictionary.borrowedCount, dictionary.bytes)
        if borrowed > max(KernelLimits.borrowedIdsMin, KernelLimits.borrowedIdsRatio * column.distinct) {
            self[column].evict(.ids)
        } else if bytes > self[column].dictionaryBytes {
            self[column].dictionaryBytes = bytes
            trim()
        }
    }
}
