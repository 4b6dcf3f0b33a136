// Entering a row's keys into the indexes, and leaving them again. Under the table's lock.
internal import Base
internal import Catalog
internal import Columnar
internal import LearnedIndex
internal import Synchronization

/// What stands in a new key's way.
enum KeyConflict {
    case taken(TableIndex, by: RowID)
    case blocked(by: TransactionID)
}

/// What the newest version with a key means for whoever wants the key.
enum KeyState {
    case free, taken
    case blocked(TransactionID)
}

extension TableStore {
    /// Enters all keys of the row in `slot`, or none. Of several that are taken the one told is that of an index in `first`.
    func enterKeys(
        _ state: TableState, _ group: RowGroupStore, _ slot: Int, _ transaction: TableTransaction, first: [TableID]? = nil
    ) -> KeyConflict? {
        var indexes = state.indexes
        if let first, indexes.count > 1 {
            indexes = indexes.filter { first.contains($0.definition.id) } + indexes.filter { !first.contains($0.definition.id) }
        }
        for (place, index) in indexes.enumerated() {
            guard let conflict = enter(index, state, group, slot, transaction) else { continue }
            for entered in indexes[..<place] { unsafe leave(entered, state, group.access, slot) }
            return conflict
        }
        return nil
    }

    private func enter(
        _ index: TableIndex, _ state: TableState, _ group: RowGroupStore, _ slot: Int, _ transaction: TableTransaction
    ) -> KeyConflict? {
        let row = RowID(group: group.number, slot: slot)
        let cells = unsafe group.access.pointee.columns
        switch index.tree {
        case .words(let tree):
            guard let key = unsafe index.word(cells, slot) else { return nil }
            guard let older = tree.insert(key, row.rawValue).map(RowID.init(rawValue:)) else { return nil }
            if let conflict = conflict(index, older, transaction) { return conflict }
            link(state, group, slot, to: older)
            _ = tree.upsert(key, row.rawValue)
        case .bytes(let tree):
            guard unsafe index.holds(cells, slot) else { return nil }
            if unsafe !index.write(cells, slot, row, &state.keyWriter) {
                guard let older = tree.insert(state.keyWriter.bytes, row.rawValue) else { return nil }
                if let conflict = conflict(index, RowID(rawValue: older), transaction) { return conflict }
                link(state, group, slot, to: RowID(rawValue: older))
            }
            _ = tree.upsert(state.keyWriter.bytes, row.rawValue)
        }
        return nil
    }

    private func conflict(_ index: TableIndex, _ older: RowID, _ transaction: TableTransaction) -> KeyConflict? {
        switch keyState(older, transaction) {
        case .free: nil
        case .taken: .taken(index, by: older)
        case .blocked(let other): .blocked(by: other)
        }
    }

    /// A key is free when the newest version that has it was rolled back or ended, by a commit or by the asking transaction; it is
    /// for others to wait while that is undecided.
    func keyState(_ row: RowID, _ transaction: TableTransaction) -> KeyState {
        guard let reader = unsafe reader(row) else { return .free }
        let inserted = unsafe reader.pointee.inserted[row.slot].load(ordering: .acquiring)
        let deleted = unsafe reader.pointee.deleted[row.slot].load(ordering: .acquiring)
        if inserted == Stamps.never { return .free }
        if Stamps.isRunning(inserted), !transaction.view.isOwn(inserted) { return .blocked(Stamps.transaction(of: inserted)) }
        if inserted < Stamps.running, let other = transaction.engine.committing(inserted) { return .blocked(other) }
        if deleted == 0 { return .taken }
        if Stamps.isRunning(deleted) {
            return transaction.view.isOwn(deleted) ? .free : .blocked(Stamps.transaction(of: deleted))
        }
        if let other = transaction.engine.committing(deleted) { return .blocked(other) }
        return .free
    }

    /// The version that has all keys of one that `ender` has ended, and that nobody has ended in turn: whoever wants no more than that the keys are
    /// there may go on, whether `ender` commits or not. nil where keys have changed or gone.
    func successor(_ state: TableState, of row: RowID, endedBy ender: Stamp, _ engine: TableEngine) -> RowID? {
        guard let old = unsafe reader(row) else { return nil }
        var found: RowID?
        for index in state.indexes where index.isUnique {
            let entry: UInt64?
            switch index.tree {
            case .words(let tree):
                guard let key = unsafe index.word(old.pointee.columns, row.slot) else { continue }
                entry = tree.lookup(key)
            case .bytes(let tree):
                guard unsafe index.holds(old.pointee.columns, row.slot), unsafe !index.write(old.pointee.columns, row.slot, row, &state.keyWriter) else { continue }
                entry = tree.lookup(state.keyWriter.bytes)
            }
            guard let newest = entry.map(RowID.init(rawValue:)), newest != row, found.map({ $0 == newest }) ?? true else { return nil }
            found = newest
        }
        guard let newest = found, let reader = unsafe reader(newest) else { return nil }
        let inserted = unsafe reader.pointee.inserted[newest.slot].load(ordering: .acquiring)
        guard unsafe reader.pointee.deleted[newest.slot].load(ordering: .acquiring) == 0, inserted != Stamps.never else { return nil }
        guard Stamps.isRunning(inserted) else { return engine.committing(inserted) == nil ? newest : nil }
        return Stamps.isRunning(ender) && Stamps.transaction(of: inserted) == Stamps.transaction(of: ender) ? newest : nil
    }

    /// Takes back all keys of a row: entries that name it go back to the version it followed, or away.
    func leaveKeys(_ state: TableState, _ row: RowID) {
        guard let reader = unsafe reader(row) else { return }
        for index in state.indexes { unsafe leave(index, state, reader, row.slot) }
    }

    private func leave(_ index: TableIndex, _ state: TableState, _ reader: RowGroupReader, _ slot: Int) {
        let row = RowID(group: unsafe reader.pointee.number, slot: slot)
        let cells = unsafe reader.pointee.columns
        switch index.tree {
        case .words(let tree):
            guard let key = unsafe index.word(cells, slot), tree.lookup(key) == row.rawValue else { return }
            if let older = unsafe predecessor(index, .word(key), state, row, reader) {
                _ = tree.upsert(key, older.rawValue)
            } else {
                _ = tree.erase(key)
            }
        case .bytes(let tree):
            guard unsafe index.holds(cells, slot) else { return }
            let isOwn = unsafe index.write(cells, slot, row, &state.keyWriter)
            let key = state.keyWriter.bytes
            guard tree.lookup(key) == row.rawValue else { return }
            if !isOwn, let older = unsafe predecessor(index, .bytes(key), state, row, reader) {
                _ = tree.upsert(key, older.rawValue)
            } else {
                _ = tree.erase(key)
            }
        }
    }

    /// The version before `row` that has the key; nil for none that anybody may still see.
    private func predecessor(
        _ index: TableIndex, _ key: IndexKey, _ state: TableState, _ row: RowID, _ reader: RowGroupReader
    ) -> RowID? {
        for older in unsafe predecessors(state, of: row, in: reader) {
            guard let there = unsafe self.reader(older) else { continue }
            if unsafe index.matches(key, there.pointee.columns, older.slot) { return older }
        }
        return nil
    }
}
