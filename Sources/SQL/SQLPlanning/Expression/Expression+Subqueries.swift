public import Base

extension Expression {
    /// The expression with other queries in its subqueries' places, those of nested expressions too.
    public func mappingSubqueries(_ change: (Query) throws(LeibrixError) -> Query) throws(LeibrixError) -> Expression {
        guard contains(where: { if case .subquery = $0.kind { true } else { false } }) else { return self }
        var copy = self
        copy.kind = try mappedKind(change)
        return copy
    }

    private static func all(_ items: [Expression], _ change: (Query) throws(LeibrixError) -> Query) throws(LeibrixError) -> [Expression] {
        var result: [Expression] = []
        for item in items { result.append(try item.mappingSubqueries(change)) }
        return result
    }

    private func mappedKind(_ change: (Query) throws(LeibrixError) -> Query) throws(LeibrixError) -> Kind {
        switch kind {
        case .subquery(var subquery):
            subquery.query = try change(subquery.query)
            if case .any(let operand, let comparison) = subquery.kind { subquery.kind = .any(try operand.mappingSubqueries(change), comparison) }
            return .subquery(subquery)
        case .call(var call):
            call.arguments = try Self.all(call.arguments, change)
            if let filter = call.filter { call.filter = try filter.mappingSubqueries(change) }
            return .call(call)
        case .comparison(let comparison, let left, let right):
            return .comparison(comparison, try left.mappingSubqueries(change), try right.mappingSubqueries(change))
        case .and(let items): return .and(try Self.all(items, change))
        case .or(let items): return .or(try Self.all(items, change))
        case .not(let operand): return .not(try operand.mappingSubqueries(change))
        case .isNull(let operand): return .isNull(try operand.mappingSubqueries(change))
        case .isNotNull(let operand): return .isNotNull(try operand.mappingSubqueries(change))
        case .inList(let operand, let items, let isNegated): return .inList(try operand.mappingSubqueries(change), try Self.all(items, change), isNegated: isNegated)
        case .between(let operand, let lower, let upper):
            return .between(try operand.mappingSubqueries(change), lower: try lower.mappingSubqueries(change), upper: try upper.mappingSubqueries(change))
        case .coalesce(let items): return .coalesce(try Self.all(items, change))
        case .conditional(let branches, let otherwise):
            var mapped: [Branch] = []
            for branch in branches { mapped.append(Branch(condition: try branch.condition.mappingSubqueries(change), result: try branch.result.mappingSubqueries(change))) }
            return .conditional(mapped, otherwise: try otherwise.mappingSubqueries(change))
        case .cast(let operand, let type, let isTry): return .cast(try operand.mappingSubqueries(change), type, isTry: isTry)
        // What is left has no subquery that a reader of trees knows: it is refused where it is bound.
        default: return kind
        }
    }
}
