internal import Base
internal import SQLSyntax

/// A text with one item left of each long IN (…) of constants and parameters. Neither names nor types of a query depend on the others, and
/// to describe thousands of them takes longer than to run the statement.
struct AbridgedText {
    private(set) var sql = ""
    /// The parameters that are left out, each with the one that is left of its list.
    private(set) var leaders: [Int: Int] = [:]

    private static let bytesMin = 2_048
    private static let itemsMin = 32

    /// nil where no list is long.
    init?(_ whole: String) {
        guard whole.utf8.count >= Self.bytesMin, let text = try? SQLText(whole) else { return nil }
        let tokens = text.tokens
        var copied = 0
        var place = 0
        while place + 2 < tokens.count {
            guard tokens[place + 1].kind == .leftParen, text.isWord(tokens[place], "in"), let items = Self.items(text, from: place + 2), items.count >= Self.itemsMin
            else {
                place += 1
                continue
            }
            let numbers = items.map { item in item.firstNonNil { text.parameterNumber(tokens[$0]) } }
            let kept = numbers.firstIndex { $0 != nil } ?? 0
            if let leader = numbers[kept] { for case let number? in numbers where number != leader { leaders[number] = leader } }
            sql += text.string(copied..<tokens[place + 1].end) + text.string(tokens[items[kept].lowerBound].start..<tokens[items[kept].upperBound - 1].end)
            place = items[items.count - 1].upperBound
            copied = tokens[place].start
        }
        guard copied > 0 else { return nil }
        sql += text.string(copied..<text.bytes.count)
    }

    /// Tokens of each item up to the bracket that closes the list; nil where one is more than a constant or a parameter, with a cast or a sign.
    private static func items(_ text: SQLText, from first: Int) -> [Range<Int>]? {
        var items: [Range<Int>] = []
        var start = first
        while start < text.tokens.count {
            var end = start
            var depth = 0
            while depth > 0 || text.tokens[end].kind != .comma && text.tokens[end].kind != .rightParen {
                if text.tokens[end].kind == .leftParen { depth += 1 } else if text.tokens[end].kind == .rightParen { depth -= 1 }
                end += 1
                guard end < text.tokens.count, end - start <= 12 else { return nil }
            }
            let value = text.tokens[start]
            let isPlain = end == start + 1 && (value.isLiteral || value.kind == .parameter || text.isWord(value, "null"))
            let isSigned = end == start + 2 && text.isSymbol(value, "-") && text.token(at: start + 1).isLiteral
            let isCast =
                end > start + 4 && text.isWord(value, "cast")
                && (text.token(at: start + 2).isLiteral || text.token(at: start + 2).kind == .parameter || text.isWord(text.token(at: start + 2), "null"))
            guard isPlain || isSigned || isCast else { return nil }
            items.append(start..<end)
            if text.tokens[end].kind == .rightParen { return items }
            start = end + 1
        }
        return nil
    }
}
