// Clauses of PostgreSQL's queries that the engine's grammar lacks:
//
//   (…) SEARCH DEPTH FIRST BY a SET o         -> (…), lbx_depth_7(o) AS (SELECT a), of which CDuckDB's `walks` makes columns
//   (…) CYCLE a SET m USING p                 -> (…), lbx_cycle_9(m, p) AS (SELECT true, false, a)
//   FROM ROWS FROM (f(x), g(y))               -> the numbered rows of each, in a full join by their numbers
internal import Base

extension Rewriter {
    mutating func rewriteClause() -> Bool {
        if isWord(index, "rows") { return rewriteRowsFrom() }
        guard kind(index - 1) == .rightParen else { return false }
        let isSearched = rewriteSearch()
        return rewriteCycle() || isSearched
    }

    private mutating func rewriteSearch() -> Bool {
        guard isWord(index, "search"), isWord(index + 1, "depth") || isWord(index + 1, "breadth"), isWord(index + 2, "first"), isWord(index + 3, "by"),
            let set = afterNames(index + 4), token(at: set + 1).isName
        else { return false }
        let name = "lbx_\(text.lowered(token(at: index + 1)))_\(index)"
        replace(index, set + 2, with: ", \(name)(\(names(set + 1, set + 2))) AS (SELECT \(names(index + 4, set)))")
        return true
    }

    private mutating func rewriteCycle() -> Bool {
        guard isWord(index, "cycle"), let set = afterNames(index + 1), token(at: set + 1).isName else { return false }
        var (using, marks) = (set + 2, "true, false")
        if isWord(using, "to"), let other = next("default", from: using), let end = next("using", from: other), other > using + 1, end > other + 1 {
            (using, marks) = (end, "\(text.string(text.span(using + 1, other))), \(text.string(text.span(other + 1, end)))")
        }
        guard isWord(using, "using"), token(at: using + 1).isName else { return false }
        let added = "\(names(set + 1, set + 2)), \(names(using + 1, using + 2))"
        replace(index, using + 2, with: ", lbx_cycle_\(index)(\(added)) AS (SELECT \(marks), \(names(index + 1, set)))")
        return true
    }

    /// The SET behind a list of names.
    private func afterNames(_ first: Int) -> Int? {
        var place = first
        while token(at: place).isName, kind(place + 1) == .comma { place += 2 }
        return token(at: place).isName && isWord(place + 1, "set") ? place + 1 : nil
    }

    private func names(_ first: Int, _ end: Int) -> String { (first..<end).compactMap { text.name(token(at: $0)) }.map(sqlIdentifier).joined(separator: ", ") }

    private func next(_ word: String, from first: Int) -> Int? { (first..<text.tokens.count).first { isWord($0, word) } }

    private mutating func rewriteRowsFrom() -> Bool {
        guard isWord(index + 1, "from"), kind(index + 2) == .leftParen, isItemOfFrom(index), isRelation(index), !isWord(index + 3, "select") else { return false }
        let end = afterBracket(index + 2)
        let numbered = "(SELECT *, row_number() OVER () AS lbx_place FROM "
        let commas = commas(index + 2)
        func close(_ number: Int) -> String { ") AS lbx_rows_\(number)" + (number > 0 ? " USING (lbx_place)" : "") }
        for (number, comma) in commas.enumerated() { swaps[comma] = close(number) + " FULL JOIN " + numbered }
        let isCounted = isWord(end, "with") && isWord(end + 1, "ordinality")
        if isCounted { (swaps[end], swaps[end + 1]) = ("", "") }
        let opening = "(SELECT * EXCLUDE (lbx_place)\(isCounted ? ", lbx_place AS ordinality" : "") FROM " + numbered
        closeWith(close(commas.count) + " ORDER BY lbx_place", at: end - 1)
        return open(from: index, nameAt: index + 1, opening, close: nil, at: end)
    }
}
