internal import Platform

/// One thread's scratch memory. Each buffer has one use, so that no step overwrites what its caller holds.
final class Worker {
    private let host: Host
    let number: Int
    /// By expression: the run's virtual columns.
    var virtuals: [VirtualColumn?] = []
    private let memory: Storage<UInt8>

    /// An input's values, and those that a filter tests.
    let values: Values
    let tested: Values
    let passing: Buffer<Bool>
    let byCode: Buffer<Bool>
    let hashes: Buffer<UInt64>
    /// The rows of the current block.
    let rows: Buffer<UInt32>
    let ids: Buffer<UInt32>
    /// The group of each row of the block, and of those whose value is not NULL.
    let groups: Buffer<UInt32>
    let validGroups: Buffer<UInt32>
    /// Room for a list of a row group's rows.
    let candidates: Buffer<UInt32>
    private let bits: Bitmap
    /// The values that it has looked up in dictionaries.
    var hashedKeys: Int = 0

    init(_ host: Host, number: Int, groupRowsMax: Int) {
        let (block, listed) = (KernelLimits.blockRows, groupRowsMax / 16 + 8)
        let memory = Storage<UInt8>(count: block * 60 + listed * 4 + wordCount(bits: groupRowsMax) * 8 + 512)
        var used = 0
        func take<Element>(_ count: Int) -> Buffer<Element> {
            let bytes = count * MemoryLayout<Element>.stride
            defer { used += (bytes + 15) & ~15 }
            return memory.buffer.slice(used, count: bytes).viewed()
        }
        (self.host, self.number, self.memory) = (host, number, memory)
        values = Values(memory: take(block), nulls: take(block))
        tested = Values(memory: take(block), nulls: take(block))
        (passing, byCode, hashes) = (take(block), take(block), take(block))
        (rows, ids, groups, validGroups) = (take(block + 8), take(block), take(block), take(block))
        (candidates, bits) = (take(listed), take(wordCount(bits: groupRowsMax)))
    }

    func bitmap(rows: Int) -> Bitmap { bits.prefix(wordCount(bits: rows)) }

    func enter(_ scan: Scan, rows: Int = 0) throws(KernelError) { try host.enter(scan: scan.index, rows: rows) }

    func evaluate(_ expression: Int, _ block: Block, of scan: Scan, into values: inout Values) throws(KernelError) {
        guard let virtual = virtuals[expression] else {
            return try askHost(expression, block, of: scan, arguments: [], into: &values)
        }
        try virtual.read(block, of: scan, self, into: &values)
    }

    func askHost(_ expression: Int, _ block: Block, of scan: Scan, arguments: [Values], into values: inout Values)
        throws(KernelError)
    {
        try host.evaluate(expression, block, scan: scan.index, worker: number, arguments: arguments, into: values)
        let nulls = values.nulls.prefix(block.count).viewed(as: UInt8.self)
        var any: UInt8 = 0
        for index in nulls.indices { any |= nulls[index] }
        values.hasNulls = any != 0
    }

    func read(_ input: Input, _ block: Block, of scan: Scan) throws(KernelError) -> Values {
        var values = values
        switch input.source {
        case .column(let column): scan.chunks[column].decode(block, as: input.kind, into: &values)
        case .constant(let constant): values.integers.prefix(block.count).fill(constant)
        case .expression(let expression): try evaluate(expression, block, of: scan, into: &values)
        }
        if !input.conditions.isEmpty, !exchange(&values.hasNulls, with: true) {
            values.nulls.prefix(block.count).fill(false)
        }
        for condition in input.conditions {
            let (passing, nulls) = (try condition.passing(block, scan, self), values.nulls)
            if input.isZeroOtherwise {
                let words = values.integers
                for index in passing.indices {
                    (words[index], nulls[index]) = (passing[index] ? words[index] : 0, passing[index] && nulls[index])
                }
            } else {
                for index in passing.indices { nulls[index] = nulls[index] || !passing[index] }
            }
        }
        return values
    }
}

/// The workers of a computation: all of a run, or the one that computes a part of it.
struct Team {
    let host: Host
    let workers: [Worker]

    /// As many of them as so many rows keep busy.
    func limited(toRows rows: Int) -> Team { limited(to: 1 + rows / KernelLimits.rowsPerWorker) }

    func limited(to count: Int) -> Team { Team(host: host, workers: Array(workers.prefix(max(count, 1)))) }

    /// Calls `body` once for each index, with a place in `workers` that no other thread has meanwhile.
    func forEach(_ count: Int, _ body: (_ index: Int, _ slot: Int) throws(KernelError) -> Void) throws(KernelError) {
        guard workers.count > 1, count > 1 else {
            for index in 0..<count { try body(index, 0) }
            return
        }
        let failure = Lock(KernelError.hostFailed)
        let succeeded = host.parallel(count, workers: workers.count) { index, slot in
            do throws(KernelError) { try body(index, slot) } catch {
                if error == .overflow { failure.withLock { $0 = .overflow } }
                return false
            }
            return true
        }
        if !succeeded { throw failure.withLock { $0 } }
    }
}
