// Who may write an archive: the server or cluster named in the highest `owners/N`. N is its epoch.
//
// A copy of a data directory has the same name. So within an epoch a directory may only go on behind objects that it
// has written itself (UploadLedger). That is checked for all series before its first upload, so that a copy which is
// behind disturbs none, and again whenever a writer finds an object that it did not expect.
package import Base
internal import Columnar
internal import Platform
internal import Reactor
internal import Synchronization

/// A cluster owns an archive as a whole. Within it, each database is written by its home.
package protocol ArchivedHome: Sendable {
    /// False for a blank copy, which holds nothing of the database yet.
    var isClaimed: Bool { get }
    /// Throws unless the cluster names this copy as the primary now. Blocks.
    func confirmPrimary() throws(LeibrixError)
}

/// Who wrote an entry or a snapshot.
struct Origin {
    let number: Int
    let epoch: Int
    /// Random for each writer of a series; nil in fences, and in objects of earlier releases.
    let process: String?
}

package final class Ownership: Sendable {
    private let bucket: any Bucket
    private let name: String
    let ledger: UploadLedger?
    private let state = Lock(State())
    /// Every statement asks.
    private let isFenced = Atomic<Bool>(false)
    /// Held while the directory is compared with the archive.
    private let isCompared = Lock(false)
    /// When a request began that the bucket has not answered yet. See `awaitLastUpload`.
    private let probeNanos = Lock<UInt64?>(nil)

    private struct State {
        var epoch: Int?
        var fence: LeibrixError?
        var isTakenOver = false
    }

    package init(_ bucket: any Bucket, name: String, ledger: UploadLedger? = nil) {
        (self.bucket, self.name, self.ledger) = (bucket, name, ledger)
    }

    /// Every worker of a cluster has this name. The secret itself does not belong in a bucket.
    package static func name(ofCluster secret: String) -> String {
        Value.hexadecimal(Digest.sha256(Array("archive \(secret)".utf8)).prefix(16))
    }

    /// Why this server must take no more writes: another has taken over, or a copy of its directory has gone on.
    package var fence: LeibrixError? { isFenced.load(ordering: .acquiring) ? state.withLock { $0.fence } : nil }

    /// The epoch in which it may upload its last commits, after another server has taken over while this one ran.
    var handoverEpoch: Int? { state.withLock { $0.isTakenOver ? $0.epoch : nil } }

    /// The epoch; an empty archive becomes this owner's. Throws `objectInUse` where it is another's. Blocks.
    @discardableResult
    package func confirm() throws(LeibrixError) -> Int {
        if let fence { throw fence }
        if ledger?.verdict == .behind { throw fenceAsCopy() }
        let epoch = try readEpoch()
        try isCompared.withLock { (isCompared) throws(LeibrixError) in
            if !isCompared { try compareDirectory(epoch: epoch) }
            isCompared = true
        }
        return epoch
    }

    private func readEpoch() throws(LeibrixError) -> Int {
        if let known = state.withLock({ $0.epoch }), try bucket.read(Self.object(known + 1)) == nil {
            if try bucket.read(Self.object(known)) == Array(name.utf8) { return known }
            if try bucket.read(Self.object(1)) != nil { throw bucket.damaged(Self.object(known)) }
        }
        var owners = try owners()
        if owners.isEmpty {
            try requireNewLocation()
            _ = try claim(1)
            owners = try self.owners()
        }
        guard owners.last != name else {
            try ledger?.noteUploads(to: bucket.location)
            state.withLock { [owners] in $0.epoch = owners.count }
            return owners.count
        }
        guard owners.contains(name) else {
            throw LeibrixError(
                .objectInUse, "\(bucket.location) belongs to another server",
                hint:
                    "Give archive.url a location of its own. To go on from this one, use leibrix restore or --follow; "
                    + "in a cluster, leibrix cluster restore --take-over."
            )
        }
        let reason = LeibrixError(
            .readOnlyTransaction, "another server was promoted and has taken \(bucket.location) over",
            hint: "Connect to that one. To write here again, restart this server without archive.url and follow.")
        throw raiseFence(reason, isTakenOver: true)
    }

    /// A mount point without its volume looks like a new archive, and what is written there is hidden later.
    private func requireNewLocation() throws(LeibrixError) {
        guard let ledger, try ledger.hasUploaded(to: bucket.location) else { return }
        throw LeibrixError(
            .sourceUnavailable, "\(bucket.location) has no owner, although this server has uploaded to it",
            hint: "Mount it, or bring its objects back. To begin a new archive there, delete \(ledger.locationPath).")
    }

    // MARK: Copies of the directory

    private func compareDirectory(epoch: Int) throws(LeibrixError) {
        guard let ledger, ledger.tracksPositions, ledger.verdict != .current else { return }
        let latest = try unlessDamaged { () throws(LeibrixError) in try ControlSeries(bucket).latest() }
        if let latest { try requireOwn(latest.origin, in: ControlSeries.folder, epoch: epoch) }
        for name in latest?.databases ?? [] {
            let last = try unlessDamaged { () throws(LeibrixError) in try Series(bucket, name).last() }
            if let last { try requireOwn(last.origin, in: name.folder, epoch: epoch) }
        }
        ledger.publish(.current)
    }

    /// Fences this server unless its directory has written the last object of a series. The ledger is written before
    /// an object and read after it, so this may run beside the series' writer.
    func requireOwn(_ last: Origin, in series: String, epoch: Int) throws(LeibrixError) {
        guard let ledger, ledger.tracksPositions, last.epoch == epoch, let process = last.process else { return }
        if try !ledger.covers(last.number, by: process, in: series) { throw fenceAsCopy() }
    }

    func fenceAsCopy() -> LeibrixError {
        ledger?.publish(.behind)
        let reason = LeibrixError(
            .readOnlyTransaction, "another copy of this data directory has written to \(bucket.location)",
            hint: "Connect to its server, or restore the archive. To write here, restart without archive.url.")
        return raiseFence(reason, isTakenOver: false)
    }

    private func raiseFence(_ reason: LeibrixError, isTakenOver: Bool) -> LeibrixError {
        let first = state.withLock { state in
            if state.fence == nil { (state.fence, state.isTakenOver) = (reason, isTakenOver) }
            return state.fence ?? reason
        }
        isFenced.store(true, ordering: .releasing)
        return first
    }

    // MARK: Changing hands

    /// Whether it owns the archive or has owned it. Blocks.
    package func isAmongOwners() throws(LeibrixError) -> Bool { try owners().contains(name) }

    /// Becomes the owner, unless it is. Returns the epoch. Blocks.
    func takeOver() throws(LeibrixError) -> Int {
        let owners = try owners()
        if owners.last == name { return owners.count }
        guard try claim(owners.count + 1) else { throw overtaken }
        return owners.count + 1
    }

    /// Blocks.
    func requireNoSuccessor(of epoch: Int) throws(LeibrixError) {
        guard try bucket.read(Self.object(epoch + 1)) == nil else { throw overtaken }
    }

    private var overtaken: LeibrixError {
        LeibrixError(.objectInUse, "another server has just taken \(bucket.location) over", hint: "Follow that one.")
    }

    /// Waits for a closing writer's last round. While the bucket answers nothing, all writers of the process share one
    /// such wait, so that a shutdown takes no longer for each database.
    func awaitLastUpload(_ done: Doorbell) {
        let now = Clock.system.monotonicNanos()
        let earlier = probeNanos.withLock { begun in
            defer { begun = begun ?? now }
            return begun
        }
        if earlier == nil {
            BlockingPool(name: "archive-probe", threads: 1).start { [self] in
                _ = try? bucket.read(Self.object(1))
                probeNanos.withLock { $0 = nil }
            }
        }
        let leftMS = ArchiveLimits.closeMS - Int((now - min(earlier ?? now, now)) / 1_000_000)
        if leftMS > 0 { done.wait(milliseconds: leftMS) }
    }

    private func claim(_ epoch: Int) throws(LeibrixError) -> Bool {
        guard try bucket.create(Self.object(epoch), Array(name.utf8)) else { return false }
        // All fencing rests on this. Other bytes, or the answer could be taken for that of a repeated request.
        guard try !bucket.create(Self.object(epoch), Array("probe".utf8)) else {
            try? bucket.delete(Self.object(epoch))
            throw LeibrixError(
                .notSupported, "the store of \(bucket.location) ignores If-None-Match",
                hint: "An archive needs an object store with conditional writes.")
        }
        return true
    }

    /// By epoch, from 1.
    private func owners() throws(LeibrixError) -> [String] {
        var owners: [String] = []
        while let bytes = try bucket.read(Self.object(owners.count + 1)) {
            owners.append(String(decoding: bytes, as: UTF8.self))
        }
        return owners
    }

    static func object(_ epoch: Int) -> String { "owners/\(epoch)" }
}
