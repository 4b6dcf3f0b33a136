// Overlapping windows over rows without event time. They never close, so they are plain groups: each row is repeated
// for every window it lies in, with that window's bounds as two more columns.
internal import Base
internal import Columnar
internal import SQLPlanning

extension StreamPlanner {
    /// Refuses the clauses that wait for a window to close, if the SELECT's window never does.
    func checkWindowsClose(_ select: Select, _ relation: PlannedRelation) throws(LeibrixError) {
        let waits: Bool = [.onWindowClose, .onWatermark].contains(mode(window: false))
        guard waits || options.latenessMicros != 0, relation.changes == .retract, relation.times.isEmpty,
            case .keys(let keys) = select.grouping,
            let window = keys.first(where: { Self.isWindow($0) || WindowFunctions.isBoundary($0) })
        else { return }
        throw LeibrixError(
            waits ? .streamEmitMode : .streamWindow,
            "this window never closes: a change of a table, or of a running aggregate, can alter its rows at any time",
            hint: "JOIN table FOR SYSTEM_TIME AS OF PROCTIME() keeps a source's event time. "
                + "Otherwise leave out \(waits ? "EMIT" : "ALLOW LATENESS").",
            position: window.location.map { $0 + 1 })
    }

    /// Replaces hop, slide or cumulate in GROUP BY with `window_start, window_end`. Does nothing without such a key.
    func expandWindows(_ select: inout Select, _ relation: inout PlannedRelation) throws(LeibrixError) {
        guard relation.changes == .retract, relation.times.isEmpty, case .keys(var keys) = select.grouping,
            let place = keys.firstIndex(where: Self.isWindow), case .call(let call) = keys[place].kind,
            call.name != "session", let first = call.arguments.first,
            case .column(let column, let type) = try Binder(relation.scope).bind(first), type.isTimestamp
        else { return }
        var timed = relation
        (timed.times, timed.microsPerUnit) = ([column: 0], 1)
        guard let window = try windowPlan(keys[place], timed) else { return }

        let branches = (0..<window.spec.windowsPerRow).map { rows(of: relation.node, in: window, stepsBack: $0) }
        let bounds = ["window_start", "window_end"]
        relation.node = PlanNode(kind: .union(branches), types: branches[0].types)
        relation.columns += bounds.map { Scope.Column(relation: select.from.name, name: $0, type: type) }
        keys.replaceSubrange(place...place, with: bounds.map { Expression(.column([$0])) })
        select.grouping = .keys(keys)
        select.list = select.list.map { item in
            guard let bound = WindowFunctions.bound(item) else { return item }
            return Expression(.column([bounds[bound == .start ? 0 : 1]]), alias: Self.name(item))
        }
    }

    /// The rows with the bounds of the window that ends so many steps before their last one, if they lie in it.
    private func rows(of input: PlanNode, in window: WindowCallPlan, stepsBack: Int) -> PlanNode {
        func number(_ value: Int64) -> Scalar { .constant(.integer(value), .bigInt) }
        let (spec, type) = (window.spec, window.type)
        let grid = spec.kind == .cumulate ? spec.size : spec.step
        let last = Scalar.call(.floorMultiple, [window.time, number(grid), number(spec.offset)], type)
        let back = Int64(stepsBack) * spec.step
        let start = spec.kind == .cumulate ? last : .call(.subtract, [last, number(back)], type)
        let end = Scalar.call(.add, [last, number(spec.size - back)], type)
        let inside = PlanNode(kind: .filter(input, .call(.greater, [end, window.time], .boolean)), types: input.types)
        let columns = input.types.enumerated().map { Scalar.column($0, $1) } + [start, end]
        return PlanNode(kind: .project(inside, columns), types: columns.map(\.type))
    }
}
