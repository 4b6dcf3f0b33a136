internal import Platform

/// Lets equal concurrent queries run once. Those that wait are told only that the first has ended: they look into the
/// result cache, and run by themselves if it failed, was cancelled or was too large.
package final class RunningQueries: Sendable {
    private let waiters = Lock<[ResultKey: [@Sendable () -> Void]]>([:])

    package init() {}

    /// True if the caller is the first, and must call `end`.
    package func begin(_ key: ResultKey) -> Bool {
        waiters.withLock { waiters in
            guard waiters[key] == nil else { return false }
            waiters[key] = []
            return true
        }
    }

    /// Calls `wake` once the query has ended, or at once if it has.
    package func wait(for key: ResultKey, wake: @escaping @Sendable () -> Void) {
        if waiters.withLock({ $0[key]?.append(wake) }) == nil { wake() }
    }

    package func end(_ key: ResultKey) {
        for wake in waiters.withLock({ $0.removeValue(forKey: key) }) ?? [] { wake() }
    }
}
