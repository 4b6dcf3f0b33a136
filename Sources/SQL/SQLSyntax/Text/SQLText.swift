public import Base

/// A text of SQL with its tokens: what everything else in this target works on.
///
/// `tokens` always ends with one of kind `end`. Offsets are bytes of UTF-8; positions shown to people are characters
/// (Unicode scalars), from 1, as PostgreSQL counts them.
public struct SQLText: Sendable {
    public let bytes: [UInt8]
    public let tokens: [Token]
    private let isASCII: Bool
    package var notes = TextNotes()
    /// Quoted names that the engine has another name for, and SQL of the server's own with those names.
    package var renames: Renames?

    /// Throws `limitExceeded` for a text longer than `SyntaxLimits` allows. Never throws for what the text says.
    public init(_ sql: String) throws(LeibrixError) {
        try self.init(bytes: Array(sql.utf8))
    }

    public init(bytes: [UInt8]) throws(LeibrixError) {
        guard bytes.count <= SyntaxLimits.textBytesMax else {
            throw LeibrixError(
                .limitExceeded, "a query of \(bytes.count) bytes is longer than the limit of \(SyntaxLimits.textBytesMax)",
                hint: "Send values as parameters, or split the text.")
        }
        var lexer = Lexer(bytes)
        var tokens: [Token] = []
        tokens.reserveCapacity(min(bytes.count / 4 + 2, 1 << 16))
        repeat {
            guard tokens.count < SyntaxLimits.tokensMax else {
                throw LeibrixError(.limitExceeded, "a query has more than \(SyntaxLimits.tokensMax) words")
            }
            tokens.append(lexer.next())
        } while tokens[tokens.count - 1].kind != .end
        self.bytes = bytes
        self.tokens = tokens
        isASCII = bytes.allSatisfy { $0 < 0x80 }
    }

    /// The text with blanks in the place of some bytes, so that all else stays where it is.
    public func blanked(_ range: Range<Int>) -> String {
        string(0..<range.lowerBound) + String(repeating: " ", count: characters(before: range.upperBound) - characters(before: range.lowerBound))
            + string(range.upperBound..<bytes.count)
    }

    /// Characters before the byte at `offset`.
    public func characters(before offset: Int) -> Int {
        let end = min(max(offset, 0), bytes.count)
        if isASCII { return end }
        var count = 0
        for index in 0..<end where bytes[index] & 0xC0 != 0x80 { count += 1 }
        return count
    }

    /// The byte offset of the character with this 0-based number.
    public func offset(ofCharacter number: Int) -> Int {
        if isASCII { return min(number, bytes.count) }
        var seen = -1
        for index in bytes.indices where bytes[index] & 0xC0 != 0x80 {
            seen += 1
            if seen == number { return index }
        }
        return bytes.count
    }

    /// The type behind the `::` that follows a token, as it is written; nil without one.
    public func castType(after place: Int) -> String? {
        guard tokens[place + 1].kind == .cast, tokens[place + 2].isName else { return nil }
        var end = place + 3
        while tokens[end].kind == .dot, tokens[end + 1].isName { end += 2 }
        while ["precision", "varying", "with", "without", "time", "zone"].contains(where: { isWord(tokens[end], $0) }) { end += 1 }
        while tokens[end].kind == .leftBracket, tokens[end + 1].kind == .rightBracket { end += 2 }
        return string(span(place + 2, end))
    }

    /// 1-based position of a token, in characters.
    public func position(_ token: Token) -> Int { characters(before: token.start) + 1 }

    public func string(_ range: Range<Int>) -> String { String(decoding: bytes[range], as: UTF8.self) }

    /// The token that ends the text, for a place before the first or behind the last: whoever looks at a neighbour need not know that there is one.
    public func token(at place: Int) -> Token { tokens[tokens.indices.contains(place) ? place : tokens.count - 1] }

    /// The bytes of the tokens from `first` up to `end`. Empty where a text lacks what should stand between the two.
    public func span(_ first: Int, _ end: Int) -> Range<Int> {
        let start = token(at: first).start
        return start..<(end > first ? max(token(at: end - 1).end, start) : start)
    }

    public func string(_ token: Token) -> String { string(token.range) }

    /// The token in lower case (ASCII only, as PostgreSQL folds names).
    public func lowered(_ token: Token) -> String {
        String(decoding: bytes[token.range].map(Self.lower), as: UTF8.self)
    }

    static func lower(_ byte: UInt8) -> UInt8 { byte >= 0x41 && byte <= 0x5A ? byte | 0x20 : byte }

    /// Whether an unquoted word is this keyword, given in lower case.
    public func isWord(_ token: Token, _ keyword: String) -> Bool {
        guard token.kind == .word, token.end - token.start == keyword.utf8.count else { return false }
        var index = token.start
        for byte in keyword.utf8 {
            if Self.lower(bytes[index]) != byte { return false }
            index += 1
        }
        return true
    }

    public func isSymbol(_ token: Token, _ symbol: String) -> Bool {
        token.kind == .symbol && bytes[token.range].elementsEqual(symbol.utf8)
    }
}

extension SQLText {
    /// Refuses what no statement may hold: unterminated quotes, unknown characters, too deep nesting, $0.
    public func validate(_ range: Range<Int>? = nil) throws(LeibrixError) {
        var (depth, cases) = (0, 0)
        for token in tokens[range ?? 0..<tokens.count] {
            switch token.kind {
            case .leftParen, .leftBracket, .leftBrace:
                depth += 1
                guard depth <= SyntaxLimits.nestingMax else { throw tooDeep(token) }
            case .rightParen, .rightBracket, .rightBrace: depth -= 1
            case .unterminated, .other, .namedParameter, .symbol, .parameter:
                if let error = fault(token) { throw error }
            case .word where isWord(token, "case"): cases += 1
            default: break
            }
        }
        if cases > 2 { try refuseRepeatedSubjects(tokens[range ?? 0..<tokens.count]) }
    }

    /// The engine's parser copies x of `CASE x WHEN …` for each WHEN: where x is such a CASE itself, the copies multiply.
    private func refuseRepeatedSubjects(_ tokens: ArraySlice<Token>) throws(LeibrixError) {
        // For each CASE that is open: its WHENs so far, and the most copies inside its subject and behind it.
        var open: [(whens: Int, subject: Int, rest: Int)] = []
        for token in tokens where token.kind == .word {
            if isWord(token, "case") {
                open.append((0, 0, 1))
            } else if isWord(token, "when"), !open.isEmpty {
                open[open.count - 1].whens += 1
            } else if isWord(token, "end"), let own = open.popLast() {
                guard own.subject * own.whens <= SyntaxLimits.subjectCopiesMax else {
                    throw LeibrixError(
                        .limitExceeded, "the statement is nested too deep to be planned", hint: "Compute the inner CASE as a column of a WITH, and name it.",
                        position: position(token), sqlState: "54001")
                }
                guard let outer = open.indices.last else { continue }
                let copies = max(own.rest, max(own.subject, 1) * own.whens)
                if open[outer].whens == 0 { open[outer].subject = max(open[outer].subject, copies) } else { open[outer].rest = max(open[outer].rest, copies) }
            }
        }
    }

    private func tooDeep(_ token: Token) -> LeibrixError {
        LeibrixError(
            .limitExceeded, "brackets are nested more than \(SyntaxLimits.nestingMax) deep",
            hint: "Write the expression flatter.", position: position(token))
    }

    private func fault(_ token: Token) -> LeibrixError? {
        let at = position(token)
        switch token.kind {
        case .unterminated:
            let (what, hint) = unterminatedKind(token)
            return LeibrixError(.syntax, "unterminated \(what) at or near \"\(excerpt(token))\"", hint: hint, position: at)
        case .other:
            return LeibrixError(
                .syntax, "syntax error at or near \"\(excerpt(token))\"", hint: "This character means nothing in SQL.", position: at)
        case .namedParameter:
            return LeibrixError(
                .syntax, "named parameter \"\(excerpt(token))\" is not supported", hint: "Number parameters: $1, $2.", position: at)
        case .symbol where token.end - token.start == 1 && bytes[token.start] == 0x3F && !isBehindOperand(token):
            return LeibrixError(
                .syntax, "syntax error at or near \"?\"", hint: "Number parameters: $1, $2.", position: at)
        case .parameter:
            return parameterNumber(token) == nil
                ? LeibrixError(
                    .undefinedParameter, "there is no parameter \(excerpt(token))",
                    hint: "Parameters are $1 to $\(SyntaxLimits.parametersMax).", position: at) : nil
        default: return nil
        }
    }

    /// jsonb ? 'key' is an operator; what stands alone, or behind a word that an expression follows, is another product's parameter.
    private func isBehindOperand(_ token: Token) -> Bool {
        guard let last = bytes[..<token.start].lastIndex(where: { $0 > 0x20 }) else { return false }
        if [0x29, 0x5D, 0x27, 0x22].contains(bytes[last]) { return true }
        guard Lexer.continuesWord(bytes[last]) else { return false }
        let start = bytes[...last].lastIndex { !Lexer.continuesWord($0) }.map { $0 + 1 } ?? 0
        return !Self.wordsBeforeExpressions.contains(String(decoding: bytes[start...last], as: UTF8.self).lowercased())
    }

    private static let wordsBeforeExpressions: Set<String> = [
        "select", "where", "and", "or", "not", "on", "by", "having", "in", "like", "ilike", "limit", "offset", "returning", "then", "else", "when", "case",
        "between", "is", "using", "distinct", "all", "any", "to", "values", "qualify", "from", "first", "next", "similar", "as",
    ]

    private func unterminatedKind(_ token: Token) -> (String, String) {
        switch bytes[token.start] {
        case 0x22: ("quoted identifier", "Close it with a double quote.")
        case 0x2F: ("/* comment", "Close it with */; comments nest.")
        case 0x24: ("dollar-quoted string", "Close it with the same $tag$ it begins with.")
        default: ("quoted string", "Close it with a single quote; write a quote inside as two.")
        }
    }

    /// The token, cut short for a message.
    public func excerpt(_ token: Token) -> String {
        guard token.end - token.start > 40 else { return string(token) }
        return string(token.start..<token.start + 40) + "…"
    }

    /// n of $n, if it is 1 to `SyntaxLimits.parametersMax`.
    public func parameterNumber(_ token: Token) -> Int? {
        guard token.kind == .parameter, token.end - token.start <= 6,
            let number = Int(string(token.start + 1..<token.end)), number >= 1, number <= SyntaxLimits.parametersMax
        else { return nil }
        return number
    }
}
