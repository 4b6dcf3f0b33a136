internal import Base

extension Parser {
    static let statementWords = [
        "select", "with", "values", "from", "table", "show", "explain", "set", "reset", "begin", "start", "commit", "rollback",
        "insert", "update", "delete", "merge", "truncate", "vacuum", "analyze", "lock", "comment", "create", "alter", "drop", "refresh", "grant", "revoke", "prepare", "execute", "deallocate", "declare", "fetch", "move",
        "close", "copy", "discard", "subscribe", "restore", "listen", "notify", "unlisten", "savepoint", "release", "end", "abort", "do", "call", "describe", "summarize",
        "pivot", "unpivot", "verify",
    ]

    /// Decides by the first word.
    mutating func statement() throws(LeibrixError) -> Statement {
        switch token.kind {
        case .end, .semicolon: return .empty
        case .leftParen: return try query("(")
        case .word: break
        default: throw unexpected(wanted: "a statement")
        }
        let word = text.lowered(token)
        if let statement = try datasetStatement(word) { return .administration(.dataset(statement)) }
        switch word {
        case "select", "with", "values", "from", "table", "pivot", "unpivot", "summarize":
            return try query(word)
        case "describe", "desc":
            return .query(QueryHead(keyword: "describe"))
        case "explain": return try explain()
        case "begin", "start", "commit", "end", "rollback", "abort", "savepoint", "release":
            return .transaction(try transaction(word))
        case "set": return try set()
        case "reset", "discard": return .setting(try resetOrDiscard(word))
        case "show": return .show(try show())
        case "prepare", "execute", "deallocate": return .prepared(try prepared(word))
        case "declare", "fetch", "move", "close": return .cursor(try cursor(word))
        case "copy": return try copy()
        case "do": return .procedure(try doStatement())
        case "call":
            advance()
            let name = try objectName("a procedure")
            let arguments = try balanced()
            try expectEnd()
            return .call(name, arguments: arguments)
        case "update", "delete":
            if let current = try changeCurrent() { return .cursor(current) }
            return .change(try change())
        case "insert", "merge": return .change(try change())
        case "truncate": return .table(try truncate())
        case "comment": return try comment()
        case "lock": return .table(try lock())
        case "vacuum", "analyze", "analyse", "reindex", "checkpoint", "cluster": return .table(try maintenance(word))
        case "listen", "unlisten", "notify": return .notification(try notification(word))
        case "subscribe": return .stream(try inStreams { (parser) throws(LeibrixError) in try parser.subscribe() })
        case "restore": return .stream(try inStreams { (parser) throws(LeibrixError) in try parser.restore() })
        case "verify": return try verifyMirror()
        case "create", "alter", "drop", "refresh", "grant", "revoke":
            return try administration(word)
        default: return .refused(try refused(word))
        }
    }

    /// WITH may stand before INSERT, UPDATE, DELETE and MERGE; SELECT … INTO makes a table; FOR UPDATE locks.
    private mutating func query(_ word: String) throws(LeibrixError) -> Statement {
        var depth = 0
        let main = word == "with" ? mainKeyword(from: 0) : nil
        if word == "with" {
            var reader = self
            if let combined = try? reader.combined(), combined.items.contains(where: \.isLocking) { return .combined(combined) }
        }
        for (index, token) in text.tokens.enumerated() {
            switch token.kind {
            case .leftParen: depth += 1
            case .rightParen: depth -= 1
            case .word where token.end - token.start == 6 || token.end - token.start == 5:
                guard word == "with", ["insert", "update", "delete", "merge"].contains(where: { text.isWord(token, $0) }) else { continue }
                if depth == 0, index == main { return .change(try change()) }
                if depth == 1, index > 1, text.token(at: index - 1).kind == .leftParen,
                    text.isWord(text.token(at: index - 2), "as") || text.isWord(text.token(at: index - 2), "materialized")
                {
                    return .combined(try combined())
                }
            default: break
            }
        }
        if let into = try selectInto() { return .table(.createTableAs(into)) }
        if let locking = try lockingQuery() { return .locking(locking) }
        return .query(QueryHead(keyword: word))
    }

    func flag(_ option: StatementOption) throws(LeibrixError) -> Bool {
        switch option.value {
        case .boolean(let value): return value
        case .integer(0): return false
        case .integer(1): return true
        default:
            throw LeibrixError(
                .invalidOption, "\"\(option.name.name)\" requires a Boolean value", hint: "Write true or false.",
                position: option.position)
        }
    }

    /// Whether the bracket `offset - 1` tokens on opens a query.
    func isSubquery(at offset: Int) -> Bool {
        var offset = offset
        while token(after: offset).kind == .leftParen { offset += 1 }
        let first = token(after: offset)
        return ["select", "with", "values", "from", "table"].contains { text.isWord(first, $0) }
    }
}
