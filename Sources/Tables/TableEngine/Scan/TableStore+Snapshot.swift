// One moment of a table for the scan.
//
// 1. Under the table's lock each group is looked at: its published rows, its columns' arrays, and which of its rows need a look at
//    their stamps. That is all a writer waits for.
// 2. Without the lock the stamps are read. What a view sees does not change, whatever is committed meanwhile: the view's transaction
//    is registered, so nothing that it needs is collected.
//
// A group whose rows are all old and that lost none costs nothing: its row group is made once. For the others a bitmap is made from
// the list of ended slots and from the rows behind the settled ones. The last snapshot is used again while nothing has changed.
//
// For acceleration a frozen group is an epoch. Its cells never change, and once a view sees all its inserts, the hidden
// rows of successive snapshots are nested, so their number tells which they are. A view's own deletes break that.
internal import Base
internal import Columnar
internal import DuckDBKit
internal import Synchronization

/// The snapshot that was made last, for whoever would get the same.
struct KeptSnapshot {
    let changes: UInt64
    let names: [RelationColumn]
    let accelerationID: String?
    let snapshot: RelationSnapshot
}

/// A row group as one view sees it.
struct ScannedGroup {
    let rows: RowGroup
    let epoch: UInt64
}

/// What is noted of a group under the lock.
private struct GroupGlance {
    let group: RowGroupStore
    let rows: Int
    /// Made before.
    let known: ScannedGroup?
    let isFrozen: Bool
    let layouts: [ColumnLayout]
    let owner: AnyObject
    /// Slots from here on may have insert stamps that the view does not see.
    let settled: Int
    let endedSlots: [UInt32]
    /// No insert is running, and the view sees all that were committed.
    let isSettled: Bool
}

extension TableStore {
    /// `horizon`: what every running transaction sees.
    func snapshot(_ view: ReadView, columns: [RelationColumn], horizon: UInt64, accelerationID: String?)
        throws(LeibrixError) -> RelationSnapshot
    {
        let glance = locked { state -> (kept: RelationSnapshot?, groups: [GroupGlance], changes: UInt64?, version: UInt64) in
            let isQuiet = state.writers.isEmpty && view.snapshot >= state.newestCommit
            if isQuiet, let kept = state.kept, kept.changes == state.changes, kept.names == columns,
                kept.accelerationID == accelerationID
            {
                return (kept.snapshot, [], nil, 0)
            }
            let groups = state.groups.compactMap { $0.glance(view, horizon) }
            return (nil, groups, isQuiet ? state.changes : nil, state.bounds.version)
        }
        if let kept = glance.kept { return kept }
        let groups = glance.groups.compactMap { scan($0, view, horizon) }
        let snapshot = try RelationSnapshot(
            columns: columns, rowGroups: groups.map(\.rows), statisticsVersion: glance.version)
        if let accelerationID {
            let isLarge: Bool = snapshot.rowCount >= QueryFacts.tableRowsMin
            var identity: DatasetIdentity = DatasetIdentity(id: isLarge ? accelerationID : "", timeColumn: nil)
            identity.epochs = isLarge ? groups.map { ($0.epoch, 1) } : []
            // Says whose row ids these are, so that the versions of a small dimension can be compared too.
            identity.sourceSnapshot = accelerationID
            snapshot.identify(as: identity)
        }
        if let changes = glance.changes {
            locked { state in
                if state.changes == changes {
                    state.kept = KeptSnapshot(
                        changes: changes, names: columns, accelerationID: accelerationID, snapshot: snapshot)
                }
            }
        }
        return snapshot
    }

    /// A snapshot in which only these rows are visible. It reads no stamps, and has only the groups of the rows.
    func snapshot(of rows: [RowID], columns: [RelationColumn]) throws(LeibrixError) -> RelationSnapshot? {
        let wanted: [Int: [RowID]] = Dictionary(grouping: rows, by: \.group)
        let (groups, version): ([RowGroup], UInt64) = locked { state in
            (state.groups.compactMap { group in wanted[group.number].flatMap(group.showing) }, state.bounds.version)
        }
        guard groups.count == wanted.count else { return nil }
        return try RelationSnapshot(columns: columns, rowGroups: groups, statisticsVersion: version)
    }

    /// nil when the view sees none of the rows.
    private func scan(_ glance: GroupGlance, _ view: ReadView, _ horizon: UInt64) -> ScannedGroup? {
        if let known = glance.known { return known }
        let (group, seen) = (glance.group, glance.visible(view, horizon))
        guard seen.hidden < glance.rows else { return nil }
        let rows = unsafe RowGroup(
            rows: glance.rows, columns: glance.layouts, visible: seen.hidden == 0 ? nil : seen.rows.pointer,
            firstRowID: group.firstRowID, owner: seen.rows, damage: (glance.owner as? FrozenRows)?.damage)
        let hidden = glance.isSettled && !seen.hasOwnDelete ? seen.hidden : nil
        let scanned = ScannedGroup(
            rows: rows, epoch: glance.isFrozen ? TableEpoch.id(group: group.number, hidden: hidden) : TableEpoch.open)
        if glance.isFrozen, glance.isSettled, seen.isFinal {
            locked { _ in
                guard group.cellsOwner === glance.owner, group.newestInsert <= horizon else { return }
                group.remaining = (scanned, glance.endedSlots.count)
            }
        }
        return scanned
    }
}

extension RowGroupStore {
    /// Under the table's lock.
    fileprivate func glance(_ view: ReadView, _ horizon: UInt64) -> GroupGlance? {
        let rows = publishedRows
        guard rows > 0 else { return nil }
        settle(rows, horizon)
        warm()
        let isSettled = uncommitted == 0 && newestInsert <= view.snapshot
        var known = isSettled && remaining?.endedSlots == endedSlots.count ? remaining?.rows : nil
        if isSettled, endedSlots.isEmpty {
            let epoch = frozen == nil ? TableEpoch.open : TableEpoch.id(group: number, hidden: 0)
            known = ScannedGroup(rows: wholeRowGroup(rows), epoch: epoch)
        }
        return GroupGlance(
            group: self, rows: rows, known: known, isFrozen: frozen != nil, layouts: known == nil ? layouts : [],
            owner: cellsOwner,
            settled: isSettled ? rows : min(settledRows, rows), endedSlots: endedSlots, isSettled: isSettled)
    }

    /// The group with only these rows visible. Under the table's lock.
    fileprivate func showing(_ found: [RowID]) -> RowGroup? {
        let rows: Int = publishedRows
        guard found.allSatisfy({ $0.slot < rows }) else { return nil }
        let bitmap: VisibleRows = VisibleRows(rows: rows, only: found, owner: cellsOwner)
        return unsafe RowGroup(
            rows: rows, columns: layouts, visible: bitmap.pointer, firstRowID: firstRowID, owner: bitmap,
            damage: frozen?.damage)
    }

    /// Counts on from the settled rows those that everybody sees. Amortised O(1) a row.
    private func settle(_ rows: Int, _ horizon: UInt64) {
        while settledRows < rows {
            let stamp = unsafe access.pointee.inserted[settledRows].load(ordering: .relaxed)
            guard stamp <= horizon || stamp == Stamps.never else { return }
            settledRows += 1
        }
    }

    /// The group with all its rows, made once for as many rows.
    private func wholeRowGroup(_ rows: Int) -> RowGroup {
        if let whole, whole.rows == rows { return whole }
        let made = unsafe RowGroup(
            rows: rows, columns: layouts, visible: nil, firstRowID: firstRowID, owner: cellsOwner, damage: frozen?.damage)
        whole = made
        return made
    }

    fileprivate var firstRowID: Int64 { Int64(RowID(group: number, slot: 0).rawValue) }
}

extension GroupGlance {
    /// Which rows the view sees, and how many it does not. `isFinal`: every row that was ended is so for all views.
    func visible(_ view: ReadView, _ horizon: UInt64) -> (
        rows: VisibleRows, hidden: Int, hasOwnDelete: Bool, isFinal: Bool
    ) {
        let bitmap = VisibleRows(rows: rows, owner: owner)
        let reader = unsafe group.access
        var hidden = 0
        for slot in settled..<rows where unsafe !reader.pointee.isVisible(slot, view) {
            bitmap.hide(slot)
            hidden += 1
        }
        var (hasOwnDelete, isFinal) = (false, true)
        for slot in endedSlots where Int(slot) < settled {
            let deleted = unsafe reader.pointee.deleted[Int(slot)].load(ordering: .acquiring)
            hasOwnDelete = hasOwnDelete || view.isOwn(deleted)
            isFinal = isFinal && deleted <= min(horizon, view.snapshot)
            if unsafe !reader.pointee.isVisible(Int(slot), view), bitmap.hide(Int(slot)) { hidden += 1 }
        }
        return (bitmap, hidden, hasOwnDelete, isFinal)
    }

    /// Calls `body` with the rows that a scan hands over.
    func forEachVisible(_ view: ReadView, _ body: (RowID) -> Void) {
        let bitmap = known != nil && endedSlots.isEmpty ? nil : visible(view, 0).rows
        for slot in 0..<rows where bitmap?.isVisible(slot) ?? true { body(RowID(group: group.number, slot: slot)) }
    }
}

extension TableStore {
    /// Calls `body` with the rows that a scan at the view hands over.
    func forEachScanned(_ view: ReadView, horizon: UInt64, _ body: (RowID) -> Void) {
        for glance in locked({ state in state.groups.compactMap { $0.glance(view, horizon) } }) { glance.forEachVisible(view, body) }
    }
}

/// A bit a row, lowest first, 1 = visible; and the group's memory.
@safe
private final class VisibleRows: @unchecked Sendable {
    private let words: UnsafeMutablePointer<UInt64>
    private let owner: AnyObject

    init(rows: Int, owner: AnyObject) {
        let count = (rows + 63) / 64
        unsafe words = .allocate(capacity: count)
        unsafe words.initialize(repeating: .max, count: count)
        if rows % 64 > 0 { unsafe words[count - 1] = 1 << UInt64(rows % 64) - 1 }
        self.owner = owner
    }

    init(rows: Int, only found: [RowID], owner: AnyObject) {
        let count: Int = (rows + 63) / 64
        unsafe words = .allocate(capacity: count)
        unsafe words.initialize(repeating: 0, count: count)
        for row in found { unsafe words[row.slot >> 6] |= 1 << UInt64(row.slot & 63) }
        self.owner = owner
    }

    deinit { unsafe words.deallocate() }

    var pointer: UnsafePointer<UInt64> { unsafe UnsafePointer(words) }

    func isVisible(_ slot: Int) -> Bool { unsafe words[slot >> 6] >> UInt64(slot & 63) & 1 == 1 }

    /// Whether it was visible before.
    @discardableResult
    func hide(_ slot: Int) -> Bool {
        let bit: UInt64 = 1 << UInt64(slot & 63)
        let was = unsafe words[slot >> 6] & bit != 0
        unsafe words[slot >> 6] &= ~bit
        return was
    }
}
