package import Base
internal import Catalog
package import Columnar
internal import DuckDBKit
internal import SQLSyntax
internal import SessionChanges
package import SessionCore

/// EXPLAIN, SHOW, and DESCRIBE of streams.
package struct InspectionStatements: StatementFamily {
    package init() {}

    package func plan(
        _ parsed: ParsedQuery, _ text: StatementText, _ types: [DataType?], in session: SQLSession
    ) async throws(LeibrixError) -> PreparedStatement? {
        let context = session.context
        switch parsed.statement {
        case .query(let head) where head.keyword == "describe":
            guard let sql = try ShowHandler(context).describeStream(parsed) else { return nil }
            return try await ShowHandler(context).objects(text, sql)
        case .show(let show): return try await ShowHandler(context).showPlan(parsed, text, show)
        case .explain(let explain): return try await session.explainPlan(parsed, text, types, explain)
        case .explainRoute(let query):
            let plan = try await context.planner.enginePlan(parsed, types, range: query, tag: "EXPLAIN")
            let point = try await PointPlanning(context).explainedPoint(parsed, text, types, query)
            let lifted: StatementPlan? = context.liftedPlan(of: parsed.text.string(query), types)
            return session.prepared(
                text, plan, ExplainHandler.routeColumns, .route(plan, isPoint: point != nil, lifted: lifted))
        case .stream(.explainState(let query)):
            if let stream = try await StreamExplainHandler(context).explainedStream(parsed, text, query, .state) {
                return stream
            }
            throw LeibrixError(
                .streamUndefined, "EXPLAIN STATE needs a stream, or a query that could be one",
                hint: "SHOW STREAMS lists what there is.",
                position: parsed.text.characters(before: query.lowerBound) + 1)
        default: return nil
        }
    }

    package func perform(_ parsed: ParsedQuery, in session: SQLSession) async throws(LeibrixError) -> SQLExecution? {
        guard case .show(let show) = parsed.statement else { return nil }
        if let rows = try await DefinitionsHandler(session.context).perform(show, parsed) { return rows }
        return try ShowHandler(session.context).showRows(show)
    }
}

extension StatementPlan {
    /// With the point statement where an index answers.
    static func explain(_ plan: EnginePlan, _ point: PointStatement?, _ options: ExplainStatement) -> StatementPlan {
        .running(plan.parsed) { (session, parameters) async throws(LeibrixError) in
            let handler = ExplainHandler(session.context)
            if let point, let answer = try handler.explainPoint(point, parameters, options) { return answer }
            return try await handler.explain(plan, parameters, options)
        }
    }

    static func route(_ plan: EnginePlan, isPoint: Bool, lifted: StatementPlan?) -> StatementPlan {
        .running(plan.parsed) { (session, parameters) async throws(LeibrixError) in
            try await ExplainHandler(session.context).routeReport(plan, parameters, isPoint: isPoint, lifted: lifted)
        }
    }

    static func explainWritten(_ statement: WrittenStatement, _ options: ExplainStatement) -> StatementPlan {
        .running(statement.parsed) { (session, _) async throws(LeibrixError) in
            try await WrittenHandler(session.context).explain(statement, options)
        }
    }

    /// With the engine's plans of its queries where no index answers.
    static func explainChange(
        _ plan: ChangePlan, _ point: PointStatement?, _ plans: [EnginePlan], _ options: ExplainStatement
    ) -> StatementPlan {
        .running(plan.parsed) { (session, parameters) async throws(LeibrixError) in
            try await ExplainHandler(session.context).explain(plan, point, plans, parameters, options)
        }
    }

    static func streamExplain(_ plan: StreamExplainPlan) -> StatementPlan {
        .running(plan.parsed) { (session, _) async throws(LeibrixError) in
            try await StreamExplainHandler(session.context).explain(plan)
        }
    }
}
