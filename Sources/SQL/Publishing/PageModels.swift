public import ExploreSQL

/// The model of a page's relation, and those of the relations that it joins. Any of them can hide a column.
public struct PageModels: Sendable {
    public let own: ModelFile
    public let related: [RelationName: ModelFile]

    public init(_ own: ModelFile, related: [RelationName: ModelFile] = [:]) {
        (self.own, self.related) = (own, related)
    }

    /// In doubt a column is hidden: the case of a name does not count, and since a struct or a document is read
    /// whole, hiding one of its fields hides all of it.
    func hidden(among paths: [PageDefinition.ColumnPath], of page: PageDefinition) -> Set<PageDefinition.ColumnPath> {
        var names: Set<String> = Set(own.hiddenFields.map { $0.lowercased() })
        for join in page.relations.joins {
            names.formUnion((related[join.relation]?.hiddenFields ?? []).map { "\(join.alias).\($0)".lowercased() })
        }
        let aliases: Set<String> = Set(page.relations.joins.map { $0.alias.lowercased() })
        return Set(
            paths.filter { path in
                let field: String = path.field.lowercased()
                return names.contains(field) || !aliases.contains(field) && names.contains { $0.hasPrefix(field + ".") }
            })
    }
}
