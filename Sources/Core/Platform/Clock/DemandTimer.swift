// A timer that runs only while there is work, and has no thread otherwise. Its body is called
//
//   - one period after `noteWork`, so once a period while work goes on;
//   - `followUps` more times after the last work, with pauses that double, for whatever that work has left to do;
//   - at the deadline that the body itself has returned, and at those given to `wake`.
//
// Calls never overlap. Each one replaces all deadlines before it, so a body must return its next deadline every time.
internal import Synchronization

package final class DemandTimer: Sendable {
    /// Returns the milliseconds until it must be called again, or nil if only new work can make that necessary.
    package typealias Body = @Sendable () -> Int?

    private let core: DemandTimerCore

    package init(name: String, periodMS: Int, followUps: Int = 0, body: @escaping Body) {
        TimerThread.shared.start()
        core = DemandTimerCore(name: name, periodMS: periodMS, followUps: followUps, body: body)
    }

    deinit { core.stop() }

    /// Costs one atomic read, except once a period.
    package func noteWork() { core.noteWork() }

    /// From now on each `ProcessActivity.note` counts as work.
    package func followActivity() { ProcessActivity.add(core) }

    package func wake(inMS milliseconds: Int = 0) { core.wake(inMS: milliseconds) }

    /// No call begins after this returns; one may still be running.
    package func stop() { core.stop() }
}

/// Whether anything happens in this process: a statement, a commit, a load. Housekeeping follows it.
package enum ProcessActivity {
    private static let followers = Lock<[DemandTimerCore]>([])
    /// Every follower has a call due that comes after the last note.
    private static let isNoted = Atomic<Bool>(false)

    /// Costs one atomic read, except after a follower has run.
    package static func note() {
        guard !isNoted.load(ordering: .sequentiallyConsistent),
            !isNoted.exchange(true, ordering: .sequentiallyConsistent)
        else { return }
        for timer in followers.withLock({ $0 }) { timer.noteWork() }
    }

    fileprivate static func add(_ timer: DemandTimerCore) {
        followers.withLock { if !$0.contains(where: { $0 === timer }) { $0.append(timer) } }
        timer.noteWork()
    }

    fileprivate static func remove(_ timer: DemandTimerCore) { followers.withLock { $0.removeAll { $0 === timer } } }

    fileprivate static func expectNote() { isNoted.store(false, ordering: .sequentiallyConsistent) }
}

private final class DemandTimerCore: Sendable {
    private struct State {
        var dueNanos: UInt64?
        var followUp: (number: Int, nanos: UInt64)?
        var hasThread: Bool = false
        var isStopped: Bool = false
    }

    private enum Step {
        case call, end
        case wait(milliseconds: Int)
    }

    /// A longer wait is left to `TimerThread`.
    private static let ownWaitNanosMax: UInt64 = 2_000_000_000
    private static let delayMSMax: Int = 86_400_000

    private let periodMS: Int
    private let followUps: Int
    private let body: DemandTimer.Body
    private let pool: BlockingPool
    private let bell = Doorbell()
    private let state = Lock(State())
    private let hasWork = Atomic<Bool>(false)

    init(name: String, periodMS: Int, followUps: Int, body: @escaping DemandTimer.Body) {
        (self.periodMS, self.followUps, self.body) = (periodMS, followUps, body)
        pool = BlockingPool(name: name, threads: 1)
    }

    func noteWork() {
        guard !hasWork.load(ordering: .sequentiallyConsistent),
            !hasWork.exchange(true, ordering: .sequentiallyConsistent)
        else { return }
        wake(inMS: periodMS)
    }

    func wake(inMS milliseconds: Int) {
        let nanos: UInt64 = Self.deadline(inMS: milliseconds)
        let isEarlier: Bool = state.withLock { state in
            guard nanos < state.dueNanos ?? .max else { return false }
            state.dueNanos = nanos
            return true
        }
        if isEarlier { reschedule() }
    }

    func stop() {
        state.withLock { $0.isStopped = true }
        bell.ring()
        ProcessActivity.remove(self)
        TimerThread.shared.cancel(for: self)
    }

    private static func deadline(inMS milliseconds: Int) -> UInt64 {
        Clock.system.monotonicNanos() + UInt64(min(max(milliseconds, 0), delayMSMax)) * 1_000_000
    }

    private func reschedule() {
        let hadThread: Bool = state.withLock { $0.isStopped || exchange(&$0.hasThread, with: true) }
        if hadThread { bell.ring() } else { pool.start { self.run() } }
    }

    private func run() {
        while true {
            switch nextStep() {
            case .call: call()
            case .wait(let milliseconds): bell.wait(milliseconds: milliseconds)
            case .end: return
            }
        }
    }

    private func nextStep() -> Step {
        let now: UInt64 = Clock.system.monotonicNanos()
        return state.withLock { state in
            if let due = state.dueNanos, !state.isStopped {
                if due <= now {
                    state.dueNanos = nil
                    return .call
                }
                if due - now <= Self.ownWaitNanosMax { return .wait(milliseconds: Int((due - now) / 1_000_000) + 1) }
                TimerThread.shared.call(at: due, for: self) { [weak self] in self?.reschedule() }
            }
            state.hasThread = false
            return .end
        }
    }

    private func call() {
        // In this order, or a note in between would find work noted here, and no later one would be passed on.
        let hadWork: Bool = hasWork.exchange(false, ordering: .sequentiallyConsistent)
        ProcessActivity.expectNote()
        let asked: UInt64? = body().map(Self.deadline(inMS:))
        let now: UInt64 = Clock.system.monotonicNanos()
        state.withLock { state in
            if hadWork || state.followUp?.nanos ?? .max <= now {
                let number: Int = hadWork ? 1 : (state.followUp?.number ?? 0) + 1
                state.followUp = number <= followUps ? (number, Self.deadline(inMS: periodMS << number)) : nil
            }
            state.dueNanos = [state.dueNanos, asked, state.followUp?.nanos].compactMap(\.self).min()
        }
    }
}
