/// The one thread of a process that sleeps until distant deadlines, so that their owners need none meanwhile.
final class TimerThread: Sendable {
    private struct State {
        var isStarted: Bool = false
        var calls: [ObjectIdentifier: (nanos: UInt64, body: @Sendable () -> Void)] = [:]
        var immediate: [@Sendable () -> Void] = []
    }

    static let shared = TimerThread()

    private let state = Lock(State())
    private let bell = Doorbell()

    /// The thread inherits the first caller's priority.
    func start() {
        guard !state.withLock({ exchange(&$0.isStarted, with: true) }) else { return }
        _ = Threads.start(name: "timers") { [self] in while true { bell.wait(milliseconds: runDueCalls()) } }
    }

    /// Replaces the owner's earlier call. `body` must not block.
    func call(at nanos: UInt64, for owner: AnyObject, _ body: @escaping @Sendable () -> Void) {
        let id = ObjectIdentifier(owner)
        state.withLock { $0.calls[id] = (nanos, body) }
        bell.ring()
    }

    func cancel(for owner: AnyObject) {
        let id = ObjectIdentifier(owner)
        state.withLock { $0.calls[id] = nil }
    }

    /// Returns false, and never calls `body`, in a process that has not started the thread.
    func callSoon(_ body: @escaping @Sendable () -> Void) -> Bool {
        defer { bell.ring() }
        return state.withLock { state in
            if state.isStarted { state.immediate.append(body) }
            return state.isStarted
        }
    }

    /// Returns the milliseconds until the next call.
    private func runDueCalls() -> Int? {
        let now: UInt64 = Clock.system.monotonicNanos()
        let (due, next) = state.withLock { state -> ([@Sendable () -> Void], UInt64?) in
            var due: [@Sendable () -> Void] = exchange(&state.immediate, with: [])
            for (id, call) in state.calls where call.nanos <= now {
                due.append(call.body)
                state.calls[id] = nil
            }
            return (due, state.calls.values.map(\.nanos).min())
        }
        for body in due { body() }
        return next.map { Int(($0 - now) / 1_000_000) + 1 }
    }
}
