internal import Base
internal import Columnar
internal import Platform
internal import SQLSyntax
internal import SessionCore

extension SQLSession {
    func isSubscribe(_ parsed: ParsedQuery, _ query: Range<Int>) -> Bool {
        parsed.text.tokens(in: query).first.map { parsed.text.isWord($0, "subscribe") } ?? false
    }

    /// DECLARE … CURSOR FOR SUBSCRIBE.
    func declarePlan(
        _ parsed: ParsedQuery, _ text: StatementText, _ name: Identifier, isScroll: Bool, isHold: Bool,
        _ query: Range<Int>
    ) throws(LeibrixError) -> PreparedStatement {
        guard !isScroll else {
            throw LeibrixError(
                .streamNotSupported, "a subscription cannot be scrolled", hint: "Leave SCROLL out.",
                position: name.position)
        }
        let inner = try server.parsed.parse(parsed.text.string(query))
        guard case .stream(.subscribe(let subscribe)) = inner.statement else {
            throw LeibrixError(.internal, "SUBSCRIBE was read as something else")
        }
        let plan = try StreamHandler(context).subscribePlan(parsed, inner, subscribe, tag: "FETCH")
        return PreparedStatement(
            text: text, parameterTypes: [], outcome: .command,
            plan: StatementPlan.declareSubscription(plan, name, isHold: isHold))
    }

    /// A cursor over a subscription: FETCH gives what has come since the last one. WITH HOLD it outlives its block.
    func declare(_ plan: SubscribePlan, _ name: Identifier, isHold: Bool) async throws(LeibrixError) -> SQLExecution {
        try requireRoom(for: name, isHold: isHold)
        cursors[name.name] = Cursor(
            name: name.name, text: plan.parsed.sql, createdMicros: server.clock.wallMicros(), columns: plan.columns,
            isHold: isHold,
            isScroll: false, execution: try await subscribe(plan, isCursor: true))
        return SQLExecution(tag: .fixed("DECLARE CURSOR"))
    }
}
