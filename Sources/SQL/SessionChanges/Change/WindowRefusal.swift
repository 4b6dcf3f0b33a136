internal import Base
internal import SQLSyntax

extension SQLText {
    /// A change's expressions become a query's select list, where the engine would compute a window over the changed
    /// rows. PostgreSQL allows one only inside a query of the change.
    func refuseWindowsOfChange() throws(LeibrixError) {
        // For each open parenthesis: whether a query has begun in it, or around it.
        var isInQuery: [Bool] = [false]
        for (place, current) in tokens.enumerated() {
            let level: Int = isInQuery.count - 1
            switch current.kind {
            case .leftParen: isInQuery.append(isInQuery[level])
            case .rightParen:
                if level > 0 { isInQuery.removeLast() }
                let (next, window): (Token, Token) = (token(at: place + 1), token(at: place + 2))
                guard isInQuery.last == false, isWord(next, "over"), window.kind == .leftParen || window.isName else {
                    continue
                }
                throw LeibrixError(
                    .grouping, "window functions are not allowed in RETURNING, SET, VALUES or a change's conditions",
                    hint: "Compute it in a subquery, or in a query over WITH changed AS (… RETURNING …).",
                    position: characters(before: next.start) + 1, sqlState: "42P20")
            case .word:
                if isWord(current, "select") || isWord(current, "qualify") {
                    isInQuery[level] = true
                } else if isWord(current, "returning")
                    || isWord(current, "on") && isWord(token(at: place + 1), "conflict")
                {
                    isInQuery[level] = false
                }
            default: break
            }
        }
    }
}
