// Inner joins of changing relations, ordered by their predicates. A join keeps both its inputs, so a cross product
// that a later predicate would have reduced stays in memory for good:
//
//   FROM a, b, c WHERE c.a = a.id AND c.b = b.id   ->   (a JOIN c ON c.a = a.id) JOIN b ON c.b = b.id
//
// The order follows from the query alone, never from row counts: a restart must arrive at the same plan.
internal import Base
internal import Columnar
internal import SQLPlanning

/// The inputs of a tree of inner joins, and its predicates over their columns in the order written.
private struct JoinGraph {
    var inputs: [PlannedRelation] = []
    var columns: [Scope.Column] = []
    /// The input that each column belongs to.
    var owners: [Int] = []
    var predicates: [Scalar] = []

    func inputs(of scalar: Scalar) -> Set<Int> {
        var found: Set<Int> = []
        scalar.eachColumn { found.insert(owners[$0]) }
        return found
    }

    /// Adds a condition that may name the columns from `start` on.
    mutating func add(_ condition: Expression, from start: Int = 0) throws(LeibrixError) {
        var scope = Scope(Array(columns[start...]))
        scope.library = inputs[0].library
        let binder = Binder(scope)
        let parts = binder.impliedEqualities(condition) + [try binder.boolean(condition)]
        predicates += parts.map { $0.moved { $0 + start } }
    }

    /// The first input that an equality connects with those joined, else any predicate, else the first that is left.
    func next(after joined: Set<Int>) -> Int? {
        var keyed: Set<Int> = []
        var connected: Set<Int> = []
        for predicate in predicates {
            let all = inputs(of: predicate)
            let missing = all.subtracting(joined)
            guard missing.count == 1, all.count > 1 else { continue }
            connected.formUnion(missing)
            guard case .call(.equal, let operands, _) = predicate else { continue }
            let sides = operands.map(inputs(of:))
            if sides.contains(missing), sides.contains(where: joined.isSuperset) { keyed.formUnion(missing) }
        }
        return keyed.min() ?? connected.min() ?? inputs.indices.first { !joined.contains($0) }
    }

    /// Removes the predicates that need no other inputs than these.
    mutating func removePredicates(within available: Set<Int>) -> [Scalar] {
        let ready = predicates.filter { inputs(of: $0).isSubset(of: available) }
        predicates.removeAll(where: ready.contains)
        return ready
    }
}

extension StreamPlanner {
    /// nil for a join that is planned as written, which also reports what is wrong with it.
    func reordered(
        _ reference: TableReference, _ tables: [String: PlannedRelation], _ filters: inout [Expression]
    ) throws(LeibrixError) -> PlannedRelation? {
        var graph = JoinGraph()
        var pending = filters
        guard library?.planVersion != .first, Self.commutative(reference) != nil,
            (try? collect(reference, tables, &pending, into: &graph)) == true
        else { return nil }
        filters = pending.filter { isInJoin && !Self.isQualified($0) || (try? graph.add($0)) == nil }

        var done: Set<Int> = []
        var positions: [Int: Int] = [:]
        var result = graph.inputs[0]
        while let index = graph.next(after: done) {
            var input = graph.inputs[index]
            let own = graph.owners.indices.filter { graph.owners[$0] == index }
            for predicate in graph.removePredicates(within: [index]) {
                input.node.kind = .filter(input.node, predicate.moved { $0 - own[0] })
            }
            for column in own { positions[column] = positions.count }
            done.insert(index)
            guard done.count > 1 else {
                result = input
                continue
            }
            var conditions = JoinConditions(result, input, findsTimes: false)
            for predicate in graph.removePredicates(within: done) {
                conditions.addPart(predicate.moved { positions[$0] ?? $0 })
            }
            result = try joined(result, input, .inner, isASOF: false, conditions, nil)
        }
        let written = graph.columns.indices.map { positions[$0] ?? $0 }.map { Scalar.column($0, result.node.types[$0]) }
        result.node = PlanNode(kind: .project(result.node, written), types: written.map(\.type))
        result.columns = graph.columns
        return result
    }

    /// The join, if its sides may change places.
    private static func commutative(_ reference: TableReference) -> Join? {
        guard case .join(let join) = reference.kind, join.kind == .inner, !join.isASOF else { return nil }
        switch join.condition {
        case .none, .on: return join
        case .using, .natural, .positional: return nil
        }
    }

    /// False where an input is a stream of events: those are joined by time.
    private func collect(
        _ reference: TableReference, _ tables: [String: PlannedRelation], _ filters: inout [Expression],
        into graph: inout JoinGraph
    ) throws(LeibrixError) -> Bool {
        guard let join = Self.commutative(reference) else {
            var side = self
            side.isInJoin = true
            let input = try side.from(reference, tables, &filters)
            graph.owners += repeatElement(graph.inputs.count, count: input.columns.count)
            graph.columns += input.columns
            graph.inputs.append(input)
            return input.changes == .retract
        }
        let start = graph.columns.count
        guard try collect(join.left, tables, &filters, into: &graph),
            try collect(join.right, tables, &filters, into: &graph)
        else { return false }
        if case .on(let condition) = join.condition {
            for part in Self.conjuncts(condition) { try graph.add(part, from: start) }
        }
        return true
    }
}

extension Binder {
    /// The equalities that every branch of an OR has: `a.k = b.k` of `(a.k = b.k AND p) OR (b.k = a.k AND q)`.
    func impliedEqualities(_ condition: Expression) -> [Scalar] {
        guard scope.planVersion != .first, case .or(let branches) = condition.kind else { return [] }
        let parts = branches.map { StreamPlanner.conjuncts($0).compactMap { try? boolean($0) } }
        return parts[0].filter { part in
            guard case .call(.equal, let sides, let type) = part else { return false }
            return parts.allSatisfy { $0.contains(part) || $0.contains(.call(.equal, sides.reversed(), type)) }
        }
    }
}
