// Who answers a query. `decide` is pure. Execution switches on its result (`RoutedQuery.nextStep`) whenever the facts
// have changed, and EXPLAIN ROUTE prints it, so the two cannot disagree.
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
    /// Why memory does not answer.
    package var refusal: Refusal?
    /// Set once the sources are known to be allowed to answer a refused query.
    package var fallback: Fallback?
    package var cache = Cache.miss
    /// The cached result is not known to be current.
    package var isStale: Bool = false
    /// nil if no aggregate is computed per epoch; `declined` may say why.
    package var providers: ProviderSummary?
    package var declined: String?
    /// Why its shape runs without acceleration.
    package var planReason: String?

    package init() {}
}

/// A route with the facts that led to it. Its reasons are worded only when they are read.
package struct RouteDecision: Sendable {
    package let route: Route
    let facts: RouteFacts
}

/// The fastest route that the facts allow. A refused query without a fallback keeps the route on which it was refused.
package func decide(_ facts: RouteFacts) -> RouteDecision { RouteDecision(route: route(facts), facts: facts) }

private func route(_ facts: RouteFacts) -> Route {
    if facts.isPoint { return .point }
    if let refusal = facts.refusal, let fallback = facts.fallback {
        // The resident epochs of a query over a limit would count against that limit again.
        return fallback.canSplit && refusal.cause != .limit ? .split : .source
    }
    if facts.accelerates, facts.cache == .hit { return .cache }
    if facts.isSharded { return .stages }
    guard facts.accelerates, let providers = facts.providers else { return .local }
    if !providers.rollups.isEmpty { return .rollup }
    return providers.cachedSlices > 0 ? .partials : .local
}
