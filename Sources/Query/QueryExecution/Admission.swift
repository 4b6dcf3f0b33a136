// The owner of an engine's threads. All blocking work of statements takes turns here: planning, reading, writing, DDL.
//
// A turn is one piece of work, such as a statement's start with its first rows, a further group of batches, or a portion
// of a write. Roles take turns, and so do the sessions of a role, since each waits for one turn at a time. A role that
// gives way to others (`RoleTurns`) gets half of the threads at most, and those have a lower priority. A thread
// that ends a turn takes the next one of its lane itself. That is why the pool is private: work that was queued there
// would never run while a lane's queue stays filled.
package import Base
internal import FairShare
package import Platform
internal import Synchronization
internal import Usage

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
        var role: Int = 0
        var queuedAtNanos: UInt64 = 0
        var givesWay: Bool = false
    }

    private struct LaneState {
        let runningMax: Int
        var running: Int = 0
        /// What has left it is freed by who took it: a statement's end may want to start work here.
        var queue: FairQueue<Turn> = FairQueue()
        var roles: RoleTurns = RoleTurns()

        func hasRoom(for role: Int) -> Bool { roles.mayBegin(role, busy: running, of: runningMax) }

        mutating func begin(_ turn: inout Turn, at now: UInt64) {
            running += 1
            roles.begin(turn.role, atNanos: now)
            turn.givesWay = roles.givesWay(turn.role)
        }

        /// More than one only after `roles` has held a role back.
        mutating func takeWaiting(at now: UInt64) -> [Turn] {
            var turns: [Turn] = []
            while queue.count > 0 {
                var waiting: FairQueue<Turn> = exchange(&queue, with: FairQueue())
                let next: Turn? = waiting.popFirst(where: hasRoom(for:))
                queue = waiting
                guard var turn = next else { break }
                begin(&turn, at: now)
                turns.append(turn)
            }
            return turns
        }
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
    /// A thread cannot raise its priority again, so turns that give way have their own.
    private let lowPool: BlockingPool
    private let state: Lock<State>

    /// `queueFull` is the error for a statement that finds `queueMax` others waiting.
    package init(name: String, priority: ThreadPriority, runningMax: Int, queueMax: Int, queueFull: LeibrixError) {
        (self.runningMax, self.queueMax, self.queueFull) = (runningMax, queueMax, queueFull)
        let threads: [Int] = [runningMax, runningMax, ExecutionLimits.reservedThreads]
        pool = BlockingPool(name: name, threads: threads.reduce(0, +), priority: priority)
        lowPool = BlockingPool(name: name + "-low", threads: runningMax, priority: .rollups)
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

    private func submit(_ wanting: Turn, to wanted: Lane, isLong: Bool, isBounded: Bool) {
        enum Decision {
            case run(Lane, Turn)
            case wait, stopped, full
        }
        let (meter, now): (UsageMeter?, UInt64) = (wanting.control?.meter, Clock.system.monotonicNanos())
        let decision: Decision = state.withLock { state in
            var turn: Turn = wanting
            // Endings free what others wait for, so they never give way.
            turn.role = wanted == .endings ? 0 : meter?.turnKey ?? 0
            let lane: Lane = wanted == .reserve && state[.statements].hasRoom(for: turn.role) ? .statements : wanted
            if lane == .statements {
                // Otherwise an open console would slow down every heavy role. Administrators have the reserve.
                state[lane].roles.arrive(turn.role, isProtected: meter?.isOfAdministrator == false, atNanos: now)
            }
            if state[lane].hasRoom(for: turn.role) {
                state[lane].begin(&turn, at: now)
                return .run(lane, turn)
            }
            if isBounded, lane == .statements, state[lane].queue.count >= queueMax { return .full }
            state.next += 1
            (turn.number, turn.queuedAtNanos) = (state.next, now)
            // This happens under the lock, or the turn could be over first and the statement's next wait be replaced.
            let isLive: Bool = turn.control?.wait { [number = state.next] in self.abandon(number, in: lane) } ?? true
            guard isLive else { return .stopped }
            state[lane].queue.append(turn, role: turn.role, isLong: isLong)
            return .wait
        }
        switch decision {
        case .run(let lane, let turn): start(turn, in: lane)
        case .wait: break
        case .stopped: Self.refuseStopped(wanting)
        case .full: wanting.refuse(queueFull)
        }
    }

    private func start(_ turn: Turn, in lane: Lane) {
        (turn.givesWay ? lowPool : pool).start { self.work(turn, in: lane) }
    }

    /// Runs one turn and then those that wait in its lane, until none does that has this thread's priority.
    private func work(_ first: Turn, in lane: Lane) {
        var next: Turn? = first
        while let turn = next.take() {
            let now: UInt64 = Self.counted(turn)
            let waiting: [Turn] = state.withLock { state in
                state[lane].running -= 1
                state[lane].roles.end(turn.role, atNanos: now)
                return state[lane].takeWaiting(at: now)
            }
            for other in waiting {
                _ = other.control?.wait(nil)
                Self.chargeWait(of: other)
                if next == nil, other.givesWay == first.givesWay { next = other } else { start(other, in: lane) }
            }
        }
    }

    /// Other tenants' background work gives way to what is counted here. Returns the time of the turn's end.
    private static func counted(_ turn: Turn) -> UInt64 {
        let (usage, begun): (ProcessUsage, UInt64) = (.own, Clock.system.monotonicNanos())
        usage.add(1, to: .runningStatements)
        ProcessActivity.note()
        turn.control?.givesWay.store(turn.givesWay, ordering: .relaxed)
        turn.run()
        let ended: UInt64 = Clock.system.monotonicNanos()
        turn.control?.chargeTurn(elapsedNanos: ended - begun)
        usage.add(Int(ended - begun), to: .statementNanos)
        usage.add(-1, to: .runningStatements)
        ProcessActivity.note()
        return ended
    }

    private static func chargeWait(of turn: Turn) {
        turn.control?.meter?.add(queuedNanos: Clock.system.monotonicNanos() - turn.queuedAtNanos)
    }

    /// Takes a stopped statement out of the queue, if it is still there.
    private func abandon(_ number: UInt64, in lane: Lane) {
        guard let turn = state.withLock({ $0[lane].queue.remove { $0.number == number } }) else { return }
        Self.chargeWait(of: turn)
        Self.refuseStopped(turn)
    }

    private static func refuseStopped(_ turn: Turn) {
        do throws(LeibrixError) { try turn.control?.check() } catch { return turn.refuse(error) }
        turn.refuse(StatementControl.Stop.cancelled.error)
    }
}
