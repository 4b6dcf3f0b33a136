internal import Acceleration
package import DuckDBKit
internal import QueryChecks

/// How a query was or would be answered, for leibrix.queries and EXPLAIN ROUTE. Its texts are made when they are read.
package struct RouteReport: Sendable {
    package let decision: RouteDecision
    package let relations: [QueryFacts.Relation]
    package let estimatedRows: Int?
    /// nil under a row policy, where it would count hidden rows.
    package let scannedRows: Int?
    /// Whether the router has seen its plan or its result. It sees none of most statements on tables alone.
    package let isRouted: Bool
    /// How long before the statement its answer was last known to be current; nil if it is current.
    package let stalenessMS: Int64?
    private let rewrites: [QueryFacts.Rewrite]
    private let shape: ShapeRun?
    private let skipsStoredSubqueries: Bool

    package init(_ routed: RoutedQuery) {
        let decision = routed.decision
        self.decision = decision
        // How many rows a condition leaves to read would tell the ranges of those that a policy hides.
        (estimatedRows, scannedRows) =
            routed.query?.isRestricted == true ? (nil, nil) : (routed.estimatedRows, routed.scannedRows)
        isRouted = routed.query != nil || routed.cached != nil || decision.route == .source
        stalenessMS = routed.stalenessNanos.map { Int64($0 / 1_000_000) }
        relations = decision.route == .source ? [] : routed.query?.relations ?? routed.cached?.relations ?? []
        (rewrites, shape) = (routed.facts.fallback == nil ? routed.query?.rewrites ?? [] : [], routed.shape)
        skipsStoredSubqueries = routed.skipsStoredSubqueries
    }

    package var fastPaths: FastPaths {
        FastPaths(rewrites, planReason: decision.facts.planReason, skipsStoredSubqueries: skipsStoredSubqueries)
    }

    /// nil for a cached result, and without any.
    package var fastPathNames: String? {
        let names = decision.route == .cache ? [] : fastPaths.taken
        return names.isEmpty ? nil : names.joined(separator: ", ")
    }

    /// The verdict of its rerun, once there is one.
    package var answerCheck: String? { shape?.verdict?.rawValue }

    /// The route's reason, why each faster route was not taken, and why no stored subquery was read.
    package var reasons: String {
        let routes: [String] = decision.skipped.map { "not \($0.route.rawValue): \($0.reason)" }
        let declined: [(name: String, obstacle: String)] = decision.route == .cache ? [] : fastPaths.declined
        let stored: [String] = declined.filter { $0.name == FastPaths.storedSubquery }
            .map { "no \($0.name): \($0.obstacle)" }
        return ([decision.reason] + routes + stored).joined(separator: "; ")
    }

    /// The source's snapshot of each dataset.
    package var snapshots: String? {
        let texts = relations.filter(\.isDataset).map { "\($0.shownName) at \($0.sourceSnapshot)" }
        return texts.isEmpty ? nil : texts.joined(separator: "; ")
    }

    /// The time since the oldest of these snapshots was loaded.
    package func ageMS(atMicros now: Int64) -> Int64? {
        relations.filter { $0.loadedMicros > 0 }.map { max(now - $0.loadedMicros, 0) / 1_000 }.max()
    }

    /// The rows of EXPLAIN ROUTE that follow the route and its relations.
    package func details(atMicros now: Int64) -> [(String, String)] {
        // Other workers choose the providers of a spread dataset.
        let providers = (decision.facts.isSharded ? nil : decision.facts.providers).map {
            "\($0.rollupEpochs) epochs from rollups; slices: \($0.cachedSlices) cached, "
                + "\($0.statisticsSlices) from statistics, \($0.scannedSlices) scanned"
        }
        let optional: [(String, String?)] = [
            ("source snapshot", snapshots), ("snapshot age", ageMS(atMicros: now).map { "\($0 / 1_000) s" }),
            ("staleness", stalenessMS.map { "\($0) ms" }), ("fast paths", fastPathNames), ("providers", providers),
            ("rows to read", estimatedRows.map { "at most \($0)" }),
        ]
        let routes: [(String, String)] = decision.skipped.map { ("not \($0.route)", $0.reason) }
        let paths: [(String, String)] = fastPaths.declined.map { ("no \($0.name)", $0.obstacle) }
        return optional.compactMap { name, value in value.map { (name, $0) } } + routes + paths
    }
}
