internal import Acceleration
internal import Base
internal import DuckDBKit

extension RouteDecision {
    package var reason: String {
        switch route {
        case .point: "an index or a few rows answer it"
        case .cache where facts.isStale: "an equal query was answered within max_staleness"
        case .cache: "an equal query was answered over the same versions of its relations"
        case .rollup: "it is covered by " + (facts.providers?.rollups ?? []).joined(separator: ", ")
        case .partials: "an earlier query computed some of its epochs"
        case .local where facts.readsRelations: "every relation it names is resident here"
        case .local: "it names no relation: the engine computes it"
        case .stages: "a dataset it names is sharded or spread: its workers run the stages below, this one the rest"
        case .split, .source: sourceReason
        }
    }

    /// Each faster route, and why it is not taken.
    package var skipped: [(route: Route, reason: String)] {
        let derived: [Route] = [.cache, .rollup, .partials]
        switch route {
        case .point: return []
        case .split, .source: return (derived + [.local]).map { ($0, "it needs rows from the source") }
        case .cache, .rollup, .partials, .local, .stages:
            return derived.prefix { $0 != route }.map { ($0, obstacle(to: $0)) }
        }
    }

    private var sourceReason: String {
        if let name = facts.fallback?.outdatedDataset { return Fallback.reason(outdated: name) }
        if let refusal = facts.refusal, refusal.cause == .limit {
            return "on_limit = 'source', and " + refusal.error.message
        }
        if let epochs = facts.fallback?.epochs {
            return "of the epochs in its range \(epochs.resident) are resident and \(epochs.evicted) at the source"
        }
        if let refusal = facts.refusal, refusal.cause == .unavailable {
            return "fallback = true, and " + refusal.error.message
        }
        return "a dataset it names is not READY and has fallback = true: all it names are read from their sources"
    }

    private func obstacle(to faster: Route) -> String {
        guard facts.accelerates else { return facts.planReason ?? "acceleration is off" }
        if faster == .cache {
            if case .unusable(let reason) = facts.cache { return reason }
            return "no result is cached for these versions of its relations"
        }
        if let reason = facts.planReason { return reason }
        if facts.isSharded { return facts.declined ?? "each shard decides for its own epochs" }
        guard let providers = facts.providers else {
            return facts.declined
                ?? "it has no aggregate over a dataset, or over a table or mirror of \(QueryFacts.tableRowsMin) rows or more"
        }
        return faster == .rollup ? providers.withoutRollup ?? "no rollup covers it" : "none is cached for its filters"
    }
}
