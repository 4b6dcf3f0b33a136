internal import Platform
internal import Synchronization

/// What takes the rows of a stream that may fall behind the log.
package protocol TaskOutput: AnyObject, Sendable {
    /// The record that the stream's lane is running; nil while the stream runs on the thread that pushes. Used by
    /// whichever thread runs the stream.
    var deferredRecord: Int64? { get set }

    /// Rows of records after this one are incomplete until `complete`; nil lifts the limit.
    func limit(to record: Int64?)
    /// The record has left work in the backlog. Called in the log's order.
    func expect(_ record: Int64)
    /// All rows of the record have been made. Called by the lane.
    func complete(_ record: Int64)
    /// Shows readers what is complete and durable. It may block and push.
    func publish()
    /// The rest of the backlog will never run.
    func abandon()
}

/// A stream as the scheduler knows it. Unless said otherwise, fields change under the gate while no lane runs the
/// stream.
final class StreamTask: @unchecked Sendable {
    /// What system tables show of a stream whose operators belong to a lane.
    struct Snapshot: Sendable {
        var operators: [OperatorStatistics] = []
        var watermark = Int64.min
    }

    let name: String
    let scheduler: TaskScheduler
    /// Used by whichever thread runs the stream, as is `deferredMicros`.
    var budget: TaskBudget
    var deferredMicros: Int64?
    /// The answers of lookups are logged with their record, so such a stream cannot run later.
    var asksLookups = false
    var lane: TaskLane?
    var outputs: [any TaskOutput] = []
    let snapshot = Lock(Snapshot())
    let isDropped = Atomic<Bool>(false)

    /// `name` is the stream's, in lower case.
    init(_ name: String, _ scheduler: TaskScheduler) {
        (self.name, self.scheduler) = (name, scheduler)
        budget = TaskBudget(slice: scheduler.sliceNanos, callsFunctions: false)
    }

    /// The stream's clock: the time of the record that it is at.
    func clock(_ engine: Clock) -> Clock {
        Clock(monotonicNanos: engine.monotonicNanos, wallMicros: { [self] in deferredMicros ?? engine.wallMicros() })
    }

    func prepare(for plan: PlanNode) {
        budget = TaskBudget(slice: scheduler.sliceNanos, callsFunctions: plan.contains(\.callsFunctions))
        asksLookups = plan.contains { if case .lookup(_, let lookup) = $0.kind { !lookup.asksNulls } else { false } }
    }

    /// Runs `body`, which touches the stream's operators, now or after its backlog. Under the gate.
    func perform(_ body: @escaping () -> Void) {
        if let lane { lane.add(action: body) } else { body() }
    }
}
