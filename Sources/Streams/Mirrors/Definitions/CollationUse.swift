internal import Base
internal import SQLSyntax

/// What a view or a generated column does with collations that do not exist here. Texts complete "it …".
package struct CollationUse: Sendable, Equatable {
    /// Why its rows or values can differ.
    package var rows: String?
    /// Why the order of its rows can.
    package var order: String?
    /// Whether its calls of `lower` and `upper` change ASCII's letters only, as under the collation C.
    package var foldsASCIIOnly = false

    package init() {}

    /// SQL of the source, with the same meaning here: `lower(a)` may become `translate(a, 'AB…', 'ab…')`.
    package func adapted(_ sql: String) -> String {
        guard foldsASCIIOnly, let text = try? SQLText(sql) else { return sql }
        let (small, capital) = ("'abcdefghijklmnopqrstuvwxyz'", "'ABCDEFGHIJKLMNOPQRSTUVWXYZ'")
        var edits = TextEdits(text)
        // For each open parenthesis: what is inserted before the closing one.
        var open: [String?] = []
        for (place, token) in text.tokens.enumerated() {
            if token.kind == .rightParen, let letters = open.popLast() ?? nil { edits.insert(at: token.start, letters) }
            guard token.kind == .leftParen else { continue }
            let name = text.token(at: place - 1)
            let isLower = text.isWord(name, "lower")
            guard isLower || text.isWord(name, "upper") else {
                open.append(nil)
                continue
            }
            edits.replace(name.range, "translate")
            open.append(isLower ? ", \(capital), \(small)" : ", \(small), \(capital)")
        }
        return edits.sql
    }
}
