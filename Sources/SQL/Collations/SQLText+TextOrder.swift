// Whether SQL may order text, judged by its words alone, for those who have no plan to ask. Whatever orders values
// counts, unless they are evidently not text.
package import SQLSyntax

extension SQLText {
    private static let comparisons: Set<String> = ["<", "<=", ">", ">=", "between"]
    private static let extremes: Set<String> = ["min", "max", "least", "greatest"]
    private static let clockWords: Set<String> = ["now", "current_date", "current_timestamp", "localtimestamp"]
    /// Operators whose result may be text although an operand is not.
    private static let textOperators: Set<String> = ["||", "->", "->>", "#>", "#>>"]
    private static let directions: Set<String> = ["asc", "desc", "nulls", "first", "last"]

    private static let caseWords: Set<String> = ["lower", "upper", "lcase", "ucase", "initcap", "ilike", "substring"]
    private static let caseOperators: Set<String> = ["~", "~*", "!~", "!~*", "~~*", "!~~*"]

    /// Whether it may change or ignore the case of letters, or match them by their class.
    package var mayDependOnCase: Bool {
        tokens.contains { token in
            if token.kind == .symbol { return Self.caseOperators.contains(string(token)) }
            return name(token).map { Self.caseWords.contains($0) || $0.hasPrefix("regexp_") } ?? false
        }
    }

    /// ASC or DESC for the operators that compare bytes in ORDER BY … USING.
    func byteOrderDirection(_ token: Token) -> String? {
        isSymbol(token, "~<~") ? "ASC" : isSymbol(token, "~>~") ? "DESC" : nil
    }

    /// Whether `'…'::name` begins here, which has the order of bytes. That is of no matter to an equality.
    func isNameConstant(at place: Int) -> Bool {
        tokens[place].isString && token(at: place + 1).kind == .cast && isWord(token(at: place + 2), "name")
            && !["=", "<>", "!="].contains(string(token(at: place - 1)))
            && !["[", "::", "collate"].contains(string(token(at: place + 3)).lowercased())
    }

    /// `plain` are the names that stand only for values without a collation.
    package func mayOrderText(plain: Set<String>) -> Bool {
        tokens.indices.contains { place in
            let word: String = tokens[place].kind == .symbol ? string(tokens[place]) : name(tokens[place]) ?? ""
            if Self.comparisons.contains(word) {
                let isJoined: Bool = Self.textOperators.contains(string(token(at: place - 2)))
                return (isJoined || !isPlain(at: place - 1, plain)) && !beginsPlainOperand(at: place + 1, plain)
            }
            if Self.extremes.contains(word), token(at: place + 1).kind == .leftParen {
                return !beginsPlainOperand(at: place + 2, plain)
            }
            return word == "order" && isWord(token(at: place + 1), "by") && !arePlainKeys(at: place + 2, plain)
        }
    }

    /// Only bare columns are evident: a number is a position in the select list.
    private func arePlainKeys(at first: Int, _ plain: Set<String>) -> Bool {
        var place: Int = first
        while true {
            place = endOfName(at: place)
            guard plain.contains(name(token(at: place)) ?? "") else { return false }
            repeat { place += 1 } while Self.directions.contains(name(token(at: place)) ?? "")
            let next: Token = token(at: place)
            guard next.kind == .comma else {
                return [.rightParen, .semicolon, .end].contains(next.kind)
                    || ["limit", "offset", "fetch"].contains { isWord(next, $0) }
            }
            place += 1
        }
    }

    private func endOfName(at place: Int) -> Int {
        var last: Int = place
        while token(at: last + 1).kind == .dot { last += 2 }
        return last
    }

    private func isPlain(at place: Int, _ plain: Set<String>) -> Bool {
        guard let name = name(token(at: place)) else { return [.integer, .number].contains(token(at: place).kind) }
        return token(at: place - 1).kind != .cast && (Self.clockWords.contains(name) || plain.contains(name))
    }

    private func beginsPlainOperand(at place: Int, _ plain: Set<String>) -> Bool {
        let last: Int = endOfName(at: place)
        let next: Token = token(at: last + 1)
        let isCall: Bool = next.kind == .leftParen && !isWord(token(at: last), "now")
        return isPlain(at: last, plain) && !isCall && next.kind != .cast
            && !Self.textOperators.contains(string(next))
    }
}
