// GROUP BY a primary key: the key decides a row, so a query may name the row's other columns. The engine wants them all in GROUP BY; here is
// what a text says of its groups, so that who knows the tables can add them.

/// A GROUP BY clause with the relations of its query.
public struct GroupingClause: Sendable {
    /// The last token of the clause.
    public var last: Int
    /// The items that are plain columns: (relation, column), the relation where it is written.
    public var columns: [(relation: String?, column: String)] = []
    public var relations: [LockingQuery.Relation]
}

extension SQLText {
    /// Every GROUP BY of the text, those of subqueries, too. O(length) a clause.
    public var groupings: [GroupingClause] {
        tokens.indices.dropLast().compactMap { isWord(tokens[$0], "group") && isWord(self.token(at: $0 + 1), "by") ? grouping(at: $0) : nil }
    }

    /// The same text in which the engine finds more behind some of its tokens.
    public func inserting(_ insertions: [Int: String]) -> SQLText {
        var text = self
        text.insertions = insertions
        return text
    }

    /// The same text, in which the engine finds others in the place of some tokens.
    public func swapping(_ swaps: [Int: String]) -> SQLText {
        var text = self
        text.swaps = swaps
        return text
    }

    private static let wordsBehindGroups: Set<String> = [
        "having", "order", "limit", "offset", "fetch", "window", "union", "intersect", "except", "for", "qualify", "returning", "on",
    ]

    private func grouping(at group: Int) -> GroupingClause? {
        guard let from = clause("from", before: group) else { return nil }
        var grouping = GroupingClause(last: group + 1, relations: Parser(self).relations(from: from + 1, to: group))
        var depth = 0
        var item: [Token] = []
        for place in (group + 2)..<tokens.count {
            let token = tokens[place]
            let isEnd = token.kind == .end || token.kind == .semicolon || token.kind == .rightParen
                || token.kind == .word && Self.wordsBehindGroups.contains(lowered(token))
            if depth == 0, isEnd || token.kind == .comma {
                grouping.columns += [item, selected(item, before: from)].compactMap(column)
                item = []
                if isEnd { break } else { continue }
            }
            if token.kind == .leftParen { depth += 1 }
            if token.kind == .rightParen { depth -= 1 }
            item.append(token)
            grouping.last = place
        }
        return grouping
    }

    /// The expression of the select list that GROUP BY 1 or GROUP BY alias stands for; empty for any other item.
    private func selected(_ item: [Token], before from: Int) -> [Token] {
        guard item.count == 1, let select = clause("select", before: from) else { return [] }
        var depth = 0
        let list = tokens[(select + 1)..<from].drop { isWord($0, "distinct") || isWord($0, "all") }.split { token in
            depth += [.leftParen, .leftBracket].contains(token.kind) ? 1 : [.rightParen, .rightBracket].contains(token.kind) ? -1 : 0
            return depth == 0 && token.kind == .comma
        }
        // Behind a star nobody knows the places.
        for (place, entry) in list.map(Array.init).prefix(while: { !isSymbol($0[$0.count - 1], "*") }).enumerated() {
            let isNamed = entry.count > 2 && isWord(entry[entry.count - 2], "as")
            if Int(string(item[0])) == place + 1 || isNamed && name(entry[entry.count - 1]) == name(item[0]) { return isNamed ? entry.dropLast(2) : entry }
        }
        return []
    }

    /// name, relation.name or schema.relation.name.
    private func column(_ item: [Token]) -> (relation: String?, column: String)? {
        let names = stride(from: 0, to: item.count, by: 2).compactMap { name(item[$0]) }
        guard item.count == names.count * 2 - 1, names.count <= 3, stride(from: 1, to: item.count, by: 2).allSatisfy({ item[$0].kind == .dot }) else { return nil }
        return (names.count > 1 ? names[names.count - 2] : nil, names[names.count - 1])
    }

    /// The word that begins a clause of the same query, before a token.
    private func clause(_ word: String, before index: Int) -> Int? {
        var depth = 0
        for place in stride(from: index - 1, through: 0, by: -1) {
            switch tokens[place].kind {
            case .rightParen: depth += 1
            case .leftParen:
                if depth == 0 { return nil }
                depth -= 1
            case .word where depth == 0 && isWord(tokens[place], word) && !(place > 0 && isWord(self.token(at: place - 1), "distinct")): return place
            default: break
            }
        }
        return nil
    }
}
