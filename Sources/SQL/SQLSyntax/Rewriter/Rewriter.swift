// PostgreSQL's words in a text that is left to DuckDB's grammar; all other texts are written from their tree (Analyzer/Engine).
// Works on tokens, so it never touches the inside of strings, quoted
// names or comments. Each rule looks at the tokens from `index` on and either replaces some of them or leaves them:
//
//   leibrix.public.x, "leibrix"."s"."x"    -> public.x, "s"."x"
//   pg_catalog.f(…), information_schema.f(…) -> f(…)
//   ::pg_catalog.t, AS pg_catalog.t)       -> ::t, AS t)
//   OPERATOR(pg_catalog.+)                 -> +
//   COLLATE "C", COLLATE pg_catalog.x      -> nothing: the engine's order is by bytes
//   x ~ y, x ~* y, x !~ y, x !~* y         -> a match anywhere, as in PostgreSQL; DuckDB's ~ matches the whole
//   a -> b, a #> b, a ? b ..               -> the same behind a backtick: binds as in PostgreSQL (see Rewriter+Symbols)
//   0x1F, 0o7, 0b1; B'…', X'…', U&'…'      -> decimal; ::BIT, ::BLOB, '…'
//   SELECT generate_series(…)              -> unnest(generate_series(…)): one row a value
//   x LIKE 'a\\_%'                         -> x LIKE 'a\\_%' ESCAPE '\\': the backslash is PostgreSQL's, and not the engine's, escape
//   current_user, current_setting('x') ..  -> the session's value
//   'users'::regclass                      -> '16412'::regclass, the relation that the session finds by this name
//   FROM pg_cursors, pg_prepared_statements -> the session's rows
//   … FOR UPDATE                           -> refused
public import Base

extension SQLText {
    /// The database that there is without CREATE DATABASE.
    public static let firstDatabase = "leibrix"

    /// Rewrites a query that was sent to `database`. Throws for what neither the engine nor a rewriting can do. O(length).
    public func rewritten(_ range: Range<Int>? = nil, database: String = firstDatabase) throws(LeibrixError) -> RewrittenSQL {
        var rewriter = Rewriter(self, range ?? 0..<bytes.count)
        rewriter.database = database
        try rewriter.run()
        return rewriter.finish()
    }
}

struct Rewriter {
    let text: SQLText
    let range: Range<Int>
    var database = SQLText.firstDatabase
    var index = 0
    var copied: Int
    var pieces: [RewrittenSQL.Piece] = []
    /// One entry an open bracket: whether the tokens at this depth are items of a select list.
    var selectLists = [false]
    /// Texts to put in when the token with this index is reached: the closing halves of wrapped expressions.
    var pending: [(index: Int, text: String)] = []
    /// Texts in the place of single tokens that are still to come.
    var swaps: [Int: String] = [:]
    /// Words that stand in front of a dot, and none behind; nil until somebody asks.
    var qualifiers: Set<String>?
    lazy var defersSettingCalls: Bool = text.defersSettingCalls

    init(_ text: SQLText, _ range: Range<Int>) {
        self.text = text
        self.range = range
        copied = range.lowerBound
    }

    mutating func run() throws(LeibrixError) {
        index = text.firstToken(from: range.lowerBound)
        while index < text.tokens.count {
            let token = text.tokens[index]
            flushPending()
            guard token.kind != .end, token.start < range.upperBound else { break }
            try step(token)
        }
        flushPending(all: true)
    }

    func finish() -> RewrittenSQL {
        var pieces = pieces
        if copied < range.upperBound { pieces.append(.verbatim(copied..<range.upperBound)) }
        return RewrittenSQL(bytes: text.bytes, pieces: pieces)
    }

    private mutating func step(_ token: Token) throws(LeibrixError) {
        if let other = swaps[index] { return replace(index, index + 1, with: other) }
        switch token.kind {
        case .leftParen where isWord(index + 1, "values"):
            nameValues()
            selectLists.append(false)
        case .leftParen, .leftBracket, .leftBrace: selectLists.append(false)
        case .rightParen, .rightBracket, .rightBrace: if selectLists.count > 1 { selectLists.removeLast() }
        case .word:
            trackSelectList(token)
            if try rewriteWord(token) { return }
        case .quotedWord where kind(index + 1) == .dot && kind(index - 1) != .dot: if try dropDatabase(token) || renameQuoted(token) { return }
        case .quotedWord: if renameQuoted(token) { return }
        case .cast: if rewriteCast() { return }
        case .symbol: if try rewriteSymbol(token) { return }
        case .integer: if rewriteInteger(token) { return }
        case .string where isWord(index - 1, "like") || isWord(index - 1, "ilike"):
            if rewriteLikePattern(token) { return }
        case .string: if rewriteRelationName(token) || rewriteArrayConstant(token) || rewriteBytesConstant(token) { return }
        case .bitString, .hexString, .unicodeString: if try rewriteConstant(token) { return }
        case .parameter:
            if let number = text.parameterNumber(token) { return replaceParameter(number) }
        default: break
        }
        index += 1
    }

    func token(at index: Int) -> Token { text.tokens[min(max(index, 0), text.tokens.count - 1)] }
    func isWord(_ index: Int, _ keyword: String) -> Bool { index >= 0 && text.isWord(token(at: index), keyword) }
    func kind(_ index: Int) -> Token.Kind { index < 0 ? .end : token(at: index).kind }

    /// Replaces tokens `first..<end` by text and moves past them.
    mutating func replace(_ first: Int, _ end: Int, with replacement: String) {
        copy(upTo: text.tokens[first].start)
        if !replacement.isEmpty { pieces.append(.replacement(replacement, origin: text.tokens[first].start)) }
        copied = text.token(at: end - 1).end
        index = end
    }

    mutating func replace(_ first: Int, _ end: Int, with reference: SessionReference, alias: String?) {
        copy(upTo: text.tokens[first].start)
        pieces.append(.session(reference, alias: alias, origin: text.tokens[first].start))
        copied = text.token(at: end - 1).end
        index = end
    }

    private mutating func replaceParameter(_ number: Int) {
        let token = text.tokens[index]
        copy(upTo: token.start)
        pieces.append(.parameter(number, origin: token.start))
        copied = token.end
        index += 1
    }

    /// Puts text in before a token that stays.
    mutating func insert(_ inserted: String, beforeToken first: Int) {
        copy(upTo: text.tokens[first].start)
        pieces.append(.replacement(inserted, origin: text.tokens[first].start))
    }

    private mutating func copy(upTo end: Int) {
        if copied < end { pieces.append(.verbatim(copied..<end)) }
        copied = max(copied, end)
    }

    private mutating func flushPending(all: Bool = false) {
        while let last = pending.last, all || last.index <= index {
            pending.removeLast()
            let end = min(text.tokens[max(last.index - 1, 0)].end, range.upperBound)
            copy(upTo: end)
            pieces.append(.replacement(last.text, origin: max(end - 1, range.lowerBound)))
        }
    }

    func afterBracket(_ open: Int) -> Int { text.afterBracket(open) }

    func enclosingBracket(_ index: Int) -> Int? {
        var depth = 0
        return (0..<index).last { place in
            depth += kind(place) == .rightParen ? 1 : kind(place) == .leftParen ? -1 : 0
            return depth < 0
        }
    }

    private mutating func trackSelectList(_ token: Token) {
        let top = selectLists.count - 1
        if text.isWord(token, "select") {
            selectLists[top] = true
        } else if selectLists[top] {
            for word in Rewriter.clauseWords where text.isWord(token, word) { selectLists[top] = false }
        }
    }

    private static let clauseWords = [
        "from", "where", "group", "order", "having", "limit", "union", "intersect", "except", "window", "qualify", "into",
    ]
}
