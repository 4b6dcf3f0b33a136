/// A place where an expression may name a column: `column`, `relation.column` or `schema.relation.column`.
public struct ColumnMention: Sendable {
    public let relation: String?
    public let name: String
    /// The bytes of all its parts, and of the last.
    public let range: Range<Int>
    public let nameRange: Range<Int>
    /// The bytes of the outermost query in brackets that it stands in.
    public let subquery: Range<Int>?
    /// Whether a comma or a list's beginning stands before it, and a comma, FROM or the end behind it.
    public let isAlone: Bool
}

extension SQLText {
    /// Every name that is neither a function's, a type's, a relation's nor an alias. Keywords are among them: the caller knows its columns. O(tokens).
    public func columnMentions(in range: Range<Int>? = nil) -> [ColumnMention] {
        let part = Array(tokens(in: range ?? 0..<bytes.count).filter { $0.kind != .end && $0.kind != .semicolon })
        var found: [ColumnMention] = []
        var subquery: Range<Int>?
        var place = 0
        while place < part.count {
            let first = place
            place += 1
            if part[first].start >= subquery?.upperBound ?? 0 { subquery = bracketedQuery(part[first...]) }
            guard part[first].isName else { continue }
            while place + 1 < part.count, part[place].kind == .dot, part[place + 1].isName { place += 2 }
            let (before, next) = (first > 0 ? part[first - 1] : nil, place < part.count ? part[place] : nil)
            guard let name = name(part[place - 1]), isOperand(behind: before, of: first > 1 ? part[first - 2] : nil, before: next) else { continue }
            let opens = before.map { token in token.kind == .comma || ["select", "distinct", "returning"].contains { isWord(token, $0) } } ?? true
            found.append(
                ColumnMention(
                    relation: place - first > 1 ? self.name(part[place - 3]) : nil, name: name, range: part[first].start..<part[place - 1].end,
                    nameRange: part[place - 1].range, subquery: subquery, isAlone: opens && next.map { $0.kind == .comma || isWord($0, "from") } ?? true))
        }
        return found
    }

    /// Tokens outside of brackets, and the brackets.
    public var outermost: [Token] {
        var depth = 0
        return tokens.filter { token in
            if token.kind == .rightParen || token.kind == .rightBracket { depth -= 1 }
            defer { if token.kind == .leftParen || token.kind == .leftBracket { depth += 1 } }
            return depth == 0 && token.kind != .end && token.kind != .semicolon
        }
    }

    /// The outermost tokens of each item, where the text is a plain SELECT … FROM.
    public var selectItems: [ArraySlice<Token>]? {
        let outer = outermost
        guard outer.count > 1, isWord(outer[0], "select"), !isWord(outer[1], "distinct"),
            let from = outer.indices.dropFirst().first(where: { isWord(outer[$0], "from") && !isWord(outer[$0 - 1], "distinct") })
        else { return nil }
        return outer[1..<from].split { $0.kind == .comma }
    }

    /// What the text calls relations of a name: that, and their aliases.
    public func references(to relation: String) -> Set<String> {
        let parser = Parser(self)
        let read = tokens.indices.filter { isWord(tokens[$0], "from") }.flatMap { parser.relations(from: $0 + 1, to: tokens.count - 1) }
        return Set(read.filter { $0.name.last.name == relation }.map(\.reference.name))
    }

    private func isOperand(behind before: Token?, of earlier: Token?, before next: Token?) -> Bool {
        if let next, [.leftParen, .dot, .string, .assign].contains(next.kind) || isSymbol(next, "=>") { return false }
        guard let before else { return true }
        if before.kind == .leftParen, let earlier, isWord(earlier, "extract") { return false }
        return before.kind != .cast && before.kind != .dot && !["as", "join", "collate"].contains { isWord(before, $0) }
    }

    private func bracketedQuery(_ tokens: ArraySlice<Token>) -> Range<Int>? {
        guard let open = tokens.first, open.kind == .leftParen, let word = tokens.dropFirst().first, isWord(word, "select") || isWord(word, "with") else { return nil }
        var depth = 0
        let close = tokens.first { token in
            depth += token.kind == .leftParen ? 1 : token.kind == .rightParen ? -1 : 0
            return depth == 0
        }
        return close.map { open.start..<$0.end }
    }
}

/// Changes of a text. They do not overlap; what is inserted at one place keeps its order.
public struct TextEdits {
    public let text: SQLText
    private var all: [(range: Range<Int>, text: String)] = []

    public init(_ text: SQLText) { self.text = text }

    public mutating func replace(_ range: Range<Int>, _ text: String) { all.append((range, text)) }
    public mutating func insert(at place: Int, _ text: String) { all.append((place..<place, text)) }

    public var sql: String {
        var sql = ""
        var copied = 0
        for edit in all.enumerated().sorted(by: {
            ($0.element.range.lowerBound, $0.element.range.count, $0.offset) < ($1.element.range.lowerBound, $1.element.range.count, $1.offset)
        }) {
            sql += text.string(copied..<max(copied, edit.element.range.lowerBound)) + edit.element.text
            copied = max(copied, edit.element.range.upperBound)
        }
        return sql + text.string(copied..<text.bytes.count)
    }
}
