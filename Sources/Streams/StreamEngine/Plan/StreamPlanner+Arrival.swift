internal import Base
internal import Columnar
internal import Platform
internal import SQLPlanning

/// PROCTIME() and its like in a SELECT.
struct ArrivalPlan: Sendable {
    var clock: Clock
    /// Windows go by it.
    var isTime: Bool
    /// Rows are there for a time, and that time is not told.
    var validity: ValidityPlan?
    /// A view's condition compares with now(), and is tested only when a row arrives.
    var isTestedOnce: Bool = false
}

extension StreamPlanner {
    private static let names: Set<String> = ["proctime", "now", "current_timestamp", "get_current_timestamp", "transaction_timestamp", "localtimestamp"]

    static func asks(_ expression: Expression) -> Bool {
        expression.contains { if case .call(let call) = $0.kind { names.contains(call.name) && call.arguments.isEmpty } else { false } }
    }

    /// PROCTIME() says that the time of arrival is meant.
    private static func comparesWithNow(_ expression: Expression) -> Bool {
        expression.contains { part in
            switch part.kind {
            case .comparison, .between, .inList:
                asks(part)
                    && !part.contains { if case .call(let call) = $0.kind { call.name == "proctime" } else { false } }
            default: false
            }
        }
    }

    /// The relation with the time at which each row comes, where the SELECT asks for it.
    func arrived(_ relation: PlannedRelation, _ select: Select) throws(LeibrixError) -> PlannedRelation {
        let keys =
            switch select.grouping {
            case .keys(let keys), .sets(let keys, _): keys
            case .none, .all: [Expression]()
            }
        let all = select.list + keys + [select.filter, select.having, select.qualify].compactMap { $0 }
        guard let first = all.first(where: Self.asks) else { return relation }
        guard relation.changes == .append else {
            throw LeibrixError(
                .streamOverChanges, "the time at which a row comes is not that at which it is taken back", hint: "Read a stream whose rows stand, or leave PROCTIME() to the query that reads this one.",
                position: first.location.map { $0 + 1 })
        }
        let isTime = (select.list + keys).contains { expression in
            expression.contains { if case .call(let call) = $0.kind { WindowFunctions.names.contains(call.name) && call.arguments.first.map(Self.asks) ?? false } else { false } }
        }
        var result = relation
        let place = relation.columns.count
        let isTestedOnce: Bool = options.isView && all.contains(where: Self.comparesWithNow)
        let plan: ArrivalPlan = ArrivalPlan(clock: clock, isTime: isTime, isTestedOnce: isTestedOnce)
        result.node = PlanNode(kind: .arrival(relation.node, plan), types: relation.node.types + [.timestamp])
        result.columns.append(Scope.Column(relation: "\u{1}", name: "\u{1}", type: .timestamp, isHidden: true))
        result.arrival = place
        if isTime { (result.times, result.microsPerUnit) = ([place: 0], 1) }
        return result
    }
}

extension Binder {
    /// The time at which the row came; nil for other calls.
    func arrival(_ call: FunctionCall) -> Scalar? {
        guard let place = scope.arrival, call.arguments.isEmpty else { return nil }
        switch call.name {
        case "proctime", "localtimestamp": return .column(place, .timestamp)
        case "now", "current_timestamp", "get_current_timestamp", "transaction_timestamp": return .call(.reinterpret, [.column(place, .timestamp)], .timestampTZ)
        default: return nil
        }
    }
}
