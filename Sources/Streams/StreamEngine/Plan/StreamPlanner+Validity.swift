// Conditions of a view that compare with now(): they hold for a time, and the rows go when it is over.
internal import Base
internal import Columnar
internal import SQLPlanning

extension StreamPlanner {
    /// Takes such conditions out of `filters`, and the relation as they leave it.
    func valid(_ relation: PlannedRelation, _ filters: inout [Expression]) throws(LeibrixError) -> PlannedRelation {
        guard options.isView, !options.hasPlainSums, relation.changes == .append else { return relation }
        var plan = ValidityPlan()
        var others: [Expression] = []
        for filter in filters.flatMap(Self.halves) {
            guard case .comparison(let comparison, let left, let right) = filter.kind, let (kind, value, offset) = Self.moving(comparison, left, right) else {
                others.append(filter)
                continue
            }
            let edge = try edge(value, minus: offset, relation)
            switch kind {
            case .greater: plan.until = Self.first(plan.until, edge, .less)
            case .greaterOrEqual: plan.until = Self.first(plan.until, Self.behind(edge), .less)
            case .less: plan.from = Self.first(plan.from, Self.behind(edge), .greater)
            case .lessOrEqual: plan.from = Self.first(plan.from, edge, .greater)
            default: throw refusal("this comparison with now() in a view", "ts > now() - INTERVAL '1 hour'", filter.location)
            }
        }
        guard plan.from != nil || plan.until != nil else { return relation }
        filters = others
        var result = relation
        result.node = PlanNode(kind: .arrival(relation.node, ArrivalPlan(clock: clock, isTime: false, validity: plan)), types: relation.node.types + [.timestamp])
        result.columns.append(Scope.Column(relation: "\u{1}", name: "\u{1}", type: .timestamp, isHidden: true))
        (result.changes, result.times) = (.retract, [:])
        return result
    }

    /// x BETWEEN a AND b as two comparisons, where one is with now().
    private static func halves(_ filter: Expression) -> [Expression] {
        guard case .between(let value, let lower, let upper) = filter.kind, asks(filter) else { return [filter] }
        return [
            Expression(.comparison(.greaterOrEqual, value, lower), location: filter.location), Expression(.comparison(.lessOrEqual, value, upper), location: filter.location),
        ]
    }

    /// The comparison with what does not move on the left, and what is added to now() on the right.
    private static func moving(_ comparison: SQLPlanning.Comparison, _ left: Expression, _ right: Expression) -> (SQLPlanning.Comparison, Expression, Int64)? {
        if let offset = nowOffset(right), !asks(left) { return (comparison, left, offset) }
        if let offset = nowOffset(left), !asks(right) { return (comparison.mirrored, right, offset) }
        return nil
    }

    /// Microseconds behind now(); nil for what is something else.
    private static func nowOffset(_ expression: Expression) -> Int64? {
        switch expression.kind {
        case .cast(let inner, let type, _): return type.isTimestamp ? nowOffset(inner) : nil
        case .call(let call) where call.arguments.isEmpty: return asks(expression) ? 0 : nil
        case .call(let call) where call.arguments.count == 2 && (call.name == "-" || call.name == "+"):
            guard let before = nowOffset(call.arguments[0]), let interval = IntervalConstant.read(call.arguments[1]), interval.months == 0 else { return nil }
            return before + (call.name == "-" ? -interval.micros : interval.micros)
        default: return nil
        }
    }

    private func edge(_ value: Expression, minus offset: Int64, _ relation: PlannedRelation) throws(LeibrixError) -> Scalar {
        let binder = Binder(relation.scope)
        var time = try binder.bind(value)
        if relation.scope.hasOwnZone, time.type.base != .timestampTZ { time = try binder.bind(Expression(.cast(value, .timestampTZ, isTry: false), location: value.location)) }
        guard let moment = time.type.isTimestamp ? time : Typing.cast(time, to: .timestamp), moment.type.isTimestamp else {
            throw refusal("now() beside a value of type \(time.type)", "Compare it with a time.", value.location)
        }
        return .call(.subtract, [.call(.reinterpret, [moment], .bigInt), .constant(.integer(offset), .bigInt)], .bigInt)
    }

    private static func behind(_ edge: Scalar) -> Scalar { .call(.add, [edge, .constant(.integer(1), .bigInt)], .bigInt) }

    private static func first(_ known: Scalar?, _ edge: Scalar, _ comparison: ScalarFunction) -> Scalar {
        guard let known else { return edge }
        return .choose([.init(.call(comparison, [known, edge], .boolean), known)], otherwise: edge, .bigInt)
    }
}
