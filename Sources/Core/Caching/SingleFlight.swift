internal import Platform

/// Lets one of several concurrent callers with the same key do the work, and hands its outcome to the others.
///
/// It never blocks and keeps nothing once the work has ended: how to wait, and whether a waiter takes over after a
/// failure, is up to the caller.
package final class SingleFlight<Key: Hashable & Sendable, Outcome: Sendable>: Sendable {
    private let waiters = Lock<[Key: [@Sendable (Outcome?) -> Void]]>([:])

    package init() {}

    /// True if the caller is the first. It then does the work, and must call `end`.
    package func begin(_ key: Key) -> Bool {
        waiters.withLock { waiters in
            guard waiters[key] == nil else { return false }
            waiters[key] = []
            return true
        }
    }

    /// Calls `wake` once: with the outcome when the work ends, or at once with nil if it has ended already.
    package func wait(for key: Key, wake: @escaping @Sendable (Outcome?) -> Void) {
        if waiters.withLock({ $0[key]?.append(wake) }) == nil { wake(nil) }
    }

    /// Wakes the waiters on the caller's thread. Whoever calls `begin` from now on is the first again.
    package func end(_ key: Key, with outcome: Outcome) {
        for wake in waiters.withLock({ $0.removeValue(forKey: key) }) ?? [] { wake(outcome) }
    }

    package func waiterCount(for key: Key) -> Int { waiters.withLock { $0[key]?.count ?? 0 } }
}
