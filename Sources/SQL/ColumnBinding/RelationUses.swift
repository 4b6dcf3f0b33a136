internal import Base
internal import Catalog
internal import SQLSyntax

/// Where a query reads one relation, and which names could mean a column of it. In doubt a name does.
struct RelationUses {
    private static let placeholder: String = "lbx_placeholder"

    /// The query with a placeholder and an alias for each use.
    private let text: SQLText
    /// The first token of each placeholder.
    private let places: [Int]
    /// Folded.
    private var names: Set<String> = []
    /// A star, a whole row, NATURAL or a list of aliases takes columns without naming them.
    private var readsAll: Bool = false

    /// `isInPath`: whether its name without a schema means the relation too. nil if the query does not read it.
    init?(of relation: DatasetName, in sql: String, isInPath: Bool) {
        guard var marked = try? SQLText(sql) else { return nil }
        for schema in relation.isPublic ? [relation.schema, "main"] : [relation.schema] {
            let replaced: String = marked.renaming(
                (schema, relation.name), to: (Self.placeholder, "rows"), isInPath: isInPath)
            guard let next = try? SQLText(replaced) else { return nil }
            marked = next
        }
        text = marked
        places = marked.tokens.indices.filter { [marked] in
            marked.name(marked.tokens[$0]) == Self.placeholder && marked.token(at: $0 + 1).kind == .dot
        }
        guard !places.isEmpty else { return nil }
        for place in places { note(place) }
    }

    func mayRead(_ column: String) -> Bool { readsAll || mayName(column) }
    func mayName(_ column: String) -> Bool { names.contains(ColumnDefinition.folded(column)) }

    /// The query with `source`, which is in parentheses, in the place of each use.
    func replaced(by source: String) -> String {
        var edits = TextEdits(text)
        for place in places {
            var (first, replacement): (Int, String) = (place, source)
            if isWord(first - 1, "only") { first -= 1 }
            if isWord(first - 1, "table") { (first, replacement) = (first - 1, "SELECT * FROM " + source) }
            edits.replace(text.tokens[first].start..<text.tokens[place + 2].end, replacement)
        }
        return edits.sql
    }

    private mutating func note(_ place: Int) {
        let aliasPlace: Int = isWord(place + 3, "as") ? place + 4 : place + 3
        let (alias, (query, isInJoin)) = (name(aliasPlace), enclosingQuery(of: place))
        // One entry for each open parenthesis: whether it begins a subquery.
        var open: [Bool] = []
        var hasSelectList: Bool = false
        for index in query {
            let (token, before, next) = (text.tokens[index], text.token(at: index - 1), text.token(at: index + 1))
            if token.kind == .leftParen { open.append(beginsQuery(index + 1)) }
            if token.kind == .rightParen { _ = open.popLast() }
            let isOwnLevel: Bool = !open.contains(true)
            // A join in parentheses can have an alias of its own.
            let mayBeOwn: Bool = before.kind != .dot || isInJoin || name(index - 2) == alias
            if isStar(index), mayBeOwn, isOwnLevel || before.kind == .dot, !isOfExists(index) { readsAll = true }
            if isOwnLevel, text.string(token).hasPrefix("#") { readsAll = true }
            guard let word = name(index), index != aliasPlace else { continue }
            if isOwnLevel, isWord(index, "select") { hasSelectList = true }
            if isWord(index, "natural") || isWord(index, "columns") && next.kind == .leftParen { readsAll = true }
            // A label, a type, a function, or the field of EXTRACT.
            if isWord(index - 1, "as") || before.kind == .cast || next.kind == .leftParen || next.isString { continue }
            if before.kind == .leftParen, isWord(index - 2, "extract") { continue }
            if word == alias, before.kind != .dot, next.kind != .dot { readsAll = true }
            if mayBeOwn { names.insert(word) }
        }
        let hasAliasList: Bool = text.token(at: aliasPlace + 1).kind == .leftParen
        if hasAliasList || !hasSelectList || isWord(place - 1, "table") { readsAll = true }
    }

    /// The tokens of the innermost query around a place, which alone can name its columns.
    private func enclosingQuery(of place: Int) -> (tokens: Range<Int>, isInJoin: Bool) {
        var (open, isInJoin): ([Int], Bool) = ([], false)
        for index in text.tokens.indices {
            if text.tokens[index].kind == .leftParen { open.append(index) }
            guard text.tokens[index].kind == .rightParen, let first = open.popLast(), first < place, place < index
            else { continue }
            guard beginsQuery(first + 1) else {
                isInJoin = true
                continue
            }
            // (SELECT a FROM t) ORDER BY b
            if !isWord(index + 1, "order") { return (first + 1..<index, isInJoin) }
            return (first + 1..<text.tokens.count, isInJoin)
        }
        let first: Int = text.tokens[..<place].lastIndex { $0.kind == .semicolon }.map { $0 + 1 } ?? 0
        let end: Int = text.tokens[place...].firstIndex { $0.kind == .semicolon } ?? text.tokens.count
        return (first..<end, isInJoin)
    }

    private func beginsQuery(_ index: Int) -> Bool {
        ["select", "with", "from", "table"].contains { isWord(index, $0) }
    }

    /// Not a product, and not that of count(*).
    private func isStar(_ index: Int) -> Bool {
        guard text.isSymbol(text.tokens[index], "*") else { return false }
        let before: Token = text.token(at: index - 1)
        return before.kind == .comma || before.kind == .dot || text.token(at: index + 1).kind == .comma
            || ["select", "distinct", "all"].contains { isWord(index - 1, $0) }
            || ["from", "exclude", "replace", "rename", "like"].contains { isWord(index + 1, $0) }
    }

    /// EXISTS (SELECT * FROM …) shows no column, unless it compares rows.
    private func isOfExists(_ star: Int) -> Bool {
        isWord(star - 1, "select") && isWord(star - 3, "exists") && isWord(star + 1, "from")
            && !text.tokens[star...].contains { text.isWord($0, "except") || text.isWord($0, "intersect") }
    }

    private func isWord(_ index: Int, _ word: String) -> Bool { text.isWord(text.token(at: index), word) }

    private func name(_ index: Int) -> String? {
        text.name(text.token(at: index)).map { ColumnDefinition.folded(TwinNames.shown($0)) }
    }
}
