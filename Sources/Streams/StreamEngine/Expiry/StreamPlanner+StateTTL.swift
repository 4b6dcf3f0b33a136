// Which operators STATE TTL applies to: those keyed over append-only input. One whose input retracts has to keep each
// row until its retraction, and so shrinks when the operator before it expires a key.
internal import Base

extension StreamPlanner {
    private static let ttlMicros: ClosedRange<Int64> = 1_000_000...3_650 * 86_400_000_000

    /// `retracts`: the operator's output has retractions even without a TTL. A view's rows always go with their key.
    func stateTTL(_ keys: [Scalar], _ input: PlannedRelation, retracts: Bool) throws(LeibrixError) -> StateTTL? {
        guard let micros = options.stateTTLMicros, !keys.isEmpty, input.changes == .append else { return nil }
        guard Self.ttlMicros.contains(micros) else {
            throw LeibrixError(
                .streamConfiguration, "STATE TTL is between 1 second and 3650 days",
                hint: "For example: STATE TTL INTERVAL '1 hour'.")
        }
        switch options.emit {
        case .every, .final: throw refusal("STATE TTL with EMIT EVERY or FINAL", "Use EMIT CHANGES or ON UPDATE.")
        default: return StateTTL(micros: micros, clock: clock, retracts: retracts || options.isView)
        }
    }

    func stateTTL(of plan: AggregatePlan, _ mode: EmitMode, _ input: PlannedRelation) throws(LeibrixError) -> StateTTL?
    {
        let ttl = try stateTTL(plan.keys, input, retracts: mode == .changes)
        guard ttl == nil || plan.layout.distinctArguments.isEmpty else {
            throw refusal(
                "STATE TTL with a DISTINCT aggregate", "Use approx_count_distinct, or count a subquery's groups.")
        }
        return ttl
    }

    func checkStateTTL(_ node: PlanNode) throws(LeibrixError) {
        guard options.stateTTLMicros != nil, !node.hasStateTTL else { return }
        throw LeibrixError(
            .streamConfiguration, "STATE TTL has nothing to expire in this query",
            hint: "It applies to GROUP BY without a window, DISTINCT and first rows per key, over append-only rows.")
    }
}

extension PlanNode {
    fileprivate var hasStateTTL: Bool {
        switch kind {
        case .input: false
        case .group(let child, let plan, _): plan.ttl != nil || child.hasStateTTL
        case .top(let child, let plan): plan.ttl != nil || child.hasStateTTL
        case .filter(let child, _), .project(let child, _), .window(let child, _, _, _), .lookup(let child, _),
            .over(let child, _), .arrival(let child, _):
            child.hasStateTTL
        case .union(let children): children.contains(where: \.hasStateTTL)
        case .join(let left, let right, _): left.hasStateTTL || right.hasStateTTL
        }
    }
}
