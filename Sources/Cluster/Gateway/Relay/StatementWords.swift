// What a relay reads of a statement: its words. It is no parser, and errs towards "this may have changed something".
internal import SQLSyntax

struct StatementWords: Sendable {
    enum Kind: Sendable, Equatable {
        /// A query. At a tenant's home a function that it calls may still write.
        case read
        case write
        /// Leaves nothing beyond its transaction.
        case passing
        /// Changes the session once its transaction commits, and can be run again to the same effect.
        case setting
        case listen
        case prepare(String)
        case execute(String)
        /// nil: all.
        case deallocate(String?)
        case discardAll
        case begin, commit, rollback, rollbackToSavepoint
    }

    private static let writing: Set<String> = ["insert", "update", "delete", "merge", "into", "subscribe"]
    private static let locking: Set<String> = ["pg_advisory_lock", "pg_advisory_lock_shared", "pg_try_advisory_lock", "pg_try_advisory_lock_shared"]

    var kind = Kind.write
    /// Leaves something that no other worker can be given: a temporary table, a held cursor, an advisory lock.
    var pins = false
    /// Every name in it, in lower case.
    var names: Set<String> = []
    /// Of settings and PREPARE.
    var text: [UInt8] = []

    /// One of which nothing is known.
    init() {}

    /// The statements of a text, as a worker splits it.
    static func read(_ bytes: [UInt8]) -> [StatementWords] {
        guard let text = try? SQLText(bytes: bytes) else { return [StatementWords()] }
        guard text.tokens.dropLast(2).contains(where: { $0.kind == .semicolon }) else { return [StatementWords(text)] }
        guard let parts = try? splitStatements(String(decoding: bytes, as: UTF8.self)) else { return [StatementWords()] }
        return parts.map { (try? SQLText($0.sql)).map(StatementWords.init) ?? StatementWords() }
    }

    private init(_ sql: SQLText) {
        let words = sql.tokens.compactMap(sql.name)
        names = Set(words.map { $0.lowercased() })
        kind = Self.kind(words, isWriting: !names.isDisjoint(with: Self.writing))
        pins = Self.pins(words)
        if words.first == "do" {
            let bodies = sql.tokens.compactMap { sql.stringValue($0).flatMap { try? SQLText($0) } }
            pins = bodies.contains { Self.pins($0.tokens.compactMap($0.name)) || Self.setsSession($0) }
        }
        if names.contains("set_config"), Self.setsSession(sql) {
            // Values that come from anywhere but the text and its parameters may be others the next time.
            if names.isSubset(of: ["select", "pg_catalog", "set_config", "false", "text"]) { kind = .setting } else { pins = true }
        }
        if kind != .read, kind != .write { text = sql.bytes }
    }

    /// What EXECUTE of this PREPARE does.
    var executed: StatementWords {
        var words = self
        if case .prepare = kind { words.kind = names.isDisjoint(with: Self.writing) ? .read : .write }
        return words
    }

    private static func kind(_ words: [String], isWriting: Bool) -> Kind {
        let second = words.dropFirst().first ?? ""
        return switch words.first {
        case "explain" where words.contains("execute"): .execute(words.drop { $0 != "execute" }.dropFirst().first ?? "")
        case "select", "with", "values", "table", "from", "explain", "describe", "summarize", "declare", "fetch": isWriting ? .write : .read
        case nil, "show", "close", "savepoint", "release": .passing
        case "set": ["local", "transaction", "constraints"].contains(second) ? .passing : .setting
        case "reset", "unlisten": .setting
        case "listen": .listen
        case "prepare": .prepare(second)
        case "execute": .execute(second)
        case "deallocate": .deallocate(words.last == "all" ? nil : words.last)
        case "discard": second == "all" ? .discardAll : .passing
        case "begin", "start": .begin
        case "commit", "end": .commit
        case "rollback", "abort": words.contains("to") ? .rollbackToSavepoint : .rollback
        default: .write
        }
    }

    private static func pins(_ words: [String]) -> Bool {
        zip(words, words.dropFirst()).contains { before, word in
            switch word {
            case "temp", "temporary": ["create", "replace", "local", "global", "into"].contains(before)
            case "hold": before == "with"
            default: word == "pg_temp" || locking.contains(word)
            }
        }
    }

    /// Whether a call of set_config has a last argument other than `true`.
    private static func setsSession(_ sql: SQLText) -> Bool {
        var calls: [Bool] = []
        for (before, token) in zip(sql.tokens, sql.tokens.dropFirst()) {
            if token.kind == .leftParen { calls.append(sql.isWord(before, "set_config")) }
            if token.kind == .rightParen, calls.popLast() == true, !sql.isWord(before, "true") { return true }
        }
        return false
    }
}
