extension PageRelations {
    /// One place where a statement names a relation.
    public struct Read: Sendable {
        /// Which of the relation's rows can affect the statement's answer, or make it fail.
        public enum Reach: Sendable {
            case noRows
            /// Those that are joined to rows of the page's relation.
            case partners
            case allRows
        }

        public let relation: RelationName
        /// Its alias, if it is joined.
        public let join: String?
        public let reach: Reach
    }

    /// What each of the parser's `relations` reads.
    func reads(_ parser: RestrictedParser, columns: [String?: [String]]) -> [Read] {
        let shownOnly = joinsThatAreOnlyShown(parser, columns)
        return parser.relations.map { use in
            let isShownOnly = use.join.map { shownOnly.contains($0) } ?? false
            let reach: Read.Reach = parser.wantsNoRows ? .noRows : isShownOnly ? .partners : .allRows
            return Read(relation: use.relation, join: use.join, reach: reach)
        }
    }

    /// The joins whose columns are selected as they are, and are in no expression or condition: the engine may compute
    /// those before it joins, on any row. Empty unless it is certain which relation each name means.
    private func joinsThatAreOnlyShown(_ parser: RestrictedParser, _ columns: [String?: [String]]) -> Set<String> {
        // A subquery could make up keys, or compute with what another has selected. An alias could pose as a parent.
        guard parser.queries == 1, let first = parser.relations.first, first.relation == root, !first.hasAlias else {
            return []
        }
        var joined: [String: RelationName] = [:]
        var names: Set<String> = [root.name.lowercased()]
        for use in parser.relations.dropFirst() {
            guard let join = joins.first(where: { $0.alias == use.join }),
                join.parent.map({ joined[$0] != nil }) ?? true, names.insert(join.alias.lowercased()).inserted
            else { return [] }
            joined[join.alias] = join.relation
        }
        var shown = Set(joined.keys)
        for column in parser.columns where !column.isPlain {
            // Any other name may be an item's alias, or a field of a struct, of any of the relations.
            guard column.path.count == 2, column.path[0] == root.name || joined[column.path[0]] != nil,
                columns[column.path[0] == root.name ? nil : column.path[0]]?.contains(column.path[1]) == true
            else { return [] }
            shown.remove(column.path[0])
        }
        return shown
    }
}
