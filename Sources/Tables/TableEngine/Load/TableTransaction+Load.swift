// Where a transaction becomes a load (TableLoad), and what that changes in its inserts and its rollback.
internal import Base
internal import Catalog

extension TableTransaction {
    /// As `TableStore.append`, to the shared group or to one of the load. nil: the step is to be taken again.
    @inline(__always)
    func appendStep(
        _ store: TableStore, _ state: TableState, _ rows: RowSource, _ first: Int, most: Int
    ) throws(LeibrixError) -> RowGroupStore? {
        // Under a small memory limit an ordinary step would be several of a load's groups.
        let most = rows.count > 1 ? min(most, max(engine.loadGroupBytes / state.rowBytes.known, 1)) : most
        if writtenBytes >= TableEngineLimits.loadStartBytes.lowerBound, let load = load(taking: store, state) {
            return try load.append(store, state, rows, first, most: most, stamp: stamp)
        }
        return try store.append(state, rows, first, most: most, stamp: stamp)
    }

    /// nil while rows go to the shared group. A load fills that one first, so that it leaves no gap.
    @inline(never)
    private func load(taking store: TableStore, _ state: TableState) -> TableLoad? {
        if let load, load.isFilling(store) { return load }
        let groupBytes = engine.loadGroupBytes
        guard writtenBytes >= min(groupBytes / 2, TableEngineLimits.loadStartBytes.upperBound) else { return nil }
        if writtenBytes < groupBytes, state.sharedGroup != nil { return nil }
        // Readers of changes take each commit whole from the log, so the memory limit must bound it.
        if engine.hasChangeReaders(store.id) { return nil }
        if load == nil { load = TableLoad(engine) }
        return load
    }

    /// Before a step of an insert. Throws `memoryBudget`, or what the disk says.
    @inline(__always)
    func makeRoom() throws(LeibrixError) {
        guard let load else { return try engine.requireMemory() }
        try load.advance()
        do throws(LeibrixError) { try engine.requireMemory() } catch {
            guard try load.drainBlocking() else { throw error }
            try engine.requireMemory(uncounted: 0)
        }
    }

    /// Empties the stores that a load has made since a mark, and returns them: their rows need no undoing one by one.
    func abandonStores(madeAfter mark: Mark) -> [TableStore] {
        guard load != nil else { return [] }
        let abandoned = madeStores.dropFirst(mark.madeStores)
        for store in abandoned {
            let memory = store.locked { state in
                defer { (state.groups, state.indexes, state.kept) = ([], [], nil) }
                for group in state.groups {
                    group.uncommitted = 0
                    unsafe store.directory.set(group.number, nil)
                }
                return (state.groups, state.indexes)
            }
            withExtendedLifetime(memory) {}
        }
        return Array(abandoned)
    }
}
