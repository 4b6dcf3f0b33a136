/// A text as its values and the rest. It is the only code that takes literals and parameters out of a text.
///
/// Each phase reads other literals, so each has a rule for those that it can do without: `Fingerprint`, `LiftedText`,
/// `compared` for the analyzer, and `bound` for DuckDB's binder.
package struct TextShape: Sendable {
    package struct Value: Sendable {
        /// All items of a list share one place in the key.
        package enum Role: Sendable { case alone, firstItem, nextItem }

        package let token: Token
        package let role: Role
    }

    /// What stands for a value in the key.
    struct Mark: Equatable {
        let text: String
        /// The value begins so many tokens earlier, as with a sign.
        var leadingTokens: Int = 0

        /// Values of one kind are interchangeable. No text has a zero byte.
        static func kind(_ name: String) -> Mark { Mark(text: "\0\(name)\0") }
    }

    /// From this length on a list is a single constant to the engine (Analyzer/Engine/EngineWriter+Lists.swift).
    package static let longListMin: Int = 128

    /// The text with a mark in the place of each value.
    package let key: String
    package let values: [Value]

    package var hasLists: Bool { values.contains { $0.role != .alone } }

    /// Linear in the text's length.
    /// - Parameters:
    ///   - isNormalized: The key has no comments, and a single spelling of blanks and capitals.
    ///   - listLengths: The items of an IN with one of these lengths are one list, if they all have the same mark.
    ///   - rule: The mark of the token at a place, or nil if it stays. With `listLengths` it is also asked ahead.
    init(
        _ text: SQLText, tokens: Range<Int>? = nil, isNormalized: Bool = false, listLengths: Range<Int>? = nil,
        rule: (_ place: Int) -> Mark?
    ) {
        let places: Range<Int> = tokens ?? 0..<text.tokens.count - 1
        let whole: Range<Int> = tokens.map { text.span($0.lowerBound, $0.upperBound) } ?? text.bytes.indices
        var (bytes, values): ([UInt8], [Value]) = ([], [])
        bytes.reserveCapacity(whole.count + 8)
        var (place, copied): (Int, Int) = (places.lowerBound, whole.lowerBound)
        while place < places.upperBound {
            defer { place += 1 }
            let token: Token = text.tokens[place]
            if isNormalized {
                if Self.needsBlank(text.token(at: place - 1).kind, token.kind) { bytes.append(0x20) }
                copied = token.start
            }
            guard let mark = rule(place) else {
                if isNormalized { Self.append(token, of: text, to: &bytes) }
                continue
            }
            bytes += text.bytes[copied..<text.tokens[place - mark.leadingTokens].start]
            bytes += mark.text.utf8
            if let listLengths, let items = Self.list(from: place, mark, listLengths, text, rule) {
                values += items.map { Value(token: text.tokens[$0], role: $0 == place ? .firstItem : .nextItem) }
                bytes += [1, 0]
                place = items[items.count - 1]
            } else {
                values.append(Value(token: token, role: .alone))
            }
            copied = text.tokens[place].end
        }
        if !isNormalized { bytes += text.bytes[copied..<whole.upperBound] }
        (key, self.values) = (String(decoding: bytes, as: UTF8.self), values)
    }

    /// The places of all values of `IN (v, …)` or `IN (CAST(v AS type), …)`, if the first is at `first`.
    private static func list(
        from first: Int, _ mark: Mark, _ lengths: Range<Int>, _ text: SQLText, _ rule: (Int) -> Mark?
    ) -> [Int]? {
        let before: Int = text.isWord(text.token(at: first - 2), "cast") ? 2 : 0
        guard text.token(at: first - 1).kind == .leftParen, text.token(at: first - before - 1).kind == .leftParen,
            text.isWord(text.token(at: first - before - 2), "in")
        else { return nil }
        var after: Int = before > 0 ? 1 : 0
        while after > 0, text.token(at: first + after).kind == .word { after += 1 }
        guard after == 0 || text.token(at: first + after).kind == .rightParen else { return nil }
        func frame(_ place: Int) -> [ArraySlice<UInt8>] {
            let value: Token = text.tokens[place]
            return [
                text.bytes[text.tokens[place - before].start..<value.start],
                text.bytes[value.end..<text.tokens[place + after].end],
            ]
        }
        var (items, last): ([Int], Int) = ([first], first)
        while text.token(at: last + after + 1).kind == .comma {
            last += after + before + 2
            guard items.count < lengths.upperBound, last + after < text.tokens.count,
                text.tokens[last].kind == text.tokens[first].kind, rule(last) == mark,
                before == 0 || frame(last) == frame(first)
            else { return nil }
            items.append(last)
        }
        return text.token(at: last + after + 1).kind == .rightParen && lengths.contains(items.count) ? items : nil
    }

    private static func append(_ token: Token, of text: SQLText, to bytes: inout [UInt8]) {
        guard token.kind == .word else {
            bytes += text.bytes[token.range]
            return
        }
        for byte in text.bytes[token.range] { bytes.append(SQLText.lower(byte)) }
    }

    private static func needsBlank(_ left: Token.Kind, _ right: Token.Kind) -> Bool {
        switch (left, right) {
        case (.end, _), (.leftParen, _), (_, .rightParen), (_, .comma), (.dot, _), (_, .dot): false
        case (_, .cast), (.cast, _), (.leftBracket, _), (_, .rightBracket), (_, .leftBracket), (_, .semicolon): false
        default: true
        }
    }
}
