// Whole results of queries. An entry under a bound plan has the versions of all relations in its key. An entry under a
// text has those of tables, and is valid while its `dependencies` hold. Nothing is invalidated: what is stale is not
// found, and the least recently used go first. One lock, held for a few pointer moves.
//
// Sessions with `max_staleness` also enter a result under its text without any versions of rows. That entry is valid
// while it is young enough and its definitions are unchanged.
package import Base
package import Caching
package import Columnar
package import Doorway
package import DuckDBKit
internal import Platform
internal import Synchronization

/// Everything an answer depends on.
package struct ResultKey: Hashable, Sendable {
    @Bytewise package var sql: String
    @ExactValues package var parameters: [Value]
    /// Settings that change answers (TimeZone, search_path ..), spelled in one fixed order.
    @Bytewise package var settings: String
    package var version: UInt64
    /// The bound plan, in the place of a text.
    package var plan: [UInt8] = []
    /// Versions of relations, and the minute for a text that reads the date.
    package var inputs: [UInt64] = []
    /// `inputs` have the versions of tables' definitions, and not those of their rows.
    package var isOfAnyRows: Bool = false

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

    fileprivate var bytes: Int { sql.utf8.count + plan.count + parameters.memoryBytes }
}

/// A whole answer in memory of its own.
package final class CachedResult: Sendable {
    package let columns: [ResultColumn]
    package let batches: [Batch]
    package let rows: Int
    package let bytes: Int
    let dependencies: Dependencies?
    let relations: [QueryFacts.Relation]
    let isRestricted: Bool
    /// By the monotonic clock.
    let madeAt: UInt64 = Staleness.now
    private let knownCurrentAt: Atomic<UInt64> = Atomic(0)
    private let isRefreshed: Atomic<Bool> = Atomic(false)

    /// When it was last known to be the current answer; 0 if nobody has noted that.
    var currentAt: UInt64 { knownCurrentAt.load(ordering: .relaxed) }

    func noteCurrent(at time: UInt64) { knownCurrentAt.max(time, ordering: .relaxed) }

    /// True for the first caller.
    func claimRefresh() -> Bool { !isRefreshed.exchange(true, ordering: .relaxed) }

    /// The types of the rows; nil if there are none.
    package var fields: [DataType.Field]? { batches.first?.columns.map { DataType.Field("", $0.type) } }

    /// Copies `batches`, whose memory may reserve far more than they hold.
    package init(columns: [ResultColumn], batches: [Batch], facts: QueryFacts? = nil) {
        (dependencies, relations) = (facts?.dependencies, facts?.relations ?? [])
        isRestricted = facts?.isRestricted ?? true
        let copies = batches.map { $0.compacted() }
        self.columns = columns
        self.batches = copies.map(\.batch)
        self.rows = batches.reduce(0) { $0 + $1.rowCount }
        self.bytes = copies.reduce(512 + 512 * relations.count + 64 * columns.count) {
            $0 + $1.bytes + 64 * columns.count
        }
    }
}

package final class ResultCache: MemoryHolder {
    package struct Counts: Sendable, Hashable {
        package var entries = 0
        package var bytes = 0
        package var hits: UInt64 = 0
        package var misses: UInt64 = 0
    }

    /// Memory is reserved in steps of this size.
    private static let granuleBytes = 1 << 20

    /// Equal concurrent queries run once. Those that wait look into the cache afterwards, and run by themselves if the
    /// first failed, was cancelled or was too large.
    package let running = SingleFlight<ResultKey, Void>()
    package let reserve: @Sendable (_ bytes: Int) -> Bool
    private let didReserve: @Sendable (_ bytes: Int) -> Void
    private let state: Lock<State>
    private let reservedBytes = Lock(0)

    /// `reserve` counts memory against the tenant, or gives it back if negative, and returns false if there is no room.
    /// `didReserve` hears of the bytes that the cache has reserved for itself.
    package init(
        bytesMax: Int, entryBytesMax: Int, reserve: @escaping @Sendable (Int) -> Bool = { _ in true },
        didReserve: @escaping @Sendable (Int) -> Void = { _ in }
    ) {
        (self.reserve, self.didReserve) = (reserve, didReserve)
        state = Lock(State(bytesMax: bytesMax, entryBytesMax: entryBytesMax))
    }

    deinit { _ = reserve(-reservedBytes.withLock { $0 }) }

    package var counts: Counts {
        state.withLock { Counts(entries: $0.results.count, bytes: $0.results.cost, hits: $0.hits, misses: $0.misses) }
    }

    /// A larger answer is not cached.
    package var entryBytesMax: Int { state.withLock { min($0.entryBytesMax, $0.bytesMax) } }

    /// The answer for exactly this key. Constant time.
    package func lookup(_ key: ResultKey) -> CachedResult? { state.withLock { $0.results.value(for: key) } }

    /// Once for each query that could be cached, however many keys it tried.
    package func count(isHit: Bool) {
        state.withLock { if isHit { $0.hits += 1 } else { $0.misses += 1 } }
    }

    /// Keeps an answer, if it is small enough, and lets the least recently used go for it.
    package func insert(_ key: ResultKey, _ result: CachedResult) {
        let bytes = result.bytes + key.bytes
        guard bytes <= entryBytesMax else { return }
        change { state in
            state.results.insert(result, for: key, cost: bytes)
            for relation in result.relations { state.relations.insert(relation.ledgerName) }
        }
    }

    package var ledgerEntries: [LedgerEntry] {
        let now: Counts = counts
        return [LedgerEntry(.result, bytes: now.bytes, entries: now.entries, hits: Int(clamping: now.hits))]
    }

    package func tidy(_ database: MemoryLedger.Database) {
        let gone: Set<MemoryLedger.Relation> = state.withLock { $0.relations }.filter {
            !database.hasRelation($0.qualifiedName)
        }
        guard !gone.isEmpty else { return }
        change { state in
            state.relations.subtract(gone)
            state.results.removeAll { $0.relations.contains { gone.contains($0.ledgerName) } }
        }
    }

    package func resize(to bytesMax: Int) { change { $0.bytesMax = bytesMax } }

    package func removeAll() { change { $0.results.evict(toCost: 0) } }

    /// Empties the cache for a query that needs the memory. Returns whether any was reserved.
    package func giveUpMemory() -> Bool {
        guard reservedBytes.withLock({ $0 > 0 }) else { return false }
        removeAll()
        return true
    }

    private func change(_ body: (inout State) -> Void) {
        reservedBytes.withLock { reserved in
            let bytes = state.withLock { state in
                body(&state)
                state.results.evict(toCost: state.bytesMax)
                return state.results.cost
            }
            let wanted = bytes - bytes % Self.granuleBytes
            if wanted == reserved || reserve(wanted - reserved) {
                if wanted != reserved { didReserve(wanted - reserved) }
                reserved = wanted
            } else {
                state.withLock { [reserved] in $0.results.evict(toCost: reserved) }
            }
        }
    }
}

extension QueryFacts.Relation {
    package var ledgerName: MemoryLedger.Relation { MemoryLedger.Relation(schema: schema, name: name) }
}

private struct State {
    var bytesMax: Int
    let entryBytesMax: Int
    var results = LRUCache<ResultKey, CachedResult>()
    /// Those that any result has read.
    var relations: Set<MemoryLedger.Relation> = []
    var hits: UInt64 = 0
    var misses: UInt64 = 0
}
