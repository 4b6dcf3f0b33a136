// Plans over sources with a watermark per key. There is no common event time, so only windows that group by the key can
// wait for time. All other operators that do are refused, since they would wait for ever.
internal import Base

/// The event time of a relation that reads a source with a watermark per key.
struct KeyedTime: Sendable, Hashable {
    let source: String
    let keyName: String
    /// In units of event time.
    let delay: Int64
    let microsPerUnit: Int64
    let idleMicros: Int64?
    /// The columns that are the source's key and time. There are none once rows have been combined.
    var keys: [Int] = []
    var times: [Int] = []

    fileprivate var withoutColumns: KeyedTime { mapped { _ in [] } }

    fileprivate func projected(_ scalars: [Scalar]) -> KeyedTime {
        mapped { columns in
            scalars.indices.filter {
                if case .column(let from, _) = scalars[$0] { columns.contains(from) } else { false }
            }
        }
    }

    private func mapped(_ change: ([Int]) -> [Int]) -> KeyedTime {
        var copy = self
        (copy.keys, copy.times) = (change(keys), change(times))
        return copy
    }
}

/// What a window that closes by each key's time needs.
struct KeyedWindowPlan: Sendable, Hashable {
    /// Of the rows before the window's filters and projections: rows that those leave out still move their key's time.
    let time: KeyedTime
    /// Which of the window's group keys is the source's key.
    let groupKey: Int
}

extension StreamPlanner {
    /// The plan with its windows told of keyed time, and the keyed time of its rows, if they have one.
    func withKeyedTime(_ original: PlanNode) throws(LeibrixError) -> (node: PlanNode, time: KeyedTime?) {
        if case .input(let name) = original.kind { return (original, lookUp(name)?.keyedTime) }
        var node = original
        var below: [(node: PlanNode, time: KeyedTime?)] = []
        for child in node.children { below.append(try withKeyedTime(child)) }
        node.children = below.map(\.node)
        guard let time = below.firstNonNil(\.time) else { return (node, nil) }
        switch node.kind {
        case .input, .filter, .lookup: return (node, time)
        case .project(_, let scalars): return (node, time.projected(scalars))
        case .arrival(_, let plan) where plan.isTime: return (node, nil)
        case .arrival(_, let plan) where plan.validity == nil: return (node, time)
        case .join(_, _, let plan) where !plan.isOfChanges: throw time.refusal("a join of streams")
        case .over: throw time.refusal("a window function")
        case .top(_, let plan) where plan.timeKey != nil: throw time.refusal("ranking rows by window")
        case .window(let child, let plan, var window, let mode):
            window.keyed = try keyedWindow(child, plan, window, mode, time)
            node.kind = .window(child, plan, window, mode)
        case .arrival, .join, .top, .group, .union: break
        }
        return (node, time.withoutColumns)
    }

    private func keyedWindow(
        _ child: PlanNode, _ plan: AggregatePlan, _ window: WindowPlan, _ mode: EmitMode, _ time: KeyedTime
    ) throws(LeibrixError) -> KeyedWindowPlan {
        guard !time.projected([window.time]).times.isEmpty else {
            throw time.refusal("a window over combined or aggregated rows")
        }
        guard let groupKey = time.projected(plan.keys).keys.first else {
            throw time.refusal("a window that does not group by \"\(time.keyName)\"")
        }
        guard plan.layout.distinctArguments.isEmpty else {
            throw time.refusal("a DISTINCT aggregate in a window", hint: "Use approx_count_distinct.")
        }
        switch mode {
        case .onWindowClose, .final, .onUpdate, .changes: break
        case .onWatermark where window.lateness == 0: break
        case .onWatermark, .every:
            throw time.refusal(
                "EMIT EVERY, or ON WATERMARK with a lateness,", hint: "Use EMIT ON WINDOW CLOSE, ON UPDATE or CHANGES.")
        }
        var base = child
        while base.isRowByRow { base = base.children[0] }
        return KeyedWindowPlan(time: try withKeyedTime(base).time ?? time, groupKey: groupKey)
    }
}

extension KeyedTime {
    fileprivate func refusal(_ what: String, hint: String? = nil) -> LeibrixError {
        LeibrixError(
            .streamNotSupported, "\(what) cannot follow the watermarks per key of source \"\(source)\"",
            hint: hint ?? "Group the source's rows by \(keyName) and a window, or give the source "
                + "partition = '\(keyName)' instead of watermark_key, for one watermark that follows the slowest key.")
    }
}
