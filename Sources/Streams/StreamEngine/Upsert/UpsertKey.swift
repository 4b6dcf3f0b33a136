// Under EMIT ON UPDATE and EVERY a row replaces the last one of its group, so a filter that drops it leaves that one
// standing. For a sink that can delete:
//
//   group -> filter: a failing row becomes a tombstone -> … -> EmittedRows: the key's last row, with -1 -> sink
//
// A tombstone has the weight 0, and NULL in all but its key. Filters make them only on the way to such a sink, and each
// stream's outlet hides them from all its other readers.

/// The columns that tell which earlier row a row replaces.
struct UpsertKey: Sendable {
    /// Those that follow from the keys of GROUP BY alone.
    var columns: Set<Int>
    /// For each key of GROUP BY, and for the window: the columns that show it.
    var parts: [Set<Int>]

    /// Whether it still tells all groups apart.
    var isComplete: Bool { parts.allSatisfy { !$0.isDisjoint(with: columns) } }

    fileprivate func projected(by scalars: [Scalar]) -> UpsertKey {
        let kept: Set<Int> = Set(scalars.indices.filter { scalars[$0].columns.isSubset(of: columns) })
        return UpsertKey(
            columns: kept, parts: parts.map { part in kept.filter { !scalars[$0].columns.isDisjoint(with: part) } })
    }
}

extension PlanNode {
    /// nil unless its rows replace each other.
    var upsertKey: UpsertKey? {
        switch kind {
        case .input: return inputKey
        case .filter(let child, _): return child.upsertKey
        case .project(let child, let scalars): return child.upsertKey?.projected(by: scalars)
        case .group(_, let plan, .onUpdate), .group(_, let plan, .every):
            return UpsertKey(columns: Set(plan.keys.indices), parts: plan.keys.indices.map { [$0] })
        case .window(_, let plan, _, .onUpdate), .window(_, let plan, _, .every):
            let count: Int = plan.keys.count
            return UpsertKey(columns: Set(0..<count + 2), parts: plan.keys.indices.map { [$0] } + [[count, count + 1]])
        case .union(let children):
            let keys: [UpsertKey] = children.compactMap(\.upsertKey)
            guard keys.count == children.count else { return nil }
            return UpsertKey(
                columns: keys.reduce(Set(types.indices)) { $0.intersection($1.columns) }, parts: keys.flatMap(\.parts))
        default: return nil
        }
    }

    /// The key, for a filter that may pass one row of a group and drop the next.
    var filteredKey: UpsertKey? {
        guard case .filter(_, let predicate) = kind, let key = upsertKey else { return nil }
        return predicate.columns.isSubset(of: key.columns) ? nil : key
    }
}

extension Scalar {
    fileprivate var columns: Set<Int> {
        var found: Set<Int> = []
        eachColumn { found.insert($0) }
        return found
    }
}

extension StreamEngine {
    /// Whether rows can leave a stream's result without a message.
    package func filtersUpdates(of stream: String) -> Bool {
        enter { streams[stream.lowercased()].map { filtersUpdates($0.relation.node) } ?? false }
    }

    func filtersUpdates(_ plan: PlanNode) -> Bool {
        guard plan.upsertKey != nil else { return false }
        return plan.contains { $0.filteredKey != nil }
            || Self.inputs(plan).contains { streams[$0].map { filtersUpdates($0.relation.node) } ?? false }
    }

    /// Has a sink's stream, which was just made, delete the rows that leave its result. It does nothing unless the
    /// sink's key follows from that of the groups.
    package func deleteFilteredRows(of stream: String, sinkKey: [Int]) {
        enter {
            guard let pipeline = streams[stream.lowercased()], filtersUpdates(pipeline.relation.node),
                let key = pipeline.relation.node.upsertKey, key.isComplete, !sinkKey.isEmpty,
                key.columns.isSuperset(of: sinkKey)
            else { return }
            gather()
            pipeline.outlet.emittedRows = EmittedRows(pipeline.relation, key: key.columns.sorted(), pipeline.account)
            sendTombstones(through: pipeline)
        }
    }

    private func sendTombstones(through pipeline: StreamPipeline) {
        pipeline.outlet.expectTombstones()
        for case let filter as FilterOperator in pipeline.cores.joined() { filter.sendTombstones() }
        for (name, head) in pipeline.heads {
            guard let input = streams[name], filtersUpdates(input.relation.node) else { continue }
            input.outlet.tombstoneReaders.insert(ObjectIdentifier(head))
            sendTombstones(through: input)
        }
    }
}
