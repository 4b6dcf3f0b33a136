internal import Base
internal import Columnar
internal import Connectors
internal import LookupCache
internal import Platform

/// Filters of a lookup table's keys, one for each list of join columns. They are built in the background, and again
/// after half the TTL. A join never waits for one.
final class KeyFilters: Sendable {
    private struct Entry {
        var filter: XorFilter?
        var expiresMicros = Int64.min
        /// `.max` while a build runs.
        var rebuildMicros = Int64.min
        var error: String?
    }

    private let connector: any LookupConnector
    private let ttlMicros: Int64
    private let entries = Lock<[[Int]: Entry]>([:])

    init(_ connector: any LookupConnector, ttlMicros: Int64) {
        (self.connector, self.ttlMicros) = (connector, ttlMicros)
    }

    var status: (keyCount: Int?, error: String?) {
        entries.withLock { ($0.values.compactMap(\.filter?.keyCount).max(), $0.values.compactMap(\.error).first) }
    }

    /// nil while there is none that is younger than the TTL.
    func current(columns: [Int], now: Int64) -> XorFilter? {
        let entry = entries.withLock { entries in
            let entry = entries[columns] ?? Entry()
            if now >= entry.rebuildMicros { entries[columns, default: entry].rebuildMicros = .max }
            return entry
        }
        if now >= entry.rebuildMicros { LookupTable.readers.start { [weak self] in self?.build(columns, now) } }
        return now < entry.expiresMicros ? entry.filter : nil
    }

    private func build(_ columns: [Int], _ now: Int64) {
        var entry = Entry(expiresMicros: now + ttlMicros, rebuildMicros: now + ttlMicros / 2)
        let keysMax = StreamHostLimits.filterKeysMax
        do throws(LeibrixError) {
            let hashes = try connector.keys(columns: columns, limit: keysMax + 1).map(\.hashValue)
            guard hashes.count <= keysMax else { throw LeibrixError(.limitExceeded, "over \(keysMax) rows") }
            entry.filter = XorFilter(hashes)
        } catch { entry.error = "cache.filter is not in use: \(error.message)" }
        entries.withLock { $0[columns] = entry }
    }
}
