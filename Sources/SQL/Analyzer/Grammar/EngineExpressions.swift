// The expressions of a query that only DuckDB's grammar reads, without the query around them: enough for the analyzer
// to see what each parameter is compared or combined with.
package import Base

extension StatementSyntax {
    /// A SELECT of all expressions in DuckDB's json_serialize_sql of a query.
    package init(expressionsOf tree: JSON) {
        let targets: [TargetSyntax] = EngineExpressions.all(in: tree).map { TargetSyntax(name: "", value: $0) }
        self = .query(QuerySyntax(body: .select(SelectSyntax(targets: targets, from: []))))
    }
}

private enum EngineExpressions {
    private static let equalities: Set<String> = [
        "COMPARE_EQUAL", "COMPARE_NOTEQUAL", "COMPARE_DISTINCT_FROM", "COMPARE_NOT_DISTINCT_FROM",
    ]

    /// The outermost expressions below a node.
    static func all(in node: JSON?) -> [ExpressionSyntax] {
        let children: [JSON] =
            switch node {
            case .array(let items)?: items
            case .object(let members)?: members.map(\.value)
            default: []
            }
        return children.flatMap { $0["class"]?.string == nil ? all(in: $0) : [ExpressionSyntax(kind: kind(of: $0))] }
    }

    private static func kind(of node: JSON) -> ExpressionSyntax.Kind {
        let operands: [ExpressionSyntax] = all(in: node)
        let type: String = node["type"]?.string ?? ""
        let name: String = node["function_name"]?.string?.lowercased() ?? ""
        switch node["class"]?.string ?? "" {
        case "PARAMETER": return node["identifier"]?.string.flatMap { Int($0) }.map { .parameter($0) } ?? .other
        case "CONSTANT" where node["value"]?["is_null"]?.bool == true: return .null
        case "CONSTANT": return node["value"]?["value"]?.string.map { .string($0) } ?? .other
        case "CAST" where operands.count == 1: return .cast(operands[0], TypeSyntax(names: []))
        case "COMPARISON" where operands.count == 2:
            return .operation(equalities.contains(type) ? "=" : "<", operands[0], operands[1])
        case "OPERATOR" where ["COMPARE_IN", "COMPARE_NOT_IN"].contains(type) && operands.count > 1:
            return .among(operands[0], Array(operands.dropFirst()), isNegated: false)
        case "OPERATOR" where type == "ARRAY_CONSTRUCTOR": return .array(operands)
        case "FUNCTION" where name == "list_value": return .array(operands)
        case "OPERATOR" where type == "OPERATOR_COALESCE": return .choice("coalesce", operands)
        case "FUNCTION" where name == "greatest" || name == "least": return .choice(name, operands)
        case "FUNCTION" where name == "row": return .row(operands)
        case "FUNCTION" where name == "nullif" && operands.count == 2: return .nullIf(operands[0], operands[1])
        case "FUNCTION" where name == "->>" && operands.count == 2: return .operation(name, operands[0], operands[1])
        case "LAMBDA" where operands.count == 2: return .operation("->", operands[0], operands[1])
        case "CASE" where operands.count % 2 == 1:
            let branches = stride(from: 1, to: operands.count, by: 2).map { (operands[$0 - 1], operands[$0]) }
            return .cases(subject: nil, branches, otherwise: operands.last)
        case "SUBQUERY":
            let rows = ExpressionSyntax(kind: .call(["unnest"], all(in: node["subquery"])))
            guard let left = node["child"], left["class"]?.string != nil else { return rows.kind }
            let symbol: String = equalities.contains(node["comparison_type"]?.string ?? "") ? "=" : "<"
            return .operation(symbol, ExpressionSyntax(kind: kind(of: left)), rows)
        default: return .call([name], operands)
        }
    }
}
