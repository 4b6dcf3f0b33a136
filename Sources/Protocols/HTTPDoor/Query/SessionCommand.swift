internal import Doorway
internal import SQLSyntax

extension StatementText {
    /// The command, where all that it does ends with its session or transaction, which here is one statement.
    var commandOfSession: String? {
        guard let text = try? SQLText(sql), let first = text.tokens.first, first.kind == .word else { return nil }
        let word = text.lowered(first)
        if Self.sessionCommands.contains(word) { return word.uppercased() }
        let second = text.tokens[min(1, text.tokens.count - 1)]
        guard word == "create", ["temp", "temporary", "local", "global"].contains(where: { text.isWord(second, $0) }) else { return nil }
        return "CREATE TEMPORARY"
    }

    private static let sessionCommands: Set<String> = [
        "begin", "start", "commit", "end", "rollback", "abort", "savepoint", "release", "lock", "set", "reset", "discard", "prepare", "deallocate",
        "declare", "fetch", "move", "close", "listen", "unlisten",
    ]
}
