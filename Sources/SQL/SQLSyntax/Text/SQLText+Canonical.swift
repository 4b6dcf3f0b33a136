/// Whether two expressions say the same: what ON CONFLICT names against what an index is over.
extension SQLText {
    /// The tokens of an expression with names folded, comments and brackets around all of it left out. Equal texts mean the same; unequal
    /// ones may, too.
    public func canonical(_ range: Range<Int>? = nil) -> [String] {
        var words: ArraySlice<Token> = (range.map { Array(tokens(in: $0)) } ?? tokens.filter { $0.kind != .end })[...]
        while let inner = unwrapped(words) { words = inner }
        return words.map { token in name(token) ?? stringValue(token).map { "'" + $0 } ?? (isSymbol(token, "!=") ? "<>" : string(token)) }
    }

    /// The parts of an expression that AND joins, each in its canonical form.
    public func conjuncts(_ range: Range<Int>? = nil) -> Set<[String]> {
        let words = canonical(range)
        var parts: [[String]] = [[]]
        var depth = 0
        var isBetween = false
        for word in words {
            if word == "(" { depth += 1 } else if word == ")" { depth -= 1 }
            if depth == 0, word == "or" { return [words] }
            if depth == 0, word == "between" { isBetween = true }
            if depth == 0, word == "and" {
                if !isBetween {
                    parts.append([])
                    continue
                }
                isBetween = false
            }
            parts[parts.count - 1].append(word)
        }
        return Set(parts.map(Self.withoutBrackets))
    }

    private static func withoutBrackets(_ words: [String]) -> [String] {
        var words = words[...]
        while words.count > 2, words.first == "(", words.last == ")" {
            var depth = 0
            for (place, word) in words.enumerated() {
                if word == "(" { depth += 1 } else if word == ")" { depth -= 1 }
                if depth == 0, place < words.count - 1 { return Array(words) }
            }
            words = words.dropFirst().dropLast()
        }
        return Array(words)
    }

    /// What stands between the first bracket and the last, where they are a pair.
    private func unwrapped(_ words: ArraySlice<Token>) -> ArraySlice<Token>? {
        guard words.count > 2, words.first?.kind == .leftParen else { return nil }
        var depth = 0
        for (place, token) in words.enumerated() {
            if token.kind == .leftParen { depth += 1 } else if token.kind == .rightParen { depth -= 1 }
            if depth == 0 { return place == words.count - 1 ? words.dropFirst().dropLast() : nil }
        }
        return nil
    }
}
