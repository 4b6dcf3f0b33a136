// Expressions in a form that can be compared: their tokens, with each field as one element, however it is reached.
//
//   sum("lines"."n" * CAST(("lines"."facts" ->> 'price') AS double precision))
//   sum ( «n» * «facts.price» )
internal import SQLSyntax

extension PageQuery {
    enum Element: Hashable {
        case token(String)
        case field(String)
    }

    /// Whether the call is of `*` or of one column, with nothing to compute.
    func isPlain(call: Range<Int>) -> Bool {
        let first: Int =
            call.lowerBound + (parser.text.isWord(parser.text.token(at: call.lowerBound + 2), "distinct") ? 3 : 2)
        let end: Int? =
            parser.text.isSymbol(parser.text.token(at: first), "*")
            ? first + 1 : references?[first]?.written.places.upperBound
        return end == call.upperBound - 1
    }

    func spelling(of places: Range<Int>) -> [Element] {
        var elements: [Element] = []
        var place: Int = places.lowerBound
        while place < places.upperBound {
            if let found = number(at: place) ?? field(at: place), found.end <= places.upperBound {
                elements.append(.field(found.name))
                place = found.end
            } else {
                let token: Token = parser.text.tokens[place]
                elements.append(.token(token.kind == .word ? parser.text.lowered(token) : parser.text.string(token)))
                place += 1
            }
        }
        return elements
    }

    /// `"a"`, `"a"['b']`, `("a")."b"` or `("a" ->> 'b')`, and the token behind it.
    func field(at start: Int) -> (name: String, end: Int)? {
        let text: SQLText = parser.text
        func kind(_ place: Int) -> Token.Kind { text.token(at: place).kind }
        func key(_ place: Int) -> String { "." + (text.stringValue(text.token(at: place)) ?? "") }
        let isBracketed: Bool = kind(start) == .leftParen
        guard let column = references?[isBracketed ? start + 1 : start] else { return nil }
        var (name, place): (String, Int) = (column.field, column.written.places.upperBound)
        guard isBracketed else {
            guard kind(place) == .leftBracket else { return (name, place) }
            return nested(name + key(place + 1), end: place + 3)
        }
        let first: Int = place
        while kind(place + 1) == .string, ["->", "->>"].contains(where: { text.isSymbol(text.token(at: place), $0) }) {
            (name, place) = (name + key(place + 1), place + 2)
        }
        guard kind(place) == .rightParen else { return nil }
        place += 1
        while kind(place) == .dot {
            (name, place) = (name + "." + (text.name(text.token(at: place + 1)) ?? ""), place + 2)
        }
        // One key with a dot would have the name of two.
        let keys: [String] = (first..<place).filter { kind($0) != .dot }.map { text.string(text.token(at: $0)) }
        let hasDot: Bool = keys.contains { $0.contains(".") }
        return name == column.field || hasDot ? nil : nested(name, end: place)
    }

    /// nil if a column has that name, such as one of a join.
    private func nested(_ name: String, end: Int) -> (name: String, end: Int)? {
        for (join, names) in columns {
            let prefix: String = join.map { $0 + "." } ?? ""
            if names.contains(where: { prefix + $0 == name }) { return nil }
        }
        return (name, end)
    }

    /// A document's field as the console casts it, where only a number can stand. Elsewhere the cast is a test of the
    /// visitor's own.
    private func number(at start: Int) -> (name: String, end: Int)? {
        let text: SQLText = parser.text
        guard text.isWord(text.token(at: start), "cast"), text.token(at: start + 2).kind == .leftParen,
            let found = field(at: start + 2),
            zip(found.end..., ["as", "double", "precision"]).allSatisfy({ text.isWord(text.token(at: $0), $1) })
        else { return nil }
        let (before, after): (Token, Token) = (text.token(at: start - 1), text.token(at: found.end + 4))
        let isOperand: Bool = ["+", "-", "*", "/"].contains { text.isSymbol(before, $0) || text.isSymbol(after, $0) }
        let isSummed: Bool = ["sum", "avg"].contains { text.isWord(text.token(at: start - 2), $0) }
        guard isOperand || isSummed && after.kind == .rightParen else { return nil }
        return (found.name, found.end + 4)
    }
}
