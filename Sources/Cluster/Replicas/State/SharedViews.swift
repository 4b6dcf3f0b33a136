// The definitions of a tenant that has no home. While they are only views and schemas they live in the tenant's home
// record, and every worker's blank copy follows it, so that all replicas keep serving reads. The first commit of
// anything else makes that worker's copy the home, views included.
//
// The record changes by compare-and-set, which orders changes of views among themselves and against that claim.
//
// Views that were committed together with datasets or roles have the number of that `ViewsCommit`. A worker applies
// them only when it has the other part, and keeps the tenant's gate closed while it has only that.
package import Base
package import Catalog
package import ClusterStore
package import ControlStore
package import Coordination
internal import Platform
package import TableEngine

/// Every call blocks.
package final class SharedViews: Sendable {
    /// More would not fit a record of etcd.
    private static let bytesMax = 512 << 10
    private static let idsPerStatement: Int64 = 32
    private static let attemptsMax = 100

    /// How long a statement waits for the other part of views that it has read.
    private static let pollsMax: Int = 300
    private static let pollMS: Int = 10

    private struct Progress {
        /// The gate's number when the views were last known to fit it.
        var commit: Int64 = 0
        var holdsGate: Bool = false
        var isStopped: Bool = false
    }

    private let tenant: String
    private let copy: HomeCopy
    private let tables: TableEngine
    private let store: any ControlStore
    private let gate: CommitGate
    /// The record that the engine's definitions are those of. Held from a read of the store to the local commit.
    private let applied = Lock<HomeRecord?>(nil)
    private let progress = Lock<Progress>(Progress())

    package init(_ tenant: String, _ copy: HomeCopy, _ tables: TableEngine, _ principals: PrincipalDirectory) {
        (self.tenant, self.copy, self.tables) = (tenant, copy, tables)
        (store, gate) = (principals.store, principals.gate(of: tenant))
    }

    /// `record` is the one that this worker has heard of; nil also while the store is away.
    package func start(with record: HomeRecord?) throws(LeibrixError) {
        let name: String = ViewsCommit.setting(tenant: tenant)
        let value: String? = try store.load(ControlScope(tenant: tenant, settings: [name], hasEpochs: false)).settings[
            name]
        gate.note(viewsCommit: ControlWrite.put(.setting(name: name, value: value ?? "")).viewsCommit?.number ?? 0)
        let commit: Int64 = gate.viewsCommit
        guard record?.views == nil || record?.viewsCommit == commit else {
            progress.withLock { $0.commit = -1 }
            return holdGate()
        }
        try follow(record)
        progress.withLock { $0.commit = commit }
    }

    package func stop() {
        progress.withLock { $0.isStopped = true }
        releaseGate(at: gate.viewsCommit)
    }

    /// Brings the views to the datasets and roles that this process has. Until that succeeds, the gate stays closed.
    package func catchUp(with newest: () throws(LeibrixError) -> HomeRecord?) {
        let commit: Int64 = gate.viewsCommit
        guard progress.withLock({ $0.commit }) != commit else { return }
        holdGate()
        if (try? follow(newest())) != nil { releaseGate(at: commit) }
    }

    package func reload(_ newest: () throws(LeibrixError) -> HomeRecord?) throws(LeibrixError) {
        let record: HomeRecord? = try newest()
        awaitOtherPart(of: record)
        try follow(record)
    }

    private func holdGate() {
        progress.withLock { if !$0.isStopped, !exchange(&$0.holdsGate, with: true) { gate.close() } }
    }

    private func releaseGate(at commit: Int64) {
        progress.withLock { progress in
            guard commit == gate.viewsCommit || progress.isStopped else { return }
            progress.commit = commit
            if exchange(&progress.holdsGate, with: false) { gate.open() }
        }
    }

    private func awaitOtherPart(of record: HomeRecord?) {
        let commit: Int64 = record?.viewsCommit ?? 0
        for _ in 0..<Self.pollsMax where commit > gate.viewsCommit { Pause.milliseconds(Self.pollMS) }
    }

    package static func canHold(_ catalog: TableCatalog) -> Bool {
        catalog.tables.isEmpty && catalog.sequences.isEmpty && catalog.types.isEmpty && catalog.functions.isEmpty
            && !catalog.schemas.contains { $0.name.hasPrefix("pg_temp") } && catalog.coded.text().utf8.count <= bytesMax
    }

    /// Applies a record that was heard of, unless a later one has been.
    package func follow(_ record: HomeRecord?) throws(LeibrixError) {
        try applied.withLock { (applied) throws(LeibrixError) in
            guard let record, record.primary == nil, !copy.isClaimed, applied.map(record.precedes) != true else {
                return
            }
            try apply(record, &applied)
        }
    }

    /// Brings the definitions up to date, and reserves object ids that no other worker will use.
    package func prepareStatement() throws(LeibrixError) {
        try update { (stored, _) throws(LeibrixError) in
            var next = successor(of: stored)
            let first = max(next.nextID ?? 0, Int64(tables.makeID().rawValue))
            next.nextID = first + Self.idsPerStatement
            try stored.replace(with: next)
            tables.skipIDs(below: UInt32(clamping: first))
        }
    }

    /// False, with nothing done, if this worker has become the home.
    package func commit(_ transaction: TableTransaction) throws(LeibrixError) -> Bool {
        try update { (stored, applied) throws(LeibrixError) in
            var next = successor(of: stored)
            next.setViews(transaction.catalogAfterCommit(), commit: stored.record?.viewsCommit ?? 0)
            try stored.replace(with: next)
            commitLocally(transaction, as: next, &applied)
        }
    }

    /// The same in one step with the transaction's datasets and roles, which `storing` adds to the writes that it gets.
    package func commit(_ transaction: TableTransaction, storing: ([ControlWrite]) throws(LeibrixError) -> Void)
        throws(LeibrixError) -> Bool
    {
        let basis: Int64 = gate.viewsCommit
        var conflict: LeibrixError?
        let isShared: Bool = try update { (stored, applied) throws(LeibrixError) in
            // The other changes were applied to the records of before.
            guard gate.viewsCommit == basis else {
                conflict = Self.changedMeanwhile
                return
            }
            let number: Int64 = max(Clock.system.wallMicros(), basis + 1)
            var next = successor(of: stored)
            next.setViews(transaction.catalogAfterCommit(), commit: number)
            do throws(LeibrixError) {
                try storing(
                    ViewsCommit.writes(tenant: tenant, number: number, home: next.text, revision: stored.revision))
            } catch  where error.code == .serializationFailure {
                // Only a newer home record is a reason to try again.
                if try copy.readUnclaimed().revision != stored.revision { throw error }
                conflict = error
                return
            }
            gate.note(viewsCommit: number)
            if commitLocally(transaction, as: next, &applied) { releaseGate(at: number) } else { holdGate() }
        }
        if let conflict { throw conflict }
        return isShared
    }

    /// The store has it, so it is committed. If the local commit fails, the next `follow` repeats it.
    @discardableResult
    private func commitLocally(_ transaction: TableTransaction, as next: HomeRecord, _ applied: inout HomeRecord?)
        -> Bool
    {
        do throws(LeibrixError) { try transaction.commitBlocking() } catch {
            Log.warning("views.commit", .text("error", error.description))
            return false
        }
        applied = next
        return true
    }

    private static let changedMeanwhile = LeibrixError(
        .serializationFailure, "definitions were changed through another worker meanwhile",
        hint: "Run the transaction again.")

    /// False if this worker was the home already.
    package func claimHome() throws(LeibrixError) -> Bool {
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
                awaitOtherPart(of: stored.record)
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
            guard record.viewsCommit <= gate.viewsCommit else { throw Self.changedMeanwhile }
            try tables.replaceViews(with: try record.sharedCatalog())
        }
        applied = record
    }
}
