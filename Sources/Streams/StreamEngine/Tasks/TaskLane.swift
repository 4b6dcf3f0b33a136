// Streams that have yielded, and the calls that wait for them.
//
// A lane has every stream that reads one of its streams. So calls only enter it, and one queue keeps them in the order
// in which the pushing thread would have made them: the streams compute the same, only later.
internal import Platform
internal import Synchronization

final class TaskLane: @unchecked Sendable {
    struct Member: @unchecked Sendable {
        let pipeline: StreamPipeline
        let task: StreamTask

        /// By whichever thread runs the stream.
        func takeSnapshot() {
            pipeline.gather()
            let snapshot = StreamTask.Snapshot(operators: pipeline.statistics, watermark: pipeline.outlet.watermark)
            task.snapshot.withLock { $0 = snapshot }
        }
    }

    private struct Item: @unchecked Sendable {
        enum Work {
            case call(TaskInlet, OperatorCall, ChunkCopy?, micros: Int64)
            /// The record has no further calls. Whoever awaits it shows its rows.
            case end(isAwaited: Bool)
            case action(() -> Void)
        }

        let work: Work
        var record: Int64 = 0
        var rows = 0
        var bytes = 0
    }

    private struct State {
        var members: [Member] = []
        var sources: Set<String> = []
        var items = FIFO<Item>()
        /// Of the items that are not done.
        var rows = 0
        var bytes = 0
        var pendingRecords = 0
        /// Items so far.
        var added = 0
        var done = 0
        var isScheduled = false
        var isPublishing = false
        /// No push waits for it any more.
        var isDetached = false
        var progressNanos = 0
        var waiters: [(item: Int, bell: Doorbell)] = []
    }

    /// How often a push that waits looks whether a turn is too long.
    private static let pollMS = 20

    private let scheduler: TaskScheduler
    private let state = Lock(State())
    /// The call that is running. Used by the lane's thread, as is `timer`.
    private(set) var current: (record: Int64, micros: Int64) = (0, 0)
    let timer = TurnTimer()
    /// It has calls of a record that has not ended. Used in the log's order.
    private var hasOpenRecord = false

    init(_ scheduler: TaskScheduler) { self.scheduler = scheduler }

    var members: [Member] { state.withLock { $0.members } }
    /// The sources whose rows reach it.
    var sources: Set<String> { state.withLock { $0.sources } }
    var backlogRows: Int { state.withLock { $0.rows } }
    var isIdle: Bool { state.withLock { $0.done == $0.added } }
    /// The number of its last item.
    var lastItem: Int { state.withLock { $0.added } }

    func isFull(for source: String) -> Bool {
        state.withLock { state in
            (state.rows >= TaskLimits.backlogRowsMax || state.bytes >= TaskLimits.backlogBytesMax)
                && state.sources.contains(source)
        }
    }

    func admit(_ members: [Member], sources: Set<String>) {
        state.withLock { state in
            state.members += members
            state.sources.formUnion(sources)
        }
    }

    func remove(_ task: StreamTask) {
        let all = members
        state.withLock { $0.members = all.filter { $0.task !== task } }
    }

    func detach() { state.withLock { $0.isDetached = true } }

    // MARK: adding

    /// Waits while all backlogs together are full.
    func add(_ call: OperatorCall, to inlet: TaskInlet, record: Int64, micros: Int64) {
        while scheduler.backlogBytes.load(ordering: .relaxed) > TaskLimits.totalBytesMax { Pause.milliseconds(1) }
        var copy: ChunkCopy?
        if case .push(let chunk) = call { copy = ChunkCopy(chunk, kinds: inlet.kinds) }
        let work = Item.Work.call(inlet, copy.map { .push($0.chunk) } ?? call, copy, micros: micros)
        hasOpenRecord = true
        add(Item(work: work, record: record, rows: call.rows, bytes: TaskLimits.callBytes + (copy?.byteCount ?? 0)))
    }

    func add(action: @escaping () -> Void) { add(Item(work: .action(action))) }

    /// Ends a record, and returns the item that its push must wait for, if any.
    func end(_ record: Int64, waiting: TaskScheduler.Waiting) -> Int? {
        guard exchange(&hasOpenRecord, with: false) else { return nil }
        for member in members { for output in member.task.outputs { output.expect(record) } }
        let isAwaited = state.withLock { state in
            defer { state.pendingRecords += 1 }
            return !state.isDetached && (waiting == .always || waiting == .ifFirst && state.pendingRecords == 0)
        }
        let item = add(Item(work: .end(isAwaited: isAwaited), record: record))
        return isAwaited ? item : nil
    }

    @discardableResult
    private func add(_ item: Item) -> Int {
        scheduler.backlogBytes.add(item.bytes, ordering: .relaxed)
        let now = scheduler.now
        let (number, starts) = state.withLock { state in
            if state.done == state.added { state.progressNanos = now }
            state.items.append(item)
            state.rows += item.rows
            state.bytes += item.bytes
            state.added += 1
            return (state.added, !exchange(&state.isScheduled, with: true))
        }
        if starts { scheduler.workers.start { [self] in work() } }
        return number
    }

    // MARK: waiting

    /// Waits until an item is done, or with `givesUp` until the lane turns out to be slow.
    func wait(for item: Int, givesUp: Bool) {
        let bell = Doorbell()
        state.withLock { $0.waiters.append((item, bell)) }
        defer { state.withLock { $0.waiters.removeAll { $0.bell === bell } } }
        while true {
            let now = scheduler.now
            let isOver = state.withLock { state in
                if state.done >= item { return true }
                if givesUp, now - state.progressNanos > TaskLimits.patienceNanos { state.isDetached = true }
                return givesUp && state.isDetached
            }
            if isOver { return }
            bell.wait(milliseconds: Self.pollMS)
        }
    }

    // MARK: running

    /// Runs items for one slice, and then lets other lanes have the thread.
    private func work() {
        let start = scheduler.now
        while let item = takeItem() {
            run(item)
            let now = scheduler.now
            let isSliceOver = now - start > scheduler.sliceNanos
            if isSliceOver, case .call = item.work { for member in members { member.takeSnapshot() } }
            finish(item, now)
            if isSliceOver { return scheduler.workers.start { [self] in work() } }
        }
    }

    private func takeItem() -> Item? {
        state.withLock { state in
            state.isScheduled = !state.items.isEmpty
            return state.items.popFirst()
        }
    }

    private func run(_ item: Item) {
        switch item.work {
        case .call(let inlet, let call, let copy, let micros):
            current = (item.record, micros)
            inlet.run(call)
            // Other cores may still be reading the copy.
            if copy != nil { inlet.run(.rest) }
            withExtendedLifetime(copy) {}
        case .end:
            for member in members {
                member.takeSnapshot()
                if member.task.isDropped.load(ordering: .acquiring) { continue }
                for output in member.task.outputs { output.complete(item.record) }
            }
        case .action(let body): body()
        }
    }

    /// Once its last item is done the streams may be taken back, so their operators are not touched after this.
    private func finish(_ item: Item, _ now: Int) {
        scheduler.backlogBytes.subtract(item.bytes, ordering: .relaxed)
        let (bells, publishes) = state.withLock { state -> ([Doorbell], Bool) in
            state.rows -= item.rows
            state.bytes -= item.bytes
            (state.done, state.progressNanos) = (state.done + 1, now)
            let done = state.done
            let bells = state.waiters.filter { $0.item <= done }.map(\.bell)
            guard case .end(let isAwaited) = item.work else { return (bells, false) }
            state.pendingRecords -= 1
            return (bells, (!isAwaited || state.isDetached) && !exchange(&state.isPublishing, with: true))
        }
        for bell in bells { bell.ring() }
        // Not on this thread: a listener may push, and so wait for this lane.
        if publishes { scheduler.publishers.start { [self] in publish() } }
    }

    private func publish() {
        state.withLock { $0.isPublishing = false }
        for member in members { for output in member.task.outputs { output.publish() } }
    }
}
