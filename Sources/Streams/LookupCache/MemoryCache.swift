// S3-FIFO eviction. A new key enters a small queue, a tenth of the cache, and moves to the main queue only if it is
// read again there, or comes back while the ghost queue still remembers it. Keys that are read once, as in a scan,
// therefore never displace the main queue's. The main queue gives a key one more round for each read, up to three.
package import Columnar

package struct LookupKey: Hashable, Sendable {
    package var columns: [Int]
    package var values: [Value]

    package init(columns: [Int], values: [Value]) { (self.columns, self.values) = (columns, values) }
}

/// A key's rows; none for a key that is absent.
package struct CachedRows: Sendable {
    package var rows: [[Value]]
    package var expiresMicros: Int64

    package init(_ rows: [[Value]], expiresMicros: Int64) { (self.rows, self.expiresMicros) = (rows, expiresMicros) }

    /// An estimate of the memory that a row takes.
    package static func bytes(_ row: [Value]) -> Int {
        row.reduce(32) { sum, value in
            if case .string(let text) = value { sum + 40 + text.utf8.count } else { sum + 40 }
        }
    }
}

package struct MemoryCache: Sendable {
    private struct Entry {
        var value: CachedRows
        var bytes: Int
        var reads = 0
        var isMain: Bool
    }

    package private(set) var bytes = 0
    package private(set) var rowCount = 0
    private let bytesMax: Int
    private var smallBytes = 0
    private var entries: [LookupKey: Entry] = [:]
    private var small = Queue<LookupKey>()
    private var main = Queue<LookupKey>()
    /// Hashes of the keys that last left the small queue unread.
    private var ghostOrder = Queue<Int>()
    private var ghosts: Set<Int> = []

    package init(bytesMax: Int) { self.bytesMax = bytesMax }

    /// Also an expired value: its key keeps its standing until the caller replaces it.
    package mutating func read(_ key: LookupKey) -> CachedRows? {
        guard let index = entries.index(forKey: key) else { return nil }
        if entries.values[index].reads < 3 { entries.values[index].reads += 1 }
        return entries.values[index].value
    }

    /// Returns what was evicted for it. Amortized O(1).
    package mutating func insert(_ value: CachedRows, for key: LookupKey) -> [(key: LookupKey, value: CachedRows)] {
        let size = value.rows.reduce(64 + CachedRows.bytes(key.values)) { $0 + CachedRows.bytes($1) }
        guard size <= bytesMax else { return [(key, value)] }
        if var entry = remove(key) {
            (entry.value, entry.bytes) = (value, size)
            store(entry, key)
        } else {
            let isMain = ghosts.contains(key.hashValue)
            store(Entry(value: value, bytes: size, isMain: isMain), key)
            if isMain { main.append(key) } else { small.append(key) }
        }
        return evict()
    }

    private mutating func evict() -> [(key: LookupKey, value: CachedRows)] {
        var evicted: [(key: LookupKey, value: CachedRows)] = []
        while bytes > bytesMax, let key = smallBytes > bytesMax / 10 ? small.popFirst() : main.popFirst(),
            var entry = remove(key)
        {
            if entry.reads > 0 {
                (entry.reads, entry.isMain) = (entry.reads - 1, true)
                store(entry, key)
                main.append(key)
                continue
            }
            evicted.append((key, entry.value))
            if !entry.isMain, ghosts.insert(key.hashValue).inserted { ghostOrder.append(key.hashValue) }
        }
        while ghosts.count > entries.count, let oldest = ghostOrder.popFirst() { ghosts.remove(oldest) }
        return evicted
    }

    private mutating func store(_ entry: Entry, _ key: LookupKey) {
        entries[key] = entry
        account(entry, sign: 1)
    }

    private mutating func remove(_ key: LookupKey) -> Entry? {
        let entry = entries.removeValue(forKey: key)
        if let entry { account(entry, sign: -1) }
        return entry
    }

    private mutating func account(_ entry: Entry, sign: Int) {
        bytes += sign * entry.bytes
        rowCount += sign * entry.value.rows.count
        if !entry.isMain { smallBytes += sign * entry.bytes }
    }
}

private struct Queue<Element: Sendable>: Sendable {
    private var incoming: [Element] = []
    private var outgoing: [Element] = []

    mutating func append(_ element: Element) { incoming.append(element) }

    mutating func popFirst() -> Element? {
        if outgoing.isEmpty {
            swap(&incoming, &outgoing)
            outgoing.reverse()
        }
        return outgoing.popLast()
    }
}
