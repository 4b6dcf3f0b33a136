// All that one executor keeps of statements (ADR 0052). Plans point into their connection, so no other executor can
// use them. An entry is found by its text. At a holder of shards, the key of a part stands in for that.
internal import Base
internal import Caching
internal import DuckDBKit

struct KeptPlans {
    struct Key: Hashable {
        @Bytewise var sql: String
        let profile: ExecutionProfile
        var replan: ReplanOptions = ReplanOptions()
        var part: PlanPart = .whole

        func ofPart(_ part: PlanPart, _ sql: String) -> Key {
            Key(sql: sql, profile: part == .template ? profile.forTemplates : profile, replan: replan, part: part)
        }

        /// For audits. `==` compares one spelling of the settings, which could lack one.
        fileprivate func hasSameSettings(as other: Key) -> Bool {
            let (own, others): (ExecutionProfile, ExecutionProfile) = (profile, other.profile)
            return sql.utf8.elementsEqual(other.sql.utf8) && (replan, part) == (other.replan, other.part)
                && (own.searchPath, own.timeZone, own.dialect) == (others.searchPath, others.timeZone, others.dialect)
                && (own.dayOrder, own.likeness) == (others.dayOrder, others.likeness)
                && (own.accelerates, own.isReference) == (others.accelerates, others.isReference)
                && Set(own.rowPolicies) == Set(others.rowPolicies) && own.disabledRewrites == others.disabledRewrites
        }

        /// An estimate of a plan's memory: the syntax tree, the bound plan and the physical plan.
        fileprivate func bytes(of plan: CachedPlan?) -> Int {
            guard let plan else { return 0 }
            let parts: Int = 1 + (plan.facts.map { $0.relations.count + $0.aggregates.count } ?? 0)
            return plan.constantBytes + parts * ExecutionLimits.planPartBytes + sql.utf8.count
                * ExecutionLimits.planBytesPerTextByte
        }
    }

    /// A template's entry is empty while only one statement has had it.
    final class Entry {
        var plan: (any QueryPlan)?
        /// Of a statement that has come back.
        var variants: PlanVariants?
        /// The text cannot serve as a template, for as long as those dependencies hold.
        var unsuitable: Unsuitable?
        /// Why its next statement needs, or has needed, a new `plan`. nil once one has run.
        var miss: PlanMiss? = .absent
        fileprivate let key: Key

        fileprivate init(_ key: Key) { self.key = key }

        /// The one place that decides what still holds. A plan is also asked before each run, since the catalog may
        /// change in between.
        fileprivate func dropOutdated(of part: PlanPart) {
            // DuckDB binds a whole plan again by itself. But a text is translated for the datasets that it reads.
            let isBoundAgain: Bool = part == .whole && plan is CachedPlan && plan?.facts?.readsDatasets != true
            if !isBoundAgain, let known = plan, known.facts?.dependencies.hold != true {
                (plan, miss) = (nil, known.facts?.dependencies.keepDefinitions == true ? .otherRows : .redefined)
            }
            if plan?.prepared.wasBoundLate == true { (plan, miss) = (nil, .catalogChanged) }
            variants?.dropOutdated()
            if unsuitable?.dependencies?.hold == false { unsuitable = nil }
        }
    }

    struct Unsuitable { let dependencies: Dependencies? }

    private var entries: LRUCache<Key, Entry>
    /// Until there is one, statements are spared the search.
    private(set) var hasTemplates: Bool = false
    private(set) var hasVariants: Bool = false

    init(countMax: Int) { entries = LRUCache(countMax: countMax) }

    var use: SharedBudget.Use { SharedBudget.Use(bytes: entries.cost, entries: entries.count) }

    /// With only what still holds.
    mutating func entry(for key: Key) -> Entry? {
        let entry: Entry? = entries.value(for: key)
        InvariantWatch.audit(
            entry?.key.hasSameSettings(as: key) ?? true, "a plan serves the settings that it was made for")
        entry?.dropOutdated(of: key.part)
        return entry
    }

    /// Changes the entry, which is made if need be.
    @discardableResult
    mutating func update(_ key: Key, _ change: (Entry) -> Void) -> Entry {
        let entry: Entry = entries.value(for: key) ?? Entry(key)
        change(entry)
        let bytes: Int =
            512 + key.sql.utf8.count + 2 * key.profile.key.utf8.count + key.bytes(of: entry.plan?.prepared)
            + (entry.variants?.plans ?? []).reduce(0) { $0 + key.bytes(of: $1.prepared) }
        // Each new literal makes an entry, and those must not displace what serves all values.
        let servesMany: Bool = key.part == .template || entry.variants != nil
        entries.insert(entry, for: key, cost: bytes, spareRounds: servesMany ? ExecutionLimits.planSpareRounds : 0)
        hasTemplates = hasTemplates || key.part == .template
        hasVariants = hasVariants || entry.variants != nil
        return entry
    }

    mutating func removeAll() {
        entries.removeAll()
        (hasTemplates, hasVariants) = (false, false)
    }

    mutating func evict(toBytes bytesMax: Int) { entries.evict(toCost: bytesMax) }
}
