// ROW_NUMBER(), RANK() and DENSE_RANK() in an order of their own: a number for every row of a group would move all rows behind each that comes, so that they are
// there for the first rows alone. How many is said by QUALIFY, or by the WHERE of the query around: SELECT … FROM (SELECT …, row_number() OVER (…) AS n …) WHERE n <= 3.
internal import Base
internal import Columnar
internal import SQLPlanning

extension StreamPlanner {
    private static let ranks: [String: TopPlan.Rank] = ["row_number": .rowNumber, "rank": .rank, "dense_rank": .denseRank]

    /// A number that a condition keeps an expression below or at; nil for other conditions.
    private static func bound(_ condition: Expression) -> (subject: Expression, limit: Int64)? {
        switch condition.kind {
        case .comparison(let comparison, let left, let right):
            guard case .constant(.integer(let number), _) = right.kind else {
                guard case .constant = left.kind else { return nil }
                return bound(Expression(.comparison(comparison.mirrored, right, left)))
            }
            switch comparison {
            case .lessOrEqual, .equal: return (left, number)
            case .less: return (left, number - 1)
            default: return nil
            }
        case .between(let operand, _, let upper):
            guard case .constant(.integer(let number), _) = upper.kind else { return nil }
            return (operand, number)
        default: return nil
        }
    }

    /// What a query's WHERE says of the numbers of rows that it reads.
    static func limits(_ filters: [Expression], _ relation: String?) -> [String: Int64] {
        var limits: [String: Int64] = [:]
        for filter in filters {
            guard let (subject, limit) = bound(filter), case .column(let names) = subject.kind, let name = names.last?.lowercased(),
                names.count == 1 || names[names.count - 2].lowercased() == relation?.lowercased()
            else { continue }
            limits[name] = min(limits[name] ?? limit, limit)
        }
        return limits
    }

    private static func windows(_ expression: Expression) -> [Expression] {
        if case .window = expression.kind { return [expression] }
        return expression.children.flatMap(windows)
    }

    private static func bare(_ expression: Expression) -> Expression {
        var copy = expression
        (copy.alias, copy.location) = (nil, nil)
        return copy
    }

    /// The SELECT whose list has such a number; nil for others.
    func numbered(_ relation: PlannedRelation, _ list: [Expression], qualify: Expression?) throws(LeibrixError) -> PlannedRelation? {
        var result = relation
        var first: (keys: [Scalar], order: [TopPlan.Order], name: String)?
        let conditions = Self.conjuncts(qualify)
        for expression in (list + conditions).flatMap(Self.windows) {
            guard case .window(let window) = expression.kind, let rank = Self.ranks[window.call.name], !isInTimeOrder(window, relation) else { continue }
            let binder = Binder(relation.scope)
            var keys: [Scalar] = []
            for key in window.partitions { keys.append(try binder.key(key)) }
            var order: [TopPlan.Order] = []
            for key in window.order { order.append(try self.order(key, relation)) }
            if let first {
                guard first.keys == keys, first.order == order, first.name == window.call.name else { throw refusal("two numberings of rows", "Put one into a subquery.", expression.location) }
                result.elements[expression] = .column(relation.columns.count, .bigInt)
                continue
            }
            guard list.contains(where: { !Self.windows($0).isEmpty }) else { return nil }
            guard let limit = limit(of: expression, list, conditions) else {
                throw refusal(
                    "\(window.call.name)() of all rows in an order that is not event time's", "Ask for the first: QUALIFY \(window.call.name)() OVER (…) <= 10, or WHERE n <= 10 around the query.",
                    expression.location)
            }
            result = try numbered(result, keys, order, limit, rank, expression.location)
            result.elements[expression] = .column(relation.columns.count, .bigInt)
            first = (keys, order, window.call.name)
        }
        guard first != nil else { return nil }
        if let qualify {
            let predicate = try Self.aliased(Binder(result.scope), list, relation).boolean(qualify)
            result.node = PlanNode(kind: .filter(result.node, predicate), types: result.node.types)
        }
        return try project(list, result)
    }

    private func isInTimeOrder(_ window: WindowCall, _ relation: PlannedRelation) -> Bool {
        guard relation.changes == .append, window.order.count == 1, window.order[0].direction != .descending,
            case .column(let column, _)? = try? Binder(relation.scope).bind(window.order[0].expression)
        else { return false }
        return relation.times[column] != nil
    }

    /// How many rows are asked for: by the name the list gives, or by QUALIFY.
    private func limit(of window: Expression, _ list: [Expression], _ conditions: [Expression]) -> Int64? {
        let alias = list.first { Self.bare($0) == Self.bare(window) }?.alias?.lowercased()
        var found = alias.flatMap { rankLimits[$0] }
        for condition in conditions {
            guard let (subject, limit) = Self.bound(condition) else { continue }
            let isName = if case .column(let names) = subject.kind { names.count == 1 && names[0].lowercased() == alias } else { false }
            if isName || subject.location == window.location && Self.bare(subject) == Self.bare(window) || Self.isSame(subject, window) { found = min(found ?? limit, limit) }
        }
        return found
    }

    /// The same window function, written twice.
    private static func isSame(_ a: Expression, _ b: Expression) -> Bool {
        guard case .window(let first) = a.kind, case .window(let second) = b.kind, first.call.name == second.call.name else { return false }
        return first.partitions.map(bare) == second.partitions.map(bare) && first.order.map { bare($0.expression) } == second.order.map { bare($0.expression) }
    }

    private func numbered(
        _ relation: PlannedRelation, _ keys: [Scalar], _ order: [TopPlan.Order], _ count: Int64, _ rank: TopPlan.Rank, _ location: Int?
    ) throws(LeibrixError) -> PlannedRelation {
        var result = try top(relation, keys, order, count, location)
        guard case .top(let child, var plan) = result.node.kind else { return result }
        plan.rank = rank
        result.node = PlanNode(kind: .top(child, plan), types: child.types + [.bigInt])
        result.columns.append(Scope.Column(relation: "\u{1}", name: "\u{1}", type: .bigInt, isHidden: true))
        result.changes = plan.isFinal ? .append : .retract
        return result
    }
}
