internal import Platform

/// Some rows of a row group. Immutable.
struct Selection: Sendable {
    private enum Form {
        case all
        case bitmap(Storage<UInt64>)
        case list(Storage<UInt32>)
    }

    private let form: Form
    let count: Int

    init(all rows: Int) { (form, count) = (.all, rows) }

    init(copying rows: Buffer<UInt32>) {
        Invariant.audit(rows.indices.dropFirst().allSatisfy { rows[$0 - 1] < rows[$0] }, "a list of rows ascends")
        (form, count) = (rows.count == 0 ? .all : .list(Storage(copying: rows)), rows.count)
    }

    /// In the form that is the smallest.
    init(copying bits: Bitmap, rows: Int) {
        Invariant.audit(
            bits.count == wordCount(bits: rows) && !(rows..<bits.count * 64).contains { bits.has($0) },
            "a selection has no bit beyond its row group")
        count = bits.bitCount()
        if count == rows || count == 0 {
            form = .all
        } else if count * KernelLimits.listRatio > rows {
            form = .bitmap(Storage(copying: bits))
        } else {
            let list = Storage<UInt32>(count: count + 8)
            _ = bits.list(from: 0, into: list.buffer)
            form = .list(list)
        }
    }

    var bytes: Int {
        switch form {
        case .all: 0
        case .bitmap(let bits): bits.bytes
        case .list(let list): list.bytes
        }
    }

    /// Valid while the selection is.
    var list: Buffer<UInt32>? {
        guard case .list(let list) = form else { return nil }
        return list.buffer.prefix(count)
    }

    func write(to bits: Bitmap) {
        switch form {
        case .all: count == 0 ? bits.fill(0) : bits.setAll(bits: count)
        case .bitmap(let own): bits.copy(from: own.buffer)
        case .list(let list):
            bits.fill(0)
            for index in 0..<count { bits.set(Int(list.buffer[index])) }
        }
    }

    func intersection(_ visible: Bitmap, rows: Int, _ worker: Worker) -> Selection {
        defer { extendLifetime(self) }
        if let list {
            var found = 0
            for index in list.indices where visible.has(Int(list[index])) {
                worker.candidates[found] = list[index]
                found += 1
            }
            return found == count ? self : Selection(copying: worker.candidates.prefix(found))
        }
        let bits = worker.bitmap(rows: rows)
        write(to: bits)
        for word in bits.indices { bits[word] &= visible[word] }
        return Selection(copying: bits, rows: rows)
    }

    /// `operation` gets 64 rows of each set, and must give no row that neither has.
    @inline(__always)
    func combined(with other: Selection, rows: Int, _ worker: Worker, _ operation: (UInt64, UInt64) -> UInt64)
        -> Selection
    {
        let (bits, others) = (worker.bitmap(rows: rows), Storage<UInt64>(count: wordCount(bits: rows)))
        defer { extendLifetime((self, other, others)) }
        let words: Bitmap = others.buffer
        write(to: bits)
        other.write(to: words)
        for word in bits.indices { bits[word] = operation(bits[word], words[word]) }
        return Selection(copying: bits, rows: rows)
    }

    /// The blocks are the same at every call.
    func forEachBlock(_ worker: Worker, _ body: (Block) throws(KernelError) -> Void) throws(KernelError) {
        defer { extendLifetime(self) }
        if case .bitmap(let bits) = form { return try bits.buffer.forEachBlock(worker, body) }
        let all = list.map { Block(list: $0) } ?? Block(start: 0, count: count)
        for position in stride(from: 0, to: count, by: KernelLimits.blockRows) {
            var block = all.slice(position, count: min(KernelLimits.blockRows, count - position))
            block.position = position
            try body(block)
        }
    }
}

extension Buffer<UInt64> {
    /// The set bits, in blocks that are dense where a whole block's bits are set. `body` may clear those of its block.
    func forEachBlock(_ worker: Worker, _ body: (Block) throws(KernelError) -> Void) throws(KernelError) {
        let (blockRows, rows) = (KernelLimits.blockRows, worker.rows)
        var (pending, position) = (0, 0)
        for first in stride(from: 0, to: count, by: blockRows / 64) {
            let words = slice(first, count: Swift.min(blockRows / 64, count - first))
            let found = words.bitCount()
            if pending + found > blockRows {
                try body(Block(list: rows.prefix(pending), position: position))
                (position, pending) = (position + pending, 0)
            }
            if found == blockRows {
                try body(Block(start: first * 64, count: found, position: position))
                position += found
            } else if found > 0 {
                pending += words.list(from: first * 64, into: rows.slice(pending, count: rows.count - pending))
            }
        }
        if pending > 0 { try body(Block(list: rows.prefix(pending), position: position)) }
    }
}
