package import Base
package import Catalog
package import Columnar

/// A database that gives a consistent snapshot and then its log. Used by one thread; calls block, connect as needed,
/// and throw when the source has been silent for too long. No call makes the source's writers wait.
///
/// A position is a place in the log between two transactions, and grows with it. A slot names one reader's claim on
/// the log: positions are comparable under one slot only.
package protocol ChangeSource: AnyObject {
    /// Before any other call: what the catalog's mirrors have chosen.
    func use(_ options: SlotOptions)
    /// For new mirrors, or a changed option: checks the options against the server, and uses them. With `isFirst` the
    /// catalog has no mirror yet, and the server may have something ready for it.
    func choose(_ options: SlotOptions, isFirst: Bool) throws(LeibrixError) -> SlotOptions

    /// All tables and views outside the system's schemas.
    func tables() throws(LeibrixError) -> [ListedTable]
    /// What has to be changed at the server before it can have a mirror, each as a sentence with the statement to run.
    func missingSetup(needsSlot: Bool) throws(LeibrixError) -> [String]
    /// Throws `permissionDenied` or `incompatibleSchema`, with the statement that a table needs before it is mirrored.
    func requireSetup(for table: SourceTable) throws(LeibrixError)
    /// Whether the table, a parent or a partition of it has row security.
    func hasRowSecurity(_ table: SourceTable) throws(LeibrixError) -> Bool
    func comments(of table: SourceTable) throws(LeibrixError) -> SourceComments
    /// nil where there is no such table. Throws `incompatibleSchema` for one whose changes cannot be captured, or
    /// only with harm to the source.
    func describe(_ name: [String], slot: String, keepsDefinitions: Bool) throws(LeibrixError) -> SourceTable?
    /// Those of its `computable` columns, by number. Unlike `describe`, it may have to wait for DDL.
    func generationExpressions(of table: SourceTable) throws(LeibrixError) -> [Int: String]
    /// A few rows as `scan` gives them, without a snapshot.
    func sampleRows(of table: SourceTable) throws(LeibrixError) -> [[Value]]
    /// A text that changes when a view or function is created, replaced or dropped. One query.
    func viewsVersion() throws(LeibrixError) -> String
    /// nil where there is no such view.
    func describeView(_ path: [String]) throws(LeibrixError) -> SourceView?
    /// All that belong to no extension.
    func functions() throws(LeibrixError) -> [SourceFunction]
    func types() throws(LeibrixError) -> SourceTypeNames
    /// What lets a view's rows depend on the user, a setting or the clock, to follow "it uses". nil if nothing does.
    func sessionUse(ofView path: [String]) throws(LeibrixError) -> String?
    /// Whether the user may not read one of `missing`, and the view needs only a session's clock and time zone.
    func needsOnlyTime(view path: [String], lacking missing: [[String]]) throws(LeibrixError) -> Bool
    func rows(_ sql: String, width: Int) throws(LeibrixError) -> [[String]]
    /// Before any other call, where only definitions are read: the catalog may then name a connection pooler.
    func leaveSessionUnchanged()
    /// For each schema and name, a text that changes with the table's description; empty where there is no such
    /// table. One query, however many they are.
    func versions(of paths: [[String]]) throws(LeibrixError) -> [String]
    /// The schema and name that a table has now. nil where it is gone, or where only the log tells.
    func path(ofRenamed table: SourceTable) throws(LeibrixError) -> [String]?
    /// Where the log will have shown every schema change made so far. nil for a log that shows none.
    func schemaHorizon() throws(LeibrixError) -> UInt64?

    func makeSlotName() throws(LeibrixError) -> String
    /// Starts capturing the tables, and opens a snapshot for `scan`. Returns the snapshot's position. Throws
    /// `lockNotAvailable` where the source's transactions allow none within `waitMS`.
    func beginSnapshot(of tables: [SourceTable], slot: String, isNew: Bool, waitMS: Int) throws(LeibrixError) -> UInt64
    /// Columns that are not mirrored are NULL. Throws `incompatibleSchema` for a value that its column cannot hold here,
    /// and `scanYielded`.
    func scan(_ table: SourceTable, _ row: ([Value]) throws(LeibrixError) -> Void) throws(LeibrixError)
    /// As `scan`, for the columns at `places`, in batches that are valid during the call. Returns false, having read
    /// nothing, where the source cannot read those columns so.
    func scanBatches(_ table: SourceTable, places: [Int], _ batch: (Batch) throws(LeibrixError) -> Void)
        throws(LeibrixError) -> Bool
    /// As `scan`, for the rows of one partition, which is named as in `SourceTable.partitionMarks`.
    func scan(partition: String, of table: SourceTable, _ row: ([Value]) throws(LeibrixError) -> Void)
        throws(LeibrixError)
    func endSnapshot()

    /// Throws `changesLost` where the range is not in the log in full. The first events are `doubted` where the log
    /// can be read, but may not be the one that was applied so far.
    func follow(_ tables: [FollowedTable], slot: String, _ range: LogRange) throws(LeibrixError)
    /// nil where nothing is there; with `waits`, after a fraction of a second.
    func next(waits: Bool) throws(LeibrixError) -> ChangeEvent?
    /// For a log that shows DDL: whether it has a schema change of a followed table after a position.
    func isAltered(table: Int, after position: UInt64) throws(LeibrixError) -> Bool
    /// For the same: the rest of the log has a followed table's rows as described. With nil they are skipped.
    func redescribe(table: Int, as description: SourceTable?)
    /// Identifies the log that was read.
    var anchor: LogAnchor? { get }
    /// The last one that `next` has ended, or the one before the range. nil where it has no known name.
    var lastTransaction: GlobalTransaction? { get }
    /// Where a transaction ends in the log of the server that has replaced a slot's. nil if it is not there, or if the
    /// server is the same.
    func position(after transaction: GlobalTransaction, movedFrom slot: String) throws(LeibrixError) -> UInt64?
    /// Everything up to the position is durable here, and will not be asked for again.
    func confirm(_ position: UInt64) throws(LeibrixError)
    /// Bytes of log after a position. Throws `changesLost` where changes are no longer captured.
    func bytes(after position: UInt64) throws(LeibrixError) -> Int64
    func endFollowing()

    /// Stops capturing all other tables.
    func capture(only tables: [SourceTable], slot: String) throws(LeibrixError)
    /// Does nothing where the slot does not exist.
    func dropSlot(_ slot: String) throws(LeibrixError)
    func close()
}

/// What all mirrors of a catalog have in common, since they share a slot.
package struct SlotOptions: Sendable, Equatable {
    /// One that the tables' owner keeps. nil where the slot has its own.
    package var publication: String?
    /// Whether the slot is synchronized to standbys. nil leaves that to the server's administrator.
    package var followsFailover: Bool?

    package init() {}
}

extension ChangeSource {
    package func scanBatches(_ table: SourceTable, places: [Int], _ batch: (Batch) throws(LeibrixError) -> Void)
        throws(LeibrixError) -> Bool
    { false }

    package func scan(partition: String, of table: SourceTable, _ row: ([Value]) throws(LeibrixError) -> Void)
        throws(LeibrixError)
    { try scan(table, row) }

    package func isAltered(table: Int, after position: UInt64) throws(LeibrixError) -> Bool { false }
    package func redescribe(table: Int, as description: SourceTable?) {}

    /// For a source whose definitions are in another dialect.
    package func functions() throws(LeibrixError) -> [SourceFunction] { [] }
    package func types() throws(LeibrixError) -> SourceTypeNames { SourceTypeNames() }
    package func sessionUse(ofView path: [String]) throws(LeibrixError) -> String? { "another dialect" }
    package func needsOnlyTime(view path: [String], lacking missing: [[String]]) throws(LeibrixError) -> Bool { false }
    package func rows(_ sql: String, width: Int) throws(LeibrixError) -> [[String]] {
        throw LeibrixError(.notSupported, "this needs a catalog of type postgres")
    }
    package func leaveSessionUnchanged() {}

    /// For a source whose log has the generated columns.
    package func generationExpressions(of table: SourceTable) throws(LeibrixError) -> [Int: String] { [:] }
    package func sampleRows(of table: SourceTable) throws(LeibrixError) -> [[Value]] { [] }
}

package struct FollowedTable {
    package var table: SourceTable
    /// Transactions up to here are in the table's snapshot, and are skipped.
    package var after: UInt64

    package init(table: SourceTable, after: UInt64) { (self.table, self.after) = (table, after) }
}

package struct LogRange {
    package var after: UInt64
    /// The last event is a commit at exactly this position.
    package var until: UInt64?
    /// The slot's stored position. A snapshot reads the log from its own, which may be before or after that.
    package var applied: UInt64
    package var anchor: LogAnchor?
    /// The one that ends at `after`, if it is known.
    package var lastTransaction: GlobalTransaction?
}

/// A GTID: the name that a transaction has on all servers that replicate it.
package struct GlobalTransaction: Equatable {
    package let origin: String
    package let number: UInt64

    package init(origin: String, number: UInt64) { (self.origin, self.number) = (origin, number) }
}

/// An event that was read earlier. A log that has something else at its position is another log.
package struct LogAnchor: Equatable {
    package static let digestBits: UInt64 = 24

    package let position: UInt64
    package let digest: UInt64

    package init(position: UInt64, digest: UInt64) {
        (self.position, self.digest) = (position, digest & (1 << Self.digestBits - 1))
    }

    /// The digest is stored, so it must not change: FNV-1a, folded.
    package init(position: UInt64, hashing bytes: some Sequence<UInt8>) {
        let digest = bytes.reduce(UInt64(0xCBF2_9CE4_8422_2325)) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
        self.init(position: position, digest: digest ^ digest >> 32)
    }
}

/// What a logged ALTER TABLE does to columns. Names are in lower case.
package struct Alteration: Sendable, Equatable {
    /// Of the statement's end.
    package var position: UInt64 = 0
    package var renamed: [String: String] = [:]
    package var dropped: Set<String> = []
    /// Whether a column is redefined, which may convert its values.
    package var mayChangeValues = false

    package init() {}
}

/// Tables are numbered as `follow` was given them.
package enum ChangeEvent {
    /// An insert has no `old`, a delete no `new`. `old` has at least the key; nil in `new` is an unchanged value.
    /// `cascades` is false where the session had turned foreign keys off, or the log has their changes.
    case row(table: Int, old: [Value?]?, new: [Value?]?, cascades: Bool = true)
    case truncate(table: Int)
    /// The rows that follow look as described, but a column may have been replaced by one of the same name.
    case redescribed(table: Int)
    /// To another schema and name. Another table may have taken its place.
    case renamed(table: Int, to: [String])
    /// The rows that follow have other columns.
    case altered(table: Int, Alteration?)
    /// The log does not tell what became of the table's rows: it needs a new snapshot.
    case invalidated(table: Int)
    /// The table may have been changed in a way that the log does not show: it needs to be verified.
    case doubted(table: Int, reason: String)
    case unreadable(table: Int, reason: String)
    /// Ends a transaction, with its commit time; without one it only reports progress.
    case commit(position: UInt64, micros: Int64?)

    var table: Int? {
        switch self {
        case .row(let table, _, _, _), .truncate(let table), .redescribed(let table), .renamed(let table, _),
            .altered(let table, _), .invalidated(let table), .doubted(let table, _), .unreadable(let table, _):
            table
        case .commit: nil
        }
    }
}

extension LeibrixError {
    private static let mendableNote = "A later migration of the source may change that."
    private static let ownerNote = "Only an owner at the source can change that."

    /// An `incompatibleSchema` that the source's description shows. A mirror that it stops restarts when it has gone.
    package static func mendable(_ message: String, hint: String?) -> LeibrixError {
        LeibrixError(.incompatibleSchema, message, detail: mendableNote, hint: hint)
    }

    /// The same where the mirror's user cannot mend it. The hint has the statement.
    package static func needsOwner(_ message: String, hint: String) -> LeibrixError {
        LeibrixError(.incompatibleSchema, message, detail: ownerNote, hint: hint)
    }

    var isMendable: Bool { detail == Self.mendableNote || ownerAction != nil }
    var ownerAction: String? { detail == Self.ownerNote ? hint : nil }

    /// A scan has to be repeated: DDL has changed its table since the snapshot, or waits for it at the source, where
    /// writers would queue behind that DDL.
    package static var scanYielded: LeibrixError {
        LeibrixError(.serializationFailure, "the scan gave way to a schema change at the source", hint: "Try again.")
    }
}

/// Throws once the caller should stop waiting.
package typealias CancellationCheck = @Sendable () throws(LeibrixError) -> Void
