// What a save or a changed model does to a record. Each can only take away from what tokens may read.
public import Base
public import ExploreSQL
public import Visitors

extension Publication {
    /// Closes the columns that the models have come to hide. A join cannot do without its keys.
    public mutating func hide(by models: PageModels) {
        let hidden: Set<ColumnPath> = models.hidden(among: openPaths, of: page)
        let kept: Set<ColumnPath> = hidden.intersection(openThoughHidden ?? namedColumns(models.own))
        open.subtract(hidden.subtracting(kept).subtracting(page.keys))
        openThoughHidden = kept
        // With a made-up key, one join could otherwise show its columns for the rows of another.
        let columns: [String?: Set<String>] = Dictionary(grouping: open, by: \.join).mapValues { Set($0.map(\.column)) }
        for aliases in Dictionary(grouping: page.aliases, by: page.relation(of:)).values {
            if aliases.contains(where: { columns[$0] != columns[aliases[0]] }) { confinesJoins = true }
        }
    }

    /// Follows a change of the models, and returns its effects on visitors as clauses.
    public mutating func follow(from old: PageModels, to new: PageModels) throws(LeibrixError) -> [String] {
        hide(by: old)
        let before: Publication = self
        let shown: ModelFile = try visiblePart(of: old.own)
        hide(by: new)
        let kept: [String] = shown.measureNames.filter {
            closed(among: shown.fields(ofMeasure: $0)).isEmpty && !closed(among: new.own.fields(ofMeasure: $0)).isEmpty
        }
        keptMeasures = kept.compactMap(shown.measure(named:))

        var effects: [String] = before.openPaths.filter { !open.contains($0) }.map {
            "visitors can no longer read \($0.field)"
        }
        effects += kept.map { "visitors keep the published version of the measure \($0), which now needs more columns" }
        let omitted: [PageDefinition.Part] = try before.omittedParts(old.own)
        for part in try omittedParts(new.own) where !omitted.contains(part) {
            effects.append(
                part.kind == .filter
                    ? "it is closed, because it filters by \(part.name)"
                    : "the \(part.kind.rawValue) \(part.name) is left out")
        }
        let known: [String] = before.warnings(old)
        return effects + warnings(new).filter { !known.contains($0) }
    }

    /// Takes a page that was saved again, if it stays within the record. Otherwise nothing changes, and the result
    /// says why. Throws `undefinedColumn` for a page that has dropped the join of a locked column.
    public mutating func update(to saved: PageDefinition, model: ModelFile, _ inspector: any RelationInspector)
        throws(LeibrixError) -> String?
    {
        guard saved.relations.root == page.relations.root else {
            return "it now reads \(saved.relations.root.sql), which is not published"
        }
        try saved.relations.requireTree()
        let aliases: [String?] = saved.aliases
        if let lock = locks.first(where: { !aliases.contains($0.join) }) {
            throw LeibrixError(
                .undefinedColumn, "the page has no column \"\(lock.field)\" to lock",
                hint: "Keep a column of that table on the page, or unpublish the page first.")
        }
        if let join = saved.relations.joins.first(where: { !page.relations.joins.contains($0) }) {
            return "it needs the join \(join.alias), which is not published"
        }
        // What was left out when the page was published stays left out.
        let known: [PageDefinition.Part] = page.parts(model)
        let added: [String] = saved.parts(model).filter { !known.contains($0) }.flatMap(\.fields)
        let needed: Set<String> = Set(closed(among: added))
        guard needed.isEmpty else {
            return "it needs columns that are not published: \(needed.sorted().joined(separator: ", "))"
        }
        guard problem(inspector) == nil else { return "it is closed" }
        for (relation, facts) in zip(relations, facts(inspector)) where !saved.relations.all.contains(relation.name) {
            if options.admitsVisitors, facts?.protections.isEmpty == false { confinesJoins = true }
        }
        page = saved
        relations.removeAll { !saved.relations.all.contains($0.name) }
        open = open.filter { aliases.contains($0.join) }
        openThoughHidden = openThoughHidden?.intersection(open)
        return nil
    }
}
