public import Base

/// A part of a text for the engine that is put together from a statement's parts.
public enum TextPart: Sendable, Hashable {
    /// Written by the server, with marks where the session has its say (`SessionReference.mark`).
    case text(String)
    /// Bytes of the client's statement, rewritten like a query's.
    case source(Range<Int>)
    /// The same for the items of a FROM.
    case relations(Range<Int>)
    /// A parameter of the server's own: its number is above those of the client.
    case parameter(Int)
}

extension SQLText {
    /// One text for the engine from several parts. Errors inside `source` parts are told in the client's text; others at
    /// the part before them. O(length).
    public func composed(_ parts: [TextPart], database: String = firstDatabase) throws(LeibrixError) -> RewrittenSQL {
        try composed(parts, database: database) { _, _ in nil }
    }

    /// `written` is asked first for each of the client's parts.
    package func composed(
        _ parts: [TextPart], database: String, written: (_ range: Range<Int>, _ isFrom: Bool) -> [RewrittenSQL.Piece]?
    ) throws(LeibrixError) -> RewrittenSQL {
        var pieces: [RewrittenSQL.Piece] = []
        var origin = 0
        // Of the whole text: the first part to ask finds them for all.
        var qualifiers: Set<String>?
        for part in parts {
            switch part {
            case .text(let text): pieces += SessionReference.pieces(of: renames?.sql(text) ?? text, origin: origin)
            case .parameter(let number): pieces.append(.parameter(number, origin: origin))
            case .source(let range), .relations(let range):
                origin = range.upperBound
                if let own = written(range, part == .relations(range)) {
                    pieces += own
                    continue
                }
                var rewriter = Rewriter(self, range)
                (rewriter.database, rewriter.qualifiers) = (database, qualifiers)
                try rewriter.run()
                qualifiers = rewriter.qualifiers
                pieces += rewriter.finish().pieces
            }
        }
        return RewrittenSQL(bytes: bytes, pieces: pieces)
    }

    /// The index after the bracket that closes the one at `open`.
    package func afterBracket(_ open: Int) -> Int {
        var depth = 0
        var index = open
        while index < tokens.count {
            switch tokens[index].kind {
            case .leftParen, .leftBracket, .leftBrace: depth += 1
            case .rightParen, .rightBracket, .rightBrace:
                depth -= 1
                if depth == 0 { return index + 1 }
            case .end: return index
            default: break
            }
            index += 1
        }
        return tokens.count - 1
    }

    /// The tokens inside a range of bytes.
    public func tokens(in range: Range<Int>) -> ArraySlice<Token> {
        let start = firstToken(from: range.lowerBound)
        let end = firstToken { $0.end > range.upperBound || $0.kind == .end }
        return tokens[start..<max(start, end)]
    }

    /// The first token that begins at or behind a byte.
    public func firstToken(from byte: Int) -> Int { firstToken { $0.start >= byte } }

    /// Tokens lie in the text's order, so what holds from one of them on is found by halving.
    private func firstToken(_ matches: (Token) -> Bool) -> Int {
        var (low, high) = (0, tokens.count)
        while low < high {
            let middle = (low + high) / 2
            if matches(tokens[middle]) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
