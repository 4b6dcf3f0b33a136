internal import CPostgresGrammar

/// Where names stand for values in a statement, by their first bytes: there PL/pgSQL looks for a variable.
package struct ValueNames {
    package private(set) var values: Set<Int> = []
    /// Those that are an item of a select list by themselves, and give their column its name.
    package private(set) var items: Set<Int> = []
    /// Those that find a column by its name alone, where a namespace is given.
    package private(set) var columns: Set<Int> = []

    /// Of a statement, or of what follows a SELECT. nil where the tree does not show all of it. Positions count from `origin`.
    package static func of(_ sql: String, isStatement: Bool, origin: Int, in namespace: Namespace?) -> ValueNames? {
        let head = isStatement ? "" : "SELECT "
        let start = origin - head.utf8.count
        guard var names = read(head + sql, isStatement: isStatement, origin: start) else { return nil }
        guard let uses = namespace.flatMap({ ColumnUses.of(head + sql, in: $0) }) else { return names }
        for (position, (written, column)) in uses.references where written == [column.path?.last] { names.columns.insert(start + position) }
        // The grammar does not know the items that a star stands for.
        names.values.subtract(uses.itemKeys.map { start + $0 })
        return names
    }

    private static func read(_ sql: String, isStatement: Bool, origin: Int) -> ValueNames? {
        GrammarNode.reading(sql, origin: origin) { root in
            var names = ValueNames()
            var labels: Set<Int> = []
            for (place, node) in root.all.enumerated() {
                switch node.kind {
                case LBX_NODE_OTHER: return nil
                case LBX_NODE_TARGET where node.number != 0: return nil
                case LBX_NODE_COLUMN where !labels.contains(node.position): names.values.insert(node.position)
                case LBX_NODE_COMBINATION: labels.formUnion(node[1].items.map { $0[0].position })
                case LBX_NODE_SELECT:
                    labels.formUnion(node.keysByLabel)
                    if isStatement || place > 0 { names.items.formUnion(node[4].items.filter { $0.text.isEmpty && $0[0].kind == LBX_NODE_COLUMN }.map(\.position)) }
                default: break
                }
            }
            return names
        }
    }
}

extension GrammarNode {
    /// Where the ORDER BY, GROUP BY or DISTINCT ON of a SELECT names one of its items.
    fileprivate var keysByLabel: [Int] {
        let keys = (self[1].items.map { $0[0] } + self[7].items + self[10].items).filter { $0.kind == LBX_NODE_COLUMN && $0[0].items.count == 1 }
        guard !keys.isEmpty else { return [] }
        let names = self[4].items.map { item -> String? in
            guard item.text.isEmpty else { return item.text }
            // An item that has its name from a variable loses it with the variable.
            let name = item[0].expression.impliedName
            return item.all.contains { $0.kind == LBX_NODE_COLUMN && $0[0].names == [name] } ? nil : name
        }
        return keys.filter { names.contains($0[0][0].text) }.map(\.position)
    }
}
