// The settings that a session of the input has at each of its statements. Only those that decide an answer are kept:
// the role, the search path, the zone, formats and custom settings. Each is kept as the statement that sets it for one
// transaction, rebuilt from names and constants, so that replaying it can do nothing else.
internal import Base
internal import SQLSyntax

struct LoggedSession {
    private static let replayed: Set<String> = [
        "role", "search_path", "timezone", "datestyle", "intervalstyle", "extra_float_digits", "bytea_output",
        "lc_monetary", "lc_numeric", "lc_time",
    ]

    /// By name.
    private(set) var settings: [String: String] = [:]
    private var afterCommit: [String: String] = [:]
    private var afterRollback: [String: String] = [:]
    private var isInBlock: Bool = false
    private var hasFailed: Bool = false
    /// What to return to if the log goes on to say that the last message failed.
    private var beforeMessage: (hash: Int, settings: [String: String]) = (0, [:])
    var lastSeen: Int = 0

    var bytes: Int { [settings, afterCommit].flatMap(\.values).reduce(256) { $0 + $1.utf8.count } }

    mutating func beginMessage(_ sql: String) { beforeMessage = (sql.hashValue, afterRollback) }

    mutating func endMessage() { if !isInBlock { finish(with: afterCommit) } }

    mutating func failed(_ sql: String) {
        if isInBlock {
            hasFailed = true
        } else if beforeMessage.hash == sql.hashValue {
            finish(with: beforeMessage.settings)
        }
    }

    private mutating func finish(with kept: [String: String]) {
        (settings, afterCommit, afterRollback, isInBlock, hasFailed) = (kept, kept, kept, false, false)
    }

    /// Returns whether the statement is about the session or its transaction.
    mutating func apply(_ text: SQLText, _ parameters: [String?]) -> Bool {
        switch text.word(at: 0) {
        case "begin", "start": isInBlock = true
        case "commit", "end": finish(with: hasFailed ? afterRollback : afterCommit)
        case "rollback" where text.find(["to"], in: text.places) != nil: hasFailed = false
        case "rollback", "abort": finish(with: afterRollback)
        case "discard": if text.word(at: 1) == "all" { finish(with: [:]) }
        case "reset" where text.word(at: 1) == "all":
            for name in Set(settings.keys).union(afterCommit.keys) where name != "role" {
                set(name, nil, isLocal: false)
            }
        case "reset", "set": applySet(text)
        case "select": return applySetConfig(text, parameters)
        default: return false
        }
        return true
    }

    private mutating func set(_ name: String, _ statement: String?, isLocal: Bool) {
        guard Self.replayed.contains(name) || name.contains(".") else { return }
        settings[name] = statement
        if !isLocal { afterCommit[name] = statement }
    }

    private mutating func applySet(_ text: SQLText) {
        let hasScope: Bool = ["local", "session"].contains(text.word(at: 1)) && text.token(at: 2).kind != .dot
        var place: Int = hasScope ? 2 : 1
        if ["zone", "authorization"].contains(text.word(at: place + 1)) { place += 1 }
        var name: String = text.name(text.token(at: place))?.lowercased() ?? ""
        while text.token(at: place + 1).kind == .dot {
            place += 2
            name += "." + (text.name(text.token(at: place))?.lowercased() ?? "")
        }
        name = ["zone": "timezone", "authorization": "role", "schema": "search_path"][name] ?? name
        place += text.word(at: place + 1) == "to" || text.isSymbol(text.token(at: place + 1), "=") ? 2 : 1
        let value: ArraySlice<Token> = text.tokens.dropLast().dropFirst(place)
        guard value.allSatisfy({ $0.isLiteral || $0.isName || [.comma, .symbol].contains($0.kind) }) else { return }
        let target: String =
            ["timezone": "TIME ZONE", "role": "ROLE"][name]
            ?? name.parts(between: ".").map(sqlIdentifierIfNeeded).joined(separator: ".") + " ="
        let statement: String = "SET LOCAL \(target) " + text.string(text.span(place, text.places.upperBound))
        let isReset: Bool = value.isEmpty || text.word(at: place) == "default"
        set(name, isReset ? nil : statement, isLocal: hasScope && text.word(at: 1) == "local")
    }

    /// SELECT set_config(…), set_config(…) with constants, which is how PostgREST and many applications set them.
    private mutating func applySetConfig(_ text: SQLText, _ parameters: [String?]) -> Bool {
        func constant(_ argument: Range<Int>) -> String? {
            let token: Token = text.token(at: argument.lowerBound)
            guard argument.count == 1 || argument.count == 3 && text.token(at: argument.lowerBound + 1).kind == .cast
            else { return nil }
            if let number = text.parameterNumber(token) {
                return number <= parameters.count ? parameters[number - 1] ?? "" : nil
            }
            return text.stringValue(token) ?? ["true": "t", "false": "f", "null": ""][
                text.word(at: argument.lowerBound)]
                ?? (token.isLiteral ? text.string(token) : nil)
        }
        guard text.isWord(text.token(at: 1), "set_config") || text.isWord(text.token(at: 3), "set_config") else {
            return false
        }
        var areConstant: Bool = true
        for place in text.topLevel(text.places)
        where text.tokens[place].kind == .leftParen && text.isWord(text.token(at: place - 1), "set_config") {
            let values: [String] = text.items(text.inside(place)).compactMap(constant)
            guard values.count == 3 else {
                areConstant = false
                continue
            }
            let statement: String = "SELECT set_config(\(sqlString(values[0])), \(sqlString(values[1])), true)"
            set(values[0].lowercased(), statement, isLocal: ["t", "true", "on", "1"].contains(values[2].lowercased()))
        }
        return areConstant
    }
}
