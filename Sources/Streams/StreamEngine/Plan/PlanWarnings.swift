// What CREATE says about a query that runs, but probably not as its author expects.
package import Base

extension StreamEngine {
    /// Returns the warnings and notices for a stream that exists.
    package func warnings(of stream: String) -> [LeibrixError] {
        enter { streams[stream.lowercased()].map { PlanWarnings(engine: self).all(of: $0) } ?? [] }
    }
}

/// It reads the engine's streams, so it is used under the gate.
private struct PlanWarnings {
    let engine: StreamEngine

    func all(of stream: StreamPipeline) -> [LeibrixError] {
        let plan: PlanNode = wholePlan(of: stream)
        var found: [LeibrixError] = []
        if let step = stepThatIgnoresLateness(in: plan) {
            found.append(
                .streamWarning(
                    .streamWindow, "ALLOW LATENESS does not apply to \(step), which drops late rows first",
                    hint: "Raise the delay of its sources instead: WATERMARK FOR ts AS ts - INTERVAL '…'."))
        }
        if plan.contains({ if case .arrival(_, let arrival) = $0.kind { arrival.isTestedOnce } else { false } }) {
            found.append(
                .streamWarning(
                    .streamNotSupported,
                    "a condition on now() is tested only when a row arrives, so no row expires by it",
                    hint: "Rows expire by WHERE ts > now() - INTERVAL '31 days': no months, and no OR or FILTER."))
        }
        if let dependency = plan.calls.compactMap(\.expression.dependency).first {
            found.append(
                .streamWarning(
                    .streamNotSupported,
                    "a function that depends on \(dependency) is evaluated only when a row arrives",
                    hint: "After a crash the latest rows may get other values. Pass what varies as an argument."))
        }
        if engine.filtersUpdates(plan), stream.outlet.emittedRows == nil {
            found.append(
                .streamWarning(
                    .streamEmitMode, "no delete is sent for a row that no longer meets HAVING or WHERE",
                    hint: "Use EMIT CHANGES, or a sink whose key is the columns of GROUP BY."))
        }
        if plan.contains(keepsEveryEvent) {
            found.append(
                LeibrixError(
                    .streamUnboundedJoin, "this join keeps every event in memory, to follow changes of its other side",
                    hint: "JOIN table FOR SYSTEM_TIME AS OF PROCTIME() looks each event up once, and keeps nothing.",
                    sqlState: "00000"))
        }
        return found
    }

    /// The plan of a sharded stream lacks the parts that its tasks run.
    private func wholePlan(of stream: StreamPipeline) -> PlanNode {
        guard stream.options.split != nil else { return stream.relation.node }
        var options: StreamOptions = stream.options
        options.split = nil
        return ((try? engine.plan(stream.query, options, stream.relation.library)) ?? stream.relation).node
    }

    /// Names an operator that drops rows which a window above it would still accept, here or in a stream that is read.
    private func stepThatIgnoresLateness(in plan: PlanNode) -> String? {
        var pending: [(node: PlanNode, lateness: Int64, place: String)] = [(plan, 0, "below the window")]
        var seen: Set<String> = []
        while let (node, lateness, place) = pending.popLast() {
            var wanted: Int64 = lateness
            switch node.kind {
            case .join(_, _, let join) where lateness > 0 && !join.isOfChanges: return "the join \(place)"
            case .over where lateness > 0: return "the window function \(place)"
            case .window(_, _, let window, _):
                if window.lateness < lateness { return "the aggregation \(place)" }
                wanted = window.lateness
            case .input(let name) where lateness > 0:
                guard let input = engine.streams[name], seen.insert(name).inserted else { break }
                pending.append((wholePlan(of: input), lateness, "in \"\(input.name)\""))
            default: break
            }
            pending += node.children.map { ($0, wanted, place) }
        }
        return nil
    }

    private func keepsEveryEvent(_ node: PlanNode) -> Bool {
        guard case .join(let left, let right, let join) = node.kind, join.isOfChanges else { return false }
        return hasRowPerEvent(left) || hasRowPerEvent(right)
    }

    private func hasRowPerEvent(_ node: PlanNode) -> Bool {
        switch node.kind {
        case .input(let name): engine.relation(name)?.changes == .append
        case .group, .window, .top: false
        case .arrival(_, let plan) where plan.validity != nil: false
        default: node.children.contains(where: hasRowPerEvent)
        }
    }
}

extension LeibrixError {
    fileprivate static func streamWarning(_ code: ErrorCode, _ message: String, hint: String) -> LeibrixError {
        var warning: LeibrixError = LeibrixError(code, message, hint: hint, sqlState: "01000")
        warning.level = .warning
        return warning
    }
}
