// A page keeps the names that its columns had when it was published. After a dataset's source has renamed one, a
// subquery gives it that name again:
//
//   FROM "public"."bills"
//   FROM (SELECT "firm_id" AS "firm", "note" FROM "public"."bills")
//
// A name that is gone only fails, and a dataset lets none that a page uses pass to another column.
internal import Base
internal import Catalog
internal import Columnar
internal import ExploreSQL
internal import Visitors

struct PublishedSources {
    private var subqueries: [RelationName: String] = [:]

    /// `current` is what `Publication.facts` gives.
    init(_ publication: Publication, _ current: [RelationFacts?]) {
        for case (let relation, let facts?) in zip(publication.relations, current) where !facts.renames.isEmpty {
            let used = Set<String>(publication.columns(schema: relation.name.schema, name: relation.name.name))
            let list: [String] = relation.columns.map(\.name).filter { name in
                used.contains(name) && (facts.columns.isEmpty || facts.columns.contains { $0.name == name })
            }.map { name in
                (facts.renames[ColumnDefinition.folded(name)].map { sqlIdentifier($0) + " AS " } ?? "")
                    + sqlIdentifier(name)
            }
            if list.isEmpty { continue }
            subqueries[relation.name] = "(SELECT \(list.joined(separator: ", ")) FROM \(relation.name.sql))"
        }
    }

    /// What stands for a relation in FROM. It needs an alias.
    func sql(of relation: RelationName) -> String { subqueries[relation] ?? relation.sql }
}

extension Publication.Relation {
    /// With the renames of its own columns only, and those undone.
    func withPublishedNames(_ current: RelationFacts) -> RelationFacts {
        guard !current.renames.isEmpty else { return current }
        var facts: RelationFacts = current
        facts.renames = [:]
        for name in columns.map(\.name) {
            guard let now = current.renames[ColumnDefinition.folded(name)] else { continue }
            facts.renames[ColumnDefinition.folded(name)] = now
            if let place = current.columns.firstIndex(where: { $0.name == now }) { facts.columns[place].name = name }
            facts.enumColumns[name] = facts.enumColumns.removeValue(forKey: now)
        }
        return facts
    }
}
