package import Base
internal import Catalog
package import Columnar
internal import SQLSyntax

extension SQLSession {
    /// nil where the statement is to be planned as it was written, which then also says what is wrong with it.
    package func gatheredPlan(_ parsed: ParsedQuery, _ text: StatementText, _ types: [DataType?]) async
        -> PreparedStatement?
    {
        guard let lists = GatheredLists(parsed.text), !context.planner.mayBeDuckDB(parsed.text),
            let shorter = try? server.parsed.parse(lists.sql),
            let given = lists.types(given: types),
            let inner = try? await plan(shorter, StatementText(sql: lists.sql), given), let plan = inner.sessionPlan,
            let parameterTypes = lists.parameterTypes(inner.parameterTypes, given: types)
        else { return nil }
        return PreparedStatement(
            text: text, parameterTypes: parameterTypes, outcome: inner.outcome,
            plan: StatementPlan.gathered(plan, lists))
    }

    /// nil where the statement is to be planned as it was written, as where no subquery may stand.
    package func packedPlan(
        _ parsed: ParsedQuery, _ text: StatementText, _ types: [DataType?]
    ) async throws(LeibrixError) -> PreparedStatement? {
        guard let sql = parsed.text.withPackedLists, !context.planner.mayBeDuckDB(parsed.text) else { return nil }
        do throws(LeibrixError) {
            return try await plan(try ParsedQuery(sql), text, types)
        } catch {
            guard error.isOfMeaning else { throw error }
            return nil
        }
    }
}
