// Predicates and types that the engine's grammar lacks, as operators and types of our own. CDuckDB gives them their meaning:
//
//   x LIKE ANY (a), x !~~* ALL (a), x ~ ANY (a)  -> x `%| (a) ..: a match with one or each pattern of an array
//   x SIMILAR TO p                                -> x `~= p: the engine would take the pattern for a regular expression
//   x BETWEEN SYMMETRIC a AND b                   -> x `>< (a, b)
//   x::varchar(3), CAST(x AS char(3))             -> x::lbx_varchar(3), which keeps the length
//   x::float                                      -> x::lbx_float: double precision, where the engine's is single
//   EXISTS (SELECT FROM t)                        -> EXISTS (SELECT 1 FROM t)
internal import Base

extension Rewriter {
    /// A match with ANY or ALL at the token `index`, which may be the NOT in front of it.
    mutating func rewriteMatchOfArray() -> Bool {
        let isNegated = isWord(index, "not")
        let name = isNegated ? index + 1 : index
        let quantifier = name + 1
        let isAny = isWord(quantifier, "any") || isWord(quantifier, "some")
        guard isAny || isWord(quantifier, "all"), kind(quantifier + 1) == .leftParen, let match = EngineWords.matches[text.lowered(token(at: name))] else { return false }
        let isNot = isNegated != match.negates
        let isQuery = isWord(quantifier + 2, "select") || isWord(quantifier + 2, "with")
        replace(index, quantifier + 1, with: " `\(isNot ? "!" : "")\(match.symbol)\(isAny ? "|" : "&") \(isQuery ? "array" : "")")
        return true
    }

    mutating func rewriteSimilar() -> Bool {
        let isNegated = isWord(index, "not")
        let name = isNegated ? index + 1 : index
        guard isWord(name, "similar"), isWord(name + 1, "to") else { return false }
        let hasEscape = isWord(name + 3, "escape")
        if hasEscape {
            swaps[name + 3] = ","
            closeWith(")", at: name + 5)
        }
        replace(index, name + 2, with: (isNegated ? "`!~= " : "`~= ") + (hasEscape ? "lbx_backslashed(" : ""))
        return true
    }

    mutating func rewriteSymmetric() -> Bool {
        let isNegated = isWord(index, "not")
        let between = isNegated ? index + 1 : index
        guard isWord(between, "between"), isWord(between + 1, "symmetric"), let and = endOfOperand(between + 2), isWord(and, "and"), let end = endOfOperand(and + 1)
        else { return false }
        swaps[and] = ","
        closeWith(")", at: end)
        replace(index, between + 2, with: "`\(isNegated ? "!" : "")>< (")
        return true
    }

    /// The token behind an operand of BETWEEN.
    private func endOfOperand(_ first: Int) -> Int? {
        var end = first
        while end < text.tokens.count {
            switch kind(end) {
            case .leftParen, .leftBracket, .leftBrace:
                end = afterBracket(end)
                continue
            case .rightParen, .rightBracket, .rightBrace, .comma, .semicolon, .end: return end > first ? end : nil
            case .word where Rewriter.behindOperand.contains(text.lowered(token(at: end))): return end > first ? end : nil
            default: end += 1
            }
        }
        return nil
    }

    private static let behindOperand: Set<String> = [
        "and", "or", "then", "when", "else", "end", "as", "from", "where", "group", "order", "having", "limit", "offset", "fetch", "union", "intersect", "except", "window",
        "is", "asc", "desc", "returning", "on",
    ]

    // MARK: Lengths

    /// The type that begins at a token, where it has a length or means another type to the engine: what stands for it, and the token behind its name.
    func typeWithLength(_ first: Int) -> (name: String, end: Int)? {
        guard kind(first) == .word else { return nil }
        var end = first + 1
        var isFixed = true
        switch text.lowered(token(at: first)) {
        case "varchar": isFixed = false
        case "character", "char", "nchar":
            if isWord(end, "varying") {
                isFixed = false
                end += 1
            }
        case "bpchar": break
        case "interval":
            var parser = Parser(text, at: end)
            guard let fields = try? parser.intervalFields(), kind(parser.index) != .leftBracket else { return nil }
            return ("lbx_interval(\(fields.modifier))", parser.index)
        case "float": return kind(end) == .leftParen ? nil : ("lbx_float", end)
        default: return nil
        }
        guard kind(end) == .leftParen, kind(end + 1) == .integer, kind(end + 2) == .rightParen, kind(end + 3) != .leftBracket else { return nil }
        return (isFixed ? "lbx_char" : "lbx_varchar", end)
    }

    /// TABLESAMPLE SYSTEM (10) is a tenth of the rows; the engine would read ten rows.
    mutating func rewriteSample() -> Bool {
        guard isWord(index, "tablesample"), isWord(index + 1, "system") || isWord(index + 1, "bernoulli"), kind(index + 2) == .leftParen, kind(index + 4) == .rightParen
        else {
            return false
        }
        swaps[index + 4] = " PERCENT)"
        return false
    }

    // MARK: Empty lists

    mutating func rewriteEmptySelect() -> Bool {
        guard isWord(index, "select"), isWord(index + 1, "from") || isWord(index + 1, "where"), kind(index - 1) == .leftParen else { return false }
        closeWith(" 1", at: index + 1)
        return false
    }
}
