internal import Base

/// Marks each row with its key's watermark. It stands before the filters and projections of a keyed window, which
/// saves the watermarks with its own state.
final class KeyWatermarkOperator: Operator {
    private let watermarks: KeyWatermarks
    private let marks: Lane<Int64>
    private let selection: Lane<Int32>
    private let buffer: RowBuffer
    private let arena = Arena()

    init(_ watermarks: KeyWatermarks, kinds: [LaneKind], needed: Set<Int>, next: Operator) {
        self.watermarks = watermarks
        marks = arena.lane(Int64.self, count: StreamLimits.chunkRowsMax)
        selection = arena.lane(Int32.self, count: StreamLimits.chunkRowsMax)
        buffer = RowBuffer(kinds, needed: needed)
        super.init("key watermark", next: next)
    }

    override var stateBytes: Int { watermarks.byteCount }
    override var stateKeys: Int { watermarks.keyCount }
    override var bounds: [OperatorBound] { [watermarks.bound] }

    override func push(_ chunk: Chunk) {
        let count = watermarks.observe(chunk, marks: marks, selection: selection)
        var marked = chunk
        (marked.marks, marked.hasMarks) = (marks, true)
        counts.rowsIn += chunk.count
        counts.emitted += count
        counts.rowsOut += count
        if count < chunk.count {
            counts.fail(chunk.count - count, HotPathError.stateFull.rawValue)
            marked = buffer.gather(marked, selection, count)
        }
        if count > 0 { next!.push(marked) }
        // The window closes what is due, even if no row has reached it.
        next!.advance(watermarks.floor)
    }

    override func interrupt(until now: Int64) {
        guard let idleMicros = watermarks.plan.time.idleMicros else { return }
        watermarks.listening.interrupt(until: now, graceMicrosMax: idleMicros)
    }

    override func save(_ writer: inout StateWriter) {
        if watermarks.plan.time.idleMicros != nil { watermarks.listening.save(&writer) }
    }

    override func load(_ reader: inout StateReader) throws(LeibrixError) {
        if !reader.isAtEnd { try watermarks.listening.load(&reader) }
    }
}
