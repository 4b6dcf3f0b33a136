/// Finds where an expression uses timestamptz columns as instants alone, so that the session's time zone cannot matter.
package struct InstantUses {
    /// The first bytes of those references.
    package private(set) var positions: Set<Int> = []
    private let columns: Set<String>

    /// `origin` is the first byte of `sql` in its statement, and `columns` are the names of type timestamptz.
    package init(in sql: String, origin: Int, columns: Set<String>) {
        self.columns = columns
        let head: String = "SELECT "
        guard case .query(let query)? = StatementSyntax(head + sql, origin: origin - head.utf8.count),
            case .select(let select) = query.body
        else { return }
        visit(together: select.targets.map(\.value))
    }

    /// The references that give an instant its value; nil if the expression is something else.
    private func references(ofInstant value: ExpressionSyntax) -> [Int]? {
        switch value.kind {
        case .null: []
        case .column(let names): columns.contains(names.last ?? "") ? [value.position] : nil
        case .string(let text):
            text.hasSuffix("infinity") || text.drop { $0 != ":" }.contains { "+-Z".contains($0) } ? [] : nil
        case .cast(let operand, let type) where type.names.last == "timestamptz": references(ofInstant: operand)
        case .choice(_, let items): references(ofInstants: items)
        case .nullIf(let left, let right): references(ofInstants: [left, right])
        case .cases(_, let branches, let otherwise):
            references(ofInstants: branches.map(\.value) + [otherwise].compactMap(\.self))
        default: nil
        }
    }

    private func references(ofInstants values: [ExpressionSyntax]) -> [Int]? {
        let each: [[Int]] = values.compactMap(references(ofInstant:))
        return each.count == values.count ? each.flatMap(\.self) : nil
    }

    /// Values that meet need no time zone if all are instants. A date among them would be converted in one.
    private mutating func visit(together values: [ExpressionSyntax]) {
        positions.formUnion(references(ofInstants: values) ?? [])
        visit(inside: values)
    }

    private mutating func visit(inside values: [ExpressionSyntax]) { for value in values { visit(value.kind) } }

    private mutating func visit(_ kind: ExpressionSyntax.Kind) {
        switch kind {
        case .operation(let name, let left, let right) where name == "-" || QueryAnalyzer.comparisons.contains(name):
            visit(together: [left, right])
        case .distinct(let left, let right, _): visit(together: [left, right])
        case .among(let value, let others, _), .between(let value, let others, _, _): visit(together: [value] + others)
        case .nullTest(let value, _): visit(together: [value])
        case .call(let names, let arguments, _):
            switch names.last {
            case "timezone", "date_bin": visit(together: Array(arguments.dropFirst()))
            case "tstzrange", "isfinite": visit(together: Array(arguments.prefix(2)))
            default: visit(inside: arguments)
            }
        case .operation(_, let left, let right), .nullIf(let left, let right): visit(inside: [left, right])
        case .and(let items), .or(let items), .choice(_, let items), .array(let items), .row(let items):
            visit(inside: items)
        case .not(let value), .prefix(_, let value), .cast(let value, _), .truthTest(let value, _, _): visit(value.kind)
        case .cases(let subject, let branches, let otherwise):
            visit(inside: [subject, otherwise].compactMap(\.self) + branches.flatMap { [$0.condition, $0.value] })
        default: break
        }
    }
}
