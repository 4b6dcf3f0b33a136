/// What the engine would not find out by itself about a token, and is told in its text.
public enum TokenMeaning: Sendable, Hashable {
    /// A text or NULL has this type.
    case cast(String)
    /// A column is one of this relation.
    case column(of: String)
    /// A call in FROM unnests rows, each field of which is a column.
    case fields
}

extension SQLText {
    /// The same text with these meanings, and no others, for the tokens that begin at these bytes.
    public func meaning(_ meanings: [Int: TokenMeaning]) -> SQLText {
        var text = self
        text.meanings = [:]
        for (start, meaning) in meanings {
            let place = firstToken(from: start)
            guard place < tokens.count, tokens[place].start == start else { continue }
            // The grammar makes constants of some words, too: EXTRACT(year FROM …).
            if case .cast = meaning, !tokens[place].isString, !isWord(tokens[place], "null") { continue }
            text.meanings[place] = meaning
        }
        return text
    }
}
