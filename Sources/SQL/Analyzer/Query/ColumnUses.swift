/// Where a stored text names columns, and which they are. Definitions are kept as texts, and must go on meaning the same when tables change.
package struct ColumnUses: Sendable {
    package struct Column: Sendable {
        /// nil where it is computed, or was not found.
        package var origin: AnalyzedColumn.Origin?
        /// The names that find it most surely; nil where it was not found.
        package var path: [String]?
    }

    /// By their first bytes: names as they are written.
    package var references: [Int: (names: [String], column: Column)] = [:]
    /// The same of stars, with the names before them; no columns where they are not known.
    package var stars: [Int: (names: [String], columns: [Column]?)] = [:]
    /// Labels in GROUP BY and ORDER BY, and the item that each stands for, from 1.
    package var labels: [Int: (name: String, item: Int)] = [:]
    /// Keys of these clauses that name an item and a column.
    var itemKeys: Set<Int> = []
    /// False where the text has a part that the analyzer does not look into.
    package var isWhole = true

    /// nil where PostgreSQL's grammar does not read the query.
    package static func of(_ query: String, in namespace: Namespace) -> ColumnUses? {
        guard let syntax = StatementSyntax(query) else { return nil }
        var analyzer = QueryAnalyzer(namespace: namespace, rules: namespace.rules, isPostgres: true, given: [:])
        analyzer.uses = ColumnUses()
        _ = analyzer.values(of: syntax, Scope())
        return analyzer.affords(0) ? analyzer.uses : nil
    }

    mutating func note(_ names: [String], at position: Int, _ scope: Scope) {
        let found = scope.column(names)
        references[position] = (names, Column(origin: found?.origin, path: found.flatMap(scope.path)))
    }

    mutating func note(star names: [String], at position: Int, _ scope: Scope) {
        stars[position] = (names, scope.star(names)?.map { Column(origin: $0.origin, path: scope.path(to: $0)) })
    }

    /// A name that is both a label and another column means either, by its clause: it is left out.
    mutating func note(key names: [String], at position: Int, among items: [Typed]?, _ scope: Scope) {
        guard names.count == 1 else { return note(names, at: position, scope) }
        guard let items else { return }
        guard let place = items.firstIndex(where: { $0.column.name == names[0] }) else { return note(names, at: position, scope) }
        if scope.column(names) != nil { itemKeys.insert(position) }
        if scope.lacks(names[0]) {
            labels[position] = (names[0], place + 1)
        } else if items[place].origin != nil, scope.column(names)?.origin == items[place].origin {
            note(names, at: position, scope)
        }
    }
}
