internal import Base
internal import DuckDBKit
internal import Platform
internal import Synchronization

/// One piece of background work, and what it hears from the scheduler while it runs.
package final class BackgroundJob: Sendable {
    package typealias Work = @Sendable (BackgroundJob) -> Void

    private struct State {
        var work: Work?
        var watcher: (@Sendable () -> Void)?
    }

    let ticket: JobTicket
    /// A caller is suspended until it has run, so it is never dropped.
    let isAwaited: Bool
    private let mustPause: Atomic<Bool> = Atomic(false)
    private let paused: Atomic<Bool> = Atomic(false)
    private let bell: Doorbell = Doorbell()
    private let stopped: Atomic<Bool> = Atomic(false)
    private let spent: Atomic<Int> = Atomic(0)
    private let threadNanosBefore: Atomic<Int> = Atomic(0)
    private let state: Lock<State>

    init(_ ticket: JobTicket, isAwaited: Bool, _ work: @escaping Work) {
        (self.ticket, self.isAwaited) = (ticket, isAwaited)
        state = Lock(State(work: work))
    }

    /// The work is to end as soon as it can.
    package var isStopped: Bool { stopped.load(ordering: .relaxed) }

    /// Work calls this on its own thread between two steps. It blocks while the job has to give way to statements.
    package func giveWay() {
        noteThreadTime()
        while mustPause.load(ordering: .relaxed), !isStopped {
            paused.store(true, ordering: .relaxed)
            bell.wait()
            paused.store(false, ordering: .relaxed)
        }
    }

    /// It waits in `giveWay`, and is to go on waiting.
    var isPaused: Bool { paused.load(ordering: .relaxed) && mustPause.load(ordering: .relaxed) && !isStopped }

    func setMustPause(_ must: Bool) { if mustPause.exchange(must, ordering: .relaxed), !must { bell.ring() } }

    /// While `body` runs, the scheduler's timer calls `watcher` every few milliseconds. One last call may overlap its end.
    package func watching<Result>(_ watcher: @escaping @Sendable () -> Void, _ body: () -> Result) -> Result {
        state.withLock { $0.watcher = watcher }
        defer { extendLifetime(state.withLock { $0.watcher.take() }) }
        return body()
    }

    var spentNanos: Int { spent.load(ordering: .relaxed) }

    func noteSpent(totalNanos: Int) { spent.max(totalNanos, ordering: .relaxed) }

    func stop() {
        stopped.store(true, ordering: .relaxed)
        bell.ring()
    }

    func watch() { state.withLock { $0.watcher }?() }

    /// Whatever the work has captured is freed before this returns.
    func run() {
        threadNanosBefore.store(CPUClock.threadNanos(), ordering: .relaxed)
        state.withLock { $0.work.take() }?(self)
        noteThreadTime()
    }

    private func noteThreadTime() {
        noteSpent(totalNanos: CPUClock.threadNanos() - threadNanosBefore.load(ordering: .relaxed))
    }
}
