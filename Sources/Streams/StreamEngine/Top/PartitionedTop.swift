internal import Base

/// The part that all top-N operators share. It evaluates the keys and the order of each chunk, expires idle groups,
/// and buffers the output. A subclass stores each group's rows, and decides what a row changes.
class PartitionedTop: Operator {
    final let plan: TopPlan
    final let directory: KeyTable
    final let expiry: KeyExpiry?
    /// The most groups, and the most rows.
    final let limit: Int
    final let columnCount: Int
    final let kinds: [LaneKind]
    /// The current chunk's keys, and its rows as they would be stored.
    final let keys: Lane<Vector>
    final let staged: Lane<Vector>
    final let out: RowBuffer
    private let arena = Arena()
    private let program: Program
    private var outRows: Int = 0
    private var mark: Int64 = .min

    /// A group's record has `groupBytes` for the subclass, at `directory.stateOffset`.
    init(
        _ name: String, _ plan: TopPlan, child: PlanNode, groupBytes: Int, ttl: StateTTL?, limit: Int, next: Operator
    ) {
        (self.plan, self.limit, columnCount) = (plan, limit, child.kinds.count)
        program = ProgramCompiler.compile(plan.keys + plan.order.map(\.scalar), inputTypes: child.types)
        let stateBytes: Int = groupBytes + (ttl == nil ? 0 : KeyExpiry.recordBytes)
        directory = KeyTable(kinds: plan.keys.map { $0.type.laneKind ?? .int }, stateBytes: stateBytes, limit: limit)
        expiry = ttl.map { [directory] in KeyExpiry($0, directory, offset: directory.stateOffset + groupBytes) }
        kinds = plan.storedKinds(child)
        out = RowBuffer(child.kinds + (plan.rank == nil ? [] : [.int]))
        keys = arena.lane(Vector.self, count: plan.keys.count)
        staged = arena.lane(Vector.self, count: kinds.count)
        super.init(name, next: next)
    }

    /// Whether the output has weights.
    var retracts: Bool { !plan.isFinal }

    /// Applies the rows of a chunk, after `keys` and `staged` were set from it.
    func apply(_ chunk: Chunk) { preconditionFailure("a subclass applies the rows") }

    /// Emits the first rows of a group, in their order.
    func emitGroup(_ key: Memory, weight: Int8) { preconditionFailure("a subclass emits its groups") }

    /// Frees a group and its rows, and emits nothing.
    func close(_ number: Int) { preconditionFailure("a subclass frees its groups") }

    /// Frees a group whose time to live has passed.
    func expire(_ key: Memory) {
        emitGroup(key, weight: -1)
        close(directory.number(of: key))
    }

    override var stateTTL: StateTTL? { expiry?.ttl }

    override func push(_ chunk: Chunk) {
        directory.heap.settle()
        expiry?.expire { expire($0) }
        program.run(chunk)
        counts.rowsIn += chunk.count
        mark = max(mark, chunk.mark)
        for key in 0..<plan.keys.count { keys[key] = program.result(key) }
        for column in 0..<columnCount { staged[column] = chunk.columns[column] }
        for index in 0..<plan.order.count { staged[columnCount + index] = program.result(plan.keys.count + index) }
        apply(chunk)
        flush()
    }

    /// Counts the row as failed if its keys or its order could not be evaluated.
    final func rejectIfFailed(_ row: Int) -> Bool {
        guard program.failed && program.errors[row] != 0 else { return false }
        counts.fail(1, 9_000 + UInt16(program.errors[row]))
        return true
    }

    /// Adds a row to `out`, and returns its index there for the caller to fill in.
    final func addOutputRow(weight: Int8) -> Int {
        if outRows == StreamLimits.chunkRowsMax { flush() }
        out.weights[outRows] = weight
        outRows += 1
        return outRows - 1
    }

    private func flush() {
        if outRows == 0 { return }
        var chunk: Chunk = out.chunk(outRows, mark: mark)
        chunk.weights = out.weights
        chunk.hasWeights = retracts
        counts.rowsOut += outRows
        outRows = 0
        next!.push(chunk)
    }

    override func tick(_ now: Int64) {
        if let expiry {
            expiry.expire { expire($0) }
            flush()
            next!.settle()
        }
        super.tick(now)
    }

    override func finish() {
        if plan.isFinal {
            for number in 0..<directory.used where directory.isLive(directory.record(number)) {
                emitGroup(directory.record(number), weight: 1)
            }
            flush()
        }
        counts.emitted += counts.buffered
        counts.buffered = 0
        super.finish()
    }
}
