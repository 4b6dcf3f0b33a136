internal import Mirrors

/// What a statement in the binlog means for mirrors. It is parsed only as far as the tables that it changes.
enum LoggedStatement: Equatable {
    /// Schema and table.
    typealias Name = [String]

    /// Changes no rows and no columns.
    case harmless
    /// BEGIN, SAVEPOINT and XA START.
    case insideTransaction
    case commit
    case rollback(endsTransaction: Bool)
    case endXA(String)
    case decideXA(String, isCommit: Bool)
    case truncate(Name)
    case alter(Name, Alteration)
    /// Keeps the columns, and usually the rows: another engine or other partitions may drop some.
    case rebuild(Name)
    /// Each old name with its new one, in the statement's order.
    case rename([Name])
    /// These tables were dropped, or changed in a way that `Alteration` does not describe.
    case replace([Name])
    case dropSchema(String)
    /// Logged as text by a session with another binlog_format. Its triggers and functions may change any table.
    case changeRows

    /// `schema` is the session's.
    init(_ text: ArraySlice<UInt8>, schema: String) {
        var parser = StatementParser(tokens: StatementToken.all(in: text)[...], schema: schema)
        // The server writes these itself, in one spelling.
        let xid = String(decoding: text.split(separator: 32).dropFirst(2).first ?? [], as: UTF8.self).lowercased()
        self = parser.statement(xid: xid)
    }
}

private struct StatementParser {
    private static let indexWords = ["index", "key", "fulltext", "spatial", "unique", "constraint", "check"]
    private static let harmlessClauses = [
        "algorithm", "alter", "analyze", "auto_increment", "character", "charset", "collate", "comment", "default",
        "disable", "enable", "key_block_size", "lock", "optimize", "row_format", "stats_auto_recalc",
        "stats_persistent", "stats_sample_pages",
    ]
    private static let rebuildingClauses = [
        "coalesce", "engine", "force", "partition", "rebuild", "remove", "reorganize",
    ]

    var tokens: ArraySlice<StatementToken>
    let schema: String

    mutating func statement(xid: String) -> LoggedStatement {
        if accept("set"), accept("statement") { tokens = tokens.drop { $0.word != "for" }.dropFirst() }
        switch tokens.popFirst()?.word ?? "" {
        case "begin", "savepoint": return .insideTransaction
        case "commit": return .commit
        case "rollback": return .rollback(endsTransaction: !accept("to"))
        case "xa":
            if accept("end") { return .endXA(xid) }
            let isCommit = accept("commit")
            return isCommit || accept("rollback") ? .decideXA(xid, isCommit: isCommit) : .insideTransaction
        case "truncate":
            skip("table")
            return name().map(LoggedStatement.truncate) ?? .harmless
        case "alter": return alter()
        case "rename" where accept("table", "tables"): return .rename(names())
        case "drop" where accept("table", "tables"): return .replace(names())
        case "drop" where accept("database", "schema"),
            "create" where accept("or") && accept("replace") && accept("database", "schema"):
            skip("if", "exists")
            return .dropSchema(tokens.first?.text ?? "")
        // Only with OR REPLACE can it meet an existing table; otherwise the log has had a DROP.
        case "create" where accept("table"): return accept("if") ? .harmless : .replace(name().map { [$0] } ?? [])
        case "insert", "replace", "update", "delete":
            skip("low_priority", "delayed", "high_priority", "quick", "ignore", "into", "from")
            // Managed services write their heartbeats there.
            return name()?.first == "mysql" ? .insideTransaction : .changeRows
        case "load", "select", "do", "call", "with", "(": return .changeRows
        default: return .harmless
        }
    }

    private mutating func alter() -> LoggedStatement {
        skip("online")
        var isUnderstood = !accept("ignore")
        guard accept("table") else { return .harmless }
        skip("if", "exists")
        guard let table = name() else { return .harmless }
        if accept("wait") { tokens = tokens.dropFirst() } else { skip("nowait") }
        var (alteration, changesColumns, others) = (Alteration(), false, [LoggedStatement.Name]())
        for clause in clauses() {
            var parser = StatementParser(tokens: clause, schema: schema)
            guard let isOfColumn = parser.clause(&alteration) else {
                isUnderstood = false
                // RENAME TO, EXCHANGE PARTITION … WITH TABLE and CONVERT TABLE name a second one.
                let isRename = clause.first?.word == "rename"
                parser.tokens = isRename ? clause.dropFirst() : clause.drop { $0.word != "table" }.dropFirst()
                parser.skip("to", "as")
                guard let other = parser.name() else { continue }
                if isRename { return .rename([table, other]) }
                others.append(other)
                continue
            }
            changesColumns = changesColumns || isOfColumn
        }
        guard isUnderstood else { return .replace([table] + others) }
        let rebuilds = clauses().contains(where: Self.rebuilds)
        guard changesColumns else { return rebuilds ? .rebuild(table) : .harmless }
        alteration.mayChangeValues = alteration.mayChangeValues || rebuilds
        return .alter(table, alteration)
    }

    /// ENGINE and PARTITION BY may follow another clause without a comma.
    private static func rebuilds(_ clause: ArraySlice<StatementToken>) -> Bool {
        let words = clause.map(\.word)
        return rebuildingClauses.contains(words.first ?? "") || words.contains("engine")
            || zip(words, words.dropFirst()).contains { $0 == "partition" && $1 == "by" }
    }

    /// Whether the clause changes columns or foreign keys; nil where it may change rows or the key, or is not known.
    private mutating func clause(_ alteration: inout Alteration) -> Bool? {
        guard let verb = tokens.popFirst()?.word else { return false }
        let object = tokens.first?.word ?? ""
        if tokens.contains(where: { $0.word == "primary" }) || ["system", "period"].contains(object) { return nil }
        // A constraint that is dropped by its name alone may be a foreign key.
        if tokens.contains(where: { $0.word == "foreign" }) || verb == "drop" && object == "constraint" { return true }
        if ["add", "drop", "rename"].contains(verb), Self.indexWords.contains(object) { return false }
        if object == "partition", verb == "add" || verb == "drop" { return verb == "add" ? false : nil }
        skip("column", "if", "exists")
        let column = tokens.popFirst()?.text.lowercased() ?? ""
        switch verb {
        case "add":
            // The stored rows get the default, which may be dropped again before the table is described.
            if zip(tokens, tokens.dropFirst()).contains(where: { $0.0.word == "default" && $0.1.word != "null" }) {
                alteration.mayChangeValues = true
            }
        case "drop": alteration.dropped.insert(column)
        case "modify": alteration.mayChangeValues = true
        case "change":
            alteration.renamed[column] = tokens.first?.text.lowercased()
            alteration.mayChangeValues = true
        case "rename" where object == "column": alteration.renamed[column] = tokens.dropFirst().first?.text.lowercased()
        default: return (Self.harmlessClauses + Self.rebuildingClauses).contains(verb) ? false : nil
        }
        return true
    }

    /// The rest, split at the commas outside parentheses.
    private func clauses() -> [ArraySlice<StatementToken>] {
        var depth = 0
        return tokens.split { token in
            if token.word == "(" { depth += 1 } else if token.word == ")" { depth -= 1 }
            return depth == 0 && token.word == ","
        }
    }

    /// Of DROP TABLE and RENAME TABLE.
    private mutating func names() -> [LoggedStatement.Name] {
        skip("if", "exists")
        var names: [LoggedStatement.Name] = []
        while let name = name() {
            names.append(name)
            tokens = tokens.drop { $0.word != "," && $0.word != "to" }.dropFirst()
        }
        return names
    }

    private mutating func name() -> LoggedStatement.Name? {
        skip(".")
        guard let first = tokens.popFirst()?.text else { return nil }
        guard accept("."), let second = tokens.popFirst()?.text else { return [schema, first] }
        return [first, second]
    }

    private mutating func accept(_ words: String...) -> Bool {
        guard let word = tokens.first?.word, words.contains(word) else { return false }
        tokens = tokens.dropFirst()
        return true
    }

    private mutating func skip(_ words: String...) { tokens = tokens.drop { words.contains($0.word) } }
}
