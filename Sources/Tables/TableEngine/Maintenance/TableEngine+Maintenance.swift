// What goes on behind transactions, a little at a time: old versions leave the indexes, full row groups are encoded, groups whose
// rows have all ended go, worn ones are emptied.
//
// Memory that readers may still look at is let go of when every transaction that ran at that moment has ended: it waits, with the
// newest commit of the moment, until the horizon has passed that.
internal import Base
internal import Catalog
internal import LearnedIndex
internal import Platform
internal import Synchronization

extension TableEngine {
    /// One round over all tables. Called by the engine's own thread, and by tests. Takes each table's lock for a bounded number of
    /// rows at a time.
    public func maintain() {
        let expiring = configuration.isReplica || !configuration.expiresRows ? [] : expireRows()
        let stores = liveStores()
        for store in stores {
            let horizon = snapshots.horizon(newest: snapshot)
            while store.collect(horizon) {}
            // The group that takes rows is never dropped or compacted. After a large rollback it may be what fills the
            // memory, and then no write could replace it.
            store.locked { state in
                guard let hot = state.hot, hot.uncommitted == 0, hot.collected * 2 > hot.rows else { return }
                // The same goes for a load that was rolled back, and for expired rows of a table that gets no new ones.
                let hasExpired = expiring.contains(store.id) && hot.bytes >= TableEngineLimits.expiredGroupBytesMin
                guard memory.isOver || hot.isReserved || hot.loadFile != nil || hasExpired else { return }
                _ = try? store.addGroup(state)
            }
            store.freeRetired(ifIdle: snapshots)
            let dropped = store.dropEnded(in: self, horizon: horizon)
            if dropped.contains(where: { $0.loadFile != nil || expiring.contains(store.id) }) {
                durability?.requestCheckpoint(covering: snapshot)
            }
            store.freezeFull(in: self, horizon: horizon)
            store.forgetLoadStamps(horizon)
        }
        if needsRoom { try? checkpoint() }
        releaseCold(used: memory.used)
        if configuration.compacts, !configuration.isReplica { for store in stores { compact(store) } }
        checkSome()
        maintenanceRounds.add(1, ordering: .relaxed)
    }

    private func liveStores() -> [TableStore] { published.withLock { $0 }.stores.values.filter { !$0.isLoading.load(ordering: .acquiring) } }

    /// Moves the last rows of a worn group into the hot one, as an update that changes nothing would. Whoever wants the same rows
    /// meanwhile goes first: then nothing happens this time.
    private func compact(_ store: TableStore) {
        // Moving rows that expire soon would only mix them with new ones.
        let version = published.withLock { $0 }
        guard version.stores[store.id] === store else { return }
        let soon = version.catalog.table(store.id).flatMap {
            TimeBound($0, nowMicros: configuration.clock.wallMicros(), aheadBy: 0.25)
        }
        guard let group = store.wornGroup(sparing: soon), let transaction = try? begin(.repeatableRead) else { return }
        defer { transaction.rollback() }
        transaction.beginStatement()
        transaction.onlyMoves = true
        let rows = group.visibleRows(transaction.view, most: TableEngineLimits.rowsPerStep)
        guard !rows.isEmpty, transaction.current.stores[store.id] === store else { return }
        let outcome = try? transaction.update(store.id, rows, columns: [], values: rows.map { _ in [] })
        guard outcome == .done else { return }
        commitBehind(transaction)
    }
}

extension TableStore {
    /// Takes ended versions that nobody sees any more out of the indexes; whether there may be more.
    func collect(_ horizon: UInt64) -> Bool {
        locked { state in
            var taken = 0
            while taken < TableEngineLimits.rowsCollectedPerStep, state.endedFirst < state.endedRows.count {
                let (number, row) = state.endedRows[state.endedFirst]
                guard number <= horizon else { break }
                forgetKeys(state, row)
                state.group(row.group)?.collected += 1
                state.endedFirst += 1
                taken += 1
            }
            if state.endedFirst > 1_024, state.endedFirst * 2 > state.endedRows.count {
                state.endedRows.removeFirst(state.endedFirst)
                state.endedFirst = 0
            }
            return taken == TableEngineLimits.rowsCollectedPerStep
        }
    }

    /// Groups all of whose rows are gone go, but for the hot one; what was retired long enough ago is let go of. Returns the former.
    @discardableResult
    func dropEnded(in engine: TableEngine, horizon: UInt64) -> [RowGroupStore] {
        // Freed outside of the lock.
        let (ended, freed) = locked { state -> ([RowGroupStore], [AnyObject]) in
            let ended = state.groups.dropLast().filter { $0.collected >= $0.rows && $0.uncommitted == 0 }
            for group in ended {
                unsafe directory.set(group.number, nil)
                state.retire(group, in: engine)
            }
            if !ended.isEmpty {
                let numbers = Set(ended.map(\.number))
                state.groups.removeAll { numbers.contains($0.number) }
                state.kept = nil
                state.changes += 1
            }
            let freed = state.retired.filter { $0.newest < horizon }.map(\.memory)
            state.removeRetired { $0.newest < horizon }
            return (ended, freed)
        }
        withExtendedLifetime(freed) {}
        return ended
    }

    /// Without new commits the horizon never passes what was retired. It is also free once no transaction runs.
    func freeRetired(ifIdle snapshots: SnapshotRegistry) {
        let retired = locked { $0.retired.map(\.memory) }
        guard !retired.isEmpty, snapshots.isIdle else { return }
        let identities = Set(retired.map { ObjectIdentifier($0) })
        locked { $0.removeRetired { identities.contains(ObjectIdentifier($0.memory)) } }
        withExtendedLifetime(retired) {}
    }

    /// A load's groups were frozen before their commit, with their insert stamps.
    func forgetLoadStamps(_ horizon: UInt64) {
        locked { state in
            for group in state.groups
            where group.hasInsertStamps && group.uncommitted == 0 && group.newestInsert <= horizon {
                group.forgetInsertStamps()
            }
        }
    }

    var hasLoadFiles: Bool { locked { $0.groups.contains { $0.loadFile != nil } } }

    /// Encodes full groups whose rows everybody sees or nobody will. The encoding runs without the lock: such a group takes no rows.
    /// A test commits in `beforeEncoding`.
    func freezeFull(in engine: TableEngine, horizon: UInt64, beforeEncoding: () -> Void = {}) {
        while let (group, hot) = freezable(horizon) {
            beforeEncoding()
            let rows: Int = locked { _ in group.rows }
            guard let encoded = try? hot.encoded(types) else {
                locked { _ in group.staysHot = true }
                continue
            }
            locked { state in
                // A checkpoint and the maintenance may have had the same group in hand.
                guard group.hot === hot else { return }
                guard Invariant.holds(group.rows == rows, "a row group takes no rows while it is encoded") else {
                    group.staysHot = true
                    return
                }
                state.sketch(encoded)
                if let old = group.freeze(encoded) { state.retire(old, in: engine) }
                if group.uncommitted == 0, group.newestInsert <= horizon { group.forgetInsertStamps() }
                state.changes += 1
                state.kept = nil
            }
        }
    }

    private func freezable(_ horizon: UInt64) -> (RowGroupStore, HotRows)? {
        locked { state in
            for group in state.groups.dropLast() {
                guard let hot = group.hot, !group.staysHot, group.uncommitted == 0, group.newestInsert <= horizon,
                    group.collected * 2 < group.rows
                else { continue }
                return (group, hot)
            }
            return nil
        }
    }

    /// A group behind the hot one more than half of whose rows are gone.
    func wornGroup(sparing old: TimeBound? = nil) -> RowGroupStore? {
        locked { state in
            state.groups.dropLast().first {
                $0.collected * 2 > $0.rows && $0.collected < $0.rows && $0.uncommitted == 0
                    && old?.hasOnlyOld($0) != true
            }
        }
    }

    /// Takes an ended version's entries out of the indexes where they still name it.
    private func forgetKeys(_ state: TableState, _ row: RowID) {
        guard let reader = unsafe reader(row) else { return }
        for index in state.indexes {
            let cells = unsafe reader.pointee.columns
            switch index.tree {
            case .words(let tree):
                if let key = unsafe index.word(cells, row.slot), tree.lookup(key) == row.rawValue { _ = tree.erase(key) }
            case .bytes(let tree):
                guard unsafe index.holds(cells, row.slot) else { continue }
                _ = unsafe index.write(cells, row.slot, row, &state.keyWriter)
                if tree.lookup(state.keyWriter.bytes) == row.rawValue { _ = tree.erase(state.keyWriter.bytes) }
            }
        }
        state.overflow[row] = nil
    }
}

extension RowGroupStore {
    func visibleRows(_ view: ReadView, most: Int) -> [RowID] {
        var rows: [RowID] = []
        for slot in 0..<publishedRows where unsafe access.pointee.isVisible(slot, view) {
            rows.append(RowID(group: number, slot: slot))
            if rows.count == most { break }
        }
        return rows
    }
}
