extension QueryAnalyzer {
    /// The values of its RETURNING.
    mutating func change(_ change: ChangeSyntax, _ outer: Scope, isInsert: Bool) -> [Typed]? {
        let around = with(change.with, outer)
        let table = namespace.relation(schema: change.relation.schema, name: change.relation.name)
        var own = Sources(schema: table?.schema, name: change.relation.reference, columns: table?.columns)
        own.relations[0].hasHidden = true
        let others = from(change.others, around)
        var all = own
        all += others
        var beside = all
        if isInsert { beside.relations += Sources(name: "excluded", columns: table?.columns).relations }
        for action in change.actions {
            // New rows are made of others, and not of the table's.
            let scope = around.adding(action.source == nil ? beside : others)
            if let condition = action.condition { conditions([condition], scope) }
            if let source = action.source {
                insert(source, action.targets.isEmpty ? table?.columns ?? [] : action.targets.map { column($0, of: table?.columns) }, scope)
            } else {
                for target in action.targets { assign(expression(target.value, scope), to: column(target, of: table?.columns)) }
            }
        }
        refuseMisplacedStar(change.returning, others, beside: table?.columns)
        return targets(change.returning, around.adding(all))
    }

    /// The other relations reach RETURNING whole, each as a column beside those of the changed table.
    private mutating func refuseMisplacedStar(_ items: [TargetSyntax], _ others: Sources, beside: [AnalyzedColumn]?) {
        let hasStar = items.contains { if case .star(let names, _) = $0.value.kind { names.isEmpty } else { false } }
        let isHidden = others.relations.contains { beside?.column(named: $0.name) != nil }
        guard hasStar, isHidden || !others.moved.isEmpty else { return }
        refuse(
            "RETURNING * is not supported beside a join by USING, or a relation that is named like a column",
            hint: "Name the columns, or join with ON and give the relation another alias.")
    }

    private func column(_ target: TargetSyntax, of columns: [AnalyzedColumn]?) -> AnalyzedColumn? { target.isPart ? nil : columns?.column(named: target.name) }

    /// The rows of VALUES are assigned one by one: they need no common types.
    private mutating func insert(_ source: QuerySyntax, _ columns: [AnalyzedColumn?], _ scope: Scope) {
        guard let rows = source.plainRows else { return assign(query(source, scope), to: columns) }
        for row in rows { assign(items(row, scope), to: columns) }
    }

    private mutating func assign(_ row: [Typed]?, to columns: [AnalyzedColumn?]) {
        for (value, column) in zip(row ?? [], columns) { assign(value, to: column) }
    }
}
