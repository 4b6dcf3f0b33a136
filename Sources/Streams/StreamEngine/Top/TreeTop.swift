internal import Base

/// A top-N operator that stores each group's rows in a tree, in the plan's order, so that any of them can be retracted.
class TreeTop: PartitionedTop {
    final let tree: RowTree
    private let lanes = Arena()
    private let rowOfOne: Lane<Int32>
    private let found: Lane<Memory>
    private let probe: Vector

    init(_ name: String, _ plan: TopPlan, child: PlanNode, ttl: StateTTL?, limit: Int, next: Operator) {
        let order: [RowTree.Order] = plan.order.enumerated().map { index, order in
            RowTree.Order(child.kinds.count + index, isDescending: order.isDescending, nullsFirst: order.nullsFirst)
        }
        tree = RowTree(plan.storedKinds(child), order: order + child.kinds.indices.map { RowTree.Order($0) })
        rowOfOne = lanes.lane(Int32.self, count: 1)
        found = lanes.lane(Memory.self, count: 1)
        probe = lanes.vector(.int, count: 1)
        super.init(name, plan, child: child, groupBytes: 8, ttl: ttl, limit: limit, next: next)
    }

    /// Adds or retracts a row of `staged`, and emits what that changes. Returns the group's new root, or nil if the
    /// row to retract is not there.
    func change(_ root: UInt, row: Int, weight: Int64, key: Memory) -> UInt? {
        preconditionFailure("a subclass changes its groups")
    }

    override var stateBytes: Int { directory.byteCount + tree.store.byteCount + (expiry?.byteCount ?? 0) }
    override var stateKeys: Int { tree.count }

    final func root(of key: Memory) -> UInt { key.load(directory.stateOffset, as: UInt.self) }

    /// A group's event time; nil if it has none, or its record is free.
    final func time(of number: Int) -> Int64? {
        plan.timeKey.flatMap { directory.time(of: number, key: $0, using: probe) }
    }

    override func push(_ chunk: Chunk) {
        tree.store.heap.settle()
        super.push(chunk)
    }

    override func apply(_ chunk: Chunk) {
        for row in 0..<chunk.count where !rejectIfFailed(row) {
            let weight = Int64(chunk.weight(row))
            rowOfOne[0] = Int32(row)
            guard weight < 0 || tree.count < limit, directory.locate(keys, rowOfOne, 1, into: found) else {
                counts.fail(1, HotPathError.stateFull.rawValue)
                continue
            }
            let key: Memory = found[0]
            expiry?.touch(key)
            if let changed = change(root(of: key), row: row, weight: weight, key: key) {
                key.store(changed, at: directory.stateOffset)
                counts.buffered += Int(weight)
                if weight < 0 { counts.emitted += 2 }
            } else {
                counts.fail(1, HotPathError.missingRow.rawValue)
            }
            if root(of: key) == 0 { directory.remove(key, number: directory.number(of: key)) }
        }
    }

    override func close(_ number: Int) {
        let key: Memory = directory.record(number)
        let rows = Int(tree.rows(root(of: key)))
        counts.buffered -= rows
        counts.emitted += rows
        tree.remove(root(of: key))
        directory.remove(key, number: number)
    }

    override func save(_ writer: inout StateWriter) {
        writer.add(directory.count)
        for number in 0..<directory.used where directory.isLive(directory.record(number)) {
            directory.saveKeys(directory.record(number), &writer)
            tree.save(root(of: directory.record(number)), &writer)
        }
        expiry?.save(&writer)
    }

    override func load(_ reader: inout StateReader) throws(LeibrixError) {
        let row = KeyRow(directory.kinds)
        let loader = TreeLoader(tree)
        for _ in 0..<(try reader.integer()) {
            try row.read(&reader)
            guard row.belongs(plan.partition, reader) else {
                _ = try loader.read(&reader, keeps: false)
                continue
            }
            guard let key = row.record(in: directory) else {
                throw LeibrixError(.streamStateFull, "a checkpoint holds more groups than there may be")
            }
            key.store(try loader.read(&reader), at: directory.stateOffset)
            counts.buffered += Int(tree.rows(root(of: key)))
            didLoad(key)
        }
        try expiry?.load(&reader)
    }

    /// Called for each group that `load` has added.
    func didLoad(_ key: Memory) {}
}
