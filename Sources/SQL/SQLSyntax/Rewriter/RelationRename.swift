// A query in which a relation has another name than when it was written. FROM old becomes FROM new AS old, so that everything that
// stands before a column's name stays right.
internal import Base

extension SQLText {
    /// A relation by its schema and name.
    public typealias RelationPath = (schema: String, name: String)

    /// `isInPath`: whether the name without a schema means the relation, too. O(length).
    public func renaming(_ old: RelationPath, to new: RelationPath, isInPath: Bool) -> String {
        var rewriter = Rewriter(self, 0..<bytes.count)
        rewriter.rename(old, to: new, isInPath: isInPath)
        return rewriter.finish().assemble(session: { _ in "" }).sql
    }

    /// The relations that the text reads, of those whose last name is `wanted`: no columns, aliases or items
    /// of WITH. Works for both grammars.
    package func relations(named wanted: (String) -> Bool) -> [(schema: String?, name: String)] {
        let rewriter = Rewriter(self, 0..<bytes.count)
        let leaders = ["using", "pivot", "unpivot", "summarize", "describe", "copy"]
        return tokens.indices.compactMap { place in
            guard ![.dot, .leftParen].contains(rewriter.kind(place + 1)), let last = name(tokens[place]), wanted(last)
            else { return nil }
            var first = place
            while first > 1, rewriter.kind(first - 1) == .dot { first -= 2 }
            let isLed = leaders.contains { rewriter.isWord(first - 1, $0) }
            guard isLed || rewriter.isRelation(first) && !rewriter.isOperand(first) else { return nil }
            return first < place ? (name(tokens[place - 2]), last) : rewriter.isHidden(last) ? nil : (nil, last)
        }
    }

    /// With a schema in front of each relation that has none, where `schema` knows one.
    public func qualifying(_ schema: (String) -> String?) -> String {
        var rewriter = Rewriter(self, 0..<bytes.count)
        for (place, token) in tokens.enumerated() where rewriter.kind(place - 1) != .dot && ![.dot, .leftParen].contains(rewriter.kind(place + 1)) {
            guard let name = name(token), rewriter.isRelation(place), !rewriter.isOperand(place), let found = schema(name), !rewriter.isHidden(name) else { continue }
            rewriter.insert(sqlIdentifier(found) + ".", beforeToken: place)
        }
        return rewriter.finish().assemble(session: { _ in "" }).sql
    }
}

extension Rewriter {

    /// Behind the FROM of IS DISTINCT FROM, or of a call: extract(year FROM x).
    fileprivate func isOperand(_ place: Int) -> Bool {
        guard let from = (0..<place).last(where: { kind($0) != .leftParen }), isWord(from, "from") else { return false }
        let open = (0..<from).last { kind($0) == .leftParen && afterBracket($0) > from } ?? 0
        return isWord(from - 1, "distinct") || ["extract", "substring", "trim", "overlay"].contains { isWord(open - 1, $0) }
    }

    /// Whether a common table expression has the name.
    fileprivate func isHidden(_ name: String) -> Bool {
        text.tokens.indices.contains { place in
            guard names(place, name), isWord(place - 1, "with") || isWord(place - 1, "recursive") || kind(place - 1) == .comma else { return false }
            let behind = kind(place + 1) == .leftParen ? afterBracket(place + 1) : place + 1
            return isWord(behind, "as") && (kind(behind + 1) == .leftParen || isWord(behind + 1, "materialized") || isWord(behind + 1, "not"))
        }
    }

    fileprivate mutating func rename(_ old: SQLText.RelationPath, to new: SQLText.RelationPath, isInPath: Bool) {
        let isHidden = isHidden(old.name)
        while kind(index) != .end {
            let first = index
            let isRelation = token(at: first).isName && kind(first - 1) != .dot && isRelation(first)
            var last = first
            while token(at: last).isName, kind(last + 1) == .dot, token(at: last + 2).isName { last += 2 }
            index = last + 1
            guard token(at: first).isName, kind(first - 1) != .dot, kind(index) != .leftParen else { continue }
            if isRelation, !isOperand(first) {
                let isMeant = last == first ? isInPath && !isHidden : names(last - 2, old.schema)
                guard isMeant, names(last, old.name), kind(index) != .colon else { continue }
                // t *, ONLY (t) and alias: t get the plain form, which alone can be followed by an alias.
                var (start, alias): (Int, String?) = (first, old.name)
                if text.isSymbol(token(at: index), "*") { index += 1 }
                if kind(first - 1) == .leftParen, isWord(first - 2, "only") { (start, index) = (first - 1, index + 1) }
                if kind(first - 1) == .colon { (start, alias) = (first - 2, text.name(token(at: first - 2))) }
                if isWord(index, "as") || isBareAlias(index) { alias = nil }
                var relation: String = "\(sqlIdentifier(new.schema)).\(sqlIdentifier(new.name))"
                if let table = queryWord(before: start) { (start, relation) = (table, "SELECT * FROM " + relation) }
                replace(start, index, with: relation + (alias.map { " AS \(sqlIdentifier($0))" } ?? ""))
            } else if let place = stride(from: first, to: last - 3, by: 2).first(where: { names($0, old.schema) && names($0 + 2, old.name) }) {
                // schema.relation.column
                let end = index
                replace(first, place + 3, with: sqlIdentifier(old.name))
                index = end
            }
        }
    }

    /// The place of TABLE in the query TABLE [ONLY] t, which takes no alias. Not that of LOCK TABLE and the like.
    private func queryWord(before relation: Int) -> Int? {
        let place: Int = isWord(relation - 1, "only") ? relation - 2 : relation - 1
        guard isWord(place, "table") else { return nil }
        let leaders: [String] = ["union", "intersect", "except", "all", "distinct"]
        return kind(place - 1) != .word || leaders.contains { isWord(place - 1, $0) } ? place : nil
    }

    /// Of the word behind a relation. In PL/pgSQL, INTO and LOOP may stand there.
    private func isBareAlias(_ place: Int) -> Bool {
        guard token(at: place).isName, !isWord(place, "into") else { return false }
        let isLoop: Bool =
            isWord(place, "loop") && text.tokens.indices.contains { isWord($0, "end") && isWord($0 + 1, "loop") }
        return !isLoop && !Rewriter.afterFunction.contains(text.lowered(token(at: place)))
    }

    private func names(_ index: Int, _ name: String) -> Bool { text.name(token(at: index))?.lowercased() == name.lowercased() }
}
