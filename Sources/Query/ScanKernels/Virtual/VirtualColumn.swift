// An expression of the host that is evaluated once for each distinct input, and read like a column of codes afterwards.
//
// A memo maps the input's id to the code of the value. It starts empty. When a block has ids that the memo lacks, the
// host evaluates the expression for one row of each. So an expression only ever sees rows that the query has selected,
// and cannot fail on a value that the query would not have evaluated.
//
// Threads fill a memo side by side without a lock: two that evaluate the same input store the same code.

final class VirtualColumn {
    /// A code is an id of `dictionary` plus `firstCode`.
    static let unknownCode: UInt32 = 0
    static let nullCode: UInt32 = 1
    static let firstCode: UInt32 = 2

    enum Operand {
        case column(ColumnIds)
        case virtual(VirtualColumn)
    }

    enum Memo {
        case none
        case byId(ColumnIds, Storage<UInt32>)
        /// The operands' ids are the bit fields of an index. Each worker has a table, since the fields can widen.
        case byCombination([Operand], bitsMax: Int)
        /// For each scan, if it has one.
        case byRow([Storage<UInt16>?])
    }

    let dictionary: ValueDictionary
    let memo: Memo
    private let expression: Int
    private let kind: ValueKind
    /// The operands that are expressions. The host reads columns itself.
    private let arguments: [Int]
    private let scratch: [VirtualScratch]
    private let arena: Arena

    init(_ expression: Int, memo: Memo, dictionary: ValueDictionary?, _ request: Request, workers: Int, _ arena: Arena)
    {
        let own = request.expressions[expression]
        (self.expression, self.memo, self.arena) = (expression, memo, arena)
        (kind, arguments) = (own.kind, own.arguments)
        self.dictionary = dictionary ?? ValueDictionary(own.kind)
        scratch = (0..<workers).map { _ in VirtualScratch(arguments: own.arguments.count) }
    }

    var hasMemo: Bool { if case .none = memo { false } else { true } }

    /// A memo by row has no room for further codes.
    private var isFull: Bool { if case .byRow = memo { dictionary.size.count > UInt16.max } else { false } }

    func read(_ block: Block, of scan: Scan, _ worker: Worker, into values: inout Values) throws(KernelError) {
        guard let codes = try memoized(block, of: scan, worker) else {
            return try evaluate(block, of: scan, worker, into: &values)
        }
        dictionary.gather(codes, from: Self.firstCode, into: &values)
    }

    /// Valid until the worker's next call.
    func codes(_ block: Block, of scan: Scan, _ worker: Worker) throws(KernelError) -> Buffer<UInt32> {
        if let codes = try memoized(block, of: scan, worker) { return codes }
        return try compute(block, of: scan, worker)
    }

    private func evaluate(_ block: Block, of scan: Scan, _ worker: Worker, into values: inout Values)
        throws(KernelError)
    {
        var inputs = scratch[worker.number].arguments
        // A later expression may evaluate an earlier one again, which would end the life of its texts.
        for index in arguments.indices.sorted(by: { arguments[$0] > arguments[$1] }) {
            try worker.evaluate(arguments[index], block, of: scan, into: &inputs[index])
        }
        try worker.askHost(expression, block, of: scan, arguments: inputs, into: &values)
    }

    private func compute(_ block: Block, of scan: Scan, _ worker: Worker) throws(KernelError) -> Buffer<UInt32> {
        let own = scratch[worker.number]
        var values = own.values
        try evaluate(block, of: scan, worker, into: &values)
        let codes = own.computed.prefix(block.count)
        worker.hashedKeys += block.count
        try arena.charge(dictionary.intern(values, hashes: worker.hashes, into: codes))
        for index in codes.indices {
            codes[index] = values.nulls[index] ? Self.nullCode : codes[index] &+ Self.firstCode
        }
        return codes
    }

    /// nil if no memo serves these rows.
    private func memoized(_ block: Block, of scan: Scan, _ worker: Worker) throws(KernelError) -> Buffer<UInt32>? {
        let own = scratch[worker.number]
        switch memo {
        case .none: return nil
        case .byId(let ids, let table):
            ids.read(block, of: scan, into: own.slots, scratch: own.values, worker)
            return try lookUp(block, in: table.buffer, of: scan, worker)
        case .byCombination(let operands, let bitsMax):
            guard let table = try combine(operands, bitsMax, block, of: scan, worker) else { return nil }
            return try lookUp(block, in: table, of: scan, worker)
        case .byRow(let tables):
            guard let table = tables[scan.index], !isFull else { return nil }
            return try lookUp(block, byRow: table.buffer, of: scan, worker)
        }
    }

    /// By the worker's `slots`.
    private func lookUp(_ block: Block, in table: Buffer<UInt32>, of scan: Scan, _ worker: Worker) throws(KernelError)
        -> Buffer<UInt32>
    {
        let own = scratch[worker.number]
        let (slots, codes) = (own.slots.prefix(block.count), own.codes.prefix(block.count))
        var least = UInt32.max
        for index in slots.indices {
            let code = table.loadShared(slots[index])
            (codes[index], least) = (code, min(least, code))
        }
        guard least == Self.unknownCode else { return codes }
        // Rows of one id are mostly noticed here. Where two ids collide, one is merely evaluated again.
        let (rows, wanted, recent) = (own.rows, own.ids, own.recent)
        recent.fill(.max)
        var count = 0
        for index in slots.indices where codes[index] == Self.unknownCode {
            let (slot, place) = (slots[index], Int(slots[index]) & (recent.count &- 1))
            (rows[count], wanted[count]) = (UInt32(truncatingIfNeeded: block.row(index)), slot)
            count &+= recent[place] == slot ? 0 : 1
            recent[place] = slot
        }
        let found = try compute(Block(list: rows.prefix(count)), of: scan, worker)
        for index in found.indices { table.storeShared(found[index], at: Int(wanted[index])) }
        for index in slots.indices { codes[index] = table.loadShared(slots[index]) }
        return codes
    }

    private func lookUp(_ block: Block, byRow table: Buffer<UInt16>, of scan: Scan, _ worker: Worker)
        throws(KernelError) -> Buffer<UInt32>
    {
        let own = scratch[worker.number]
        let (codes, rows, places) = (own.codes.prefix(block.count), own.rows, own.ids)
        block.gather(table, into: codes) { UInt32($0) }
        var least = UInt32.max
        for index in codes.indices { least = min(least, codes[index]) }
        guard least == Self.unknownCode else { return codes }
        var count = 0
        for index in codes.indices where codes[index] == Self.unknownCode {
            (rows[count], places[count]) = (UInt32(block.row(index)), UInt32(index))
            count &+= 1
        }
        let found = try compute(Block(list: rows.prefix(count)), of: scan, worker)
        for index in found.indices {
            codes[id: places[index]] = found[index]
            if found[index] <= UInt16.max { table[id: rows[index]] = UInt16(found[index]) }
        }
        return codes
    }

    /// Sets the worker's `slots`, and returns the table that they index; nil once the combinations are too many.
    private func combine(_ operands: [Operand], _ bitsMax: Int, _ block: Block, of scan: Scan, _ worker: Worker)
        throws(KernelError) -> Buffer<UInt32>?
    {
        let own = scratch[worker.number]
        let slots = own.slots.prefix(block.count)
        guard own.widths.reduce(0, +) <= bitsMax else { return nil }
        var widths: [Int] = []
        slots.fill(0)
        for operand in operands {
            var ids = own.ids.prefix(block.count)
            switch operand {
            case .column(let column): column.read(block, of: scan, into: ids, scratch: own.values, worker)
            case .virtual(let virtual):
                guard let codes = try virtual.memoized(block, of: scan, worker) else { return nil }
                ids = codes
            }
            var all: UInt32 = 0
            for index in ids.indices { all |= ids[index] }
            let before = widths.count < own.widths.count ? own.widths[widths.count] : 0
            let width = max(UInt32.bitWidth - all.leadingZeroBitCount, before)
            for index in ids.indices { slots[index] = slots[index] &<< UInt32(truncatingIfNeeded: width) | ids[index] }
            widths.append(width)
        }
        guard widths != own.widths else { return own.table.buffer }
        let (bits, before) = (widths.reduce(0, +), own.table)
        own.widths = widths
        guard bits <= bitsMax else { return nil }
        try arena.charge(4 << bits - before.buffer.count * 4)
        own.table = Storage(count: 1 << bits, zeroed: true)
        if operands.count == 1 { own.table.buffer.copy(from: before.buffer) }
        extendLifetime(before)
        return own.table.buffer
    }
}

/// One worker's memory for one virtual column. Its operands have their own, so they can be read meanwhile.
private final class VirtualScratch {
    private let memory: Storage<UInt8>
    let values: Values
    let arguments: [Values]
    /// For each row of a block: its place in the memo, and what that holds.
    let slots: Buffer<UInt32>
    let codes: Buffer<UInt32>
    /// The rows that are evaluated, where their results belong, and those results.
    let rows: Buffer<UInt32>
    let ids: Buffer<UInt32>
    let computed: Buffer<UInt32>
    let recent: Buffer<UInt32>
    /// Of a memo by combination.
    var widths: [Int] = []
    var table: Storage<UInt32> = Storage(count: 0)

    init(arguments count: Int) {
        let block = KernelLimits.blockRows
        let memory = Storage<UInt8>(count: block * (17 * (count + 1) + 28))
        var used = 0
        func take<Element>(_ count: Int) -> Buffer<Element> {
            defer { used += count * MemoryLayout<Element>.stride }
            return memory.buffer.slice(used, count: count * MemoryLayout<Element>.stride).viewed()
        }
        self.memory = memory
        values = Values(memory: take(block), nulls: take(block))
        arguments = (0..<count).map { _ in Values(memory: take(block), nulls: take(block)) }
        (slots, codes, rows, ids, computed) = (take(block), take(block), take(block), take(block), take(block))
        recent = take(2 * block)
    }
}
