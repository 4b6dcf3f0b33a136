internal import Base

extension Parser {
    /// What this product knows of other statements: each is refused with the way to what is wanted.
    mutating func refused(_ word: String) throws(LeibrixError) -> RefusedStatement {
        let command = word.uppercased()
        switch word {
        case "use": return refusal(command, "Use SET search_path.")
        case "import", "export", "attach", "detach", "install", "load", "pragma", "force":
            return RefusedStatement(
                reason: .permission, command: command,
                hint: "Sources are reached through CREATE CATALOG and CREATE DATASET or IMPORT DATASETS; "
                    + "settings through SET.", position: position)
        case "security", "reassign": return refusal(command, "Users and tenants are managed with CREATE USER and GRANT.")
        default: throw unknownStatement(word)
        }
    }

    private func refusal(_ command: String, _ hint: String) -> RefusedStatement {
        RefusedStatement(reason: .notSupported, command: command, hint: hint, position: position)
    }

    /// What CREATE, ALTER and DROP are about.
    private static let objectWords = [
        "table", "view", "index", "schema", "sequence", "type", "domain", "database", "dataset", "catalog", "source", "stream", "sink", "tenant", "user",
        "role", "materialized", "lookup",
    ]

    func unknownStatement(_ word: String) -> LeibrixError {
        var error = unexpected(wanted: "a statement")
        if let nearest = nearestName(to: word, among: Parser.statementWords) {
            error.hint = "Did you mean \(nearest.uppercased())?"
        }
        return error
    }

    /// CREATE, ALTER and DROP of what PostgreSQL and DuckDB have and this product does not.
    mutating func refusedObject(_ verb: String) throws(LeibrixError) -> RefusedStatement {
        let start = text.position(text.tokens[0])
        var words: [String] = []
        let prefixes: Set<String> = [
            "or", "replace", "temp", "temporary", "local", "global", "unlogged", "unique", "materialized", "recursive", "external",
            "foreign", "event", "persistent",
        ]
        while token.kind == .word, prefixes.contains(text.lowered(token)) {
            words.append(text.lowered(token).uppercased())
            advance()
        }
        let object = token.kind == .word ? text.lowered(token) : ""
        let hint: String
        switch object {
        case "table", "view", "schema", "sequence", "index": hint = "Leave \(words.joined(separator: " ")) out."
        case "type": hint = "CREATE TYPE … AS ENUM and CREATE DOMAIN make types."
        case "domain": hint = "DROP DOMAIN and CREATE DOMAIN; ALTER TABLE … ALTER COLUMN … TYPE takes the new one."
        case "database":
            hint =
                "CREATE DATABASE and DROP DATABASE; settings come with the connection, by SET, or by ALTER USER … SET."
        case "role", "group": hint = "Use the word USER."
        case "function", "procedure", "macro", "aggregate", "trigger", "cast", "operator", "extension", "rule",
            "policy", "publication", "subscription", "statistics", "collation", "server", "language", "secret":
            hint = "Nothing of this kind can be defined."
        default:
            throw unexpected(oneOf: Parser.objectWords)
        }
        let command = ([verb.uppercased()] + words + [object.uppercased()]).joined(separator: " ")
        return RefusedStatement(reason: .notSupported, command: command, hint: hint, position: start)
    }
}
