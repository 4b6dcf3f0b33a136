// Cuts a plan between tasks and their home. With the shard key user_id:
//
//   SELECT page, avg(ms) FROM clicks GROUP BY page       tasks: partial states by page   home: merges them
//   … GROUP BY user_id, session(ts, …)                   tasks: all of it                home: takes the rows
//   … GROUP BY user_id, tumble(…) ORDER BY n LIMIT 10    tasks: the windows              home: the top ten
//
// Tasks and home plan the same text, and so find the same cuts in the same order.
internal import Base
internal import Columnar

struct PlanSplitter {
    let inputs: [String: TaskRelation]
    /// The names under which the home reads the cuts.
    var sources: [String] = []
    private(set) var cuts: [(node: PlanNode, paneWidth: Int64?)] = []

    init(inputs: [String: TaskRelation], sources: [String] = []) { (self.inputs, self.sources) = (inputs, sources) }

    /// nil for a node that needs rows of several tasks.
    func relation(of node: PlanNode) -> TaskRelation? {
        switch node.kind {
        case .input(let name): return inputs[name]
        case .filter(let child, _), .lookup(let child, _), .arrival(let child, _): return relation(of: child)
        case .project(let child, let scalars):
            return relation(of: child).map { TaskRelation(keys: keys(scalars, $0), isAggregated: $0.isAggregated) }
        case .group(let child, let plan, _), .window(let child, let plan, _, _):
            let found = relation(of: child).map { keys(plan.keys, $0) } ?? []
            return found.isEmpty ? nil : TaskRelation(keys: found, isAggregated: true)
        case .over(let child, let plan): return relation(of: child).flatMap { keys(plan.keys, $0).isEmpty ? nil : $0 }
        case .top(let child, let plan): return relation(of: child).flatMap { keys(plan.keys, $0).isEmpty ? nil : $0 }
        case .union(let children):
            let parts = children.compactMap(relation)
            guard parts.count == children.count else { return nil }
            let common = parts.reduce(Set(node.types.indices)) { $0.intersection($1.keys) }
            return TaskRelation(keys: common, isAggregated: parts.allSatisfy(\.isAggregated))
        case .join(let left, let right, let plan): return joined(left, right, plan)
        }
    }

    /// Which of some expressions are the shard key.
    private func keys(_ scalars: [Scalar], _ input: TaskRelation) -> Set<Int> {
        Set(scalars.indices.filter { Partitioning.column(scalars[$0]).map(input.keys.contains) ?? false })
    }

    private func joined(_ leftNode: PlanNode, _ rightNode: PlanNode, _ plan: JoinPlan) -> TaskRelation? {
        guard let left = relation(of: leftNode), let right = relation(of: rightNode),
            !keys(plan.leftKeys, left).isDisjoint(with: keys(plan.rightKeys, right))
        else { return nil }
        // A side that may be missing is NULL there, in any task.
        var found = plan.kind == .right || plan.kind == .full ? [] : left.keys
        if plan.kind == .inner || plan.kind == .right { found.formUnion(right.keys.map { $0 + leftNode.types.count }) }
        return TaskRelation(keys: found, isAggregated: left.isAggregated && right.isAggregated)
    }

    /// The plan with a source in the place of each part that tasks run.
    mutating func homePart(of node: PlanNode) throws(LeibrixError) -> PlanNode {
        if relation(of: node) != nil, !endsInRunningAggregate(node) { return cut(node, paneWidth: nil) }
        var part = node
        switch node.kind {
        case .group(let child, let plan, let mode) where canMerge(plan, over: child):
            let (input, merge) = partials(of: plan, over: child, pane: nil)
            part.kind = .group(input, merge, mode)
        case .window(let child, let plan, var window, let mode)
        where window.spec.kind != .session && canMerge(plan, over: child):
            let width = Self.commonDivisor(window.spec.size, window.spec.step)
            let grid = [width, window.spec.offset].map { Scalar.constant(.integer($0), .bigInt) }
            let start = Scalar.call(.floorMultiple, [window.time] + grid, window.time.type)
            let (input, merge) = partials(of: plan, over: child, pane: (start, width))
            window.time = .column(input.types.count - 3, start.type)
            part.kind = .window(input, merge, window, mode)
        default:
            guard !node.children.isEmpty, node.children.allSatisfy({ relation(of: $0)?.isAggregated ?? true }) else {
                throw Self.refusal(of: node)
            }
            part.children = try node.children.map { (child) throws(LeibrixError) in try homePart(of: child) }
        }
        return part
    }

    /// Whole in a task, such an aggregate would send a change or two for each row that it reads. Partials are fewer.
    private func endsInRunningAggregate(_ node: PlanNode) -> Bool {
        switch node.kind {
        case .filter(let child, _), .project(let child, _): endsInRunningAggregate(child)
        case .group(let child, let plan, _): plan.layout.distinctArguments.isEmpty && canMerge(plan, over: child)
        default: false
        }
    }

    private func canMerge(_ plan: AggregatePlan, over child: PlanNode) -> Bool {
        !plan.retracts && plan.layout.primitives.allSatisfy(\.hasPartials) && relation(of: child) != nil
    }

    private mutating func cut(_ node: PlanNode, paneWidth: Int64?) -> PlanNode {
        let name = sources.dropFirst(cuts.count).first ?? ""
        cuts.append((node, paneWidth))
        return PlanNode(kind: .input(name), types: node.types)
    }

    /// Cuts below an aggregation. A partial has its keys, the values of DISTINCT arguments, the start of its pane if it
    /// is of a window, its states, and the task's watermark. Returns their source, and the plan that merges them.
    private mutating func partials(of plan: AggregatePlan, over child: PlanNode, pane: (start: Scalar, width: Int64)?)
        -> (input: PlanNode, merge: AggregatePlan)
    {
        let distinct = plan.layout.distinctArguments
        var partial = plan
        partial.keys += distinct.map { plan.arguments[$0] } + (pane.map { [$0.start] } ?? [])
        partial.layout.keyKinds = partial.keys.map { $0.type.laneKind ?? .int }
        (partial.isPartial, partial.isWhole, partial.ttl) = (true, false, nil)
        let types = partial.keys.map(\.type) + [.blob, .bigInt]
        var merge = plan
        merge.keys = plan.keys.indices.map { .column($0, types[$0]) }
        merge.arguments = plan.arguments.enumerated().map { number, argument in
            distinct.firstIndex(of: number).map { .column(plan.keys.count + $0, argument.type) } ?? .null(argument.type)
        }
        merge.arguments.append(.column(partial.keys.count, .blob))
        merge.layout.argumentKinds.append(.text)
        merge.layout.mergesPartials = true
        // Windows of one instant have no width that tells how many there are.
        let width = pane.flatMap { $0.width > 1 ? $0.width : nil }
        return (cut(PlanNode(kind: .group(child, partial, .final), types: types), paneWidth: width), merge)
    }

    private static func commonDivisor(_ a: Int64, _ b: Int64) -> Int64 { b == 0 ? a : commonDivisor(b, a % b) }

    private static func refusal(of node: PlanNode) -> LeibrixError {
        let rekey = "or sink the rows into a topic with another key, and read that as a second sharded source."
        let (what, remedy): (String, String) =
            switch node.kind {
            case .window(_, _, let window, _) where window.spec.kind == .session:
                ("a session without the shard key", "Add the shard_by column to GROUP BY, \(rekey)")
            case .group, .window:
                (
                    "an aggregate that keeps values, depends on their order or reads changes, without the shard key,",
                    "This concerns quantiles, lists, first and last. Add the shard_by column to GROUP BY, \(rekey)"
                )
            case .over, .top:
                (
                    "a window function or LIMIT without the shard key",
                    "Add the shard_by column to PARTITION BY, aggregate first, \(rekey)"
                )
            case .join: ("a join that does not compare the shard keys", "Join on both shard_by columns, \(rekey)")
            default: ("a union of rows with merged aggregates", "Create a materialized view for each side.")
            }
        return LeibrixError(.streamNotSupported, "\(what) is not supported over a sharded source", hint: remedy)
    }
}

extension Primitive {
    /// Whether the states of parts of the rows can be merged, in any order.
    fileprivate var hasPartials: Bool {
        switch operation {
        case .tree, .pairTree, .foreign, .last: false
        // any_value has no second argument; first is marked by one.
        case .first: second == -1
        default: true
        }
    }
}
