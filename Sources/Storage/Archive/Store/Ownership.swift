// Who may write an archive: the server or cluster named in the highest `owners/N`. N is its epoch.
package import Base
internal import Platform

/// A cluster owns an archive as a whole. Within it, each database is written by its home.
package protocol ArchivedHome: Sendable {
    /// False for a blank copy, which holds nothing of the database yet.
    var isClaimed: Bool { get }
    /// Throws unless the cluster names this copy as the primary now. Blocks.
    func confirmPrimary() throws(LeibrixError)
}

package final class Ownership: Sendable {
    private let bucket: any Bucket
    private let name: String
    private let state = Lock((epoch: Int?.none, isDeposed: false))
    /// When a request began that the bucket has not answered yet. See `awaitLastUpload`.
    private let probeNanos = Lock<UInt64?>(nil)

    package init(_ bucket: any Bucket, name: String) { (self.bucket, self.name) = (bucket, name) }

    /// Whether it was the owner once, and another has taken over.
    package var isDeposed: Bool { state.withLock { $0.isDeposed } }

    /// The epoch; an empty archive becomes this owner's. Throws `objectInUse` where it is another's. Blocks.
    @discardableResult
    package func confirm() throws(LeibrixError) -> Int {
        if isDeposed { throw deposed }
        if let known = state.withLock({ $0.epoch }) {
            guard try bucket.read(Self.object(known + 1)) != nil else {
                if try bucket.read(Self.object(known)) == Array(name.utf8) { return known }
                throw bucket.damaged(Self.object(known))
            }
            state.withLock { $0.epoch = nil }
        }
        var owners = try owners()
        if owners.isEmpty {
            _ = try claim(1)
            owners = try self.owners()
        }
        guard owners.last != name else {
            state.withLock { [owners] in $0.epoch = owners.count }
            return owners.count
        }
        guard owners.contains(name) else {
            throw LeibrixError(
                .objectInUse, "\(bucket.location) belongs to another server",
                hint: "Give archive.url a location of its own. To go on from this one, use leibrix restore or --follow."
            )
        }
        state.withLock { $0.isDeposed = true }
        throw deposed
    }

    /// Becomes the owner, unless it is. Returns the epoch. Blocks.
    func takeOver() throws(LeibrixError) -> Int {
        let owners = try owners()
        if owners.last == name { return owners.count }
        guard try claim(owners.count + 1) else {
            throw LeibrixError(
                .objectInUse, "another server has just taken \(bucket.location) over", hint: "Follow that one.")
        }
        return owners.count + 1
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

    var deposed: LeibrixError {
        LeibrixError(
            .readOnlyTransaction, "another server was promoted and has taken \(bucket.location) over",
            hint: "Connect to that one. To write here again, restart this server without archive.url and follow.")
    }

    private func claim(_ epoch: Int) throws(LeibrixError) -> Bool {
        guard try bucket.create(Self.object(epoch), Array(name.utf8)) else { return false }
        // All fencing rests on this.
        guard try !bucket.create(Self.object(epoch), Array(name.utf8)) else {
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

    private static func object(_ epoch: Int) -> String { "owners/\(epoch)" }
}
