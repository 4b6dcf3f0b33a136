// Who answers a query. `decide` is pure, and both execution and EXPLAIN ROUTE call it, so the two cannot disagree.
package import Acceleration

/// The fastest first.
package enum Route: String, Sendable, CaseIterable {
    /// An index, or a few rows of a table, without DuckDB.
    case point
    case cache
    /// A rollup provides at least one epoch.
    case rollup
    /// A cached partial aggregate provides at least one slice of an epoch.
    case partials
    case local
    /// The workers that hold a dataset's shards.
    case stages
    /// Resident epochs from memory and the others from the source, at one snapshot.
    case split
    case source
}

package struct RouteFacts: Sendable {
    package enum Cache: Sendable, Equatable {
        case hit, miss
        /// With the reason.
        case unusable(String)
    }

    package var isPoint = false
    package var accelerates = true
    package var readsRelations = true
    package var isSharded = false
    /// Why the datasets cannot answer, if their sources may.
    package var sourceReason: String?
    package var isSplit = false
    package var cache = Cache.miss
    /// nil if no aggregate is computed per epoch; `declined` may say why.
    package var providers: ProviderSummary?
    package var declined: String?

    package init() {}
}

package struct RouteDecision: Sendable {
    package let route: Route
    package let reason: String
    /// Each faster route, and why it is not taken.
    package var skipped: [(route: Route, reason: String)] = []
}

package func decide(_ facts: RouteFacts) -> RouteDecision {
    func skipping(_ routes: [Route], _ reason: String) -> [(route: Route, reason: String)] {
        routes.map { ($0, reason) }
    }
    if facts.isPoint { return RouteDecision(route: .point, reason: "an index or a few rows answer it") }
    if let reason = facts.sourceReason {
        let skipped = skipping([.cache, .rollup, .partials, .local], "it needs rows from the source")
        return RouteDecision(route: facts.isSplit ? .split : .source, reason: reason, skipped: skipped)
    }
    guard facts.accelerates else { return scan(facts, skipping([.cache, .rollup, .partials], "acceleration is off")) }
    var skipped: [(route: Route, reason: String)]
    switch facts.cache {
    case .hit:
        return RouteDecision(
            route: .cache, reason: "an equal query was answered over the same versions of its relations")
    case .miss: skipped = [(.cache, "no result is cached for these versions of its relations")]
    case .unusable(let reason): skipped = [(.cache, reason)]
    }
    guard let providers = facts.providers, !facts.isSharded else {
        let reason = facts.isSharded ? "each shard decides for its own epochs" : "it has no aggregate over a dataset"
        return scan(facts, skipped + skipping([.rollup, .partials], facts.declined ?? reason))
    }
    if !providers.rollups.isEmpty {
        return RouteDecision(
            route: .rollup, reason: "it is covered by " + providers.rollups.joined(separator: ", "), skipped: skipped)
    }
    skipped.append((.rollup, providers.withoutRollup ?? "no rollup covers it"))
    guard providers.cachedSlices > 0 else {
        return scan(facts, skipped + [(.partials, "none is cached for its filters")])
    }
    return RouteDecision(route: .partials, reason: "an earlier query computed some of its epochs", skipped: skipped)
}

private func scan(_ facts: RouteFacts, _ skipped: [(route: Route, reason: String)]) -> RouteDecision {
    guard !facts.isSharded else {
        let reason = "a dataset it names is sharded: the workers of its shards run the stages below, this one the rest"
        return RouteDecision(route: .stages, reason: reason, skipped: skipped)
    }
    let reason =
        facts.readsRelations
        ? "every relation it names is resident here" : "it names no relation: the engine computes it"
    return RouteDecision(route: .local, reason: reason, skipped: skipped)
}
