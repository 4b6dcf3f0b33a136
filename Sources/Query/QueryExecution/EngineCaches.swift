// The memory ledger's view of the caches inside DuckDB and its executors.
internal import Base
internal import Caching
internal import DuckDBKit

/// Join indexes and extracts. DuckDB counts them against the working memory, and evicts them when it needs that.
struct JoinCaches: MemoryHolder {
    let monitor: Connection

    var ledgerEntries: [LedgerEntry] {
        monitor.cachedObjects.map { object in
            LedgerEntry(
                object.isJoinIndex ? .joinIndex : .joinExtract,
                relation: object.relation.map(MemoryLedger.Relation.shownName(of:)), bytes: object.bytes, entries: 1,
                hits: object.hits, spentNanos: object.isJoinIndex ? object.buildNanos : nil)
        }
    }

    /// The index of a replaced snapshot stays while its relation exists, since the next index is built from it.
    func tidy(_ database: MemoryLedger.Database) {
        monitor.removeCachedObjects { !$0.hasSource && $0.relation.map(database.hasRelation) == false }
    }

    func discard(derivedFrom relations: [MemoryLedger.Relation]) {
        let names: Set<String?> = Set(relations.map(\.shownName))
        monitor.removeCachedObjects { names.contains($0.relation.map(MemoryLedger.Relation.shownName(of:))) }
    }
}

/// The parts that the tiles of a page share, and the freed memory of their plans. The engine lets both expire.
struct SharedPartCaches: MemoryHolder {
    let monitor: Connection

    var ledgerEntries: [LedgerEntry] {
        let parts: SharedParts = monitor.expireSharedParts()
        return [
            LedgerEntry(.sharedPart, bytes: parts.bytes, entries: parts.entries, hits: parts.hits),
            LedgerEntry(.freeBlock, bytes: parts.freeBytes),
        ].filter { $0.bytes > 0 }
    }

    /// A part does not tell which relations it comes from.
    func discard(derivedFrom relations: [MemoryLedger.Relation]) { monitor.expireSharedParts(all: true) }
}

/// The plans that all executors keep.
struct PlanCaches: MemoryHolder {
    let executors: ExecutorPool

    var ledgerEntries: [LedgerEntry] {
        let total: SharedBudget.Use = executors.planBudget.total
        return [LedgerEntry(.plan, bytes: total.bytes, entries: total.entries, hits: executors.planBudget.hits)]
    }

    func giveUpMemory() -> Bool { executors.giveUpMemory() }

    /// An executor that is in use keeps to its share by itself.
    func tidy(_ database: MemoryLedger.Database) {
        executors.sweep()
        executors.planBudget.resize(to: database.textCacheBytes)
        if executors.planBudget.isExceeded { executors.trimIdlePlans() }
    }

    /// A plan may hold keys that it has found through a join index.
    func discard(derivedFrom relations: [MemoryLedger.Relation]) { _ = executors.giveUpMemory() }
}
