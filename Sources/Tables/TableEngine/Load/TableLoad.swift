// The inserts of a large transaction, in bounded memory:
//
// 1. It fills row groups that are reserved for it, so every row in them is its own and invisible to others.
// 2. A full group is encoded and written to a segment file in the background (LoadFiles), while the next one fills.
// 3. The group is read from that file from then on. Its memory is freed at once: other transactions read the cells of
//    uncommitted rows only under the table's lock, scans hold what they read, and the loading transaction is here.
// 4. The commit record names the files instead of containing their rows (LoadedGroup).
//
// Stamps, indexes and undo are those of any insert. Only the transaction's own thread uses this class.
internal import Base
internal import Platform
internal import WriteAheadLog

final class TableLoad {
    private struct OpenGroup {
        let store: TableStore
        let group: RowGroupStore
        var bytes = 0
        var isFull = false
    }

    private unowned let engine: TableEngine
    private let durability: Durability
    /// A group of wide rows is full at this size.
    let groupBytesMax: Int
    /// At most one for each table.
    private var filling: [OpenGroup] = []
    private var writing: [GroupSpill] = []
    /// The groups that are read from their files.
    private(set) var spilled: [GroupSpill] = []

    /// nil for an engine without a directory, and during replay.
    init?(_ engine: TableEngine) {
        guard let durability = engine.durability else { return nil }
        (self.engine, self.durability, groupBytesMax) = (engine, durability, engine.loadGroupBytes)
    }

    func isFilling(_ store: TableStore) -> Bool { filling.contains { $0.store === store } }

    /// Step 1, under the table's lock. As `TableStore.append`; nil where the group must be written out first.
    func append(
        _ store: TableStore, _ state: TableState, _ rows: RowSource, _ first: Int, most: Int, stamp: Stamp
    ) throws(LeibrixError) -> RowGroupStore? {
        // The maintenance may drop an empty group that is not the last.
        filling.removeAll { $0.store === store && $0.group.rows == 0 && $0.group !== state.hot }
        if !isFilling(store) {
            let group = if let empty = state.sharedGroup, empty.rows == 0 { empty } else { try store.addGroup(state) }
            group.isReserved = true
            filling.append(OpenGroup(store: store, group: group))
        }
        guard let place = filling.firstIndex(where: { $0.store === store }) else { return nil }
        let group = filling[place].group
        guard try store.append(group, rows, first, most, stamp) else {
            if group.rows == 0 { throw TableStore.rowTooLarge }
            filling[place].isFull = true
            return nil
        }
        (filling[place].bytes, filling[place].isFull) = (group.bytes, group.isFull)
        return group
    }

    /// Steps 2 and 3, between two steps of an insert. Blocks while the disk is behind. Throws what the disk says.
    func advance() throws(LeibrixError) {
        while let place = nextToSpill() { try spill(at: place) }
        while let oldest = writing.first {
            if writing.count > TableEngineLimits.loadGroupsWritingMax { oldest.waitBlocking() }
            guard oldest.outcome != nil else { return }
            try install(writing.removeFirst())
        }
    }

    private func nextToSpill() -> Int? {
        // Only this transaction changes its groups' rows, so they are counted without the lock.
        let used = filling.indices.lazy.filter { [filling] in filling[$0].group.rows > 0 }
        if let full = used.first(where: { filling[$0].isFull || filling[$0].bytes >= groupBytesMax }) { return full }
        // Many tables at once, none of which fills a group.
        guard filling.reduce(0, { $0 + $1.bytes }) > 2 * groupBytesMax else { return nil }
        return used.max { filling[$0].bytes < filling[$1].bytes }
    }

    private func spill(at place: Int) throws(LeibrixError) {
        let full = filling[place]
        // The encoder's input, its output, and the file's bytes.
        if !engine.configuration.hasFreeMemory(3 * full.bytes) {
            _ = try drainBlocking()
            try engine.requireFreeMemory(3 * full.bytes)
        }
        filling.remove(at: place)
        guard let rows = full.store.locked({ _ in full.group.hot }) else { return }
        let moment = "\(engine.configuration.clock.wallMicros())-\(durability.log.log.status.end.rawValue)"
        writing.append(durability.loadFiles.write(rows, of: full.group, in: full.store, moment: moment))
    }

    /// A group without a file stays in memory, and its rows go into the commit record.
    private func install(_ spill: GroupSpill) throws(LeibrixError) {
        guard case .success(let mapped?)? = spill.outcome else {
            durability.loadFiles.discard(spill)
            _ = try spill.outcome?.get()
            return
        }
        let replaced = spill.store.locked { state in
            (spill.group.loadFile, spill.group.hasInsertStamps) = (spill.file, true)
            state.sketch(mapped)
            state.changes += 1
            state.kept = nil
            return spill.group.freeze(mapped)
        }
        // Freed outside of the lock.
        withExtendedLifetime(replaced) {}
        spilled.append(spill)
    }

    /// Waits for the groups that are being written; false if there are none, and so no memory was freed.
    func drainBlocking() throws(LeibrixError) -> Bool {
        guard !writing.isEmpty else { return false }
        while let oldest = writing.first {
            oldest.waitBlocking()
            try install(writing.removeFirst())
        }
        return true
    }

    /// Before the commit record is encoded.
    func drain() async throws(LeibrixError) {
        while let oldest = writing.first {
            await oldest.wait()
            try install(writing.removeFirst())
        }
    }

    /// The commit has a place in the log. Its files stay even if the log fails, since the record may be on the disk.
    func committed(as number: UInt64) {
        guard !spilled.isEmpty else { return }
        durability.loadFiles.keep(spilled.map(\.file), commit: number)
        durability.requestCheckpoint(covering: number)
        spilled = []
    }

    /// After a rollback to a mark: gives up the groups that have none of the transaction's rows left.
    func releaseUndone() {
        release { store, group in store.locked { _ in group.uncommitted == 0 } }
    }

    /// At the transaction's end. Other writers may go on with a group that is not full.
    func releaseAll() { release { _, _ in true } }

    private func release(where isReleased: (TableStore, RowGroupStore) -> Bool) {
        filling.removeAll { current in
            guard isReleased(current.store, current.group) else { return false }
            current.store.locked { _ in current.group.isReserved = false }
            return true
        }
        func discards(_ spill: GroupSpill) -> Bool {
            guard isReleased(spill.store, spill.group) else { return false }
            durability.loadFiles.discard(spill)
            return true
        }
        writing.removeAll(where: discards)
        spilled.removeAll(where: discards)
    }
}

extension TableEngine {
    /// A load holds up to four groups of this size, and the encoder some copies of two.
    var loadGroupBytes: Int {
        let share = min(configuration.loadGroupBytes, (memory.bytesMax ?? .max) / 16)
        return max(share, 2 * TableEngineLimits.loadStartBytes.lowerBound)
    }
}
