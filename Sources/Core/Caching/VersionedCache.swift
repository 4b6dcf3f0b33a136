internal import Platform

/// An LRU cache, safe for all threads, of values that hold for one version of something whose versions only grow.
///
/// It keeps the entries of the newest version alone. With the version in an `LRUCache`'s key, entries that nobody can
/// ask for again would stay until they have filled the cache.
package final class VersionedCache<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    private struct State {
        var version: UInt64 = 0
        var entries: LRUCache<Key, Value>
    }

    private let state: Lock<State>

    package init(countMax: Int) { state = Lock(State(entries: LRUCache(countMax: countMax))) }

    /// Counts as a use.
    package func value(for key: Key, version: UInt64) -> Value? {
        state.withLock { $0.version == version ? $0.entries.value(for: key) : nil }
    }

    /// A newer version drops all entries. A value of an older one is not kept.
    package func insert(_ value: Value, for key: Key, version: UInt64) {
        let dropped = state.withLock { state -> LRUCache<Key, Value>? in
            guard version >= state.version else { return nil }
            var outdated: LRUCache<Key, Value>?
            if version > state.version {
                (outdated, state.version) = (state.entries, version)
                state.entries.removeAll()
            }
            state.entries.insert(value, for: key)
            return outdated
        }
        // Freed outside the lock.
        extendLifetime(dropped)
    }
}
