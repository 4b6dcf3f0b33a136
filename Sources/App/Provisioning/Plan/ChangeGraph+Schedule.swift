// Puts the steps in order, and as many as possible into one transaction. The schedule is built from its end: a step
// joins the last transaction unless a statement that no transaction takes has to follow it. So grants and policies
// change together, and an earlier transaction has only what such a statement needs, which nobody can read yet.
// A dataset's new version either loads before any right changes, or commits with the rights: see `placeReloads`.
// If such a commit, or a changed view, has to come early, all that limits its readers comes with it.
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

extension Step {
    init(loadOf key: DefinitionKey) {
        self.init(key: key, title: "dataset \(key)", statements: ["REFRESH DATASET \(key.sql)"], awaitsLoad: true)
    }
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
        case rolesExist, objectsExist, rightsAreGone, versionsServe, streamsAreRestricted, tiedStepsAreDone
    }

    mutating func schedule(_ report: AccessReport) throws(LeibrixError) -> [StepBatch] {
        var nodes: [Node] = [
            .rolesExist, .objectsExist, .rightsAreGone, .versionsServe, .streamsAreRestricted, .tiedStepsAreDone,
        ]
        var edges: [(Node, Node)] = []
        let keys: [DefinitionKey] = changes.keys.sorted()
        for stage in [Stage.drop, .put, .attach] {
            nodes += keys.map { Node.step($0, stage) }
        }
        var loads: Set<DefinitionKey> = []
        for change in keys.compactMap({ changes[$0] }) {
            edges += order(of: change)
            if change.interruptsServing { loads.insert(change.key) }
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
        edges += orderAfterReloads(nodes, edges)
        edges += try tie(tiedObjects(report, nodes, edges), nodes, edges)
        let numbers = Dictionary(uniqueKeysWithValues: zip(nodes, 0...))
        let steps: [Step?] = nodes.map(step)
        let layers: [Layering.Layer] = Layering.layers(
            nodes.indices.map { steps[$0] == nil ? nil : isTransactional(nodes[$0]) },
            edges.compactMap { first, second in numbers[first].flatMap { from in numbers[second].map { (from, $0) } } })
        for layer in layers { try requireUnbroken(layer.nodes.map { nodes[$0] }) }
        return layers.map { StepBatch(isTransaction: $0.isTransaction, steps: $0.nodes.compactMap { steps[$0] }) }
            .filter { !$0.steps.isEmpty }
    }

    /// A version that loads beside the old one precedes every step that it does not need, such as a new grant.
    private func orderAfterReloads(_ nodes: [Node], _ edges: [(Node, Node)]) -> [(Node, Node)] {
        let reloads: [Node] = changes.keys.sorted().filter { changes[$0]?.loadsBesideOldVersion == true }
            .map { .step($0, .put) }
        guard !reloads.isEmpty else { return [] }
        let needed: Set<Node> = Self.reached(from: reloads, edges.map { ($1, $0) })
        let others: [Node] = nodes.filter { !needed.contains($0) && step($0) != nil }
        return reloads.map { ($0, .versionsServe) } + others.map { (.versionsServe, $0) }
    }

    /// A redefinition that a step outside transactions needs may commit early. These objects' changes, and those of
    /// their policies, must then commit with it, or somebody could see its new rows with their old rights.
    private mutating func tiedObjects(_ report: AccessReport, _ nodes: [Node], _ edges: [(Node, Node)])
        -> Set<DefinitionKey>
    {
        guard !report.narrowed.isEmpty else { return [] }
        let outside: [Node] = nodes.filter { step($0) != nil && !isTransactional($0) }
        var redefined: [DefinitionKey] = []
        for case .step(let key, .put) in Self.reached(from: outside, edges.map { ($1, $0) })
        where changes[key]?.revision.replaces == true && isTransactional(.step(key, .put)) {
            redefined += key.family == .catalog ? server.keys.filter { before.of($0).contains(key) } : [key]
        }
        let readers: [Set<DefinitionKey>] = redefined.map(report.readers.of)
            .filter { !$0.isDisjoint(with: report.narrowed) }
        guard !readers.isEmpty else { return [] }
        return report.readers.withInputs(Set(readers.joined()))
            .union(server.keys.filter { $0.family == .role || $0.family == .schema })
    }

    /// Whatever no transaction takes, and has to follow one of the tied steps, follows them all.
    private func tie(_ tied: Set<DefinitionKey>, _ nodes: [Node], _ edges: [(Node, Node)]) throws(LeibrixError)
        -> [(Node, Node)]
    {
        let members: [Node] = nodes.filter { node in
            guard case .step(let key, _) = node, let object = changes[key]?.new ?? changes[key]?.old,
                tied.contains(key.family == .policy ? object.parent ?? key : key)
            else { return false }
            // What is created again outside a transaction has no readers meanwhile.
            let relation: Node = .step(object.parent ?? key, .put)
            let isRemade: Bool = changes[object.parent ?? key]?.removes == true && step(relation) != nil
            return step(node) != nil && isTransactional(node) && !(isRemade && !isTransactional(relation))
        }
        guard !members.isEmpty else { return [] }
        let later: Set<Node> = Self.reached(from: members, edges)
        let outside: [Node] = nodes.filter { later.contains($0) && step($0) != nil && !isTransactional($0) }
        let tooLate: Set<Node> = Self.reached(from: outside, edges)
        if let late = members.first(where: tooLate.contains).flatMap(step) {
            throw LeibrixError(
                .configuration,
                "\(late.title) cannot change in one transaction with the other definitions that limit its readers",
                hint: "A new mirror, stream or materialized view stands between them. Apply the files in two steps.")
        }
        return members.map { ($0, .tiedStepsAreDone) } + outside.map { (.tiedStepsAreDone, $0) }
    }

    /// With the nodes themselves.
    private static func reached(from nodes: [Node], _ edges: [(Node, Node)]) -> Set<Node> {
        let later: [Node: [(Node, Node)]] = Dictionary(grouping: edges, by: \.0)
        var (found, open): (Set<Node>, [Node]) = (Set(nodes), nodes)
        while let node = open.popLast() { open += (later[node] ?? []).map(\.1).filter { found.insert($0).inserted } }
        return found
    }

    /// Pairs of an earlier and a later step. Those of objects that do not change are ignored.
    private mutating func order(of change: Change) -> [(Node, Node)] {
        let key: DefinitionKey = change.key
        let (drop, put, attach) = (Node.step(key, .drop), Node.step(key, .put), Node.step(key, .attach))
        var edges: [(Node, Node)] = [(drop, put), (put, attach)]
        if !change.attach.isEmpty { edges.append((.rolesExist, attach)) }
        if !change.attach.isEmpty, change.mayTakeRights { edges.append((attach, .rightsAreGone)) }
        if !change.removes, !change.drop.isEmpty { edges.append((drop, .streamsAreRestricted)) }
        if change.interruptsServing { edges.append((.streamsAreRestricted, put)) }
        switch key.family {
        case .role:
            edges = edges.dropFirst() + [(.rightsAreGone, drop)] + (change.old == nil ? [(put, .rolesExist)] : [])
        case .policy: edges += [(.rolesExist, put)] + (change.old == nil ? [] : [(put, .rightsAreGone)])
        case .schema where change.new?.owner != nil: edges.append((.rolesExist, put))
        case .defaults: edges.append((.objectsExist, attach))
        case .table, .function: edges.append((put, .objectsExist))
        default: break
        }
        if change.removes || !change.drop.isEmpty, key.family != .role { edges.append((drop, .rightsAreGone)) }
        if key.family == .policy, let parent = (change.new ?? change.old)?.parent {
            edges.append((put, .step(parent, .attach)))
        }
        for used in after.of(key) where key.family != .role {
            let isOpen: Bool = changes[used]?.new?.exceptions.isEmpty == false && key.family != .policy
            if change.new?.kind != .dataset || used.family != .table {
                edges.append((.step(used, isOpen ? .attach : .put), put))
            } else if change.revision.action != .reload {
                edges.append((.step(used, .put), attach))
            } else if server[used]?.hasPrimaryKey != true || changes[used]?.removes == true {
                edges.append((.step(used, .put), put))
            }
        }
        // A part goes with its relation.
        let remover: DefinitionKey = change.old?.parent.flatMap { changes[$0]?.removes == true ? $0 : nil } ?? key
        if remover != key { edges.append((.step(remover, .drop), put)) }
        for used in before.of(key) where used != remover {
            // A stream that goes must not get a new version's rows.
            if changes[used]?.revision.action == .reload, change.removes, change.old?.kind.isStreaming == true {
                edges.append((drop, .step(used, .put)))
            }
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
        if case .load(let key) = node { return Step(loadOf: key) }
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
        case (.catalog, .drop): return !object.mayHaveHadMirrors
        case (.mirror, .put), (.model, _), (.page, _): return false
        case (.dataset, .put): return !change.loadsBesideOldVersion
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
    fileprivate var loadsBesideOldVersion: Bool { revision.action == .reload && !interruptsServing }

    /// Whether its last step may take something from a role. A stream's grants are revoked in its first.
    fileprivate var mayTakeRights: Bool {
        guard let old, !removes else { return false }
        return !old.kind.isStreaming || old.owner != new?.owner
    }
}
