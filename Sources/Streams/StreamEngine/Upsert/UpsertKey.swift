// Under EMIT ON UPDATE and EVERY a row replaces the last one of its group, so a filter that drops it leaves that one
// standing. For a sink that can delete:
//
//   group -> filter: a failing row becomes a tombstone -> … -> EmittedRows: the key's last row, with -1 -> sink
//
// A tombstone has the weight 0, and NULL in all but its key. Filters make them only on the way to such a sink, and each
// stream's outlet hides them from all its other readers.
internal import Columnar

/// The columns that tell which earlier row a row replaces.
struct UpsertKey: Sendable, Hashable {
    /// Those that follow from the keys of GROUP BY alone.
    var columns: Set<Int>
    /// For each key of GROUP BY, for the window, and for the branch of a UNION ALL: the columns that show it.
    var parts: [Set<Int>]
    /// The values of the columns that are constant in each branch.
    var constants: [Int: Set<Value>] = [:]

    /// Whether each group has one value of a sink's key, which no other group has.
    func matches(_ sinkKey: [Int]) -> Bool {
        !sinkKey.isEmpty && columns.isSuperset(of: sinkKey) && parts.allSatisfy { !$0.isDisjoint(with: sinkKey) }
    }

    /// Both branches may have a group of one key, unless a constant tells them apart.
    fileprivate func united(with other: UpsertKey) -> UpsertKey {
        var all: [Int: Set<Value>] = [:]
        var tags: Set<Int> = []
        for (column, own) in constants {
            guard let theirs = other.constants[column] else { continue }
            all[column] = own.union(theirs)
            if own.isDisjoint(with: theirs) { tags.insert(column) }
        }
        return UpsertKey(
            columns: columns.intersection(other.columns), parts: parts + other.parts + [tags], constants: all)
    }

    fileprivate func projected(by scalars: [Scalar]) -> UpsertKey {
        let kept: Set<Int> = Set(scalars.indices.filter { scalars[$0].columns.isSubset(of: columns) })
        var key: UpsertKey = UpsertKey(
            columns: kept, parts: parts.map { part in kept.filter { !scalars[$0].columns.isDisjoint(with: part) } })
        for place in kept {
            if case .constant(let value, _) = scalars[place] { key.constants[place] = [value] }
            if case .column(let column, _) = scalars[place] { key.constants[place] = constants[column] }
        }
        return key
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
            guard keys.count == children.count, let first = keys.first else { return nil }
            return keys.dropFirst().reduce(first) { $0.united(with: $1) }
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

extension StreamExplanation {
    /// Whether its rows replace each other by another key than these columns.
    package func replacesByOtherKey(than sinkKey: [Int]) -> Bool { upsertKey?.matches(sinkKey) == false }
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
    /// sink's key is that of the groups.
    package func deleteFilteredRows(of stream: String, sinkKey: [Int]) {
        enter {
            guard let pipeline = streams[stream.lowercased()], filtersUpdates(pipeline.relation.node),
                let key = pipeline.relation.node.upsertKey, key.matches(sinkKey)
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
