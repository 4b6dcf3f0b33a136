// What administrators are told of a record, before and after they publish it.
public import Base
internal import ExploreSQL
internal import Visitors

extension Publication {
    public var summary: JSON {
        let relations: [JSON] = relations.map { relation in
            let names: Set<String> = Set(open.filter { page.relation(of: $0.join) == relation.name }.map(\.column))
            return [
                "schema": .string(relation.name.schema), "name": .string(relation.name.name),
                "columns": Self.json(relation.columns.map(\.name).filter(names.contains)),
                "protected": .bool(!relation.protections.isEmpty),
            ]
        }
        return [
            "content": .string(page.content), "locked": Self.json(options.locked),
            "unfiltered": .bool(options.isUnfiltered), "role": .optional(options.role), "relations": .array(relations),
            "columns": Self.json(openPaths.map(\.field)),
        ]
    }

    /// The summary, with the tiles that are left out, and with warnings if there are any.
    public func review(_ models: PageModels) throws(LeibrixError) -> [JSON.Member] {
        let omitted: [JSON] = try omittedParts(models.own).map { part in
            let needs: [String] = Set(closed(among: part.fields)).sorted()
            return ["kind": .string(part.kind.rawValue), "name": .string(part.name), "needs": Self.json(needs)]
        }
        let warnings: [String] = warnings(models)
        return (summary.members ?? []) + [JSON.Member("left_out", .array(omitted))]
            + (warnings.isEmpty ? [] : [JSON.Member("warnings", Self.json(warnings))])
    }

    /// Where hiding a column has not closed it.
    func warnings(_ models: PageModels) -> [String] {
        let hidden: Set<ColumnPath> = models.hidden(among: openPaths, of: page)
        return openPaths.filter(hidden.contains).map {
            "visitors can read the hidden column \($0.field)" + (page.keys.contains($0) ? ", which a join needs" : "")
        }
    }

    /// Every column that could be published, for an administrator to choose from.
    public func choices(_ models: PageModels, since last: Publication?) -> JSON {
        let hidden: Set<ColumnPath> = models.hidden(among: paths, of: page)
        let choices: [JSON] = paths.map { path in
            let isKnown: Bool = last.map { isSame(path, in: $0) } ?? false
            return [
                "name": .string(path.field), "join": .optional(path.join), "column": .string(path.column),
                "lockable": .bool(column(at: path)?.keyType != nil), "key": .bool(page.keys.contains(path)),
                "hidden": .bool(hidden.contains(path)),
                "published": .bool(isKnown && last?.open.contains(path) == true),
            ]
        }
        return .array(choices)
    }

    /// How this record differs from the last one, as clauses.
    public func changes(since last: Publication) -> [String] {
        var changes: [String] = []
        func list(_ title: String, _ paths: [ColumnPath]) {
            if !paths.isEmpty { changes.append("\(title): \(paths.map(\.field).joined(separator: ", "))") }
        }
        for relation in relations {
            guard let old = last.relations.first(where: { $0.name == relation.name }) else { continue }
            let isReplaced: Bool = old.identity != relation.identity
            if isReplaced { changes.append("\(relation.name.sql) was replaced by another relation of that name") }
            if isReplaced
                ? old.protections.count > relation.protections.count
                : !old.protections.isSubset(of: relation.protections)
            {
                changes.append("\(relation.name.sql) has lost row policies, so visitors may see more of its rows")
            }
        }
        if options != last.options { changes.append("it was \(last.options.clause), and becomes \(options.clause)") }
        for lock in locks where last.options.locked.contains(lock.field) {
            guard !isSame(ColumnPath(join: lock.join, column: lock.column.name), in: last) else { continue }
            changes.append("the locked name \(lock.field) now stands for another column")
        }
        list("columns that become readable", openPaths.filter { !last.open.contains($0) || !isSame($0, in: last) })
        list("columns that are no longer readable", last.openPaths.filter { !open.contains($0) })
        list("new columns that stay closed", paths.filter { !open.contains($0) && !isSame($0, in: last) })
        if page.content != last.page.content { changes.append("the saved page differs from the published one") }
        return changes + last.keptMeasures.map { "the measure \($0["name"]?.string ?? "") has another definition" }
    }

    private func column(at path: ColumnPath) -> RelationFacts.Column? {
        relation(of: path.join)?.columns.first { $0.name == path.column }
    }

    /// Whether the path means the same in both records. In a relation that was replaced, only its name can tell.
    private func isSame(_ path: ColumnPath, in last: Publication) -> Bool {
        let joins: [PageRelations.Join?] = [page, last.page].map { $0.relations.joins.first { $0.alias == path.join } }
        guard page.relations.root == last.page.relations.root, joins[0] == joins[1], let old = last.column(at: path)
        else { return false }
        return old.number == column(at: path)?.number
            || relation(of: path.join)?.identity != last.relation(of: path.join)?.identity
    }
}

extension Publication.Options {
    fileprivate var clause: String {
        guard admitsVisitors else { return "open to the tokens of users alone" }
        let rows: String = isUnfiltered ? "unfiltered" : "locked by \(locked.joined(separator: ", "))"
        return rows + (role.map { " under the role \($0)" } ?? "")
    }
}
