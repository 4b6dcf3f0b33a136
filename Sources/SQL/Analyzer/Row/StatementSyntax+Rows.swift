// Statements for `PointPlanner`, which decides whether an index or a few rows answer them.
package import Catalog
package import SQLPlanning

extension StatementSyntax {
    /// The tree of a query over at most one table; nil for anything else.
    package func rowQuery(_ analysis: Analysis? = nil) -> Query? {
        guard case .query(let query) = self else { return nil }
        return RowTree(meanings: analysis?.meanings ?? [:]).query(query)
    }

    /// The plan of a change of `table`, which its name was found to be. `arbiter` is that of its ON CONFLICT.
    package func rowChange(of table: TableDefinition, arbiter: PointInsertion.Conflict.Arbiter?, _ analysis: Analysis?, _ planner: PointPlanner) -> PointPlan? {
        let tree = RowTree(meanings: analysis?.meanings ?? [:])
        let name = TableName(schema: table.schema, name: table.name)
        switch self {
        case .query, .merge: return nil
        case .insert(let change):
            return tree.insertion(change, table, arbiter).flatMap { planner.insert($0, into: name, alias: change.relation.alias) }
        case .update(let change), .delete(let change):
            var from = TableReference(.table(name))
            from.alias = change.relation.alias
            guard let action = change.plainAction, let query = tree.query(action.targets, from: from, where: action.condition),
                let returning = tree.labelled(change.returning)
            else { return nil }
            if case .delete = self { return planner.delete(query, returning: returning) }
            return planner.update(query, columns: action.targets.map(\.name), returning: returning)
        }
    }
}

extension RowTree {
    fileprivate func insertion(_ change: ChangeSyntax, _ table: TableDefinition, _ arbiter: PointInsertion.Conflict.Arbiter?) -> PointInsertion? {
        guard !change.hasOptions, change.with.items.isEmpty, let own = change.actions.first, !own.targets.contains(where: \.isPart),
            let written = own.source?.plainRows, written.count <= PointPlanner.rowsMax, let returning = labelled(change.returning)
        else { return nil }
        var insertion = PointInsertion(columns: own.targets.map(\.name), rows: written.compactMap(expressions), returning: returning)
        guard insertion.rows.count == written.count else { return nil }
        for column in table.columns { insertion.defaults[column.attributeNumber] = column.defaultSQL.flatMap { Expression(stored: $0) } }
        guard let action = change.actions.dropFirst().first else { return insertion }
        guard let arbiter, let values = labelled(action.targets), let condition = optional(action.condition) else { return nil }
        let assignments = zip(action.targets, values).map { (column: $0.name, value: $1) }
        insertion.conflict = PointInsertion.Conflict(arbiter: arbiter, assignments: assignments.isEmpty ? nil : assignments, condition: condition)
        return insertion
    }
}

extension Expression {
    /// The tree of a default, or of what an index is over.
    package init?(stored sql: String) {
        guard let expression = StatementSyntax("SELECT (\(sql))")?.rowQuery()?.select?.list.first else { return nil }
        self = expression
    }
}
