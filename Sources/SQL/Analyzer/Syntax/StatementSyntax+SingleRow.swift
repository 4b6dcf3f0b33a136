extension StatementSyntax {
    /// Whether a change looks at one row at most: it inserts one that it reads from no relation, or its WHERE names one
    /// by all columns of one of these keys. Values that are computed for each row name none.
    package func hasOneCandidateRow(keys: [[String]]) -> Bool {
        guard let change, change.others.isEmpty, let action = change.actions.first else { return false }
        if case .insert = self {
            if case .select(let select)? = action.source?.body { return select.from.isEmpty }
            return action.source?.plainRows?.count == 1
        }
        let fixed = Set(action.condition?.fixedColumns ?? [])
        return keys.contains { $0.allSatisfy(fixed.contains) }
    }
}

extension ExpressionSyntax {
    /// The columns that a condition equates with one value for the whole statement.
    fileprivate var fixedColumns: [String] {
        switch kind {
        case .and(let items): return items.flatMap(\.fixedColumns)
        case .operation("=", let left, let right):
            for (own, other) in [(left, right), (right, left)] where other.isComputedOnce {
                if case .column(let names) = own.kind { return Array(names.suffix(1)) }
            }
            return []
        default: return []
        }
    }

    private var isComputedOnce: Bool {
        switch kind {
        case .string, .integer, .decimal, .boolean, .parameter, .session, .subquery(.value, _): true
        case .cast(let operand, _), .prefix(_, let operand): operand.isComputedOnce
        case .operation(_, let left, let right): left.isComputedOnce && right.isComputedOnce
        default: false
        }
    }
}
