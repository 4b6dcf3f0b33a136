// DISTINCT, INTERSECT and EXCEPT: groups by all columns.
internal import Base
internal import Columnar
internal import SQLPlanning

extension StreamPlanner {
    /// Each combination of values once: a group without results, which emits when it appears.
    func distinct(_ relation: PlannedRelation) throws(LeibrixError) -> PlannedRelation {
        guard relation.changes != .upsert else { throw overUpdates("DISTINCT") }
        let types = relation.node.types
        let (binder, keys, shown) = try groups(relation, by: types)
        var result = relation
        let ttl = try stateTTL(keys, relation, retracts: false)
        if ttl?.retracts == true { result.changes = .retract }
        result.node = group(relation, keys, binder, ttl: ttl)
        if !binder.resultTypes.isEmpty { result.node = PlanNode(kind: .project(result.node, shown), types: types) }
        result.times = [:]
        return result
    }

    /// Groups by the first columns of a relation, and what shows those columns in the groups' results.
    private func groups(_ relation: PlannedRelation, by types: [DataType]) throws(LeibrixError) -> (AggregateBinder, keys: [Scalar], shown: [Scalar]) {
        let columns = types.indices.map { Scalar.column($0, types[$0]) }
        let keys = try columns.map(relation.scope.key)
        var binder = AggregateBinder(Binder(relation.scope), keys: keys, retracts: relation.changes == .retract)
        let shown = zip(columns, keys).map { column, key in column == key ? column : .column(types.count + binder.addAny(of: column), column.type) }
        return (binder, keys, shown)
    }

    private func group(_ relation: PlannedRelation, _ keys: [Scalar], _ binder: AggregateBinder, ttl: StateTTL? = nil)
        -> PlanNode
    {
        var plan = AggregatePlan(
            keys: keys, arguments: binder.arguments, layout: binder.layout, resultTypes: binder.resultTypes,
            retracts: relation.changes == .retract)
        plan.ttl = ttl
        return PlanNode(kind: .group(relation.node, plan, .changes), types: keys.map(\.type) + binder.resultTypes)
    }

    /// DISTINCT ON: the first row of each key in the order of ORDER BY.
    func distinct(_ relation: PlannedRelation, on keys: [Expression], _ query: Query) throws(LeibrixError) -> PlannedRelation {
        let binder = Binder(relation.scope)
        var scalars: [Scalar] = []
        for key in keys { scalars.append(try binder.key(key)) }
        var order: [TopPlan.Order] = []
        for key in query.order { order.append(try self.order(key, relation)) }
        return try top(relation, scalars, order, 1, nil)
    }

    /// INTERSECT and EXCEPT: the combinations of values of which the left has rows, and the right has some or none. NULLs are equal.
    func compared(_ left: PlannedRelation, _ right: PlannedRelation, isExcept: Bool) throws(LeibrixError) -> PlannedRelation {
        guard left.changes != .upsert, right.changes != .upsert else { throw overUpdates("INTERSECT or EXCEPT") }
        let types = try common(left, right)
        let one = Scalar.constant(.integer(1), .bigInt)
        let none = Scalar.null(.bigInt)
        let sides = [(try cast(left, types), [one, none]), (try cast(right, types), [none, one])].map { node, marks in
            PlanNode(kind: .project(node, types.indices.map { .column($0, types[$0]) } + marks), types: types + [.bigInt, .bigInt])
        }
        var all = left
        all.node = PlanNode(kind: .union(sides), types: types + [.bigInt, .bigInt])
        all.columns = all.node.types.enumerated().map { Scope.Column(relation: nil, name: "c\($0.offset)", type: $0.element) }
        (all.times, all.changes) = ([:], left.changes == .retract || right.changes == .retract ? .retract : .append)
        let (grouping, keys, shown) = try groups(all, by: types)
        var binder = grouping
        var conditions: [Scalar] = []
        for side in 0..<2 {
            let call = FunctionCall("count", [Expression(.column(["c\(types.count + side)"]))])
            let (index, type) = try binder.add(call, Expression(.call(call)))
            conditions.append(.call(side == 1 && isExcept ? .equal : .greater, [.column(types.count + index, type), .constant(.integer(0), type)], .boolean))
        }
        let group = group(all, keys, binder)
        let filtered = PlanNode(kind: .filter(group, .call(.and, conditions, .boolean)), types: group.types)
        var result = left
        result.node = PlanNode(kind: .project(filtered, shown), types: types)
        for index in types.indices { result.columns[index].type = types[index] }
        (result.times, result.changes) = ([:], .retract)
        return result
    }
}
