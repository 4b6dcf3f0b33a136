// Whether a VOLATILE function only reads. That is PostgreSQL's default, so most such functions are queries whose author
// has declared nothing. One that may write is left out, since it would fail in the middle of a client's statement. The
// session refuses an imported function's writes in any case.
internal import Base
internal import SQLSyntax

extension SourceFunction {
    private static let changes: Set<String> = ["insert", "update", "delete", "merge"]
    private static let commands: Set<String> = [
        "alter", "analyze", "call", "cluster", "comment", "commit", "copy", "create", "discard", "do", "drop", "grant",
        "listen", "lock", "notify", "refresh", "reindex", "reset", "revoke", "rollback", "set", "truncate", "vacuum",
    ]
    /// A statement of PL/pgSQL may follow them.
    private static let openers: Set<String> = ["atomic", "begin", "else", "loop", "then"]
    /// They are volatile and change nothing.
    private static let harmless: Set<String> = [
        "clock_timestamp", "gen_random_bytes", "gen_random_uuid", "random", "timeofday", "uuid_generate_v4",
    ]

    /// Why it is not known to only read. `volatile` are the names of the source's volatile functions that are built in
    /// or belong to an extension.
    package func effect(isProcedural: Bool, volatile: Set<String>) -> String? {
        // Without a quoted body, the statements follow the definition's header, which has its own CREATE and SET.
        guard let text = try? SQLText(body.isEmpty ? definition : body), let calls = try? references().calls else {
            return "its body cannot be read"
        }
        let start: Int = body.isEmpty ? text.tokens.firstIndex { text.isWord($0, "atomic") } ?? text.tokens.count : 0
        for place in text.tokens.indices.dropFirst(start) {
            if let command = Self.command(at: place, in: text, isProcedural: isProcedural) {
                return "it runs \(command)"
            }
        }
        let call: Name? = calls.first { volatile.contains($0.name) && !Self.harmless.contains($0.name) }
        return call.map { "it calls \($0.name)()" }
    }

    private static func command(at place: Int, in text: SQLText, isProcedural: Bool) -> String? {
        func word(_ offset: Int) -> String {
            let token: Token = text.token(at: place + offset)
            return token.kind == .word ? text.lowered(token) : ""
        }
        let (before, after): (Token.Kind, Token.Kind) = (text.token(at: place - 1).kind, text.token(at: place + 1).kind)
        guard before != .dot, word(-1) != "as" else { return nil }
        if word(0) == "execute" { return "EXECUTE" }
        if word(0) == "into", !isProcedural { return "SELECT INTO" }
        if word(0) == "for", ["update", "share", "no", "key"].contains(word(1)), word(2) != "in" {
            return "FOR UPDATE"
        }
        let isFirst: Bool = place == 0 || before == .semicolon || openers.contains(word(-1))
        // After THEN or ELSE it may be a column in a CASE.
        let isCommand: Bool =
            (after == .semicolon || text.token(at: place + 1).isName) && !["else", "end", "when"].contains(word(1))
        if isFirst, isCommand, commands.contains(word(0)) { return word(0).uppercased() }
        let mayChange: Bool =
            isFirst || before == .leftParen || before == .rightParen || word(-1) == "query" || word(-1) == "in"
        return mayChange && isCommand && changes.contains(word(0)) ? word(0).uppercased() : nil
    }
}
