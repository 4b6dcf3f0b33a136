extension PlanNode {
    /// The nodes whose rows it takes.
    var children: [PlanNode] {
        get {
            switch kind {
            case .input: []
            case .filter(let child, _), .project(let child, _), .group(let child, _, _), .window(let child, _, _, _),
                .top(let child, _), .over(let child, _), .lookup(let child, _), .arrival(let child, _):
                [child]
            case .union(let children): children
            case .join(let left, let right, _): [left, right]
            }
        }
        set {
            switch kind {
            case .input: break
            case .filter(_, let predicate): kind = .filter(newValue[0], predicate)
            case .project(_, let scalars): kind = .project(newValue[0], scalars)
            case .group(_, let plan, let mode): kind = .group(newValue[0], plan, mode)
            case .window(_, let plan, let window, let mode): kind = .window(newValue[0], plan, window, mode)
            case .top(_, let plan): kind = .top(newValue[0], plan)
            case .over(_, let plan): kind = .over(newValue[0], plan)
            case .lookup(_, let plan): kind = .lookup(newValue[0], plan)
            case .arrival(_, let plan): kind = .arrival(newValue[0], plan)
            case .union: kind = .union(newValue)
            case .join(_, _, let plan): kind = .join(newValue[0], newValue[1], plan)
            }
        }
    }

    /// Whether it or a node below it passes the test.
    func contains(_ test: (PlanNode) -> Bool) -> Bool { test(self) || children.contains { $0.contains(test) } }

    /// Whether it is a filter or a projection, which hand rows on at once with the watermarks they met.
    var isRowByRow: Bool {
        switch kind {
        case .filter, .project: true
        default: false
        }
    }
}
