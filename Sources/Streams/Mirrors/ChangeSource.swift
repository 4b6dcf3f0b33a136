package import Base
package import Columnar

/// A database that gives a consistent snapshot and then its log. Used by one thread; calls block and connect as needed.
///
/// A position is a place in the log between two transactions, and grows with it. A slot names one reader's claim on
/// the log: positions are comparable under one slot only.
package protocol ChangeSource: AnyObject {
    /// Whether a gap in the log is repaired by a new snapshot without being asked. Not where a snapshot takes locks.
    var repairsGaps: Bool { get }

    /// nil where there is no such table. Throws `incompatibleSchema` for one whose changes cannot be captured.
    func describe(_ name: [String]) throws(LeibrixError) -> SourceTable?

    func makeSlotName() throws(LeibrixError) -> String
    /// Starts capturing the tables, and opens a snapshot for `scan`. Returns the snapshot's position.
    func beginSnapshot(of tables: [SourceTable], slot: String, isNew: Bool) throws(LeibrixError) -> UInt64
    /// Throws `incompatibleSchema` for a value that its column cannot hold here.
    func scan(_ table: SourceTable, _ row: ([Value]) throws(LeibrixError) -> Void) throws(LeibrixError)

    /// Ends the snapshot and reads the log after `position`. Throws `changesLost` where it is not there in full.
    func follow(_ tables: [FollowedTable], slot: String, after position: UInt64) throws(LeibrixError)
    /// nil where nothing is there; with `waits`, after a fraction of a second.
    func next(waits: Bool) throws(LeibrixError) -> ChangeEvent?
    /// Everything up to the position is durable here.
    func confirm(_ position: UInt64) throws(LeibrixError)
    /// Bytes of log after a position. Throws `changesLost` where a followed table is no longer captured.
    func bytes(after position: UInt64) throws(LeibrixError) -> Int64

    /// Does nothing where the slot does not exist.
    func dropSlot(_ slot: String) throws(LeibrixError)
    func close()
}

package struct FollowedTable {
    package var table: SourceTable
    /// Transactions up to here are in the table's snapshot, and are skipped.
    package var after: UInt64
}

/// Tables are numbered as `follow` was given them.
package enum ChangeEvent {
    /// An insert has no `old`, a delete no `new`. `old` has at least the key; nil in `new` is an unchanged value.
    case row(table: Int, old: [Value?]?, new: [Value?]?)
    case truncate(table: Int)
    /// The log does not tell what became of the table's rows: it needs a new snapshot.
    case invalidated(table: Int)
    case unreadable(table: Int, reason: String)
    /// Ends a transaction, with its commit time; without one it only reports progress.
    case commit(position: UInt64, micros: Int64?)
}

/// Throws once the caller should stop waiting.
package typealias CancellationCheck = @Sendable () throws(LeibrixError) -> Void
