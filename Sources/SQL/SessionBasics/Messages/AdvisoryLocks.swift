// Advisory locks: numbers that sessions agree upon, held by a session until it gives them back or by a transaction until its end. Shared
// holders bear each other; an exclusive one bears nobody else. Whoever wants a lock that others hold waits in a queue, and gets it from whoever
// gives it back, so that nobody is passed by.
package import Base
internal import Platform

/// pg_advisory_lock(bigint), or (integer, integer): two spaces of numbers.
package struct AdvisoryKey: Hashable, Sendable {
    package let first: Int64
    package let second: Int32?

    package init(first: Int64, second: Int32?) {
        (self.first, self.second) = (first, second)
    }
}

package struct AdvisoryRequest: Hashable, Sendable {
    package let key: AdvisoryKey
    package let isShared: Bool

    package init(key: AdvisoryKey, isShared: Bool) {
        (self.key, self.isShared) = (key, isShared)
    }
}

package final class AdvisoryLocks: Sendable {

    package init() {}
    struct Held: Sendable {
        let session: Int32
        var shared = 0
        var exclusive = 0
    }

    private struct Waiter {
        let session: Int32
        let isShared: Bool
        let wake: @Sendable (LeibrixError?) -> Void
    }

    private struct Entry {
        var held: [Held] = []
        var waiting: [Waiter] = []

        func bears(_ session: Int32, isShared: Bool) -> Bool {
            held.allSatisfy { $0.session == session || isShared && $0.exclusive == 0 }
        }

        mutating func add(_ session: Int32, isShared: Bool) {
            let place = held.firstIndex { $0.session == session } ?? held.count
            if place == held.count { held.append(Held(session: session)) }
            if isShared { held[place].shared += 1 } else { held[place].exclusive += 1 }
        }
    }

    private let entries = Lock<[AdvisoryKey: Entry]>([:])

    /// Takes a lock once more; false while others are in the way or were there before.
    package func take(_ request: AdvisoryRequest, _ session: Int32) throws(LeibrixError) -> Bool {
        let taken = entries.withLock { entries -> Bool? in
            guard entries.count < SessionLimits.advisoryLocksMax || entries[request.key] != nil else { return nil }
            var entry = entries[request.key] ?? Entry()
            let isHolder = entry.held.contains { $0.session == session }
            guard entry.bears(session, isShared: request.isShared), isHolder || entry.waiting.isEmpty else { return false }
            entry.add(session, isShared: request.isShared)
            entries[request.key] = entry
            return true
        }
        if let taken { return taken }
        throw LeibrixError(.limitExceeded, "more than \(SessionLimits.advisoryLocksMax) advisory locks are held", hint: "Give some back.", sqlState: "53200")
    }

    /// Waits for a lock. When `wake` is called without an error the session holds it once more. False, with nothing done, if there is nobody to
    /// wait for.
    package func wait(_ request: AdvisoryRequest, _ session: Int32, _ wake: @escaping @Sendable (LeibrixError?) -> Void)
        -> Bool
    {
        let isDeadlock = entries.withLock { entries -> Bool? in
            guard var entry = entries[request.key], !entry.bears(session, isShared: request.isShared) || !entry.waiting.isEmpty else { return nil }
            if Self.waits(for: session, entry, entries) { return true }
            entry.waiting.append(Waiter(session: session, isShared: request.isShared, wake: wake))
            entries[request.key] = entry
            return false
        }
        guard let isDeadlock else { return false }
        if isDeadlock {
            wake(
                LeibrixError(
                    .deadlock, "deadlock detected", detail: "Session \(session) would wait for an advisory lock of one that waits for it.",
                    hint: "Take locks in the same order everywhere."))
        }
        return true
    }

    /// Whether somebody whom a waiter of this entry would wait for waits for the session, directly or through others.
    private static func waits(for session: Int32, _ entry: Entry, _ entries: [AdvisoryKey: Entry]) -> Bool {
        var open = entry.held.map(\.session).filter { $0 != session }
        var seen = Set(open)
        while let next = open.popLast() {
            for other in entries.values where other.waiting.contains(where: { $0.session == next }) {
                for holder in other.held where holder.session != next {
                    if holder.session == session { return true }
                    if seen.insert(holder.session).inserted { open.append(holder.session) }
                }
            }
        }
        return false
    }

    /// Ends a session's wait.
    package func cancelWait(_ session: Int32, _ error: LeibrixError) {
        let woken = entries.withLock { entries in
            var woken: [Waiter] = []
            for key in entries.keys {
                guard let place = entries[key]?.waiting.firstIndex(where: { $0.session == session }) else { continue }
                if let waiter = entries[key]?.waiting.remove(at: place) { woken.append(waiter) }
            }
            return woken
        }
        for waiter in woken { waiter.wake(error) }
    }

    /// Gives a lock back once; false when the session does not hold it that way.
    package func release(_ request: AdvisoryRequest, _ session: Int32) -> Bool {
        let woken = entries.withLock { entries -> [Waiter]? in
            guard var entry = entries[request.key], let place = entry.held.firstIndex(where: { $0.session == session }),
                (request.isShared ? entry.held[place].shared : entry.held[place].exclusive) > 0
            else { return nil }
            if request.isShared { entry.held[place].shared -= 1 } else { entry.held[place].exclusive -= 1 }
            if entry.held[place].shared == 0, entry.held[place].exclusive == 0 { entry.held.remove(at: place) }
            let woken = Self.grant(&entry)
            entries[request.key] = entry.held.isEmpty && entry.waiting.isEmpty ? nil : entry
            return woken
        }
        for waiter in woken ?? [] { waiter.wake(nil) }
        return woken != nil
    }

    /// Gives the lock to those in front of the queue who bear each other.
    private static func grant(_ entry: inout Entry) -> [Waiter] {
        var woken: [Waiter] = []
        while let first = entry.waiting.first, entry.bears(first.session, isShared: first.isShared) {
            entry.add(first.session, isShared: first.isShared)
            woken.append(entry.waiting.removeFirst())
        }
        return woken
    }

    /// What is held and waited for, for pg_locks.
    package var all: [(key: AdvisoryKey, session: Int32, isShared: Bool, isGranted: Bool)] {
        entries.withLock { entries in
            entries.flatMap { key, entry in
                entry.held.flatMap { held in
                    (held.exclusive > 0 ? [(key, held.session, false, true)] : []) + (held.shared > 0 ? [(key, held.session, true, true)] : [])
                } + entry.waiting.map { (key, $0.session, $0.isShared, false) }
            }
        }
    }
}
