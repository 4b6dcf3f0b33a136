// Expressions that indexes are over, and the conditions of partial ones, as trees: a condition of a statement that is the same tree is
// looked up as a column's would be. The same means: after names, places in the text and aliases are taken out of consideration, equal.
internal import Base
public import Catalog
internal import Columnar

extension PointPlanner {
    /// The trees of a table's derived columns, in their order; nil for one that has none.
    public typealias DerivedTrees = [TableID: [Expression?]]

    /// Whether every row that the conjuncts let through is in the index.
    func holds(_ index: IndexDefinition, _ table: TableDefinition, _ conjuncts: [Expression], _ scope: ScalarScope) -> Bool {
        guard let condition = index.condition else { return true }
        guard let tree = tree(condition, table) else { return false }
        var wanted: [Expression] = []
        Self.flatten(tree, &wanted)
        return wanted.allSatisfy { one in
            let one = one.plain(in: scope)
            return one != nil && conjuncts.contains { $0.plain(in: scope) == one || $0.implies(notNull: one, in: scope) }
        }
    }

    private func tree(_ sql: String, _ table: TableDefinition) -> Expression? {
        guard let place = table.derived.firstIndex(where: { $0.sql == sql }), let trees = derived[table.id], place < trees.count else { return nil }
        return trees[place]
    }

    /// What a key is looked up by: a column's place, or behind the columns that of a derived value.
    func keyPlace(_ expression: Expression, _ scope: ScalarScope, _ table: TableDefinition) -> Int? {
        if case .column(let path) = expression.kind { return scope.column(path) }
        guard !table.derived.isEmpty, let trees = derived[table.id], let plain = expression.plain(in: scope) else { return nil }
        return trees.firstIndex { $0?.plain(in: scope) == plain }.map { table.columns.count + $0 }
    }
}

extension Expression {
    /// The tree without what does not change its meaning; nil where it is not known to be plain: subqueries, windows, parameters.
    func plain(in scope: ScalarScope) -> Expression? {
        func all(_ items: [Expression]) -> [Expression]? {
            let plain = items.compactMap { $0.plain(in: scope) }
            return plain.count == items.count ? plain : nil
        }
        switch kind {
        case .column(let path): return scope.column(path).map { Expression(.position($0)) }
        case .constant: return Expression(kind)
        case .call(let call):
            guard call.isPlain, let arguments = all(call.arguments) else { return nil }
            var plain = call
            plain.arguments = arguments
            return Expression(.call(plain))
        case .comparison(let comparison, let left, let right): return all([left, right]).map { Expression(.comparison(comparison, $0[0], $0[1])) }
        case .and(let items): return all(items).map { Expression(.and($0)) }
        case .or(let items): return all(items).map { Expression(.or($0)) }
        case .coalesce(let items): return all(items).map { Expression(.coalesce($0)) }
        case .not(let operand): return operand.plain(in: scope).map { Expression(.not($0)) }
        case .isNull(let operand): return operand.plain(in: scope).map { Expression(.isNull($0)) }
        case .isNotNull(let operand): return operand.plain(in: scope).map { Expression(.isNotNull($0)) }
        case .cast(let operand, let type, let isTry): return operand.plain(in: scope).map { Expression(.cast($0, type, isTry: isTry)) }
        case .collate(let operand, let name): return operand.plain(in: scope).map { Expression(.collate($0, name)) }
        case .inList(let operand, let items, let isNegated):
            return all([operand] + items).map { Expression(.inList($0[0], Array($0.dropFirst()), isNegated: isNegated)) }
        case .between(let operand, let lower, let upper): return all([operand, lower, upper]).map { Expression(.between($0[0], lower: $0[1], upper: $0[2])) }
        default: return nil
        }
    }

    /// Whether this comparison can be true only where `x IS NOT NULL` is.
    fileprivate func implies(notNull other: Expression?, in scope: ScalarScope) -> Bool {
        guard case .isNotNull(let operand)? = other?.kind, case .comparison(let comparison, let left, let right) = kind,
            comparison != .distinct, comparison != .notDistinct
        else { return false }
        return left.plain(in: scope) == operand || right.plain(in: scope) == operand
    }
}
