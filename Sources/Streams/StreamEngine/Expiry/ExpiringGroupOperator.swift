internal import Base
internal import Columnar

/// Running aggregates over append-only rows, whose groups expire. It emits ON UPDATE or CHANGES.
final class ExpiringGroupOperator: Operator {
    private let input: AggregateInput
    private let state: AggregateState
    private let expiry: KeyExpiry
    private let emitsChanges: Bool
    private let keyCount: Int
    private let out: RowBuffer
    private var outRows = 0
    private var mark = Int64.min

    init(_ input: AggregateInput, _ plan: AggregatePlan, _ ttl: StateTTL, mode: EmitMode, limit: Int, next: Operator) {
        var layout = plan.layout
        layout.headerBytes = KeyExpiry.recordBytes
        self.input = input
        state = AggregateState(layout: layout, limit: limit)
        expiry = KeyExpiry(ttl, state.table, offset: state.table.stateOffset)
        (emitsChanges, keyCount) = (mode == .changes, plan.keys.count)
        out = RowBuffer(layout.keyKinds + plan.resultTypes.map { $0.laneKind ?? .int })
        super.init("group", next: next)
    }

    override var stateBytes: Int { state.byteCount + expiry.byteCount }
    override var stateKeys: Int { state.table.count }
    override var stateTTL: StateTTL? { expiry.ttl }
    override var bounds: [OperatorBound] {
        state.bounds(unit: "key", countMax: state.limit, timeToLive: nil, note: "expires by STATE TTL")
    }

    override func push(_ chunk: Chunk) {
        expire()
        var (selection, count) = input.run(chunk, counts)
        input.bind(state)
        mark = chunk.mark
        if state.isFull(count) { return counts.fail(count, HotPathError.stateFull.rawValue) }
        if !state.table.locate(state.keys, selection, count, into: input.records) {
            (selection, count) = input.dropRefused(selection, count, state.table.trash, counts)
        }
        for index in 0..<count {
            let record = input.records.advanced(by: index)
            let replaces = emitsChanges && !expiry.isNew(record[0])
            if outRows + 2 > StreamLimits.chunkRowsMax { flush() }
            if replaces { append(record, -1) }
            expiry.touch(record[0])
            state.update(record, selection.advanced(by: index), 1, chunk)
            append(record, 1)
            if replaces, lastTwoRowsAreEqual { outRows -= 2 }
        }
        counts.emitted += count
        flush()
    }

    override func tick(_ now: Int64) {
        expire()
        next!.settle()
        super.tick(now)
    }

    private func expire() {
        state.settle()
        expiry.expire { record in
            if outRows == StreamLimits.chunkRowsMax { flush() }
            input.records[0] = record
            if expiry.ttl.retracts { append(input.records, -1) }
            state.remove(record)
        }
        flush()
    }

    private func append(_ record: Lane<Memory>, _ weight: Int8) {
        state.read(record, 1, into: out.columns, start: outRows, resultColumn: keyCount)
        out.weights[outRows] = weight
        outRows += 1
    }

    private var lastTwoRowsAreEqual: Bool {
        for column in keyCount..<out.columnCount {
            var vector = out.columns[column]
            vector.hasNulls = true
            if !sameValue(out.kinds[column], vector, outRows - 2, vector, outRows - 1) { return false }
        }
        return true
    }

    private func flush() {
        if outRows == 0 { return }
        var chunk = out.chunk(outRows, mark: mark)
        (chunk.weights, chunk.hasWeights) = (out.weights, emitsChanges)
        counts.rowsOut += outRows
        outRows = 0
        next!.push(chunk)
    }

    override func save(_ writer: inout StateWriter) {
        state.save(&writer)
        expiry.save(&writer)
    }

    override func load(_ reader: inout StateReader) throws(LeibrixError) {
        try state.load(&reader)
        try expiry.load(&reader)
    }
}
