// Puts the steps in order, and as many as possible into one transaction. The schedule is built from its end: a step
// joins the last transaction unless a statement that no transaction takes has to follow it. So grants and policies
// change together, and an earlier transaction has only what such a statement needs, which nobody can read yet.
internal import Base
package import Definitions
internal import SQLSyntax

package struct Step: Sendable {
    package let key: DefinitionKey
    package let title: String
    package let statements: [String]
    /// It runs only while its dataset is not READY.
    var awaitsLoad: Bool = false
}

package struct StepBatch: Sendable {
    package let isTransaction: Bool
    package let steps: [Step]
}

extension ChangeGraph {
    private enum Stage: Int { case drop, put, attach }

    private enum Node: Hashable {
        case step(DefinitionKey, Stage)
        case load(DefinitionKey)
        /// Points that many steps precede and many follow.
        case rolesExist, objectsExist, rightsAreGone
    }

    mutating func schedule() throws(LeibrixError) -> [StepBatch] {
        var nodes: [Node] = [.rolesExist, .objectsExist, .rightsAreGone]
        var edges: [(Node, Node)] = []
        let keys: [DefinitionKey] = changes.keys.sorted()
        for stage in [Stage.drop, .put, .attach] {
            nodes += keys.map { Node.step($0, stage) }
        }
        var loads: Set<DefinitionKey> = []
        for change in keys.compactMap({ changes[$0] }) {
            edges += order(of: change)
            for dataset in loadsNeeded(by: change) {
                loads.insert(dataset)
                edges.append((.load(dataset), .step(change.key, .put)))
            }
        }
        for dataset in loads.sorted() {
            nodes.append(.load(dataset))
            guard let change = changes[dataset], change.verb != .change else { continue }
            edges.append((.step(dataset, change.new?.exceptions.isEmpty == false ? .attach : .put), .load(dataset)))
        }
        let numbers = Dictionary(uniqueKeysWithValues: zip(nodes, 0...))
        let steps: [Step?] = nodes.map(step)
        let layers: [Layering.Layer] = Layering.layers(
            nodes.indices.map { steps[$0] == nil ? nil : isTransactional(nodes[$0]) },
            edges.compactMap { first, second in numbers[first].flatMap { from in numbers[second].map { (from, $0) } } })
        for layer in layers { try requireUnbroken(layer.nodes.map { nodes[$0] }) }
        return layers.map { StepBatch(isTransaction: $0.isTransaction, steps: $0.nodes.compactMap { steps[$0] }) }
            .filter { !$0.steps.isEmpty }
    }

    /// Pairs of an earlier and a later step. Those of objects that do not change are ignored.
    private mutating func order(of change: Change) -> [(Node, Node)] {
        let key: DefinitionKey = change.key
        let (drop, put, attach) = (Node.step(key, .drop), Node.step(key, .put), Node.step(key, .attach))
        var edges: [(Node, Node)] = [(drop, put), (put, attach)]
        if !change.attach.isEmpty { edges += [(.rolesExist, attach), (attach, .rightsAreGone)] }
        switch key.family {
        case .role: edges = [(put, .rolesExist), (put, attach)] + edges.dropFirst(2) + [(.rightsAreGone, drop)]
        case .policy: edges += [(.rolesExist, put), (put, .rightsAreGone)]
        case .schema where change.new?.owner != nil: edges.append((.rolesExist, put))
        case .defaults: edges.append((.objectsExist, attach))
        case .table, .function: edges.append((put, .objectsExist))
        default: break
        }
        if change.removes, key.family != .role { edges.append((drop, .rightsAreGone)) }
        if key.family == .policy, let parent = (change.new ?? change.old)?.parent {
            edges.append((put, .step(parent, .attach)))
        }
        for used in after.of(key) where key.family != .role {
            let isOpen: Bool = changes[used]?.new?.exceptions.isEmpty == false && key.family != .policy
            edges.append((.step(used, isOpen ? .attach : .put), put))
        }
        // A part goes with its relation.
        let remover: DefinitionKey = change.old?.parent.flatMap { changes[$0]?.removes == true ? $0 : nil } ?? key
        for used in before.of(key) where used != remover {
            guard let other = changes[used], other.removes || other.revision.action == .restart else { continue }
            if change.removes {
                edges.append((.step(remover, .drop), .step(used, .drop)))
            } else if other.new == nil {
                edges.append((attach, .step(used, .drop)))
            }
        }
        return edges
    }

    private func step(_ node: Node) -> Step? {
        if case .load(let key) = node {
            return Step(key: key, title: "dataset \(key)", statements: ["REFRESH DATASET \(key.sql)"], awaitsLoad: true)
        }
        guard case .step(let key, let stage) = node, let change = changes[key], key.family != .tenant else {
            return nil
        }
        let statements: [String] = [change.drop, change.put, change.attach][stage.rawValue]
        return statements.isEmpty ? nil : Step(key: key, title: change.title, statements: statements)
    }

    private func isTransactional(_ node: Node) -> Bool {
        guard case .step(let key, let stage) = node, let change = changes[key],
            let object = stage == .drop ? change.old : change.new
        else { return false }
        switch (object.kind, stage) {
        // DROP ROLE looks at the committed datasets' grants.
        case (.role, .drop): return false
        case (.catalog, .drop), (.mirror, .put), (.rollup, _), (.model, _), (.page, _): return false
        case (.index, _):
            return object.parent.flatMap { (stage == .drop ? server : target.objects)[$0] }?.kind != .dataset
        case (.dataset, .put): return change.isTransactionalForDataset
        // The relation of a stream's late rows is the stream's.
        case (.table, _): return !after.hasMaker(key)
        default: return !object.kind.isStreaming
        }
    }

    /// Without its restrictive policy a relation would show more rows until the next transaction.
    private func requireUnbroken(_ nodes: [Node]) throws(LeibrixError) {
        let all = Set(nodes)
        for case .step(let key, .drop) in nodes where !all.contains(.step(key, .put)) {
            guard let change = changes[key], change.new != nil, !change.drop.isEmpty,
                case .create(_, isRestrictive: true)? = change.old?.policy?.action
            else { continue }
            throw LeibrixError(
                .configuration, "\(change.title) would be missing while what it reads is created again",
                hint: "Create the new object under another name, and let the policy read that.")
        }
    }
}

extension Change {
    /// New versions and keys wait for a load.
    fileprivate var isTransactionalForDataset: Bool {
        revision.action != .reload
            && !revision.statements.contains { statement in
                if case .administration(.dataset(.changeKey))? = (try? ParsedStatement(statement))?.statement {
                    true
                } else {
                    false
                }
            }
    }
}
