// Task budgets. Streams run on the thread that pushes, one record of the log at a time. One that overruns its time
// slice yields: it moves to a `TaskLane` with all its readers, and the push only queues their calls.
//
//     begin(record) -> the engine is pushed to -> end() -> the log's order is released -> Tickets.wait()
//
// When a stream runs changes nothing about what it computes, so nothing of this is logged or checkpointed. Replays do
// not call `begin`, and so never yield.
package import Platform
internal import Synchronization

package final class TaskScheduler: @unchecked Sendable {
    /// Whether a record's caller waits for the lanes that got its calls, unless they are slow.
    package enum Waiting {
        case always
        /// Only for lanes that have no earlier record left.
        case ifFirst
        case never
    }

    /// The work that a record has left in lanes.
    package struct Tickets: Sendable {
        fileprivate var items: [(lane: TaskLane, item: Int)] = []

        /// Returns when it is done, or its lane is slow. The caller then shows the record's rows. Blocks.
        package func wait() { for (lane, item) in items { lane.wait(for: item, givesUp: true) } }
    }

    /// Stands for all sources that are the changes of tables.
    package static let tables = "\u{1}tables"
    /// How long sources stay held after their lanes have caught up, if the checkpoint has to wait for a definition.
    private static let holdNanos: UInt64 = 1_000_000_000

    let sliceNanos: Int
    private let clock: Clock
    weak var engine: StreamEngine?
    let workers = BlockingPool(name: "stream-lanes", threads: TaskLimits.threadsMax)
    let publishers = BlockingPool(name: "stream-publish", threads: TaskLimits.threadsMax)
    let backlogBytes = Atomic<Int>(0)
    /// Changed under the engine's gate.
    private let allLanes = Lock<[TaskLane]>([])
    /// There are lanes or held sources.
    private let isActive = Atomic<Bool>(false)
    private let held = Lock<(sources: Set<String>, untilNanos: UInt64)>(([], 0))
    /// The record that is being pushed, or was last. These four are used in the log's order.
    private(set) var record: Int64 = 0
    private(set) var micros: Int64 = 0
    private(set) var isInRecord = false
    let timer = TurnTimer()

    /// `clock` times the streams.
    package init(sliceMS: Int, clock: Clock = .system) {
        sliceNanos = min(sliceMS, 86_400_000) * 1_000_000
        self.clock = clock
    }

    var now: Int { Int(truncatingIfNeeded: clock.monotonicNanos()) }
    var lanes: [TaskLane] { allLanes.withLock { $0 } }

    /// Whether no stream has a backlog.
    package var isIdle: Bool { !isActive.load(ordering: .acquiring) || lanes.allSatisfy(\.isIdle) }

    // MARK: records

    /// Streams that have caught up run on the pushing thread again from here on.
    package func begin(record: Int64, micros: Int64) {
        (self.record, self.micros, isInRecord) = (record, micros, true)
        guard isActive.load(ordering: .relaxed) else { return }
        engine?.enter { for lane in lanes where lane.isIdle { dissolve(lane) } }
    }

    /// nil if there is nothing to wait for.
    package func end(waiting: Waiting) -> Tickets? {
        isInRecord = false
        guard isActive.load(ordering: .relaxed) else { return nil }
        var tickets = Tickets()
        for lane in lanes { if let item = lane.end(record, waiting: waiting) { tickets.items.append((lane, item)) } }
        return tickets
    }

    // MARK: backpressure

    /// Whether rows for a source must wait: a backlog that they would enter is full, or is being emptied.
    package func isFull(for source: String) -> Bool {
        guard isActive.load(ordering: .relaxed) else { return false }
        let name = source.lowercased()
        let now = Clock.system.monotonicNanos()
        return held.withLock { now < $0.untilNanos && $0.sources.contains(name) }
            || lanes.contains { $0.isFull(for: name) }
    }

    /// Waits for the work that is queued now. Blocks; the log's order need not be held.
    package func catchUp() {
        for (lane, item) in lanes.map({ ($0, $0.lastItem) }) { lane.wait(for: item, givesUp: false) }
    }

    /// The same before a checkpoint. Rows for the lanes wait meanwhile, and until it has its barrier.
    package func catchUpHoldingSources() {
        let sources = lanes.reduce(into: Set<String>()) { $0.formUnion($1.sources) }
        if sources.isEmpty { return }
        held.withLock { $0 = (sources, .max) }
        catchUp()
        held.withLock { $0.untilNanos = Clock.system.monotonicNanos() + Self.holdNanos }
    }

    package func releaseSources() { held.withLock { $0 = ([], 0) } }

    // MARK: under the gate

    func add(_ lane: TaskLane) {
        allLanes.withLock { $0.append(lane) }
        isActive.store(true, ordering: .releasing)
    }

    /// Waits for a lane, and takes its streams back. In the log's order.
    func drain(_ lane: TaskLane) {
        lane.wait(for: lane.lastItem, givesUp: false)
        dissolve(lane)
    }

    func drainAll() {
        for lane in lanes { drain(lane) }
        releaseSources()
    }

    private func dissolve(_ lane: TaskLane) {
        for member in lane.members {
            (member.task.lane, member.task.deferredMicros) = (nil, nil)
            for inlet in member.pipeline.inlets { inlet.reroute(isQueued: false) }
            for output in member.task.outputs {
                output.deferredRecord = nil
                output.limit(to: nil)
            }
        }
        let rest = lanes.filter { $0 !== lane }
        allLanes.withLock { $0 = rest }
        isActive.store(!rest.isEmpty, ordering: .releasing)
    }
}
