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
        var learning: LearningItem?
        var spentNanos: Int = 0
        /// Beyond this it pauses while the account is overdrawn.
        var expectedNanos: Int = .max
    }

    let ticket: JobTicket
    package let account: LearningAccount
    /// A caller is suspended until it has run, so it is never dropped.
    let isAwaited: Bool
    private let mustPause: Atomic<Bool> = Atomic(false)
    private let paused: Atomic<Bool> = Atomic(false)
    private let bell: Doorbell = Doorbell()
    private let stopped: Atomic<Bool> = Atomic(false)
    private let threadNanosBefore: Atomic<Int> = Atomic(0)
    private let state: Lock<State>

    init(_ ticket: JobTicket, _ account: LearningAccount, isAwaited: Bool, _ work: @escaping Work) {
        (self.ticket, self.account, self.isAwaited) = (ticket, account, isAwaited)
        state = Lock(State(work: work, learning: ticket.learning))
    }

    /// What the account has for it now. On the job's own thread.
    package var funds: Int {
        noteThreadTime()
        return account.funds(for: ticket.kind)
    }

    /// The CPU time of `body` goes to another item than the ticket's. On the job's own thread.
    package func charging<Result>(to item: LearningItem?, _ body: () -> Result) -> Result {
        noteThreadTime()
        let outer: LearningItem? = state.withLock { exchange(&$0.learning, with: item) }
        defer {
            noteThreadTime()
            state.withLock { $0.learning = outer }
        }
        return body()
    }

    /// Once it has taken so much more, it pauses in `giveWay` for as long as the account is overdrawn.
    package func expect(nanos: Int) { state.withLock { $0.expectedNanos = $0.spentNanos + nanos } }

    /// It has overrun its estimate, and the account cannot pay for that.
    package var isOutOfFunds: Bool {
        !isStopped && !ticket.isUrgent && state.withLock { $0.spentNanos > $0.expectedNanos } && account.isOverdrawn
    }

    var lacksFundsToStart: Bool {
        !isStopped && ticket.estimateNanos.map { account.funds(for: ticket.kind) < max($0, 1) } == true
    }

    /// The work is to end as soon as it can.
    package var isStopped: Bool { stopped.load(ordering: .relaxed) }

    /// Work calls this on its own thread between two steps. It blocks while the job has to give way to statements,
    /// or is out of funds.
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

    var spentNanos: Int { state.withLock { $0.spentNanos } }

    func noteSpent(totalNanos: Int) {
        let (nanos, item): (Int, LearningItem?) = state.withLock { state in
            let added: Int = max(totalNanos - state.spentNanos, 0)
            state.spentNanos += added
            return (added, state.learning)
        }
        if nanos > 0, let item { account.charge(nanos, to: item) }
    }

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
