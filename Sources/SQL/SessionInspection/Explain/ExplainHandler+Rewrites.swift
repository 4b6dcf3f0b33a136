internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import SessionCore

extension ExplainHandler {
    /// EXPLAIN (REWRITES): the plan after each step that has changed it.
    func rewrites(_ plan: EnginePlan, _ parameters: [Value]) async throws(LeibrixError) -> SQLExecution {
        // The plans hold the definitions of views and policies, and values that rules have read from rows.
        guard context.user.isAdministrator else {
            throw LeibrixError(
                .permissionDenied, "only an administrator may use EXPLAIN (REWRITES)",
                hint: "EXPLAIN and EXPLAIN ROUTE name the rewrites that a statement takes.")
        }
        let routed: RoutedQuery = try await context.dryRun(plan, parameters, isPoint: false, tracesRewrites: true)
        var lines: [String] = (routed.query?.steps ?? []).flatMap { step in
            ["After \(step.name):"] + step.plan.split(separator: "\n").map { "  " + $0 }
        }
        if routed.query?.isRewritten != true { lines.append("No rewrite changes this statement.") }
        lines += FastPaths(routed.query?.rewrites ?? []).declined.map { "No \($0.name): \($0.obstacle)" }
        let batch: Batch = Batch.rows(lines.map { [.string($0)] }, [.init("QUERY PLAN", .varchar)])
        return SQLExecution(columns: [ResultColumn("QUERY PLAN", .varchar)], batches: [batch], tag: .fixed("EXPLAIN"))
    }
}
