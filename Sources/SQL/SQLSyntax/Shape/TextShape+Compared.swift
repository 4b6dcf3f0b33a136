// The literals of a query whose values neither the analyzer nor the writer of the engine's text looks at. They are
// plain texts and numbers beside a comparison, in BETWEEN or in the list of IN, and the texts of dates and timestamps.
//
// The analyzer does read a number's size, the digits of a text that is compared with a numeric, and a blank at the end
// of one that is compared with a char(n). The first two are part of the shape, and a text with the third stays whole.

extension TextShape {
    private static let comparisons: [String] = ["=", "<>", "!=", "<", "<=", ">", ">="]
    private static let timeTypes: [String] = ["date", "timestamp", "timestamptz"]

    /// The analyzer reads a list of one item as an equality, so only longer ones are lists.
    package static func compared(_ text: SQLText, gathersLists: Bool) -> TextShape {
        // For each open bracket.
        var isList: [Bool] = []
        return TextShape(text, listLengths: gathersLists ? 2..<longListMin : nil) { place in
            let token: Token = text.tokens[place]
            if token.kind == .leftParen || token.kind == .leftBracket {
                isList.append(token.kind == .leftParen && opensList(at: place, text))
            } else if token.kind == .rightParen || token.kind == .rightBracket {
                _ = isList.popLast()
            }
            guard token.isLiteral, let kind = kind(of: token, text),
                isCompared(at: place, isInList: isList.last == true, text) || isTime(at: place, text)
            else { return nil }
            return .kind(kind)
        }
    }

    private static func opensList(at place: Int, _ text: SQLText) -> Bool {
        let first: Token = text.token(at: place + 1)
        return text.isWord(text.token(at: place - 1), "in") && first.isLiteral
    }

    private static func isCompared(at place: Int, isInList: Bool, _ text: SQLText) -> Bool {
        let (before, after): (Token, Token) = (text.token(at: place - 1), text.token(at: place + 1))
        // As an operand of something else a text may become the label of an enumeration, or an array.
        guard after.kind != .symbol, after.kind != .cast else { return false }
        switch before.kind {
        case .symbol: return comparisons.contains { text.isSymbol(before, $0) }
        case .word: return text.isWord(before, "between") || text.isWord(before, "and")
        case .leftParen, .comma: return isInList
        default: return false
        }
    }

    /// DATE '…', '…'::date and CAST('…' AS date).
    private static func isTime(at place: Int, _ text: SQLText) -> Bool {
        func namesTime(_ place: Int) -> Bool { timeTypes.contains { text.isWord(text.token(at: place), $0) } }
        guard text.tokens[place].kind == .string else { return false }
        let after: Token = text.token(at: place + 1)
        let isInCast: Bool = text.isWord(text.token(at: place - 2), "cast") && text.isWord(after, "as")
        let isCast: Bool = after.kind == .cast || isInCast
        return namesTime(place - 1) || isCast && namesTime(place + 2)
    }

    /// nil for a literal that must be the same in all statements of a shape.
    private static func kind(of token: Token, _ text: SQLText) -> String? {
        let bytes: ArraySlice<UInt8> = text.bytes[token.range]
        let (point, zero): (UInt8, UInt8) = (UInt8(ascii: "."), UInt8(ascii: "0"))
        switch token.kind {
        case .integer:
            guard bytes.allSatisfy(isDigit), let number = Int64(text.string(token)) else { return nil }
            return number <= Int32.max ? "i" : "b"
        case .number: return bytes.allSatisfy { isDigit($0) || $0 == point } ? "n" : nil
        case .string:
            let inner: ArraySlice<UInt8> = bytes.dropFirst().dropLast()
            // A text may go on in the next line. Patterns and arrays are respelled.
            let isPlain: Bool = inner.allSatisfy { $0 >= 0x20 && $0 != UInt8(ascii: "\\") && $0 != UInt8(ascii: "{") }
            guard isPlain, inner.last != 0x20 else { return nil }
            let isNumeric: Bool = inner.allSatisfy { isDigit($0) || $0 == point || $0 == UInt8(ascii: "-") }
            return isNumeric ? String(decoding: inner.map { isDigit($0) ? zero : $0 }, as: UTF8.self) : "s"
        default: return nil
        }
    }
}
