// One message of PostgreSQL's log, from any of its three formats.
internal import Base
internal import SQLSyntax

struct LogEntry {
    var session: String = ""
    /// Empty where the log does not say.
    var database: String = ""
    var severity: String = ""
    var message: String = ""
    var detail: String = ""
    /// The statement that an error is about.
    var failedStatement: String = ""
    var isCut: Bool = false

    /// The text that the entry says was run. Parse and Bind messages, and further fetches, would count it again.
    var statement: String? {
        guard severity == "LOG" else { return nil }
        var text: Substring = message[...]
        if text.hasPrefix("duration: "), let unit = text.prefix(40).firstRange(of: " ms  ") {
            text = text[unit.upperBound...]
        }
        guard text.hasPrefix("statement: ") || text.hasPrefix("execute ") && !text.hasPrefix("execute fetch from ")
        else { return nil }
        return text.firstRange(of: ": ").map { String(text[$0.upperBound...]) }
    }

    /// A process id may be used again by another session.
    var isSessionBoundary: Bool { ["disconnection: ", "connection authorized: "].contains(where: message.hasPrefix) }

    /// From "parameters: $1 = '5', $2 = NULL".
    var parameters: [String?] {
        guard let text = try? SQLText(detail), text.isWord(text.tokens[0], "parameters") else { return [] }
        return text.tokens.indices.filter { text.tokens[$0].kind == .parameter }.map {
            text.stringValue(text.token(at: $0 + 2))
        }
    }
}

extension LogEntry {
    private static let severities: Set<Substring> = [
        "LOG", "ERROR", "FATAL", "PANIC", "WARNING", "NOTICE", "INFO", "DEBUG", "DETAIL", "HINT", "QUERY", "CONTEXT",
        "LOCATION", "STATEMENT",
    ]

    init?(json bytes: [UInt8]) {
        guard let json = try? JSON.parse(utf8: bytes), let severity = json["error_severity"]?.string else { return nil }
        func field(_ name: String) -> String { json[name]?.string ?? "" }
        self.init(
            session: field("session_id"), database: field("dbname"), severity: severity, message: field("message"),
            detail: field("detail"), failedStatement: field("statement"))
    }

    init?(csv bytes: [UInt8]) {
        var fields: [[UInt8]] = [[]]
        var (isQuoted, previous): (Bool, UInt8) = (false, 0)
        for byte in bytes {
            if byte == UInt8(ascii: "\"") {
                if !isQuoted, previous == byte { fields[fields.count - 1].append(byte) }
                isQuoted.toggle()
            } else if byte == UInt8(ascii: ","), !isQuoted {
                fields.append([])
            } else {
                fields[fields.count - 1].append(byte)
            }
            previous = byte
        }
        func field(_ place: Int) -> String {
            place < fields.count ? String(decoding: fields[place], as: UTF8.self) : ""
        }
        guard fields.count > 13, Self.severities.contains(field(11)[...]) else { return nil }
        self.init(
            session: field(5), database: field(2), severity: field(11), message: field(13), detail: field(14),
            failedStatement: field(19))
    }

    /// A line such as "2026-01-05 10:00:00 UTC [71] ana@shop LOG:  statement: SELECT 1", with any log_line_prefix.
    init?(stderr bytes: [UInt8]) {
        let separator: [UInt8] = Array(":  ".utf8)
        guard
            let colon = bytes.indices.first(where: { bytes[$0] == separator[0] && bytes[$0...].starts(with: separator) }
            )
        else { return nil }
        let prefix = String(decoding: bytes[..<colon], as: UTF8.self)
        guard let severity = Self.severities.first(where: prefix.hasSuffix) else { return nil }
        var text: ArraySlice<UInt8> = bytes[(colon + separator.count)...]
        // log_error_verbosity = verbose adds the SQLSTATE.
        if text.starts(with: "00000: ".utf8) { text = text.dropFirst(7) }
        self.init(severity: String(severity), message: String(decoding: text, as: UTF8.self))
        let bracketed: [Substring] = prefix.split(separator: "[", omittingEmptySubsequences: false).dropFirst().map {
            $0.prefix(while: \.isNumber)
        }
        session = String(bracketed.first { !$0.isEmpty } ?? "")
        let words: [Substring] = prefix.split { " ,:".contains($0) }
        if let named = words.first(where: { $0.hasPrefix("db=") }) {
            database = String(named.dropFirst(3))
        } else if let login = words.first(where: { $0.contains("@") }) {
            database = String(login.split(separator: "@").last?.prefix { $0 != "/" } ?? "")
        }
    }
}
