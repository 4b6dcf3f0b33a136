// A table with a file that is damaged or missing at the start. Its store is empty and hands out nothing, and checkpoints
// keep all its files, so a start after the file was brought back finds the table whole. It can only be dropped.
//
// If the log has later commits of the table, replay skips their rows. The log is then their only copy, so no checkpoint
// is made until the file is back or the table is dropped.
internal import Base
internal import Catalog
internal import Platform
internal import Synchronization

struct TableDamage: Sendable {
    let error: LeibrixError
    /// What the checkpoint says of the table; nil once replay has skipped rows of it.
    var saved: CheckpointManifest.Table?
    /// It has a path, so it is for administrators.
    let cause: String

    init(_ table: TableDefinition, _ saved: CheckpointManifest.Table?, cause: LeibrixError) {
        error = LeibrixError(
            .corruptSegment, "table \"\(table.name)\" cannot be read, since one of its files is damaged or missing",
            hint: "leibrix.tables names the file. Bring it back and restart, restore a backup, or drop the table.")
        (self.saved, self.cause) = (saved, cause.message)
    }
}

extension TableStore {
    var damage: TableDamage? { isDamaged.load(ordering: .acquiring) ? knownDamage.withLock { $0 } : nil }

    func setDamage(_ damage: TableDamage) {
        knownDamage.withLock { $0 = damage }
        isDamaged.store(true, ordering: .releasing)
    }

    /// For replay. False for a table that is intact.
    func skipRowsIfDamaged() -> Bool {
        guard damage != nil else { return false }
        knownDamage.withLock { $0?.saved = nil }
        return true
    }

    func requireIntact() throws(LeibrixError) { if let damage { throw damage.error } }
}
