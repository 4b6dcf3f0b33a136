// One execution of a query on its way through the router. Session and Engine report what happens, and do what `nextStep`
// says; only this class changes the facts.
//
// 1. `findByText`, on the reactor: a repeated query needs no thread of the engine.
// 2. `bound`, on an executor, once DuckDB has bound it with its parameters and the time: the result cache by plan, then a
//    provider for each epoch, or a refusal.
// 3. `ended`, before the executor is given back: computed partials go to their cache.
// 4. `failed` and `found(fallback:)`, if memory cannot answer after all.
// 5. `store`: the result is cached under the versions that were read, which need not be the current ones any more.
package import Acceleration
package import Base
package import Columnar
package import Doorway
package import DuckDBKit
package import QueryChecks

/// Used by one thread at a time.
package final class RoutedQuery: @unchecked Sendable {
    /// What the session contributes to a result's key.
    package struct Caching: Sendable {
        /// nil where the text does not tell the answer: with now(), or at a transaction's older snapshot.
        package var byText: ResultKey?
        /// For a statement that accepts a stale answer: see `ResultKey.isOfAnyRows`.
        package var ofAnyRows: ResultKey?
        /// Parameters, settings and the versions of tables. nil while a table is changing.
        package let base: ResultKey?
        /// What was known of the query when these were made.
        package let described: QueryFacts?
        /// The tenant's limit, which a cached result must not get around.
        package var rowsMax = Int.max

        package init(base: ResultKey?, described: QueryFacts?) { (self.base, self.described) = (base, described) }
    }

    /// What the session knows before the query is bound.
    package struct Inputs: Sendable {
        /// For EXPLAIN ROUTE: nothing runs, and nothing is counted.
        package var isDryRun: Bool = false
        package var isPoint: Bool = false
        package var accelerates: Bool = true
        package var readsRelations: Bool = true
        package var isSharded: Bool = false
        package var tenant: String = ""
        /// Of the largest table that it reads, now.
        package var tableRows: Int = 0
        /// False for a cursor, whose first row must not wait for its last.
        package var waitsForWholeResult: Bool = true
        /// The tenant's max_scan_rows.
        package var scanRowsMax: Int = .max
        /// The error of a dataset that it names and that is not READY.
        package var notReady: LeibrixError?
        package var cache: CacheUse = .unusable("it is part of another statement")
        /// nil if the answer must be current.
        package var staleness: Staleness?

        package init() {}
    }

    package enum CacheUse: Sendable {
        case keyed(Caching)
        /// With the reason.
        case unusable(String)
    }

    package enum Step: Sendable {
        case serve(CachedResult)
        /// On an executor of this process.
        case execute
        /// Find out whether the sources may answer, and tell `found(fallback:)`.
        case findFallback(Refusal)
        case askSources(splits: Bool)
        case fail(Refusal)
    }

    package let inputs: Inputs
    /// Statements of its shape were slower with them.
    package var skipsStoredSubqueries: Bool = false
    /// Of a dry run: why no kept plan would serve it.
    package var planMiss: String?
    /// nil unless the router decides on its bound plan, and the session accelerates. A cached result needs none.
    package private(set) var shape: ShapeRun?
    package private(set) var facts = RouteFacts()
    package private(set) var caching: Caching?
    /// For the client.
    package private(set) var notice: LeibrixError?
    /// Those of the bind for this execution.
    package private(set) var query: QueryFacts?
    package private(set) var cached: CachedResult?
    package private(set) var estimatedRows: Int?
    package private(set) var scannedRows: Int?
    private let cache: ResultCache
    private let accelerator: Accelerator?
    /// Of a cached result that is not known to be current.
    private var cachedSince: UInt64?
    private var abandoned: String?
    private var hasSoughtFallback: Bool = false
    private var byPlan: ResultKey?
    private var running: [AggregatePlan] = []

    package init(_ inputs: Inputs, cache: ResultCache, accelerator: Accelerator?) {
        (self.inputs, self.cache, self.accelerator) = (inputs, cache, accelerator)
        (facts.isPoint, facts.accelerates) = (inputs.isPoint, inputs.accelerates)
        (facts.readsRelations, facts.isSharded) = (inputs.readsRelations, inputs.isSharded)
        facts.refusal = inputs.notReady.map { Refusal(.notReady, $0) }
        switch inputs.cache {
        case .keyed(let caching): self.caching = caching
        case .unusable(let reason): facts.cache = .unusable(reason)
        }
    }

    package func found(shape: ShapeRun) {
        (self.shape, facts.planReason) = (shape, shape.plan.reason)
        // An accelerated run that is still on its way may yet cache a wrong answer.
        if shape.plan.followsMismatch, let reason = facts.planReason {
            facts.accelerates = false
            disableCache(reason)
        }
    }

    package var decision: RouteDecision { decide(facts) }

    /// What execution does now.
    package var nextStep: Step {
        switch decision.route {
        case .cache: return cached.map(Step.serve) ?? .execute
        case .split: return .askSources(splits: true)
        case .source: return .askSources(splits: false)
        case .point, .rollup, .partials, .local, .stages:
            guard let refusal = facts.refusal else { return .execute }
            return hasSoughtFallback ? .fail(refusal) : .findFallback(refusal)
        }
    }

    /// Bytes of a result that are worth waiting for before the first row is sent.
    package var cachedBytesMax: Int { caching == nil || !inputs.waitsForWholeResult ? 0 : cache.entryBytesMax }
    /// Whether expressions may be computed for rows that the query as written would have dropped first.
    package var isRewritten: Bool {
        guard facts.accelerates, let query, query.volatility != .volatile else { return false }
        return query.isSharded || query.hasTemplates || !query.aggregates.isEmpty
            || query.rewrites.contains { $0.obstacle == nil }
    }

    private func disableCache(_ reason: String) { (caching, facts.cache) = (nil, .unusable(reason)) }

    package func findByText() {
        if let key = caching?.byText { find(key) }
        guard let key = caching?.ofAnyRows, let staleness = inputs.staleness, cachedSince == nil else { return }
        let known = cache.lookup(key)
        if let cached {
            guard !cached.isRestricted, !inputs.isDryRun else { return }
            cached.noteCurrent(at: staleness.askedAt)
            if known !== cached { cache.insert(key, cached) }
        } else if let known, case let since = known.currentAt, since >= staleness.oldest,
            known.rows <= caching?.rowsMax ?? 0, known.dependencies?.keepDefinitions == true
        {
            (cached, facts.cache, estimatedRows, scannedRows) = (known, .hit, 0, 0)
            (cachedSince, facts.isStale) = (since, true)
        }
    }

    /// How long before the statement its answer was last known to be current; nil if it is current.
    package var stalenessNanos: UInt64? {
        guard facts.fallback == nil else { return nil }
        return (cached == nil ? query?.staleSince : cachedSince).flatMap { inputs.staleness?.age(since: $0) }
    }

    /// Whether the caller is to have the stale result that it serves computed again. True once for each result.
    package func claimRefresh() -> Bool {
        guard let cached, cachedSince != nil, caching?.described?.volatility == .immutable else { return false }
        return inputs.staleness?.wantsRefresh(of: cached) == true && cached.claimRefresh()
    }

    /// The execution that replaces the result. Called just before it takes its snapshot; nil if it is of no use now.
    package func makeRefresh() -> RoutedQuery? {
        guard keepsDefinitions, let caching, let staleness = inputs.staleness else { return nil }
        var (own, keys) = (inputs, Caching(base: nil, described: caching.described))
        keys.ofAnyRows = caching.ofAnyRows
        own.cache = .keyed(keys)
        own.staleness = Staleness(limitMS: Int(staleness.limitNanos / 1_000_000), wroteAt: 0)
        return RoutedQuery(own, cache: cache, accelerator: accelerator)
    }

    /// Whether the names of the cached result still mean the same.
    package var keepsDefinitions: Bool { cached?.dependencies?.keepDefinitions == true }

    private func find(_ key: ResultKey) {
        // A plan's key has the versions that it reads. A text's names may have come to stand for something else.
        guard let result = cache.lookup(key), result.rows <= caching?.rowsMax ?? 0,
            !key.plan.isEmpty || result.dependencies?.hold ?? true
        else { return }
        (cached, facts.cache, estimatedRows, scannedRows) = (result, .hit, 0, 0)
    }

    /// Each time DuckDB has bound the query.
    package func bound(_ query: QueryFacts) {
        finishAggregates()
        (self.query, facts.refusal) = (query, nil)
        (facts.isSharded, facts.declined) = (query.isSharded, abandoned ?? query.declined)
        facts.planReason = shape?.plan.reason
        byPlan = planKey(query)
        if cached == nil, let byPlan { find(byPlan) }
        guard cached == nil else { return }
        for aggregate in query.aggregates { accelerator?.follow(aggregate, tenant: inputs.tenant) }
        let plans = accelerator.map { query.aggregates.map($0.plan) } ?? []
        facts.providers = plans.isEmpty ? nil : plans.reduce(into: ProviderSummary()) { $0.add($1.summary) }
        estimatedRows = query.relations.reduce(facts.providers?.rows ?? 0) { $0 + $1.scanRows.upperBound }
        facts.refusal = refusal(of: query)
        guard !inputs.isDryRun, facts.refusal == nil else { return }
        running = plans
        for plan in plans { accelerator?.start(plan) }
    }

    /// Only for what is certain. A query that may stop early is started, and checked while it runs.
    private func refusal(of query: QueryFacts) -> Refusal? {
        let needsEvicted = facts.providers?.readsEvicted == true
        if let partial = query.relations.first(where: { $0.readsEvicted.certainly || $0.isPartial && needsEvicted }) {
            return Refusal(.unavailable, .evicted(dataset: partial.shownName))
        }
        let rows = query.relations.reduce(facts.providers?.certainRows ?? 0) { $0 + $1.scanRows.lowerBound }
        guard inputs.waitsForWholeResult, rows > inputs.scanRowsMax else { return nil }
        let error = LeibrixError(
            .limitExceeded, "the statement reads more than \(inputs.scanRowsMax) rows, the limit max_scan_rows",
            detail: "It would read at least \(rows) rows, and was not started.")
        return Refusal(.limit, error)
    }

    /// The first rows are there and more follow. If those may need an evicted epoch, now is the last time to ask the
    /// sources.
    package func startedStreaming() {
        guard let partial = query?.relations.first(where: \.readsEvicted.possibly) else { return }
        facts.refusal = Refusal(.unavailable, .evicted(dataset: partial.shownName))
    }

    /// Execution failed before its first rows. Rethrows the error unless another route could avoid it.
    package func failed(_ error: LeibrixError, exceededCPULimit: Bool) throws(LeibrixError) {
        let exceededScanLimit = facts.refusal?.cause == .limit || (scannedRows ?? 0) > inputs.scanRowsMax
        switch error.code {
        case .outOfReach: facts.refusal = Refusal(.unavailable, error)
        case .memoryBudget: facts.refusal = Refusal(.limit, error)
        case .limitExceeded where exceededCPULimit || exceededScanLimit: facts.refusal = Refusal(.limit, error)
        default: throw error
        }
    }

    /// The query runs here once more, after it has waited for memory.
    package func clearRefusal() { (facts.refusal, hasSoughtFallback) = (nil, false) }

    /// nil if the sources may not answer.
    package func found(fallback: Fallback?) { (facts.fallback, hasSoughtFallback) = (fallback, true) }

    private func planKey(_ query: QueryFacts) -> ResultKey? {
        guard let described = caching?.described else { return nil }
        func others(_ facts: QueryFacts) -> [UInt64] { facts.relations.filter { !$0.isDataset }.map(\.version) }
        // The key has the versions of the tables that were described. A view may have been replaced since.
        guard query.volatility != .volatile, others(query) == others(described) else {
            disableCache("its definitions changed while it was planned")
            return nil
        }
        if query.volatility > described.volatility {
            caching?.byText = nil
            caching?.ofAnyRows = nil
        }
        guard query.staleSince == nil, var key = caching?.base else { return nil }
        key.plan = query.plan
        key.inputs += query.relations.map(\.version) + [query.dialect == .postgres ? 1 : 0]
        return query.plan.isEmpty ? nil : key
    }

    /// DuckDB bound the query again as it started: a parameter had another type, or the catalog had just changed. Every
    /// epoch is then scanned.
    package func boundLate(_ late: QueryFacts?) {
        (query, facts.providers) = (late, nil)
        guard let late else { return disableCache("it could not be bound") }
        byPlan = planKey(late)
    }

    package func abandonAcceleration(after sqlState: String) {
        abandoned = "an expression failed with SQLSTATE \(sqlState) when it was computed per epoch"
    }

    package func noteNewerSnapshot(ofDataset name: String) {
        facts.fallback?.canSplit = false
        facts.fallback?.outdatedDataset = name
        notice = LeibrixError(
            .notReady, Fallback.reason(outdated: name),
            hint: "The whole answer is from its current snapshot. REFRESH DATASET catches up.", sqlState: "01000")
    }

    package func ended(scannedRows: Int) {
        if cached == nil { self.scannedRows = scannedRows }
        finishAggregates()
    }

    private func finishAggregates() {
        for plan in exchange(&running, with: []) { accelerator?.finish(plan, scannedRows: scannedRows) }
    }

    /// With the whole result.
    package func store(_ columns: [ResultColumn], _ batches: [Batch]) {
        guard let caching, batches.reduce(0, { $0 + $1.compactBytes }) <= cache.entryBytesMax else { return }
        // An answer from stale rows must not be found under the versions that the statement saw.
        let staleSince = cached == nil ? query?.staleSince : cachedSince
        var keys = staleSince == nil ? [caching.byText, cached == nil ? byPlan : nil].compactMap(\.self) : []
        if let key = caching.ofAnyRows, query?.isRestricted == false { keys.append(key) }
        guard !keys.isEmpty else { return }
        let result = CachedResult(columns: columns, batches: batches, facts: query)
        result.noteCurrent(at: staleSince ?? inputs.staleness?.askedAt ?? 0)
        for key in keys { cache.insert(key, result) }
    }
}
