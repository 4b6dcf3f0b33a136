internal import Synchronization

/// A call into a stream.
enum OperatorCall {
    case push(Chunk)
    case advance(Int64)
    case tick(Int64)
    case idle(Bool)
    case interrupt(Int64)
    case rest, settle, finish

    var rows: Int { if case .push(let chunk) = self { chunk.count } else { 0 } }

    /// The other calls only end what these began.
    fileprivate var beginsWork: Bool {
        switch self {
        case .push, .advance, .tick: true
        case .idle, .interrupt, .rest, .settle, .finish: false
        }
    }
}

/// The time that the turns of one thread have spent in the streams they called.
final class TurnTimer {
    fileprivate var nested = 0
}

/// Where one input enters a stream: calls are timed here, or put into the backlog. Its fields belong to the thread
/// that runs the input.
final class TaskInlet: Operator {
    /// Smaller chunks are timed one in `sampling`, since reading the clock costs more than their work.
    private static let timedRows = 128
    private static let sampling = 64

    let task: StreamTask
    let input: String
    let kinds: [LaneKind]
    /// The stream is in a lane, and the input is not.
    private(set) var isQueued = false
    private var isWatched: Bool
    /// Whether the last chunk was timed, and so the calls after it are.
    private var isTimed: Bool
    private var chunks = 0

    init(_ task: StreamTask, input: String, kinds: [LaneKind], before head: Operator) {
        (self.task, self.input, self.kinds) = (task, input, kinds)
        isWatched = task.budget.isWatched
        isTimed = isWatched
        super.init("inlet", next: head)
    }

    /// The stream has entered or left a lane.
    func reroute(isQueued: Bool) { (self.isQueued, isWatched, isTimed) = (isQueued, true, true) }

    override var chunksHeldMax: Int { next!.chunksHeldMax }

    override func push(_ chunk: Chunk) {
        chunks &+= 1
        isTimed = isWatched || chunk.count >= Self.timedRows || chunks & (Self.sampling - 1) == 0
        if isTimed { take(.push(chunk)) } else { next!.push(chunk) }
    }

    override func advance(_ watermark: Int64) {
        if isTimed { take(.advance(watermark)) } else { next!.advance(watermark) }
    }

    override func rest() { if isTimed { take(.rest) } else { next!.rest() } }
    override func settle() { if isTimed { take(.settle) } else { next!.settle() } }
    override func tick(_ now: Int64) { take(.tick(now)) }
    override func idle(_ isIdle: Bool) { take(.idle(isIdle)) }
    override func interrupt(until now: Int64) { take(.interrupt(now)) }
    override func finish() { take(.finish) }

    @inline(never)
    private func take(_ call: OperatorCall) {
        let scheduler = task.scheduler
        if task.lane == nil, scheduler.isInRecord, call.beginsWork,
            task.budget.mustYield(before: call.rows, record: scheduler.record, now: scheduler.now)
        {
            scheduler.engine?.moveToLane(task.name)
        }
        guard isQueued, let lane = task.lane else {
            run(call)
            if task.lane == nil { isWatched = task.budget.isWatched }
            return
        }
        // The lane has its own copy of the chunk.
        if case .rest = call { return }
        let start = scheduler.now
        lane.add(call, to: self, record: scheduler.record, micros: scheduler.micros)
        scheduler.timer.nested += scheduler.now - start
    }

    /// One turn of the stream, on the thread that pushes or on its lane.
    func run(_ call: OperatorCall) {
        let (scheduler, lane) = (task.scheduler, task.lane)
        if let lane {
            if task.isDropped.load(ordering: .acquiring) { return }
            task.deferredMicros = lane.current.micros
            for output in task.outputs { output.deferredRecord = lane.current.record }
        }
        let timer = lane?.timer ?? scheduler.timer
        let (outer, start) = (timer.nested, scheduler.now)
        timer.nested = 0
        switch call {
        case .push(let chunk): next!.push(chunk)
        case .advance(let watermark): next!.advance(watermark)
        case .tick(let now): next!.tick(now)
        case .idle(let isIdle): next!.idle(isIdle)
        case .interrupt(let now): next!.interrupt(until: now)
        case .rest: next!.rest()
        case .settle: next!.settle()
        case .finish: next!.finish()
        }
        let end = scheduler.now
        let record = lane?.current.record ?? scheduler.record
        task.budget.charge(end - start - timer.nested, rows: call.rows, record: record, now: end)
        timer.nested = outer + end - start
        if let lane, task.budget.isSlow { lane.detach() }
    }
}
