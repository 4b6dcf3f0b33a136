package import SQLPlanning

extension StatementSyntax {
    /// A plain SELECT over an inner join of two tables; nil for anything else.
    package func joinQuery(_ analysis: Analysis? = nil) -> JoinQuery? {
        guard case .query(let query) = self else { return nil }
        return RowTree(meanings: analysis?.meanings ?? [:]).join(query)
    }
}

extension RowTree {
    fileprivate func join(_ syntax: QuerySyntax) -> JoinQuery? {
        guard let select = syntax.ungroupedSelect, syntax.order.isEmpty, syntax.limit == nil, syntax.offset == nil
        else { return nil }
        var (sources, conditions) = (select.from, [select.filter])
        if sources.count == 1, sources[0].alias == nil, case .join(let join) = sources[0].kind {
            guard join.kind == .inner, join.using.isEmpty, !join.isNatural else { return nil }
            (sources, conditions) = ([join.left, join.right], [join.condition, select.filter])
        }
        let tables = sources.compactMap { source -> (name: TableName, alias: String?)? in
            guard let reference = Self.table([source]), case .table(let name) = reference.kind else { return nil }
            return (name, reference.alias)
        }
        guard sources.count == 2, tables.count == 2, let bound = expressions(conditions.compactMap { $0 }),
            let list = distinctCount(select.targets) ?? labelled(select.targets)
        else { return nil }
        return JoinQuery(tables: tables, conditions: bound, list: list)
    }

    private func distinctCount(_ targets: [TargetSyntax]) -> [Expression]? {
        guard targets.count == 1, case .call(["count"], let arguments, var clauses?) = targets[0].value.kind,
            clauses.isDistinct, let values = expressions(arguments)
        else { return nil }
        clauses.isDistinct = false
        var call = FunctionCall("count", values)
        call.isDistinct = true
        return clauses.isPlain ? [Expression(.call(call))] : nil
    }
}
