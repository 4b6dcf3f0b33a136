// Whether a query that failed before its first rows runs again, and how. `Engine.start` has the one loop that asks.
// Causes are told by an error's code and SQLSTATE: only DuckDBKit reads messages.
package import Base
package import DuckDBKit

/// The retries of one statement.
package struct QueryRetries: Sendable {
    package enum Retry: Sendable, Equatable {
        /// A relation was replaced, or outgrew its statistics, after the plan was made.
        case replan
        /// A per-epoch aggregate may evaluate expressions for rows that the query as written drops first. And
        /// kernels hold their groups in memory, where the plain plan can spill them.
        case withoutAcceleration
        /// Cached plans and results give way to a running statement. Pointless if they held nothing.
        case afterFreeingMemory
        /// With wider decimals, or with subqueries that run only for the rows that reach them.
        case withOptions(ReplanOptions)
    }

    /// Others may publish a relation several times before a statement has its snapshot.
    package static let replansMax: Int = 100

    private var replans: Int = 0
    private var hasDroppedAcceleration: Bool = false
    private var hasFreedMemory: Bool = false
    private var replan: ReplanOptions = ReplanOptions()
    private var errorBeforeReplan: LeibrixError?

    package init() {}

    /// nil if the statement fails. `isRewritten`: the plan that failed had per-epoch aggregates.
    package mutating func retry(after error: LeibrixError, isRewritten: Bool) -> Retry? {
        // Another plan would hide it.
        guard error.code != .brokenInvariant else { return nil }
        if error.isStalePlan {
            replans += 1
            return replans <= Self.replansMax ? .replan : nil
        }
        if error.code == .memoryBudget {
            guard exchange(&hasFreedMemory, with: true) else { return .afterFreeingMemory }
            return isRewritten && !exchange(&hasDroppedAcceleration, with: true) ? .withoutAcceleration : nil
        }
        if isRewritten, error.mayBeOfRewrite, !exchange(&hasDroppedAcceleration, with: true) {
            return .withoutAcceleration
        }
        guard let next = ReplanOptions(against: error, after: replan) else { return nil }
        (replan, errorBeforeReplan) = (next, error)
        return .withOptions(replan)
    }

    /// The client's error. The cautious reading may have no plan, as where a condition has an aggregate, and the error
    /// that led to it is then the one to report.
    package func reported(_ last: LeibrixError) -> LeibrixError {
        ["0A", "42"].contains(where: last.sqlState.hasPrefix) ? errorBeforeReplan ?? last : last
    }
}

extension LeibrixError {
    /// A wrong value, an internal error, a damaged rollup, or a function that a worker of an earlier release lacks.
    fileprivate var mayBeOfRewrite: Bool {
        isOfData || ["XX", "42883"].contains(where: sqlState.hasPrefix) || code == .corruptSegment
    }

    /// DuckDBKit gives a scan's refusal of an outdated plan the same code and SQLSTATE.
    package static let stalePlan = LeibrixError(
        .serializationFailure, "a relation changed after the statement was planned", hint: "Run the statement again.",
        sqlState: "40000")

    var isStalePlan: Bool { code == Self.stalePlan.code && sqlState == Self.stalePlan.sqlState }
}
