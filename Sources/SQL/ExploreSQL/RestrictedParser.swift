// A recognizer for a small part of SQL. It accepts what it knows and refuses all else, so syntax that the engine
// has or gains is refused without being listed. It builds no tree, and so ignores precedence.
//
// The engine reads the same text with another lexer. So whatever two lexers could read differently is refused:
// comments, escape and dollar strings, NUL, and unquoted words beyond ASCII, where DuckDB sees Unicode spaces.
internal import Base
internal import SQLSyntax

struct RestrictedParser {
    enum Mode {
        /// Columns are inside aggregates, and their names may be unquoted.
        case measure
        /// Names are quoted, and relations and joins are among the page's.
        case query(PageRelations)
    }

    struct ColumnReference {
        let path: [String]
        let range: Range<Int>
        /// Its tokens.
        let places: Range<Int>
        /// It is a whole item of a SELECT, or a key of a join, so nothing is computed from it.
        var isPlain = false
    }

    /// A whole expression in one of a query's lists.
    struct Term {
        enum Kind { case item, star, groupKey, sortKey }

        let kind: Kind
        /// Its tokens, without the alias.
        let places: Range<Int>
        var alias: String?
    }

    struct RelationUse {
        let relation: RelationName
        let range: Range<Int>
        let hasAlias: Bool
        /// Its alias, if it is joined.
        var join: String?
    }

    struct Division {
        let slash: Range<Int>
        let divisorEnd: Int
    }

    let text: SQLText
    let mode: Mode
    var place = 0
    var depth = 0
    var joins = 0
    /// The query and its subqueries.
    var queries = 0
    /// The outermost query has LIMIT 0.
    var wantsNoRows = false
    /// The tokens of the query that has no subquery.
    var innermost: Range<Int> = 0..<0
    var isDistinct = false
    var isInAggregate = false
    var terms: [Term] = []
    var columns: [ColumnReference] = []
    /// In the order of the text.
    var relations: [RelationUse] = []
    /// Only those of a measure.
    var divisions: [Division] = []
    /// Each call's tokens, with its FILTER.
    var aggregates: [Range<Int>] = []

    init(_ sql: String, _ mode: Mode) throws(LeibrixError) {
        guard sql.utf8.count <= Allowed.bytesMax else {
            throw LeibrixError(
                .limitExceeded, "the text is longer than \(Allowed.bytesMax >> 10) KiB", hint: "Use fewer values.")
        }
        text = try SQLText(sql)
        self.mode = mode
        var end = 0
        for token in text.tokens {
            let bytes = text.bytes[token.range]
            guard text.bytes[end..<token.start].allSatisfy({ " \t\n\r".utf8.contains($0) }) else {
                throw refusal("a comment is not allowed", at: token)
            }
            let isPlain =
                switch token.kind {
                case .word: bytes.allSatisfy { $0 < 0x80 && $0 != UInt8(ascii: "$") }
                case .string: bytes.first == UInt8(ascii: "'")
                case .integer, .number: bytes.allSatisfy { "0123456789.eE+-".utf8.contains($0) }
                default: true
                }
            guard isPlain, !bytes.contains(0) else { throw unexpected(token) }
            end = token.end
        }
    }

    var isMeasure: Bool { if case .measure = mode { true } else { false } }
    var current: Token { text.token(at: place) }
    var following: Token { text.token(at: place + 1) }

    mutating func accept(_ kind: Token.Kind) -> Bool {
        guard current.kind == kind else { return false }
        place += 1
        return true
    }

    /// Consumes all of these keywords, or none.
    mutating func accept(words: String...) -> Bool {
        for (index, word) in words.enumerated() where !text.isWord(text.token(at: place + index), word) { return false }
        place += words.count
        return true
    }

    mutating func accept(symbol: String) -> Bool { text.isSymbol(current, symbol) && accept(.symbol) }

    mutating func expect(_ kind: Token.Kind) throws(LeibrixError) {
        guard accept(kind) else { throw unexpected(current) }
    }

    mutating func expect(word: String) throws(LeibrixError) {
        guard accept(words: word) else { throw unexpected(current) }
    }

    /// The caller decrements `depth` when it is done.
    mutating func descend() throws(LeibrixError) {
        depth += 1
        guard depth <= Allowed.depthMax else {
            throw refusal("nesting beyond \(Allowed.depthMax) levels is not allowed", at: current)
        }
    }

    func unexpected(_ token: Token) -> LeibrixError {
        refusal(token.kind == .end ? "the text ends too early" : "\(text.excerpt(token)) is not allowed", at: token)
    }

    func refusal(_ reason: String, at token: Token) -> LeibrixError {
        guard isMeasure else {
            return LeibrixError(
                .permissionDenied, "this token may only read its page: \(reason)",
                hint: "Put each name in double quotes, and give each relation its schema. "
                    + "Other statements need a token without the claim leibrix_page.",
                position: text.position(token))
        }
        return LeibrixError(
            .invalidValue, reason,
            hint: "A measure is made of columns, constants, built-in aggregates and immutable functions, "
                + "with no subquery: sum(price * quantity).",
            position: text.position(token))
    }
}
