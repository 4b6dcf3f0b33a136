internal import Base
internal import Platform

/// The time at which rows come, as a column behind their own: PROCTIME(). Where windows go by it, it is also the event time of what follows: it
/// goes on with the clock.
final class ArrivalOperator: Operator {
    private let plan: ArrivalPlan
    private let columns: Lane<Vector>
    private let columnCount: Int
    private let own: Vector
    /// Times never go back.
    private var last = Int64.min
    private let arena = Arena()

    init(_ plan: ArrivalPlan, child: PlanNode, next: Operator) {
        self.plan = plan
        columnCount = child.types.count
        columns = arena.lane(Vector.self, count: columnCount + 1)
        own = arena.vector(.int, count: StreamLimits.chunkRowsMax)
        super.init("arrival", next: next)
    }

    override func push(_ chunk: Chunk) {
        last = max(last, plan.clock.wallMicros())
        for column in 0..<columnCount { columns[column] = chunk.columns[column] }
        own.ints.fill(last, count: chunk.count)
        columns[columnCount] = own
        counts.rowsIn += chunk.count
        counts.emitted += chunk.count
        counts.rowsOut += chunk.count
        var out = chunk
        out.columns = columns
        if plan.isTime { (out.mark, out.hasMarks) = (last, false) }
        next!.push(out)
        if plan.isTime { next!.advance(last) }
    }

    override func advance(_ watermark: Int64) { if !plan.isTime || watermark == .max { next!.advance(watermark) } }

    override func tick(_ now: Int64) {
        if plan.isTime {
            last = max(last, now)
            next!.advance(last)
        }
        super.tick(now)
    }

    /// The clock is never idle.
    override func idle(_ isIdle: Bool) { if !plan.isTime { super.idle(isIdle) } }

    override func save(_ writer: inout StateWriter) { writer.add(last) }
    override func load(_ reader: inout StateReader) throws(LeibrixError) { last = max(last, try reader.word()) }
}
