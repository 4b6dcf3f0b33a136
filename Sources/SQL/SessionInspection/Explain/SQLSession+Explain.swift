internal import Base
internal import Columnar
internal import SQLSyntax
internal import SessionCore

extension SQLSession {
    func explainPlan(
        _ parsed: ParsedQuery, _ text: StatementText, _ types: [DataType?], _ explain: ExplainStatement
    ) async throws(LeibrixError) -> PreparedStatement {
        if !explain.rewrites,
            let stream = try await StreamExplainHandler(context).explainedStream(
                parsed, text, explain.query, explain.analyze ? .analyze : .plan, explain.format)
        {
            return stream
        }
        if !explain.rewrites,
            let change = try await ExplainHandler(context).explainedChange(parsed, text, types, explain)
        {
            return change
        }
        let query = try explainedQuery(parsed, explain)
        let plan = try await context.planner.enginePlan(
            parsed, types, range: query, prefix: "EXPLAIN (\(explain.analyze ? "ANALYZE, " : "")FORMAT json) ",
            tag: "EXPLAIN")
        let point = explain.rewrites ? nil : try await PointPlanning(context).explainedPoint(parsed, text, types, query)
        return prepared(text, plan, explain.format.columns, .explain(plan, point, explain))
    }

    /// What the engine explains: a query, without the clause that locks its rows.
    private func explainedQuery(_ parsed: ParsedQuery, _ explain: ExplainStatement) throws(LeibrixError) -> Range<Int> {
        let range = explain.query
        switch try server.parsed.parse(parsed.text.string(range)).statement {
        case .query: return range
        case .locking(let query) where query.rest == nil && !explain.analyze:
            return range.lowerBound..<range.lowerBound + query.tail.upperBound
        case .refused(let refused): throw Self.error(refused)
        default:
            throw LeibrixError(
                .notSupported, "only queries can be explained", hint: "EXPLAIN [ANALYZE] SELECT …",
                position: parsed.text.characters(before: range.lowerBound) + 1)
        }
    }
}
