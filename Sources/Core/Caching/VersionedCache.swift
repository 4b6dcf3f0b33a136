internal import Platform

/// An LRU cache, safe for all threads, of values that hold for one version of something whose versions only grow.
///
/// It keeps the entries of the newest version alone. With the version in an `LRUCache`'s key, entries that nobody can
/// ask for again would stay until they have filled the cache.
package final class VersionedCache<Key: Hashable & Sendable, Value: Sendable>: MemoryHolder {
    private struct State {
        var version: UInt64 = 0
        var entries: LRUCache<Key, Value>
        var bytesMax: Int
        var hits: Int = 0
    }

    private let name: String?
    private let percent: Int
    private let state: Lock<State>

    /// `percent` is its part of the memory that a database has for kept statements, and `name` names it in the ledger.
    package init(countMax: Int, name: String? = nil, percent: Int = 100) {
        (self.name, self.percent) = (name, percent)
        state = Lock(
            State(entries: LRUCache(countMax: countMax), bytesMax: MemoryLedger.textCacheBytesMin / 100 * percent))
    }

    package var ledgerEntries: [LedgerEntry] {
        state.withLock {
            [LedgerEntry(.statement, name: name, bytes: $0.entries.cost, entries: $0.entries.count, hits: $0.hits)]
        }
    }

    package func tidy(_ database: MemoryLedger.Database) {
        state.withLock { state in
            state.bytesMax = database.textCacheBytes / 100 * percent
            state.entries.evict(toCost: state.bytesMax)
        }
    }

    /// Counts as a use.
    package func value(for key: Key, version: UInt64 = 0) -> Value? {
        state.withLock { state in
            guard state.version == version, let value = state.entries.value(for: key) else { return nil }
            state.hits += 1
            return value
        }
    }

    /// A newer version drops all entries. A value of an older one is not kept, nor one that exceeds the limit alone.
    package func insert(_ value: Value, for key: Key, version: UInt64 = 0, bytes: Int = 0) {
        let dropped = state.withLock { state -> LRUCache<Key, Value>? in
            guard version >= state.version else { return nil }
            var outdated: LRUCache<Key, Value>?
            if version > state.version {
                (outdated, state.version) = (state.entries, version)
                state.entries.removeAll()
            }
            if bytes <= state.bytesMax { state.entries.insert(value, for: key, cost: bytes) }
            state.entries.evict(toCost: state.bytesMax)
            return outdated
        }
        // Freed outside the lock.
        extendLifetime(dropped)
    }
}
