// A number for each combination of the keys' ids, by which the measures index their arrays.
//
// While the combinations are few it is computed: the ids are the digits of a number with mixed radixes. Otherwise the
// combinations that occur are interned beforehand, one key after the other, and each row's number is kept.

final class Grouping {
    private let keys: [Numbering]
    /// Each has pairs of the number so far and the next key's id. Empty if numbers are computed.
    private let levels: [ValueDictionary]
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
            (levels, listed, count) = ([], Buffer(), possible)
            return
        }
        let levels = (0..<max(keys.count - 1, 1)).map { _ in ValueDictionary(.integer) }
        let listed = try part.arena.allocate(UInt32.self, count: part.rowCount)
        try part.forEachBlock { [keys] (block, piece, worker, _) throws(KernelError) in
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
        (self.levels, self.listed, count) = (levels, listed, levels[levels.count - 1].size.count)
    }

    func read(_ block: Block, of piece: Piece, _ worker: Worker) throws(KernelError) -> Groups {
        guard levels.isEmpty else {
            return Groups(numbers: listed.slice(piece.offset + block.position, count: block.count), isConstant: false)
        }
        let (numbers, ids) = (worker.groups.prefix(block.count), worker.ids)
        guard let first = keys.first else {
            numbers.fill(0)
            return Groups(numbers: numbers, isConstant: true)
        }
        var isConstant = try first.read(block, of: piece, worker, into: numbers)
        for key in keys.dropFirst() {
            isConstant = try key.read(block, of: piece, worker, into: ids) && isConstant
            let radix = UInt32(key.count)
            for index in numbers.indices { numbers[index] = numbers[index] &* radix &+ ids[index] }
        }
        return Groups(numbers: numbers, isConstant: isConstant)
    }

    /// The keys of some groups.
    func values(of groups: Buffer<UInt32>, _ arena: Arena) throws(KernelError) -> [ResultColumn] {
        let (rest, ids) = (
            try arena.allocate(UInt32.self, count: groups.count), try arena.allocate(UInt32.self, count: groups.count)
        )
        rest.copy(from: groups)
        var (columns, levels) = ([ResultColumn](), levels)
        for key in keys.reversed() {
            if let level = levels.popLast() {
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
