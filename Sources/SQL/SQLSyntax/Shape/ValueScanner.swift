/// Finds the values of a statement for `TextShape`, by its tokens alone.
struct ValueScanner {
    private typealias Item = (literal: TextShape.Literal, first: Int, last: Int)

    let text: SQLText
    let tokens: Range<Int>
    private(set) var literals: [TextShape.Literal] = []
    private(set) var slots: [TextShape.Slot] = []
    /// The depth of brackets, and those of the lists of keys and the select lists that have not ended.
    private var depth: Int = 0
    private var keyDepths: [Int] = []
    private var outputDepths: [Int] = []

    private static let commands: [String] = ["select", "with", "insert", "update", "delete"]
    /// Words that an operand may follow.
    private static let openers: Set<String> = [
        "select", "where", "and", "or", "not", "between", "like", "ilike", "in", "set", "then", "else", "when", "limit",
        "offset", "returning", "on", "case", "having", "zone",
    ]
    private static let keyClauseEnds: [String] = ["having", "limit", "offset", "select", "returning"]
    private static let outputStarts: [String] = ["select", "pivot", "unpivot"]
    private static let comparisons: [String] = ["=", "<", ">", "<=", ">=", "<>", "!="]
    private static let stringTypes: [String] = ["date", "timestamp", "timestamptz", "interval", "uuid"]
    private static let intervalUnits: [String] = [
        "year", "quarter", "month", "week", "day", "hour", "minute", "second", "milli", "micro", "decade", "centur",
        "millenn",
    ]

    init(text: SQLText, tokens: Range<Int>) { (self.text, self.tokens) = (text, tokens) }

    /// False if the statement has no values that parameters could stand for.
    mutating func scan() -> Bool {
        guard let first = tokens.first, Self.commands.contains(where: { isWord(first, $0) }) else { return false }
        var place: Int = first
        while place < tokens.upperBound {
            let token: Token = text.tokens[place]
            switch token.kind {
            case .namedParameter, .unterminated, .other: return false
            case .leftParen, .leftBracket:
                depth += 1
                if isWord(place - 1, "on"), isWord(place - 2, "distinct") { keyDepths.append(depth) }
                place = addList(after: place) ?? place
            case .rightParen, .rightBracket:
                depth -= 1
                if keyDepths.last ?? depth > depth { keyDepths.removeLast() }
                if outputDepths.last ?? depth > depth { outputDepths.removeLast() }
            case .word where kind(at: place - 1) != .dot && !isWord(place - 1, "as"): noteClause(at: place)
            case .parameter: guard addValue(at: place) else { return false }
            case .integer, .number, .string: _ = addValue(at: place)
            default: break
            }
            guard literals.count <= SyntaxLimits.liftedMax else { return false }
            place += 1
        }
        return !slots.isEmpty
    }

    private mutating func noteClause(at place: Int) {
        if isWord(place, "by") {
            if keyDepths.last != depth { keyDepths.append(depth) }
        } else if keyDepths.last == depth, Self.keyClauseEnds.contains(where: { isWord(place, $0) }) {
            keyDepths.removeLast()
        }
        if outputDepths.last != depth {
            if Self.outputStarts.contains(where: { isWord(place, $0) }) { outputDepths.append(depth) }
        } else if isWord(place, "where") || isWord(place, "from") && !isWord(place - 1, "distinct") {
            outputDepths.removeLast()
        }
    }

    private mutating func addValue(at place: Int) -> Bool {
        guard let item = item(endingAt: place) else { return false }
        var slot = TextShape.Slot(items: literals.count..<literals.count + 1, bytes: text.span(item.first, place + 1))
        let prefix: Range<Int>? = kind(at: place) == .string ? typePrefix(before: place) : nil
        if let prefix {
            slot.typePrefix = text.span(prefix.lowerBound, prefix.upperBound)
            slot.bytes = text.span(prefix.lowerBound, place + 1)
        } else if !item.literal.isParameter, !isOperand(item) {
            return false
        }
        let isCast: Bool = kind(at: place + 1) == .cast || isWord(place - 2, "cast") && isWord(place + 1, "as")
        let type: Int? = prefix?.lowerBound ?? (isCast && kind(at: place) == .string ? place + 2 : nil)
        slot.isInterval = type.map { isWord($0, "interval") } ?? false
        // In INTERVAL '1' DAY the unit belongs to the literal.
        if slot.isInterval, isUnit(at: prefix == nil ? place + 3 : place + 1) { return false }
        let isTyped: Bool = type.map { type in Self.stringTypes.contains { isWord(type, $0) } } ?? false
        (slot.isCompared, slot.isKey) = (outputDepths.isEmpty && (isTyped || isCompared(item)), !keyDepths.isEmpty)
        literals.append(item.literal)
        slots.append(slot)
        return true
    }

    /// Returns the place of its last token, if a list opens here.
    private mutating func addList(after open: Int) -> Int? {
        let isArray: Bool =
            kind(at: open) == .leftBracket && isWord(open - 1, "array") && kind(at: open - 2) == .leftParen
            && ["any", "all", "some"].contains { isWord(open - 3, $0) }
        guard isArray || kind(at: open) == .leftParen && isWord(open - 1, "in") else { return nil }
        var (items, cast, end): ([TextShape.Literal], Range<Int>?, Int) = ([], nil, open)
        repeat {
            let hasSign: Bool = text.isSymbol(text.token(at: end + 1), "-")
            guard items.count < TextShape.longListMin - 1, let item = item(endingAt: end + (hasSign ? 2 : 1)),
                item.first == end + 1
            else { return nil }
            let hasCast: Bool = kind(at: item.last + 1) == .cast && kind(at: item.last + 2) == .word
            let own: Range<Int>? = hasCast ? text.span(item.last + 1, item.last + 3) : nil
            guard items.isEmpty || own.map({ text.bytes[$0] }) == cast.map({ text.bytes[$0] }) else { return nil }
            items.append(item.literal)
            (cast, end) = (own, item.last + (hasCast ? 3 : 1))
        } while kind(at: end) == .comma
        guard kind(at: end) == (isArray ? .rightBracket : .rightParen) else { return nil }
        let range: Range<Int> = literals.count..<literals.count + items.count
        slots.append(
            TextShape.Slot(
                items: range, isList: true, isCompared: outputDepths.isEmpty, isKey: !keyDepths.isEmpty,
                bytes: text.span(open + 1, end),
                itemCast: cast))
        literals += items
        return end - 1
    }

    /// nil unless the token is a parameter, a plain string, or a plain number.
    private func item(endingAt place: Int) -> Item? {
        let token: Token = text.token(at: place)
        switch token.kind {
        case .parameter: return text.parameterNumber(token).map { (.parameter($0), place, place) }
        case .string:
            // A string may go on in the next line.
            guard text.bytes[token.start] == UInt8(ascii: "'"), kind(at: place - 1) != .string,
                kind(at: place + 1) != .string
            else { return nil }
            return text.stringValue(token).map { (.string($0), place, place) }
        case .integer, .number:
            // A cast binds more tightly than a sign.
            let isNegative: Bool =
                text.isSymbol(text.token(at: place - 1), "-") && opensOperand(place - 2) && kind(at: place + 1) != .cast
            return number(token, isNegative: isNegative).map { ($0, isNegative ? place - 1 : place, place) }
        default: return nil
        }
    }

    /// Up to 18 digits, with at most a point between them.
    private func number(_ token: Token, isNegative: Bool) -> TextShape.Literal? {
        var (value, point): (Int64, Int?) = (0, nil)
        guard token.range.count <= 18 else { return nil }
        for index in token.range {
            let byte: UInt8 = text.bytes[index]
            if byte == UInt8(ascii: "."), point == nil, index > token.start, index + 1 < token.end {
                point = index
            } else if (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) {
                value = value * 10 + Int64(byte - UInt8(ascii: "0"))
            } else {
                return nil
            }
        }
        // The least integer is a bigint behind a further sign.
        guard value != 1 << 31 else { return nil }
        if isNegative { value = -value }
        guard let point else { return .integer(value) }
        return .decimal(value, digits: UInt8(token.range.count - 1), scale: UInt8(token.end - point - 1))
    }

    /// The tokens of DATE, or of TIMESTAMP WITH TIME ZONE, before a string.
    private func typePrefix(before place: Int) -> Range<Int>? {
        let namesZone: Bool = isWord(place - 1, "zone") && isWord(place - 4, "timestamp") && !isWord(place - 3, "at")
        let first: Int = namesZone ? place - 4 : place - 1
        guard kind(at: first) == .word, Self.stringTypes.contains(where: { isWord(first, $0) }),
            kind(at: first - 1) != .dot
        else { return nil }
        return first..<place
    }

    private func isUnit(at place: Int) -> Bool {
        kind(at: place) == .word && Self.intervalUnits.contains(where: text.lowered(text.tokens[place]).hasPrefix)
    }

    private func opensOperand(_ place: Int) -> Bool {
        switch kind(at: place) {
        case .leftParen, .comma, .symbol: place >= tokens.lowerBound
        case .word: place >= tokens.lowerBound && Self.openers.contains(text.lowered(text.tokens[place]))
        default: false
        }
    }

    private func isOperand(_ item: Item) -> Bool {
        guard ![.leftParen, .leftBracket, .dot, .colon].contains(kind(at: item.last + 1)), opensOperand(item.first - 1)
        else { return false }
        // A call with one string may be a cast, as in date('…').
        if case .string = item.literal, kind(at: item.first - 1) == .leftParen, kind(at: item.last + 1) == .rightParen {
            return kind(at: item.first - 2) == .comma
                || ["values", "any", "all"].contains { isWord(item.first - 2, $0) }
        }
        // A number that stands alone may be the place of a column, also in brackets.
        guard case .integer = item.literal, !keyDepths.isEmpty else { return true }
        return kind(at: item.first - 1) == .symbol || kind(at: item.last + 1) == .symbol
    }

    private func isCompared(_ item: Item) -> Bool {
        guard ![.symbol, .cast].contains(kind(at: item.last + 1)) else { return false }
        let before: Int = item.first - 1
        if kind(at: before) == .symbol { return Self.comparisons.contains { text.isSymbol(text.tokens[before], $0) } }
        return isWord(before, "between") || isWord(before, "limit") || isWord(before, "offset")
            || isWord(before, "and") && isWord(before - 2, "between")
    }

    private func kind(at place: Int) -> Token.Kind { text.token(at: place).kind }
    private func isWord(_ place: Int, _ word: String) -> Bool { text.isWord(text.token(at: place), word) }
}
