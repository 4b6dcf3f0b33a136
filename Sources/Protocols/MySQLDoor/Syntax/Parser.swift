// Recursive descent over MySQL's grammar, as far as BI tools and drivers write it. This file has the token cursor and
// the statements that are no queries.
internal import Base

struct Parser {
    /// Words that are never a bare name or alias.
    static let reserved = words(
        """
        ALL AND AS ASC BETWEEN BY CASE COLLATE CROSS DESC DISTINCT DIV ELSE EXCEPT FOR FORCE FROM GROUP HAVING IGNORE IN
        INNER INTERSECT INTO IS JOIN LEFT LIKE LIMIT LOCK MOD NATURAL NOT NULL ON OR ORDER OUTER OVER PARTITION RANGE
        REGEXP RIGHT RLIKE ROWS SELECT SEPARATOR STRAIGHT_JOIN THEN UNION USE USING WHEN WHERE WINDOW WITH XOR
        """)
    private static let writing = words(
        "INSERT UPDATE DELETE REPLACE CREATE ALTER DROP TRUNCATE RENAME LOAD GRANT REVOKE")

    private let bytes: [UInt8]
    private let tokens: [Token]
    private(set) var position = 0
    /// The session's database.
    var schema: String
    var depth = 0
    var tables: [[String]] = []
    var commonTables: Set<String> = []
    var parameterCount = 0

    init(_ bytes: [UInt8], schema: String, hasANSIQuotes: Bool = false) throws(LeibrixError) {
        (self.bytes, self.schema) = (bytes, schema)
        tokens = try Lexer.tokens(bytes, hasANSIQuotes: hasANSIQuotes)
    }

    static func words(_ text: String) -> Set<String> {
        Set(text.split(whereSeparator: \.isWhitespace).map(String.init))
    }

    var isAtEnd: Bool { peek().kind == .end }
    var key: String { peek().key }
    var isAtName: Bool { peek().kind == .quotedName || (peek().kind == .word && !Self.reserved.contains(key)) }

    func peek(_ ahead: Int = 0) -> Token { tokens[min(position + ahead, tokens.count - 1)] }

    @discardableResult
    mutating func advance() -> Token {
        defer { position = min(position + 1, tokens.count - 1) }
        return peek()
    }

    /// Takes these keywords or symbols, if all of them come next.
    @discardableResult
    mutating func accept(_ keys: String...) -> Bool {
        guard keys.indices.allSatisfy({ peek($0).key == keys[$0] }) else { return false }
        position += keys.count
        return true
    }

    @discardableResult
    mutating func accept(oneOf keys: String...) -> String? { keys.contains(key) ? advance().key : nil }

    mutating func expect(_ key: String) throws(LeibrixError) { if !accept(key) { throw unexpected } }

    mutating func take(_ kind: Token.Kind) throws(LeibrixError) -> String {
        guard peek().kind == kind else { throw unexpected }
        return advance().text
    }

    mutating func name() throws(LeibrixError) -> String {
        guard isAtName else { throw unexpected }
        return advance().text
    }

    /// `a`, `a.b` or `a.b.c`. Reserved words are names after a dot.
    mutating func path() throws(LeibrixError) -> [String] {
        var parts = [try name()]
        while parts.count < 3, peek(1).kind == .word || peek(1).kind == .quotedName, accept(".") {
            parts.append(advance().text)
        }
        return parts
    }

    mutating func list<Item>(_ item: (inout Parser) throws(LeibrixError) -> Item) throws(LeibrixError) -> [Item] {
        var items = [try item(&self)]
        while accept(",") { items.append(try item(&self)) }
        return items
    }

    /// Returns its argument once the closing parenthesis behind it is read.
    mutating func closed<Item>(_ item: Item) throws(LeibrixError) -> Item {
        try expect(")")
        return item
    }

    mutating func descend() throws(LeibrixError) {
        depth += 1
        guard depth <= MySQLLimits.depthMax else { throw .tooComplex }
    }

    /// The client's text from a token up to here, cut as MySQL cuts a column's name.
    func source(from start: Int) -> String {
        String(
            decoding: bytes[tokens[start].range.lowerBound..<tokens[position - 1].range.upperBound].prefix(255),
            as: UTF8.self)
    }

    var unexpected: LeibrixError {
        let near = String(decoding: bytes[peek().range.lowerBound...].prefix(60), as: UTF8.self)
        return LeibrixError(.syntax, "invalid or unsupported SQL near '\(near)'", hint: LeibrixError.subsetHint)
    }

    /// The next statement, with the semicolons behind it.
    mutating func statement() throws(LeibrixError) -> Statement {
        (tables, commonTables, parameterCount) = ([], [], 0)
        let statement = try statementBody()
        guard isAtEnd || key == ";" else { throw unexpected }
        while accept(";") {}
        return statement
    }

    private mutating func statementBody() throws(LeibrixError) -> Statement {
        if isAtQuery || key == "(" {
            return .query(ParsedQuery(query: try query(), tables: tables, parameterCount: parameterCount))
        }
        if accept("SHOW") { return .query(try show()) }
        if accept(oneOf: "DESCRIBE", "DESC", "EXPLAIN") != nil { return .query(try showColumns(isFull: false)) }
        if accept("SET") { return try set() }
        if accept("USE") { return .use(try name()) }
        if accept("START", "TRANSACTION") {
            while accept("READ", "ONLY") || accept("READ", "WRITE") || accept(",") {}
            return .begin
        }
        if let word = accept(oneOf: "BEGIN", "COMMIT", "ROLLBACK") {
            accept("WORK")
            return word == "BEGIN" ? .begin : .end
        }
        if accept("KILL") {
            let queryOnly = accept(oneOf: "QUERY", "CONNECTION") == "QUERY"
            return .kill(id: UInt32(try take(.number)) ?? 0, queryOnly: queryOnly)
        }
        guard Self.writing.contains(key) else { throw unexpected }
        throw LeibrixError(
            .readOnlyTransaction, "\(key) is refused: the MySQL protocol is read-only",
            hint: "Write over PostgreSQL's protocol.")
    }

    private mutating func set() throws(LeibrixError) -> Statement {
        let isForSession = accept("SESSION", "TRANSACTION")
        guard isForSession || accept("TRANSACTION") else {
            return .set(try list { parser throws(LeibrixError) in try parser.assignment() })
        }
        var level: String?
        repeat {
            // Pools ask for READ WRITE to undo READ ONLY. Each write is refused by itself.
            if accept("READ", "ONLY") || accept("READ", "WRITE") { continue }
            guard accept("ISOLATION", "LEVEL") else { throw unexpected }
            level = key == "SERIALIZABLE" ? advance().key : advance().key + "-" + advance().key
        } while accept(",")
        guard let level else { return .set([]) }
        return isForSession ? .set([("transaction_isolation", .string(level))]) : .nextIsolation(level)
    }

    private mutating func assignment() throws(LeibrixError) -> (name: String, value: Expression?) {
        if accept("NAMES") || accept("CHARACTER", "SET") || accept("CHARSET") {
            let characterSet = advance()
            // Drivers name a default collation of their own. In MySQL too, that of the columns wins over it.
            if accept("COLLATE") { advance() }
            return ("character_set_client", characterSet.key == "DEFAULT" ? nil : .string(characterSet.text))
        }
        accept(oneOf: "SESSION", "LOCAL")
        guard key != "GLOBAL", !peek().text.lowercased().hasPrefix("global.") else { throw .unsupported("SET GLOBAL") }
        guard key != "@" else { throw .unsupported("a user variable") }
        let name = peek().kind == .variable ? advance().text : try name()
        guard accept(oneOf: "=", ":=") != nil else { throw unexpected }
        if accept("DEFAULT") { return (name, nil) }
        let isBareWord = peek().kind == .word && key != "NULL" && peek(1).key != "("
        return (name, isBareWord ? .string(advance().text) : try expression())
    }
}

extension LeibrixError {
    static let subsetHint = "docs/clients/mysql.md lists the supported SQL; PostgreSQL's protocol has all of it."

    static func unsupported(_ what: String) -> LeibrixError {
        LeibrixError(.notSupported, "\(what) is not supported over the MySQL protocol", hint: subsetHint)
    }

    static var tooComplex: LeibrixError {
        LeibrixError(
            .limitExceeded, "the statement is too deeply nested or too large", hint: "Move part of it to a view.")
    }
}
