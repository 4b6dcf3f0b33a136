// Aggregations that stand in a query twice, as in a join of counts with the greatest of them, are worked on once.
internal import Columnar

/// The parts of a plan that are built once for several readers.
struct SharedParts {
    private let root: PlanNode
    private var made: [(node: PlanNode, branches: Branches)] = []

    init(_ root: PlanNode) { self.root = root }

    /// What an aggregation's rows go to where it stands in the plan more than once; `isNew`, and it is still to be built before that.
    mutating func branches(_ node: PlanNode) -> (branches: Branches, isNew: Bool)? {
        switch node.kind {
        case .group, .window: break
        default: return nil
        }
        if let known = made.first(where: { $0.node.isSame(as: node) }) { return (known.branches, false) }
        guard root.count(of: node) > 1 else { return nil }
        let branches = Branches()
        made.append((node, branches))
        return (branches, true)
    }
}

extension PlanNode {
    /// Whether both do the same with rows of the same input. What is more than an aggregation of one input is taken for different.
    func isSame(as other: PlanNode) -> Bool {
        switch (kind, other.kind) {
        case (.input(let a), .input(let b)): a == b
        case (.filter(let a, let own), .filter(let b, let others)): own == others && a.isSame(as: b)
        case (.project(let a, let own), .project(let b, let others)): own == others && a.isSame(as: b)
        case (.group(let a, let own, let mode), .group(let b, let others, let otherMode)): mode == otherMode && own == others && a.isSame(as: b)
        case (.window(let a, let own, let window, let mode), .window(let b, let others, let otherWindow, let otherMode)):
            mode == otherMode && window == otherWindow && own == others && a.isSame(as: b)
        default: false
        }
    }

    /// How often a part stands in it.
    fileprivate func count(of part: PlanNode) -> Int {
        if isSame(as: part) { return 1 }
        return switch kind {
        case .input: 0
        case .filter(let child, _), .project(let child, _), .group(let child, _, _), .window(let child, _, _, _), .top(let child, _), .over(let child, _), .lookup(let child, _),
            .arrival(let child, _):
            child.count(of: part)
        case .union(let children): children.reduce(0) { $0 + $1.count(of: part) }
        case .join(let left, let right, _): left.count(of: part) + right.count(of: part)
        }
    }
}

/// Rows of one operator to several.
final class Branches: Operator {
    private var readers: [Operator] = []

    init() { super.init("branches", next: nil) }

    func add(_ reader: Operator) { readers.append(reader) }

    override func push(_ chunk: Chunk) { for index in readers.indices { readers[index].push(chunk) } }
    override func advance(_ watermark: Int64) { for index in readers.indices { readers[index].advance(watermark) } }
    override func tick(_ now: Int64) { for reader in readers { reader.tick(now) } }
    override func idle(_ isIdle: Bool) { for reader in readers { reader.idle(isIdle) } }
    override func finish() { for reader in readers { reader.finish() } }
    override func settle() { for index in readers.indices { readers[index].settle() } }
}
