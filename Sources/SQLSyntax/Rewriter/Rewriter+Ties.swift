// ORDER BY x OFFSET 2 FETCH FIRST 3 ROWS WITH TIES: the rows that the last of them is equal to come, too. The engine has no such clause, and
// ranks: the query becomes a relation, whose rows are kept up to the rank of the last.
//
//   SELECT a FROM t ORDER BY b FETCH FIRST 3 ROWS WITH TIES
//   -> SELECT a FROM t QUALIFY rank() OVER (ORDER BY b) <= (3) ORDER BY b
//
// What DISTINCT or a set operation makes of the rows comes before the order, so the query stands in brackets there.
internal import Base

extension Rewriter {
    /// At ORDER BY: whether the clauses behind it end in WITH TIES, and if so the way to it.
    mutating func rewriteTies() throws(LeibrixError) -> Bool {
        guard isWord(index, "order"), isWord(index + 1, "by"), let clauses = ties() else { return false }
        let order = text.span(index + 2, clauses.orderEnd)
        let count = clauses.count.map { "(\(text.string($0)))" } ?? "1"
        let offset = clauses.offset.map { " + (\(text.string($0)))" } ?? ""
        let written = text.string(order)
        let wanted = " QUALIFY rank() OVER (ORDER BY \(written)) <= \(count)\(offset) ORDER BY \(written)"
        let skipped = clauses.offset.map { " OFFSET \(text.string($0))" } ?? ""
        if let opening = firstOfCombined() { throw combined(opening) }
        if let place = (index + 2..<clauses.orderEnd).first(where: { isPlace($0) }) {
            throw LeibrixError(
                .notSupported, "ORDER BY \(text.string(token(at: place))) with WITH TIES is not supported", hint: "Write the column's name.",
                position: text.position(token(at: place)))
        }
        replace(index, clauses.end, with: wanted + skipped)
        return true
    }

    /// ORDER BY 1 names a column by its place; to rank() it would be a constant.
    private func isPlace(_ index: Int) -> Bool {
        guard kind(index) == .integer, kind(index - 1) == .comma || isWord(index - 1, "by") else { return false }
        return kind(index + 1) != .symbol && kind(index + 1) != .cast
    }

    private struct Ties {
        var orderEnd: Int
        var count: Range<Int>?
        var offset: Range<Int>?
        var end: Int
    }

    /// The clauses of this query from ORDER BY on; nil where they do not end in WITH TIES.
    private func ties() -> Ties? {
        var found = Ties(orderEnd: 0, count: nil, offset: nil, end: 0)
        var place = index + 2
        func skip(to words: [String]) -> Int {
            while kind(place) != .end, kind(place) != .rightParen, kind(place) != .semicolon, !words.contains(where: { isWord(place, $0) }) {
                place = kind(place) == .leftParen || kind(place) == .leftBracket ? afterBracket(place) : place + 1
            }
            return place
        }
        found.orderEnd = skip(to: ["offset", "fetch", "limit", "for"])
        while isWord(place, "offset") || isWord(place, "fetch") {
            let isOffset = isWord(place, "offset")
            place += isOffset ? 1 : 2
            let first = place
            let last = skip(to: ["row", "rows", "fetch", "offset", "with", "only"])
            let range = last > first ? text.span(first, last) : nil
            if isOffset { found.offset = range } else { found.count = range }
            if isWord(place, "row") || isWord(place, "rows") { place += 1 }
            if isWord(place, "with"), isWord(place + 1, "ties") {
                found.end = place + 2
                return found
            }
            if isWord(place, "only") { return nil }
        }
        return nil
    }

    /// The DISTINCT, UNION or its kind of this query, before its ORDER BY.
    private func firstOfCombined() -> Int? {
        var depth = 0
        for place in stride(from: index - 1, through: 0, by: -1) {
            switch kind(place) {
            case .rightParen: depth += 1
            case .leftParen:
                if depth == 0 { return nil }
                depth -= 1
            case .word where depth == 0:
                if ["union", "intersect", "except"].contains(where: { isWord(place, $0) }) { return place }
                if isWord(place, "distinct"), isWord(place - 1, "select") { return place }
            default: break
            }
        }
        return nil
    }

    private func combined(_ place: Int) -> LeibrixError {
        LeibrixError(
            .notSupported, "WITH TIES behind \(text.string(token(at: place)).uppercased()) is not supported",
            hint: "Put the query in brackets: SELECT * FROM (…) AS q ORDER BY … FETCH FIRST … WITH TIES.", position: text.position(token(at: place)))
    }
}
