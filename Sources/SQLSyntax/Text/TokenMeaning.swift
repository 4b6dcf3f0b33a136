/// What the engine would not find out by itself about a token, and is told in its text.
public enum TokenMeaning: Sendable, Hashable {
    /// A constant or parameter has this type.
    case cast(String)
    /// A column is one of this relation.
    case column(of: String)
    /// A call in FROM unnests rows, each field of which is a column.
    case fields
    /// A relation's name, with or without a star, is its whole row: these columns, or nil for all that the engine sees.
    case row(columns: [String]?)
}

extension SQLText {
    /// The same text with these meanings, and no others, for the tokens that begin at these bytes.
    public func meaning(_ meanings: [Int: TokenMeaning]) -> SQLText {
        var text = self
        text.meanings = [:]
        for (start, meaning) in meanings {
            var place = firstToken(from: start)
            guard place < tokens.count, tokens[place].start == start else { continue }
            if case .cast = meaning {
                // To the grammar the sign belongs to the number.
                if isSymbol(tokens[place], "-"), token(at: place + 1).kind == .integer { place += 1 }
                // And it makes constants of some words: EXTRACT(year FROM …).
                guard tokens[place].isString || [.parameter, .integer].contains(tokens[place].kind) || isWord(tokens[place], "null") else { continue }
            }
            text.meanings[place] = meaning
        }
        return text
    }
}
