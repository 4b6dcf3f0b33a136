package import Base
package import Catalog
package import Columnar
internal import DuckDBKit
internal import SQLSyntax
package import SessionCore

/// DO, CALL, and the functions that run statements.
package struct ProcedureStatements: StatementFamily {
    package init() {}

    package func plan(
        _ parsed: ParsedQuery, _ text: StatementText, _ types: [DataType?], in session: SQLSession
    ) async throws(LeibrixError) -> PreparedStatement? {
        guard case .call(let name, let arguments) = parsed.statement else { return nil }
        return try await session.callPlan(name, arguments, parsed, text, types)
    }

    package func perform(_ parsed: ParsedQuery, in session: SQLSession) async throws(LeibrixError) -> SQLExecution? {
        guard case .procedure(let statement) = parsed.statement else { return nil }
        return try await session.run(statement, parsed)
    }

    package func call(
        _ function: FunctionDefinition, _ arguments: [String?], _ control: StatementControl, in session: SQLSession
    ) async throws(LeibrixError) -> [[Value]]? { try await session.rows(of: function, arguments, control) }
}

extension StatementPlan {
    static func call(_ plan: EnginePlan, hasRow: Bool) -> StatementPlan {
        .running(plan.parsed) { (session, parameters) async throws(LeibrixError) in
            try await session.call(plan, parameters, hasRow: hasRow)
        }
    }
}
