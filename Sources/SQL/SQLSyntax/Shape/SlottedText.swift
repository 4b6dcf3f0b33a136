/// An engine's text with the literals that a generic plan can take as slots (ADR 0052).
///
/// Those are the literals that mean the same as a parameter of their type: a whole operand of a comparison, of BETWEEN,
/// IN, LIMIT or OFFSET, and a string anywhere that the text calls a date, a timestamp, an interval or a uuid. In
/// PostgreSQL's dialect so does any operand of an operator or a cast, an item of an array, and a string in a call.
package struct SlottedText: Sendable {
    package struct Literal: Sendable, Equatable {
        package enum Kind: String, Sendable {
            case integer, bigint, decimal, date, timestamp, timestamptz, interval, uuid
            /// It has the type of what it is compared with.
            case string
        }

        package let kind: Kind
        /// Without quotes.
        package let bytes: ArraySlice<UInt8>
        /// In DuckDB's dialect the literal may adapt its type, or choose a function by its value.
        package let needsPostgres: Bool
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
            literals.append(Literal(kind: found.kind, bytes: text.bytes[inner], needsPostgres: found.needsPostgres))
            places.append(Place(range: first.start..<token.end, hasPrefix: found.hasPrefix))
            return .kind(found.kind == .decimal ? TextShape.numberType(text.bytes[inner]) ?? "" : found.kind.rawValue)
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
            let (place, number): (Place, String) = (places[index], "$\(firstNumber + offset)")
            // The engine reads an interval's text, by the rules of the statement's dialect.
            let name: String = literals[index].kind == .interval ? "CAST(\(number) AS VARCHAR)" : number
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

    struct Found {
        let kind: Kind
        var hasPrefix: Bool = false
        var needsPostgres: Bool = false
    }

    private static let intervalUnits: [String] = [
        "year", "quarter", "month", "week", "day", "hour", "minute", "second", "milli", "micro", "decade", "centur",
        "millenn",
    ]

    func literal(at place: Int) -> Found? {
        let token: Token = text.tokens[place]
        if token.kind == .integer || token.kind == .number {
            guard let type = TextShape.numberType(text.bytes[token.range]) else { return nil }
            let kind: Kind = type == "i" ? .integer : type == "b" ? .bigint : .decimal
            if isOperand(place) { return Found(kind: kind) }
            return isInExpression(place) ? Found(kind: kind, needsPostgres: true) : nil
        }
        // A string may have doubled quotes, or go on in the next line.
        guard token.kind == .string, text.bytes[token.start] == UInt8(ascii: "'"),
            !text.bytes[token.start + 1..<token.end - 1].contains(UInt8(ascii: "'")), kind(at: place + 1) != .string
        else { return nil }
        if let type = typeWord(at: place - 1) {
            return kind(at: place - 2) == .dot || hasUnit(type, at: place + 1)
                ? nil : Found(kind: type, hasPrefix: true)
        }
        if isCast(place) { return castType(at: place + 2).map { Found(kind: $0) } }
        if isOperand(place) { return Found(kind: .string) }
        let isArgument: Bool = [.leftParen, .comma].contains(kind(at: place - 1)) || isWord(place - 1, "zone")
        let isPattern: Bool = isWord(place - 1, "like") || isWord(place - 1, "ilike")
        return isArgument || isPattern || isInExpression(place) ? Found(kind: .string, needsPostgres: true) : nil
    }

    private func isCast(_ place: Int) -> Bool {
        kind(at: place + 1) == .cast
            || kind(at: place - 1) == .leftParen && isWord(place - 2, "cast") && isWord(place + 1, "as")
    }

    /// As in INTERVAL '1' DAY.
    private func hasUnit(_ type: Kind, at place: Int) -> Bool {
        type == .interval && kind(at: place) == .word
            && Self.intervalUnits.contains(where: text.lowered(text.tokens[place]).hasPrefix)
    }

    /// A number alone may be a column's position, or part of a type. After a sign the engine takes both for one literal.
    private func isInExpression(_ place: Int) -> Bool {
        let follows: Bool = kind(at: place - 1) == .symbol
        let hasLeftOperand: Bool = isLiteral(place - 2) || [.rightParen, .quotedWord].contains(kind(at: place - 2))
        if follows, text.isSymbol(text.tokens[place - 1], "-"), !hasLeftOperand { return false }
        return follows || kind(at: place + 1) == .symbol || isCast(place)
            || isWord(firstItem(before: place) - 2, "array")
    }

    /// Of a list of literals.
    private func firstItem(before place: Int) -> Int {
        var first: Int = place
        while kind(at: first - 1) == .comma, isLiteral(first - 2), place - first <= 2 * SlottedText.literalsMax {
            first -= 2
        }
        return first
    }

    private func kind(at place: Int) -> Token.Kind { text.token(at: place).kind }
    private func isWord(_ place: Int, _ word: String) -> Bool { text.isWord(text.token(at: place), word) }
    private func isLiteral(_ place: Int) -> Bool { [.integer, .number, .string].contains(kind(at: place)) }

    private func typeWord(at place: Int) -> Kind? {
        guard kind(at: place) == .word else { return nil }
        return [.date, .timestamp, .timestamptz, .interval, .uuid].first { isWord(place, $0.rawValue) }
    }

    private func castType(at place: Int) -> Kind? {
        guard let type = typeWord(at: place) else { return nil }
        let namesZone: Bool = type == .timestamp && isWord(place + 2, "time") && isWord(place + 3, "zone")
        let end: Int = place + (namesZone ? 4 : 1)
        guard ![.leftParen, .leftBracket, .dot].contains(kind(at: end)), !isWord(end, "array"), !hasUnit(type, at: end)
        else { return nil }
        return namesZone && isWord(place + 1, "with") ? .timestamptz : type
    }

    /// In a larger expression an integer literal would adapt its width, which a parameter does not.
    private func isOperand(_ place: Int) -> Bool {
        guard ![.symbol, .leftBracket, .dot, .colon].contains(kind(at: place + 1)) else { return false }
        let before: Token = text.token(at: place - 1)
        if before.kind == .symbol {
            return ["=", "<", ">", "<=", ">=", "<>", "!="].contains { text.isSymbol(before, $0) }
        }
        if ["between", "limit", "offset"].contains(where: { isWord(place - 1, $0) }) { return true }
        if isWord(place - 1, "and") { return isLiteral(place - 2) && isWord(place - 3, "between") }
        let first: Int = firstItem(before: place)
        return kind(at: first - 1) == .leftParen && isWord(first - 2, "in")
    }
}
