package import Base
internal import Catalog
internal import SQLSyntax

/// The columns of one relation that a policy's condition may read. In doubt it does.
package struct PolicyReads {
    private var names: Set<String> = []
    private var readsAll = false

    /// `dataset` is the name of the policy's own dataset.
    package init(_ condition: String, relation: String, dataset: String) throws(LeibrixError) {
        let text = try SQLText("(\(condition)\n)")
        func name(_ place: Int) -> String? { text.name(text.token(at: place)).map(ColumnDefinition.folded) }
        let (own, outer) = (ColumnDefinition.folded(relation), ColumnDefinition.folded(dataset))
        let aliases = Set(text.references(to: relation).map(ColumnDefinition.folded)).union([own])
        let queries = text.subqueries.filter { query in query.contains { name($0) == own } }
        var declared: Set<String> = []
        for place in Set(queries.flatMap { $0.dropFirst() }).sorted() {
            let (before, next) = (text.token(at: place - 1), text.token(at: place + 1))
            readsAll = readsAll || text.selectsAllColumns(at: place)
            guard let word = name(place) else { continue }
            let isOuter = before.kind == .dot && name(place - 2) == outer && !aliases.contains(outer)
            if !isOuter { names.insert(word) }
            guard aliases.contains(word), before.kind != .dot, next.kind != .dot else { continue }
            // An alias that renames columns by position, or that stands for the whole row.
            readsAll = readsAll || next.kind == .leftParen || word == own || !declared.insert(word).inserted
        }
        readsAll = readsAll || queries.isEmpty
    }

    package func mayRead(_ column: String) -> Bool { readsAll || names.contains(ColumnDefinition.folded(column)) }
}

extension SQLText {
    /// The tokens of each query in brackets, brackets included. A query comes before those inside it.
    package var subqueries: [ClosedRange<Int>] {
        var (open, found): ([Int], [ClosedRange<Int>]) = ([], [])
        for (place, current) in tokens.enumerated() {
            if current.kind == .leftParen { open.append(place) }
            guard current.kind == .rightParen, let first = open.popLast() else { continue }
            if ["select", "with", "from", "table"].contains(where: { isWord(tokens[first + 1], $0) }) {
                found.append(first...place)
            }
        }
        return found.sorted { $0.lowerBound < $1.lowerBound }
    }

    fileprivate func selectsAllColumns(at place: Int) -> Bool {
        let (before, current) = (tokens[place - 1], tokens[place])
        if isSymbol(current, "*") {
            return [.comma, .dot, .rightParen].contains(before.kind)
                || ["select", "distinct", "all"].contains { isWord(before, $0) }
        }
        return before.kind == .leftParen && isWord(current, "from")
            || ["natural", "table", "columns"].contains { isWord(current, $0) }
    }
}
