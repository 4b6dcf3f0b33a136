// A number for each combination of the keys' ids, by which the measures index their arrays.
//
// While the combinations are few it is computed: the ids are the digits of a number with mixed radixes. Otherwise the
// combinations that occur are numbered beforehand, and each row's number is kept.

final class Grouping {
    private enum Form {
        case computed
        case anchored(AnchoredGroups, key: Int)
        /// Each level has pairs of the number so far and the next key's id.
        case interned([ValueDictionary])
    }

    private let keys: [Numbering]
    private let form: Form
    private let listed: Buffer<UInt32>
    let count: Int

    init(_ part: Part) throws(KernelError) {
        var keys: [Numbering] = []
        for key in part.run.request.keys {
            keys.append(try Numbering(key.input, steps: key.steps, part))
        }
        self.keys = keys
        let possible = keys.reduce(1) { min($0 * $1.count, KernelLimits.directGroupsMax + 1) }
        let limit = max(KernelLimits.directGroupsMin, part.rowCount * KernelLimits.directGroupsPerRow)
        guard possible > min(limit, KernelLimits.directGroupsMax) else {
            (form, listed, count) = (.computed, Buffer(), possible)
            return
        }
        listed = try part.arena.allocate(UInt32.self, count: part.rowCount)
        if let anchor = AnchoredGroups.anchor(among: keys.map(\.count), rows: part.rowCount) {
            let groups = try Self.number(keys, anchor: anchor, part, into: listed)
            (form, count) = (.anchored(groups, key: anchor), groups.anchors.count)
        } else {
            let levels = try Self.intern(keys, part, into: listed)
            (form, count) = (.interned(levels), levels[levels.count - 1].size.count)
        }
    }

    private static func number(_ keys: [Numbering], anchor: Int, _ part: Part, into listed: Buffer<UInt32>)
        throws(KernelError) -> AnchoredGroups
    {
        let others = try part.arena.allocate(UInt32.self, count: part.rowCount)
        let otherKeys = keys.indices.filter { $0 != anchor }.map { keys[$0] }
        try part.forEachBlock { (block, piece, worker, _) throws(KernelError) in
            let start = piece.offset + block.position
            _ = try keys[anchor].read(block, of: piece, worker, into: listed.slice(start, count: block.count))
            _ = try compute(otherKeys, block, of: piece, worker, into: others.slice(start, count: block.count))
        }
        return try AnchoredGroups(rowAnchors: listed, rowOthers: others, anchorCount: keys[anchor].count, part)
    }

    private static func intern(_ keys: [Numbering], _ part: Part, into listed: Buffer<UInt32>) throws(KernelError)
        -> [ValueDictionary]
    {
        let levels = (0..<max(keys.count - 1, 1)).map { _ in ValueDictionary(.integer) }
        try part.forEachBlock { (block, piece, worker, _) throws(KernelError) in
            let numbers = listed.slice(piece.offset + block.position, count: block.count)
            if keys.count == 1 {
                numbers.fill(0)
            } else {
                _ = try keys[0].read(block, of: piece, worker, into: numbers)
            }
            for (level, key) in zip(levels, keys.suffix(levels.count)) {
                _ = try key.read(block, of: piece, worker, into: worker.ids)
                let (pairs, ids) = (worker.values.integers, worker.ids)
                for index in numbers.indices { pairs[index] = Int64(numbers[index]) << 32 | Int64(ids[index]) }
                try part.arena.charge(level.intern(worker.values, hashes: worker.hashes, into: numbers))
            }
        }
        return levels
    }

    /// The keys' ids as digits. Returns whether all rows are known to have the same.
    private static func compute(
        _ keys: [Numbering], _ block: Block, of piece: Piece, _ worker: Worker, into numbers: Buffer<UInt32>
    ) throws(KernelError) -> Bool {
        guard let first = keys.first else {
            numbers.fill(0)
            return true
        }
        var isConstant = try first.read(block, of: piece, worker, into: numbers)
        let ids = worker.ids
        for key in keys.dropFirst() {
            isConstant = try key.read(block, of: piece, worker, into: ids) && isConstant
            let radix = UInt32(key.count)
            for index in numbers.indices { numbers[index] = numbers[index] &* radix &+ ids[index] }
        }
        return isConstant
    }

    func read(_ block: Block, of piece: Piece, _ worker: Worker) throws(KernelError) -> Groups {
        guard case .computed = form else {
            return Groups(numbers: listed.slice(piece.offset + block.position, count: block.count), isConstant: false)
        }
        let numbers = worker.groups.prefix(block.count)
        return Groups(numbers: numbers, isConstant: try Self.compute(keys, block, of: piece, worker, into: numbers))
    }

    /// Tests at least the groups that a piece's rows are in, and stops at the first that fails.
    func allGroups(of piece: Piece, satisfy test: (UInt32) -> Bool) -> Bool {
        guard case .computed = form else { return (0..<UInt32(count)).allSatisfy(test) }
        func holds(forKeys rest: ArraySlice<Numbering>, after number: UInt32) -> Bool {
            guard let key = rest.first else { return test(number) }
            return key.allIds(of: piece) { holds(forKeys: rest.dropFirst(), after: number * UInt32(key.count) + $0) }
        }
        return holds(forKeys: keys[...], after: 0)
    }

    /// The keys of some groups.
    func values(of groups: Buffer<UInt32>, _ arena: Arena) throws(KernelError) -> [ResultColumn] {
        let (rest, ids) = (
            try arena.allocate(UInt32.self, count: groups.count), try arena.allocate(UInt32.self, count: groups.count)
        )
        var (columns, levels) = ([ResultColumn](), [ValueDictionary]())
        rest.copy(from: groups)
        if case .interned(let own) = form { levels = own }
        if case .anchored(let own, _) = form { Block(list: groups).gather(own.others, into: rest) { $0 } }
        for (place, key) in keys.enumerated().reversed() {
            if case .anchored(let own, place) = form {
                Block(list: groups).gather(own.anchors, into: ids) { $0 }
            } else if let level = levels.popLast() {
                let pairs = try ResultColumn(count: groups.count, arena)
                for index in rest.indices { pairs.values[index] = Int128(rest[index]) }
                level.resolve(pairs)
                for index in rest.indices {
                    rest[index] = UInt32(truncatingIfNeeded: pairs.values[index] >> 32)
                    ids[index] = UInt32(truncatingIfNeeded: pairs.values[index])
                }
            } else {
                let radix = UInt32(key.count)
                for index in rest.indices { (rest[index], ids[index]) = (rest[index] / radix, rest[index] % radix) }
            }
            columns.append(try key.values(of: ids, arena))
        }
        return columns.reversed()
    }
}

/// The group of each row of a block.
struct Groups {
    let numbers: Buffer<UInt32>
    /// All rows are known to be of one group.
    let isConstant: Bool
}
