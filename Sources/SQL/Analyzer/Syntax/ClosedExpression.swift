/// An expression that reads no column, parameter or relation, and so means the same wherever it stands.
package struct ClosedExpression {
    /// The functions that it calls, which are all without a schema or in pg_catalog.
    package private(set) var calls: Set<String> = []

    /// nil unless the text is exactly one such expression.
    package init?(_ sql: String) {
        // Without brackets it cannot be `1) OR (2`, and within them it can have no clause.
        guard Self.target(of: "SELECT \(sql)") != nil, let value = Self.target(of: "SELECT (\(sql))"), visit(value)
        else { return nil }
    }

    private static func target(of query: String) -> ExpressionSyntax? {
        guard case .query(let syntax)? = StatementSyntax(query), case .select(let select) = syntax.body,
            select.targets.count == 1
        else { return nil }
        return select.targets[0].value
    }

    private mutating func visit(_ expression: ExpressionSyntax) -> Bool {
        let operands: [ExpressionSyntax?]
        switch expression.kind {
        case .null, .boolean, .integer, .decimal, .string, .session(.currentUser), .session(.sessionUser):
            operands = []
        case .cast(let value, _), .prefix(_, let value), .not(let value), .nullTest(let value, _),
            .truthTest(let value, _, _):
            operands = [value]
        case .operation(_, let left, let right), .quantified(_, let left, let right, _), .nullIf(let left, let right),
            .distinct(let left, let right, _):
            operands = [left, right]
        case .and(let values), .or(let values), .choice(_, let values), .array(let values): operands = values
        case .among(let value, let list, _): operands = [value] + list
        case .cases(let subject, let branches, let otherwise):
            operands = [subject, otherwise] + branches.flatMap { [$0.condition, $0.value] }
        case .call(let names, let arguments, let clauses):
            guard let name = names.last, names == [name] || names == ["pg_catalog", name], clauses?.isPlain != false
            else { return false }
            calls.insert(name)
            operands = arguments
        default: return false
        }
        for case let operand? in operands where !visit(operand) { return false }
        return true
    }
}
