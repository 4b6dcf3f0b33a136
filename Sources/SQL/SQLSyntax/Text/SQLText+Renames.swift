extension SQLText {
    /// How names become the engine's.
    public struct Renames: Sendable {
        package let name: @Sendable (String) -> String
        let sql: @Sendable (String) -> String

        public init(name: @escaping @Sendable (String) -> String, sql: @escaping @Sendable (String) -> String) {
            self.name = name
            self.sql = sql
        }
    }

    /// The same text, whose quoted names the engine is told as `renames` says.
    public func renaming(_ renames: Renames) -> SQLText {
        var text = self
        text.renames = renames
        return text
    }
}

extension SQLText {
    /// Relations that are read by a quoted name with capitals, those of WITH aside. O(length) where there are such names.
    public var quotedRelations: [ObjectName] {
        let places = tokens.indices.filter { tokens[$0].kind == .quotedWord && bytes[tokens[$0].range].contains { $0 >= 0x41 && $0 <= 0x5A } }
        guard !places.isEmpty else { return [] }
        let rewriter = Rewriter(self, 0..<bytes.count)
        return places.compactMap { place in
            var first = place
            while first >= 2, self.token(at: first - 1).kind == .dot, self.token(at: first - 2).isName { first -= 2 }
            let next = self.token(at: place + 1).kind
            guard next != .dot, next != .leftParen, rewriter.isRelation(first), let name = name(tokens[place]) else { return nil }
            let isItem = tokens.indices.dropLast(2).contains {
                self.name(tokens[$0]) == name && isWord(self.token(at: $0 + 1), "as") && self.token(at: $0 + 2).kind == .leftParen
            }
            guard !isItem else { return nil }
            return ObjectName(stride(from: first, through: place, by: 2).compactMap { part in
                self.name(tokens[part]).map { Identifier($0, position: position(tokens[first])) }
            })
        }
    }
}

extension Rewriter {
    /// "Id", where the engine could not tell it from id.
    mutating func renameQuoted(_ token: Token) -> Bool {
        guard let renames = text.renames, let name = text.name(token) else { return false }
        let other = renames.name(name)
        guard other != name else { return false }
        replace(index, index + 1, with: "\"\(other)\"")
        return true
    }
}
