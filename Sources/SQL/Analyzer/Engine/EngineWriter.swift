// The engine's text, written from the tree of PostgreSQL's grammar. Every operation stands in brackets and every name in quotes, so the engine's parser
// decides nothing: neither what binds tighter nor what is a keyword. What the analyzer has found is written out.
//
// A text that uses what only DuckDB has, though PostgreSQL's grammar reads it somehow (a lambda, `INTERVAL '2' weeks`), is declined as a whole.
internal import Base
internal import SQLSyntax

final class EngineWriter {
    let text: SQLText
    let database: String
    /// The relations of each query's FROM, the innermost last.
    var scopes: [[RelationSyntax]] = []
    /// Names without a schema that FROM has had so far.
    var named: [String] = []
    /// Names that stand before a dot.
    lazy var qualifiers = Set(text.tokens.indices.compactMap { text.token(at: $0 + 1).kind == .dot ? text.name(text.tokens[$0]) : nil })
    /// How often each name, in lower case, stands without a dot behind it; and the star behind a dot.
    lazy var finalNames: [String: Int] = text.tokens.indices.reduce(into: [:]) { counts, place in
        let (token, next) = (text.tokens[place], text.token(at: place + 1))
        if token.kind == .dot, !next.isName { counts["*", default: 0] += 1 }
        if next.kind != .dot, let name = text.name(token) { counts[name.lowercased(), default: 0] += 1 }
    }
    /// Functions of rows whose column the text asks for by the function's name.
    lazy var namedColumns = EngineWords.setFunctions.filter(text.namesColumn)
    lazy var defersSettingCalls: Bool = text.defersSettingCalls
    private(set) var isDeclined = false

    init(_ text: SQLText, _ database: String) { (self.text, self.database) = (text, database) }

    /// nil where it is declined.
    func pieces(_ range: Range<Int>, _ write: () -> Phrase?) -> [RewrittenSQL.Piece]? {
        isDeclined = false
        guard !text.tokens(in: range).indices.contains(where: isMisread), let phrase = write(), !isDeclined else { return nil }
        return phrase.pieces(from: range.lowerBound)
    }

    @discardableResult func decline() -> Phrase {
        isDeclined = true
        return ""
    }

    /// For what has some of its parts twice, and would double with each level.
    func bounded(_ phrase: Phrase) -> Phrase { phrase.size > AnalysisLimits.writtenPerByteMax * (text.bytes.count + 1_024) ? decline() : phrase }

    func name(_ name: String) -> Phrase { Phrase(sqlIdentifier(text.renames?.name(name) ?? name)) }
    func path(_ names: some Sequence<String>) -> Phrase { "\(names.map(name), between: ".")" }

    /// A name with the capitals of the word that it was read from.
    func spelled(_ name: String, _ token: Token) -> String { token.kind == .word && text.name(token) == name ? text.string(token) : name }

    /// The token that begins at a byte, or one behind it.
    func token(at position: Int, skipping count: Int = 0) -> Token { text.token(at: text.firstToken(from: position) + count) }

    private static let engineUnits: Set = [
        "years", "months", "days", "hours", "minutes", "seconds", "millisecond", "milliseconds", "microsecond", "microseconds", "week", "weeks", "quarter", "quarters",
        "decade", "decades", "century", "centuries", "millennium", "millennia",
    ]

    /// The grammar cuts long names, folds the keys of `struct_pack(Key := 1)`, and takes the unit of an interval for a label.
    private func isMisread(_ place: Int) -> Bool {
        let token = text.tokens[place]
        guard token.isName else { return false }
        if token.end - token.start > 63, text.name(token)?.utf8.count ?? 0 > 63 { return true }
        let next = text.token(at: place + 1)
        if next.kind == .assign { return token.kind == .word && text.lowered(token) != text.string(token) }
        return next.isString && text.isWord(token, "interval") && Self.engineUnits.contains(text.lowered(text.token(at: place + 2)))
    }
}
