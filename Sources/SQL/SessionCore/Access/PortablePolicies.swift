// A source has neither the tenant's tables nor its functions. So the subqueries of a policy that need them are run here,
// with the reader's rights, and the source gets their rows:
//
//   org IN (SELECT org FROM members WHERE usr = current_user)
//   org IN (SELECT CAST(c0 AS VARCHAR) AS org FROM (VALUES ('acme')) AS lbx_rows (c0))
//
// A correlated subquery cannot be planned by itself. Then the queries inside it are tried, down to the one that stands
// for the table (see PolicyText). Calls such as pg_has_role('staff', 'member') are run here in the same way.
package import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
package import SQLSyntax

package struct PortablePolicies {
    private static let rowsMax = 10_000
    private static let bytesMax = 1 << 20

    package let context: StatementContext
    package let control: StatementControl
    /// To describe a statement, the types of the subqueries are enough.
    package let readsRows: Bool

    package init(context: StatementContext, control: StatementControl, readsRows: Bool) {
        (self.context, self.control, self.readsRows) = (context, control, readsRows)
    }

    /// The reader's policies on these datasets; nil if none of them had a subquery to replace.
    func policies(of datasets: Set<String>) async throws(LeibrixError) -> [RowPolicy]? {
        // The subqueries would not have PostgreSQL's semantics.
        guard context.profile.dialect != .duckDB else { return nil }
        let requester: Requester = context.privileges.requester
        var (profile, isChanged) = (AccessProfile(), false)
        for spec in context.rightsDirectory.restricted where datasets.contains(spec.name) {
            guard let condition = AccessProfile.condition(on: spec, for: requester, context) else { continue }
            let portable = try await portable(SQLText(condition))
            isChanged = isChanged || portable != condition
            try profile.add(portable, on: spec, context)
        }
        return isChanged ? profile.policies : nil
    }

    package func portable(_ text: SQLText) async throws(LeibrixError) -> String {
        var (edits, replacedUpTo) = (TextEdits(text), -1)
        for query in text.subqueries where query.lowerBound > replacedUpTo {
            let range = text.tokens[query.lowerBound].start..<text.tokens[query.upperBound].end
            guard try isLocal(text.string(range)), let rows = try await rows(of: text.string(range)) else { continue }
            edits.replace(range, rows)
            replacedUpTo = query.upperBound
        }
        return try await withCatalogValues(SQLText(edits.sql))
    }

    /// A call that reads a column cannot be planned by itself. It stays, and so the source is not asked.
    private func withCatalogValues(_ text: SQLText) async throws(LeibrixError) -> String {
        var (edits, replacedUpTo): (TextEdits, Int) = (TextEdits(text), 0)
        for call in CatalogCalls.ranges(in: text) where call.lowerBound >= replacedUpTo {
            guard let value = try await rows(of: "(SELECT \(text.string(call)))") else { continue }
            edits.replace(call, value)
            replacedUpTo = call.upperBound
        }
        return edits.sql
    }

    private func isLocal(_ query: String) throws(LeibrixError) -> Bool {
        let (text, expression) = (try SQLText(query), StoredExpression(query))
        guard RelationResolver(context).datasets(readBy: text).isEmpty else { return false }
        return text.relations(named: { _ in true }).contains { $0.schema != nil }
            || context.tableCatalog.functions.contains { expression?.calls(of: $0).isEmpty == false }
    }

    /// A subquery of constants; nil where there can be none, and the source then does not answer.
    private func rows(of query: String) async throws(LeibrixError) -> String? {
        // An enum's labels would lose their order as texts.
        guard let columns = await plan("SELECT * FROM \(query) AS lbx_rows")?.columns,
            columns.allSatisfy({ if case .enumeration = $0.type.base { false } else { true } })
        else { return nil }
        let names = columns.indices.map { "c\($0)" }
        let alias = "AS lbx_rows (\(names.joined(separator: ", ")))"
        var rows: [String] = []
        if readsRows {
            let texts = names.map { "CAST(\($0) AS text)" }.joined(separator: ", ")
            guard let plan = await plan("SELECT \(texts) FROM \(query) \(alias) LIMIT \(Self.rowsMax + 1)") else {
                return nil
            }
            _ = try context.tablesForStatement()
            for batch in try await context.rows(of: plan, [], control) {
                rows += (0..<batch.rowCount).map { row in
                    "(\(batch.row(row).map { $0.asText.map(sqlString) ?? "NULL" }.joined(separator: ", ")))"
                }
            }
        }
        let nulls = "(\(names.map { _ in "NULL" }.joined(separator: ", ")))"
        let values = rows.isEmpty ? nulls : rows.joined(separator: ", ")
        guard rows.count <= Self.rowsMax, values.utf8.count <= Self.bytesMax else { return nil }
        let list = zip(names, columns).map { "CAST(CAST(\($0) AS text) AS \($1.type)) AS \(sqlIdentifier($1.name))" }
        return
            "(SELECT \(list.joined(separator: ", ")) FROM (VALUES \(values)) \(alias)\(rows.isEmpty ? " WHERE false" : ""))"
    }

    private func plan(_ sql: String) async -> EnginePlan? {
        try? await context.planner.enginePlan(context.server.parsed.parse(sql), [], tag: "SELECT")
    }
}
