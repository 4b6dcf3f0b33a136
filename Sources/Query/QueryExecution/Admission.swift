// The owner of an engine's threads. All blocking work of statements takes turns here: planning, reading, writing, DDL.
//
// A turn is one piece of work, such as a statement's start with its first rows, a further group of batches, or a portion
// of a write. A session waits for one turn at a time, so first come, first served is fair between sessions. A thread
// that ends a turn takes the next one of its lane itself. That is why the pool is private: work that was queued there
// would never run while a lane's queue stays filled.
package import Base
package import Platform

package final class Admission: Sendable {
    /// Each lane has its own threads and queue, so long statements delay neither of the other two.
    package enum Lane: Int, Sendable {
        case statements
        /// Commits, rollbacks and the closing of results. They free what others wait for, and cannot be cancelled.
        case endings
        /// For an administrator who lists or cancels sessions while the first lane is full.
        case reserve
    }

    private struct Turn: Sendable {
        let control: StatementControl?
        let run: @Sendable () -> Void
        /// Called instead of `run`.
        let refuse: @Sendable (LeibrixError) -> Void
        var number: UInt64 = 0
    }

    private struct LaneState {
        let runningMax: Int
        var running: Int = 0
        /// What has left it is freed by who took it: a statement's end may want to start work here.
        var queue: ShortFirstQueue<Turn> = ShortFirstQueue()

        var hasRoom: Bool { running < runningMax }
    }

    private struct State {
        var lanes: [LaneState]
        var next: UInt64 = 0

        subscript(lane: Lane) -> LaneState {
            _read { yield lanes[lane.rawValue] }
            _modify { yield &lanes[lane.rawValue] }
        }
    }

    package let runningMax: Int
    private let queueMax: Int
    private let queueFull: LeibrixError
    private let pool: BlockingPool
    private let state: Lock<State>

    /// `queueFull` is the error for a statement that finds `queueMax` others waiting.
    package init(name: String, priority: ThreadPriority, runningMax: Int, queueMax: Int, queueFull: LeibrixError) {
        (self.runningMax, self.queueMax, self.queueFull) = (runningMax, queueMax, queueFull)
        let threads: [Int] = [runningMax, runningMax, ExecutionLimits.reservedThreads]
        pool = BlockingPool(name: name, threads: threads.reduce(0, +), priority: priority)
        state = Lock(State(lanes: threads.map { LaneState(runningMax: $0) }))
    }

    /// Of the lane for statements.
    package var counts: (running: Int, waiting: Int) {
        state.withLock { ($0[.statements].running, $0[.statements].queue.count) }
    }

    /// Runs `body` on a thread when its turn comes. Throws `queueFull`, or the control's error when the statement is
    /// stopped while it waits. A statement that `isUnderWay` is not refused for a full queue.
    package func run<T: Sendable>(
        _ control: StatementControl, isUnderWay: Bool = false, _ body: @escaping @Sendable () throws(LeibrixError) -> T
    ) async throws(LeibrixError) -> T {
        let result: Result<T, LeibrixError> = await withCheckedContinuation { continuation in
            let turn: Turn = Turn(
                control: control, run: { continuation.resume(returning: Result(catching: body)) },
                refuse: { continuation.resume(returning: .failure($0)) })
            submit(turn, to: control.lane, isLong: control.isLong, isBounded: !isUnderWay)
        }
        return try result.get()
    }

    /// Queues the fetch of a result's next rows, as long work. If the statement is stopped meanwhile, `body` runs as an
    /// ending instead, to close the result.
    package func startFetch(_ control: StatementControl, _ body: @escaping @Sendable () -> Void) {
        let turn: Turn = Turn(control: control, run: body, refuse: { _ in self.startEnding(body) })
        submit(turn, to: control.lane, isLong: true, isBounded: false)
    }

    /// Runs `body` in the lane for endings.
    package func complete<T: Sendable, Failure: Error>(_ body: @escaping @Sendable () throws(Failure) -> T)
        async throws(Failure) -> T
    {
        let result: Result<T, Failure> = await withCheckedContinuation { continuation in
            startEnding { continuation.resume(returning: Result(catching: body)) }
        }
        return try result.get()
    }

    /// The same without waiting for it.
    package func startEnding(_ body: @escaping @Sendable () -> Void) {
        submit(Turn(control: nil, run: body, refuse: { _ in }), to: .endings, isLong: false, isBounded: false)
    }

    private func submit(_ turn: Turn, to wanted: Lane, isLong: Bool, isBounded: Bool) {
        enum Decision {
            case run(Lane)
            case wait, stopped, full
        }
        let decision: Decision = state.withLock { state in
            let lane: Lane = wanted == .reserve && state[.statements].hasRoom ? .statements : wanted
            if state[lane].hasRoom {
                state[lane].running += 1
                return .run(lane)
            }
            if isBounded, lane == .statements, state[lane].queue.count >= queueMax { return .full }
            state.next += 1
            var queued: Turn = turn
            queued.number = state.next
            // This happens under the lock, or the turn could be over first and the statement's next wait be replaced.
            let isLive: Bool = turn.control?.wait { [number = state.next] in self.abandon(number, in: lane) } ?? true
            guard isLive else { return .stopped }
            state[lane].queue.append(queued, isLong: isLong)
            return .wait
        }
        switch decision {
        case .run(let lane): pool.start { [run = turn.run] in self.work(run, in: lane) }
        case .wait: break
        case .stopped: Self.refuseStopped(turn)
        case .full: turn.refuse(queueFull)
        }
    }

    /// Runs one turn and then those that wait in its lane, until none does.
    private func work(_ first: @Sendable () -> Void, in lane: Lane) {
        Self.counted(first)
        while let next = takeNext(in: lane) {
            _ = next.control?.wait(nil)
            Self.counted(next.run)
        }
    }

    /// Other tenants' background work gives way to what is counted here.
    private static func counted(_ turn: @Sendable () -> Void) {
        let (usage, begun): (ProcessUsage, UInt64) = (.own, Clock.system.monotonicNanos())
        usage.add(1, to: .runningStatements)
        ProcessActivity.note()
        turn()
        usage.add(Int(Clock.system.monotonicNanos() - begun), to: .statementNanos)
        usage.add(-1, to: .runningStatements)
        ProcessActivity.note()
    }

    private func takeNext(in lane: Lane) -> Turn? {
        state.withLock { state in
            let turn: Turn? = state[lane].queue.popFirst()
            if turn == nil { state[lane].running -= 1 }
            return turn
        }
    }

    /// Takes a stopped statement out of the queue, if it is still there.
    private func abandon(_ number: UInt64, in lane: Lane) {
        if let turn = state.withLock({ $0[lane].queue.remove { $0.number == number } }) { Self.refuseStopped(turn) }
    }

    private static func refuseStopped(_ turn: Turn) {
        do throws(LeibrixError) { try turn.control?.check() } catch { return turn.refuse(error) }
        turn.refuse(StatementControl.Stop.cancelled.error)
    }
}
