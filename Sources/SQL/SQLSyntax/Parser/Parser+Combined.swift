internal import Base

extension Parser {
    /// At WITH, where one of its queries changes a table.
    mutating func combined() throws(LeibrixError) -> CombinedStatement {
        try expect("with")
        let isRecursive = accept("recursive")
        var items: [CombinedStatement.Item] = []
        repeat { items.append(try combinedItem()) } while accept(.comma)
        guard !isAtEnd else { throw unexpected(wanted: "a query") }
        return CombinedStatement(isRecursive: isRecursive, items: items, main: rest())
    }

    /// Whether FOR UPDATE or its kind stands among these tokens, outside brackets or in a LATERAL query.
    func isLocking(_ range: Range<Int>) -> Bool {
        var depth = 0
        for index in range {
            if text.tokens[index].kind == .leftParen { depth += 1 }
            if text.tokens[index].kind == .rightParen { depth -= 1 }
            if depth == 0, text.isLock(index) { return true }
        }
        return (try? lateralLocks(in: range).isEmpty) != true
    }

    private mutating func combinedItem() throws(LeibrixError) -> CombinedStatement.Item {
        let name = try identifier("a name")
        var columns: Range<Int>?
        if token.kind == .leftParen {
            let start = token.start
            _ = try nameList("a column")
            columns = start..<text.token(at: index - 1).end
        }
        try expect("as")
        _ = accept("not")
        _ = accept("materialized")
        let first = token(after: 1)
        if text.isWord(first, "merge") { throw refusal(of: "MERGE in WITH", "Run it as a statement of its own.", at: position) }
        let isChange = ["insert", "update", "delete"].contains { text.isWord(first, $0) }
        let start = index
        var item = CombinedStatement.Item(name: name, columns: columns, body: try balanced(), isChange: isChange)
        item.isLocking = !isChange && isLocking(start + 1..<index - 1)
        return item
    }
}
