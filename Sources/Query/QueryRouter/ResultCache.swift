// Whole results of queries. An entry under a bound plan has the versions of all relations in its key. An entry under a
// text has those of tables, and is valid while its `dependencies` hold. Nothing is invalidated: what is stale is not
// found, and the least recently used go first. One lock, held for a few pointer moves.
package import Base
package import Columnar
package import Doorway
package import DuckDBKit
internal import Platform

/// Everything an answer depends on.
package struct ResultKey: Hashable, Sendable {
    @Bytewise package var sql: String
    package var parameters: [Value]
    /// Settings that change answers (TimeZone, search_path ..), spelled in one fixed order.
    package var settings: String
    package var version: UInt64
    /// The bound plan, in the place of a text.
    package var plan: [UInt8] = []
    /// Versions of relations, and the minute for a text that reads the date.
    package var inputs: [UInt64] = []

    package init(sql: String, parameters: [Value], settings: String, version: UInt64) {
        self.sql = sql
        self.parameters = parameters
        self.settings = settings
        self.version = version
    }

    /// Settings seldom tell two keys apart, and hashing them would cost every lookup.
    package func hash(into hasher: inout Hasher) {
        hasher.combine(sql)
        hasher.combine(parameters)
        hasher.combine(inputs.reduce(version) { $0 &* 31 &+ $1 })
        unsafe plan.withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
    }

    fileprivate var bytes: Int { parameters.reduce(sql.utf8.count + plan.count) { $0 + Self.bytes(of: $1) } }

    private static func bytes(of value: Value) -> Int {
        switch value {
        case .string(let text): 48 + text.utf8.count
        case .blob(let bytes): 48 + bytes.count
        case .list(let items): items.reduce(48) { $0 + bytes(of: $1) }
        default: 48
        }
    }
}

/// A whole answer in memory of its own.
package final class CachedResult: Sendable {
    package let columns: [ResultColumn]
    package let batches: [Batch]
    package let rows: Int
    package let bytes: Int
    let dependencies: Dependencies?
    let relations: [QueryFacts.Relation]

    /// The types of the rows; nil if there are none.
    package var fields: [DataType.Field]? { batches.first?.columns.map { DataType.Field("", $0.type) } }

    /// Copies `batches`, whose memory may reserve far more than they hold.
    package init(columns: [ResultColumn], batches: [Batch], facts: QueryFacts? = nil) {
        (dependencies, relations) = (facts?.dependencies, facts?.relations ?? [])
        let copies = batches.map { $0.compacted() }
        self.columns = columns
        self.batches = copies.map(\.batch)
        self.rows = batches.reduce(0) { $0 + $1.rowCount }
        self.bytes = copies.reduce(512 + 512 * relations.count + 64 * columns.count) {
            $0 + $1.bytes + 64 * columns.count
        }
    }
}

package final class ResultCache: Sendable {
    package struct Counts: Sendable, Hashable {
        package var entries = 0
        package var bytes = 0
        package var hits: UInt64 = 0
        package var misses: UInt64 = 0
    }

    /// Memory is reserved in steps of this size.
    private static let granuleBytes = 1 << 20

    package let running = RunningQueries()
    private let reserve: @Sendable (_ bytes: Int) -> Bool
    private let state: Lock<State>
    private let reservedBytes = Lock(0)

    /// `reserve` counts memory against the tenant, or gives it back if negative, and returns false if there is no room.
    package init(bytesMax: Int, entryBytesMax: Int, reserve: @escaping @Sendable (Int) -> Bool = { _ in true }) {
        self.reserve = reserve
        state = Lock(State(bytesMax: bytesMax, entryBytesMax: entryBytesMax))
    }

    deinit { _ = reserve(-reservedBytes.withLock { $0 }) }

    package var counts: Counts { state.withLock { $0.counts } }
    /// A larger answer is not cached.
    package var entryBytesMax: Int { state.withLock { min($0.entryBytesMax, $0.bytesMax) } }

    /// The answer for exactly this key. Constant time.
    package func lookup(_ key: ResultKey) -> CachedResult? {
        state.withLock { state in
            guard let slot = state.slots[key] else { return nil }
            state.moveToFront(slot)
            return state.entries[slot].result
        }
    }

    /// Once for each query that could be cached, however many keys it tried.
    package func count(isHit: Bool) {
        state.withLock { if isHit { $0.counts.hits += 1 } else { $0.counts.misses += 1 } }
    }

    /// Keeps an answer, if it is small enough, and lets the least recently used go for it.
    package func insert(_ key: ResultKey, _ result: CachedResult) {
        guard result.bytes + key.bytes <= entryBytesMax else { return }
        change { state in
            if let slot = state.slots[key] { state.remove(slot) }
            state.add(key, result)
        }
    }

    package func resize(to bytesMax: Int) { change { $0.bytesMax = bytesMax } }

    /// Empties the cache for a query that needs the memory. Returns whether any was reserved.
    package func giveUpMemory() -> Bool {
        guard reservedBytes.withLock({ $0 > 0 }) else { return false }
        change { $0.shrink(to: 0) }
        return true
    }

    private func change(_ body: (inout State) -> Void) {
        reservedBytes.withLock { reserved in
            let bytes = state.withLock { state in
                body(&state)
                state.shrink(to: state.bytesMax)
                return state.counts.bytes
            }
            let wanted = bytes - bytes % Self.granuleBytes
            if wanted == reserved || reserve(wanted - reserved) {
                reserved = wanted
            } else {
                state.withLock { [reserved] in $0.shrink(to: reserved) }
            }
        }
    }
}

/// Entries in an array, linked by use; -1 ends the list. Freed slots are used again.
private struct State {
    struct Entry {
        var key: ResultKey
        var result: CachedResult?
        var bytes: Int
        var newer = -1
        var older = -1
    }

    var bytesMax: Int
    let entryBytesMax: Int
    var counts = ResultCache.Counts()
    var slots: [ResultKey: Int] = [:]
    var entries: [Entry] = []
    var free: [Int] = []
    var newest = -1
    var oldest = -1

    mutating func add(_ key: ResultKey, _ result: CachedResult) {
        let entry = Entry(key: key, result: result, bytes: result.bytes + key.bytes)
        let slot = free.popLast() ?? entries.count
        if slot == entries.count { entries.append(entry) } else { entries[slot] = entry }
        slots[key] = slot
        counts.entries += 1
        counts.bytes += entry.bytes
        link(slot)
    }

    mutating func remove(_ slot: Int) {
        unlink(slot)
        slots[entries[slot].key] = nil
        counts.entries -= 1
        counts.bytes -= entries[slot].bytes
        entries[slot] = Entry(key: ResultKey(sql: "", parameters: [], settings: "", version: 0), bytes: 0)
        free.append(slot)
    }

    mutating func shrink(to bytes: Int) { while counts.bytes > bytes { remove(oldest) } }

    mutating func moveToFront(_ slot: Int) {
        guard slot != newest else { return }
        unlink(slot)
        link(slot)
    }

    private mutating func link(_ slot: Int) {
        entries[slot].newer = -1
        entries[slot].older = newest
        if newest >= 0 { entries[newest].newer = slot }
        newest = slot
        if oldest < 0 { oldest = slot }
    }

    private mutating func unlink(_ slot: Int) {
        let (newer, older) = (entries[slot].newer, entries[slot].older)
        if newer >= 0 { entries[newer].older = older } else { newest = older }
        if older >= 0 { entries[older].newer = newer } else { oldest = newer }
    }
}
