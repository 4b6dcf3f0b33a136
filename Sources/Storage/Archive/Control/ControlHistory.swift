// A single server's changes of definitions, each with its time, until the bucket takes them.
internal import Base
internal import ControlStore
internal import Platform

final class ControlHistory: Sendable {
    struct Change: Sendable {
        var snapshot: ControlSnapshot
        /// What the store had before, with the last time at which it was seen there.
        var previous: ControlSnapshot?
    }

    private let store: any ControlSource
    private let seen = Lock((revision: Int64?.none, snapshot: ControlSnapshot?.none))
    private let pending = Lock<[Change]>([])

    init(_ store: any ControlSource) { self.store = store }

    /// Blocks on the store alone. A look that fails makes the next change's time less exact.
    func sample() {
        try? seen.withLock { (seen) throws(LeibrixError) in
            let (micros, revision) = (Clock.system.wallMicros(), try store.revision())
            if revision != seen.revision {
                var now = ControlSnapshot(try store.load())
                now.micros = micros
                if now.records != seen.snapshot?.records { add(Change(snapshot: now, previous: seen.snapshot)) }
                (seen.revision, seen.snapshot) = (revision, now)
            }
            seen.snapshot?.micros = micros
        }
    }

    private func add(_ change: Change) {
        pending.withLock { pending in
            var change = change
            if pending.count >= ArchiveLimits.pendingDefinitionsMax { change.previous = pending.removeLast().previous }
            pending.append(change)
        }
    }

    var oldest: Change? { pending.withLock { $0.first } }

    func removeOldest() { pending.withLock { _ = $0.removeFirst() } }
}
