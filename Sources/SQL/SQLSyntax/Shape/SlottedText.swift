/// An engine's text with the literals that a generic plan can take as slots (ADR 0052).
///
/// Those are the literals that mean the same as a parameter of their type: a whole operand of a comparison, of BETWEEN
/// or of IN, and a string anywhere that the text calls a date, a timestamp or a uuid.
package struct SlottedText: Sendable {
    package struct Literal: Sendable, Equatable {
        package enum Kind: String, Sendable {
            case integer, bigint, date, timestamp, timestamptz, uuid
            /// It has the type of what it is compared with.
            case string
        }

        package let kind: Kind
        /// Without quotes.
        package let bytes: ArraySlice<UInt8>
    }

    private struct Place {
        let range: Range<Int>
        /// It is written as `date '…'`, and the range has that word.
        let hasPrefix: Bool
    }

    package static let literalsMax: Int = 64

    /// Equal for the texts that differ only in these literals.
    package let key: String
    package let literals: [Literal]
    /// The number of the first slot's parameter, which follows those of the text.
    package let firstNumber: Int
    private let places: [Place]
    private let bytes: [UInt8]

    /// nil without any such literal, and with too many. Linear in the text's length.
    package init?(_ text: SQLText) {
        var (literals, places): ([Literal], [Place]) = ([], [])
        let shape = TextShape(text) { place in
            guard literals.count <= Self.literalsMax, let found = SlotRule(text: text).literal(at: place) else {
                return nil
            }
            let (token, first): (Token, Token) = (text.tokens[place], text.tokens[place - (found.hasPrefix ? 1 : 0)])
            let inner: Range<Int> = token.kind == .string ? token.start + 1..<token.end - 1 : token.range
            literals.append(Literal(kind: found.kind, bytes: text.bytes[inner]))
            places.append(Place(range: first.start..<token.end, hasPrefix: found.hasPrefix))
            return .kind(found.kind.rawValue)
        }
        guard (1...Self.literalsMax).contains(literals.count),
            !text.tokens.contains(where: { $0.kind == .namedParameter })
        else { return nil }
        (key, self.literals, self.places, bytes) = (shape.key, literals, places, text.bytes)
        firstNumber = 1 + (text.tokens.lazy.compactMap(text.parameterNumber).max() ?? 0)
    }

    /// The text with a parameter for each of these literals, which are ascending.
    package func sql(slots: [Int]) -> String {
        var (result, copied): ([UInt8], Int) = ([], 0)
        for (offset, index) in slots.enumerated() {
            let (place, name): (Place, String) = (places[index], "$\(firstNumber + offset)")
            result += bytes[copied..<place.range.lowerBound]
            result += (place.hasPrefix ? " CAST(\(name) AS \(literals[index].kind.rawValue)) " : " \(name) ").utf8
            copied = place.range.upperBound
        }
        return String(decoding: result + bytes[copied...], as: UTF8.self)
    }
}

private struct SlotRule {
    typealias Kind = SlottedText.Literal.Kind

    let text: SQLText

    func literal(at place: Int) -> (kind: Kind, hasPrefix: Bool)? {
        let token: Token = text.tokens[place]
        if token.kind == .integer {
            let digits: ArraySlice<UInt8> = text.bytes[token.range]
            guard digits.count <= 18, digits.allSatisfy(TextShape.isDigit), isOperand(place) else { return nil }
            return (digits.reduce(0) { $0 * 10 + Int($1 - UInt8(ascii: "0")) } <= Int32.max ? .integer : .bigint, false)
        }
        // A string may have doubled quotes, or go on in the next line.
        guard token.kind == .string, text.bytes[token.start] == UInt8(ascii: "'"),
            !text.bytes[token.start + 1..<token.end - 1].contains(UInt8(ascii: "'")), kind(at: place + 1) != .string
        else { return nil }
        if let type = typeWord(at: place - 1) { return kind(at: place - 2) == .dot ? nil : (type, true) }
        let isInCall: Bool = kind(at: place - 1) == .leftParen && isWord(place - 2, "cast") && isWord(place + 1, "as")
        if isInCall || kind(at: place + 1) == .cast { return castType(at: place + 2).map { ($0, false) } }
        return isOperand(place) ? (.string, false) : nil
    }

    private func kind(at place: Int) -> Token.Kind { text.token(at: place).kind }
    private func isWord(_ place: Int, _ word: String) -> Bool { text.isWord(text.token(at: place), word) }
    private func isLiteral(_ place: Int) -> Bool { kind(at: place) == .integer || kind(at: place) == .string }

    private func typeWord(at place: Int) -> Kind? {
        guard kind(at: place) == .word else { return nil }
        return [.date, .timestamp, .timestamptz, .uuid].first { isWord(place, $0.rawValue) }
    }

    private func castType(at place: Int) -> Kind? {
        guard let type = typeWord(at: place) else { return nil }
        let namesZone: Bool = type == .timestamp && isWord(place + 2, "time") && isWord(place + 3, "zone")
        let end: Int = place + (namesZone ? 4 : 1)
        guard ![.leftParen, .leftBracket, .dot].contains(kind(at: end)), !isWord(end, "array") else { return nil }
        return namesZone && isWord(place + 1, "with") ? .timestamptz : type
    }

    /// In a larger expression an integer literal would adapt its width, which a parameter does not.
    private func isOperand(_ place: Int) -> Bool {
        guard ![.symbol, .leftBracket, .dot, .colon].contains(kind(at: place + 1)) else { return false }
        let before: Token = text.token(at: place - 1)
        if before.kind == .symbol {
            return ["=", "<", ">", "<=", ">=", "<>", "!="].contains { text.isSymbol(before, $0) }
        }
        if isWord(place - 1, "between") { return true }
        if isWord(place - 1, "and") { return isLiteral(place - 2) && isWord(place - 3, "between") }
        var first: Int = place
        while kind(at: first - 1) == .comma, isLiteral(first - 2), place - first <= 2 * SlottedText.literalsMax {
            first -= 2
        }
        return kind(at: first - 1) == .leftParen && isWord(first - 2, "in")
    }
}
