// The definitions of a tenant that has no home. While they are only views and schemas they live in the tenant's home
// record, and every worker's blank copy follows it, so that all replicas keep serving reads. The first commit of
// anything else makes that worker's copy the home, views included.
//
// The record changes by compare-and-set, which orders changes of views among themselves and against that claim.
internal import Base
internal import Catalog
internal import ClusterStore
internal import Coordination
internal import Platform
internal import TableEngine

/// Every call blocks.
final class SharedViews: Sendable {
    /// More would not fit a record of etcd.
    private static let bytesMax = 512 << 10
    private static let idsPerStatement: Int64 = 32
    private static let attemptsMax = 100

    private let copy: HomeCopy
    private let tables: TableEngine
    /// The record that the engine's definitions are those of. Held from a read of the store to the local commit.
    private let applied = Lock<HomeRecord?>(nil)

    init(_ copy: HomeCopy, _ tables: TableEngine) { (self.copy, self.tables) = (copy, tables) }

    static func canHold(_ catalog: TableCatalog) -> Bool {
        catalog.tables.isEmpty && catalog.sequences.isEmpty && catalog.types.isEmpty && catalog.functions.isEmpty
            && !catalog.schemas.contains { $0.name.hasPrefix("pg_temp") } && catalog.coded.text().utf8.count <= bytesMax
    }

    /// Applies a record that was heard of, unless a later one has been.
    func follow(_ record: HomeRecord?) throws(LeibrixError) {
        try applied.withLock { (applied) throws(LeibrixError) in
            guard let record, record.primary == nil, !copy.isClaimed, applied.map(record.precedes) != true else {
                return
            }
            try apply(record, &applied)
        }
    }

    /// Brings the definitions up to date, and reserves object ids that no other worker will use.
    func prepareStatement() throws(LeibrixError) {
        try update { (stored, _) throws(LeibrixError) in
            var next = successor(of: stored)
            let first = max(next.nextID ?? 0, Int64(tables.makeID().rawValue))
            next.nextID = first + Self.idsPerStatement
            try stored.replace(with: next)
            tables.skipIDs(below: UInt32(clamping: first))
        }
    }

    /// False, with nothing done, if this worker has become the home.
    func commit(_ transaction: TableTransaction) throws(LeibrixError) -> Bool {
        try update { (stored, applied) throws(LeibrixError) in
            var next = successor(of: stored)
            next.views = transaction.catalogAfterCommit().coded.text()
            try stored.replace(with: next)
            // The store has it, so it is committed. If the local commit fails, the next `follow` repeats it.
            do throws(LeibrixError) {
                try transaction.commitBlocking()
                applied = next
            } catch { Log.warning("views.commit", .text("error", error.description)) }
        }
    }

    /// False if this worker was the home already.
    func claimHome() throws(LeibrixError) -> Bool {
        try update { (stored, _) throws(LeibrixError) in try copy.claim(replacing: stored) }
    }

    private func successor(of stored: StoredHome) -> HomeRecord {
        if let record = stored.record { return record.with(standby: nil) }
        var first = HomeRecord(origin: HomeFolder.makeID(), primary: nil)
        first.views = tables.catalog.coded.text()
        return first
    }

    /// Runs `body` on the newest record, again if another worker wrote first.
    @discardableResult
    private func update(_ body: (inout StoredHome, inout HomeRecord?) throws(LeibrixError) -> Void) throws(LeibrixError)
        -> Bool
    {
        try applied.withLock { (applied) throws(LeibrixError) in
            var attempts = 0
            while !copy.isClaimed {
                var stored = try copy.readUnclaimed()
                if let record = stored.record { try apply(record, &applied) }
                do throws(LeibrixError) {
                    try body(&stored, &applied)
                    return true
                } catch {
                    attempts += 1
                    guard error.code == .serializationFailure, attempts < Self.attemptsMax else { throw error }
                }
            }
            return false
        }
    }

    private func apply(_ record: HomeRecord, _ applied: inout HomeRecord?) throws(LeibrixError) {
        if applied == nil || applied?.views != record.views {
            try tables.replaceViews(with: try record.sharedCatalog())
        }
        applied = record
    }
}
