package import Base
package import DuckDBKit
internal import Platform
internal import Synchronization

/// The way to stop a statement: cancel requests, timeouts and closing sessions reach its connection through this, and
/// only while the connection works for it.
package final class StatementControl: Sendable {
    package enum Stop: Sendable, Equatable {
        case cancelled
        case timeout(milliseconds: Int)
        case closed

        package var error: LeibrixError {
            switch self {
            case .cancelled: LeibrixError(.cancelled, "canceling statement due to user request")
            case .timeout(let milliseconds):
                LeibrixError(
                    .statementTimeout, "canceling statement due to statement timeout",
                    hint: "It ran longer than statement_timeout, \(milliseconds) ms.")
            case .closed: LeibrixError(.cancelled, "the statement was closed")
            }
        }
    }

    private struct State {
        var connection: Connection?
        var stop: Stop?
        var abandon: (@Sendable () -> Void)?
    }

    private let state = Lock(State())
    private let memoryBefore = Atomic<Int>(-1)
    private let memoryMost = Atomic<Int>(0)

    package init() {}

    /// Greatest growth of the engine's working memory that was seen while the statement ran, in bytes; nil if it never came to
    /// the engine. Statements beside it count as well: an upper bound of its own.
    package var peakMemoryBytes: Int? {
        memoryBefore.load(ordering: .relaxed) < 0 ? nil : memoryMost.load(ordering: .relaxed)
    }

    /// Looks at the memory. The first time is before the statement has any.
    package func sampleMemory(_ connection: Connection) {
        let now = connection.instanceMemoryBytes
        let (isFirst, before) = memoryBefore.compareExchange(expected: -1, desired: now, ordering: .relaxed)
        if !isFirst, now - before > memoryMost.load(ordering: .relaxed) { memoryMost.store(now - before, ordering: .relaxed) }
    }

    /// Throws if the statement was stopped.
    package func check() throws(LeibrixError) {
        if let stop = state.withLock({ $0.stop }) { throw stop.error }
    }

    /// Whether its client has asked to end it.
    package var isCancelled: Bool { state.withLock { $0.stop == .cancelled } }

    /// From here to `leave`, stopping interrupts this connection.
    package func enter(_ connection: Connection) throws(LeibrixError) {
        let stop = state.withLock { state in
            if state.stop == nil { state.connection = connection }
            return state.stop
        }
        if let stop { throw stop.error }
    }

    /// How far the connection is with the statement, 0 to 1; nil when it does not work now or cannot tell.
    package var progress: Double? { state.withLock { $0.connection }?.progress?.fraction }

    package func leave() {
        // Freed after the lock.
        _ = state.withLock { $0.connection.take() }
    }

    /// While waiting for a place: what takes the statement out of the queue. False if it was stopped already.
    package func wait(_ abandon: (@Sendable () -> Void)?) -> Bool {
        let (old, stop) = state.withLock { state in
            defer { state.abandon = abandon }
            return (state.abandon, state.stop)
        }
        withExtendedLifetime(old) {}
        return stop == nil
    }

    /// Waits, without a thread, until the function that `subscribe` is given is called or the statement is stopped.
    package func suspend(_ subscribe: (@escaping @Sendable () -> Void) -> Void) async throws(LeibrixError) {
        await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
            let isResumed = Atomic(false)
            let wake = { @Sendable in
                if !isResumed.exchange(true, ordering: .acquiringAndReleasing) { continuation.resume() }
            }
            if wait(wake) { subscribe(wake) } else { wake() }
        }
        _ = wait(nil)
        try check()
    }

    /// Stops the statement, once. Any thread.
    package func stop(_ stop: Stop) {
        let (abandon, works) = state.withLock { state -> ((@Sendable () -> Void)?, Bool) in
            guard state.stop == nil else { return (nil, false) }
            state.stop = stop
            // Under the lock, so that the connection cannot meanwhile begin to work for another statement.
            state.connection?.interrupt()
            return (state.abandon.take(), state.connection != nil)
        }
        abandon?()
        if works { remind() }
    }

    private static let reminders = Deadlines()
    private static let reminderMS = 20

    /// The engine forgets an interrupt when it goes from planning to running, so it is told again as long as it works for the statement.
    private func remind() {
        _ = Self.reminders.arm(milliseconds: Self.reminderMS) { [self] in
            let works = state.withLock { state in
                state.connection?.interrupt()
                return state.connection != nil
            }
            if works { remind() }
        }
    }

    /// The error to show for what the engine threw: an interrupt is shown as its cause.
    package func translated(_ error: LeibrixError) -> LeibrixError {
        guard let stop = state.withLock({ $0.stop }), error.code == .cancelled else { return error }
        return stop.error
    }
}
