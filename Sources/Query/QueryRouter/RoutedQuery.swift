// One execution of a query on its way through the router:
//
// 1. `findByText`, on the reactor: a repeated query needs no thread of the engine.
// 2. `bound`, on an executor, once DuckDB has bound it with its parameters and the time: the result cache by plan, then a
//    provider for each epoch.
// 3. `ended`, before the executor is given back: computed partials go to their cache.
// 4. `store`: the result is cached under the versions that were read, which need not be the current ones any more.
package import Acceleration
package import Base
package import Columnar
package import Doorway
package import DuckDBKit

/// Used by one thread at a time.
package final class RoutedQuery: @unchecked Sendable {
    /// What the session contributes to a result's key.
    package struct Caching: Sendable {
        /// nil where the text does not tell the answer: with now(), or at a transaction's older snapshot.
        package var byText: ResultKey?
        /// Parameters, settings and the versions of tables.
        package let base: ResultKey
        /// What was known of the query when these were made.
        package let described: QueryFacts?
        /// The tenant's limit, which a cached result must not get around.
        package var rowsMax = Int.max

        package init(base: ResultKey, described: QueryFacts?) { (self.base, self.described) = (base, described) }
    }

    package var facts = RouteFacts()
    /// For EXPLAIN ROUTE: nothing runs, and nothing is counted.
    package let isDryRun: Bool
    package var caching: Caching?
    package var waitsForWholeResult = true
    /// The tenant's max_scan_rows.
    package var scanRowsMax = Int.max
    /// Why the query is not even started here.
    package private(set) var refusal: LeibrixError?
    /// For the client.
    package private(set) var notice: LeibrixError?
    /// Those of the bind for this execution.
    package private(set) var query: QueryFacts?
    package private(set) var cached: CachedResult?
    package private(set) var estimatedRows: Int?
    package private(set) var scannedRows: Int?
    private let cache: ResultCache
    private let accelerator: Accelerator?
    private var abandoned: String?
    private var byPlan: ResultKey?
    private var running: [AggregatePlan] = []

    package init(cache: ResultCache, accelerator: Accelerator?, isDryRun: Bool = false) {
        (self.cache, self.accelerator, self.isDryRun) = (cache, accelerator, isDryRun)
    }

    /// Bytes of a result that are worth waiting for before the first row is sent.
    package var cachedBytesMax: Int { caching == nil || !waitsForWholeResult ? 0 : cache.entryBytesMax }
    /// Whether expressions may be computed for rows that the query as written would have dropped first.
    package var isRewritten: Bool {
        facts.accelerates
            && query.map { $0.volatility != .volatile && ($0.isSharded || !$0.aggregates.isEmpty) } == true
    }

    package func disableCache(_ reason: String) { (caching, facts.cache) = (nil, .unusable(reason)) }

    package func findByText() -> Bool { caching?.byText.map(find) ?? false }

    private func find(_ key: ResultKey) -> Bool {
        // A plan's key has the versions that it reads. A text's names may have come to stand for something else.
        guard let result = cache.lookup(key), result.rows <= caching?.rowsMax ?? 0,
            !key.plan.isEmpty || result.dependencies?.hold ?? true
        else { return false }
        (cached, facts.cache, estimatedRows, scannedRows) = (result, .hit, 0, 0)
        return true
    }

    /// Returns whether the plan is to be executed.
    package func bound(_ query: QueryFacts) -> Bool {
        finishAggregates()
        (self.query, refusal) = (query, nil)
        (facts.isSharded, facts.declined) = (query.isSharded, abandoned ?? query.declined)
        byPlan = planKey(query)
        if cached != nil || byPlan.map(find) == true { return false }
        let plans = accelerator.map { query.aggregates.map($0.plan) } ?? []
        facts.providers = plans.isEmpty ? nil : plans.reduce(into: ProviderSummary()) { $0.add($1.summary) }
        estimatedRows = query.relations.reduce(facts.providers?.rows ?? 0) { $0 + $1.scanRows.upperBound }
        refusal = refusal(of: query)
        guard !isDryRun, refusal == nil else { return false }
        running = plans
        for plan in plans { accelerator?.start(plan) }
        return true
    }

    /// Only for what is certain. A query that may stop early is started, and checked while it runs.
    private func refusal(of query: QueryFacts) -> LeibrixError? {
        let needsEvicted = facts.providers?.readsEvicted == true
        if let partial = query.relations.first(where: { $0.readsEvicted.certainly || $0.isPartial && needsEvicted }) {
            return .evicted(dataset: partial.shownName)
        }
        let rows = query.relations.reduce(facts.providers?.certainRows ?? 0) { $0 + $1.scanRows.lowerBound }
        guard waitsForWholeResult, rows > scanRowsMax else { return nil }
        return LeibrixError(
            .limitExceeded, "the statement reads more than \(scanRowsMax) rows, the tenant's max_scan_rows",
            detail: "It would read at least \(rows) rows, and was not started.")
    }

    /// The error that the query may still meet after its first rows, when it is too late to ask the source.
    package var lateRefusal: LeibrixError? {
        query?.relations.first(where: \.readsEvicted.possibly).map { .evicted(dataset: $0.shownName) }
    }

    private func planKey(_ query: QueryFacts) -> ResultKey? {
        guard let described = caching?.described, var key = caching?.base else { return nil }
        func others(_ facts: QueryFacts) -> [UInt64] { facts.relations.filter { !$0.isDataset }.map(\.version) }
        // The key has the versions of the tables that were described. A view may have been replaced since.
        guard query.volatility != .volatile, others(query) == others(described) else {
            disableCache("its definitions changed while it was planned")
            return nil
        }
        if query.volatility > described.volatility { caching?.byText = nil }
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
        let reason = "the source of dataset \"\(name)\" no longer has the snapshot of its epochs"
        (facts.isSplit, facts.sourceReason) = (false, reason)
        notice = LeibrixError(
            .notReady, reason, hint: "The whole answer is from its current snapshot. REFRESH DATASET catches up.",
            sqlState: "01000")
    }

    package func ended(scannedRows: Int) {
        if cached == nil { self.scannedRows = scannedRows }
        finishAggregates()
    }

    private func finishAggregates() { for plan in exchange(&running, with: []) { accelerator?.finish(plan) } }

    /// With the whole result.
    package func store(_ columns: [ResultColumn], _ batches: [Batch]) {
        guard let caching, batches.reduce(0, { $0 + $1.compactBytes }) <= cache.entryBytesMax else { return }
        let keys = [caching.byText, cached == nil ? byPlan : nil].compactMap(\.self)
        guard !keys.isEmpty else { return }
        let result = CachedResult(columns: columns, batches: batches, facts: query)
        for key in keys { cache.insert(key, result) }
    }
}
