// A thread that calls back at a steady pace: for work that is due by the clock and belongs to no reactor.
internal import CLinux
internal import Glibc

/// Calls `body` every `milliseconds` on a thread of its own until it is stopped. A slow body delays the next call; calls
/// never overlap.
@safe
public final class Ticker: @unchecked Sendable {
    private let core: TickerCore

    public init(name: String, milliseconds: Int, body: @escaping @Sendable () -> Void) {
        core = TickerCore(name: name, milliseconds: milliseconds, body: body)
        core.start()
    }

    deinit { core.stop() }

    /// No call begins after this returns; one may still be running.
    public func stop() { core.stop() }
}

@safe
private final class TickerCore: @unchecked Sendable {
    private let name: String
    private let milliseconds: Int
    private let body: @Sendable () -> Void
    private let lock: UnsafeMutablePointer<pthread_mutex_t>
    private let wake: UnsafeMutablePointer<pthread_cond_t>
    private var stopped = false

    init(name: String, milliseconds: Int, body: @escaping @Sendable () -> Void) {
        self.name = name
        self.milliseconds = milliseconds
        self.body = body
        unsafe lock = .allocate(capacity: 1)
        unsafe wake = .allocate(capacity: 1)
        unsafe pthread_mutex_init(lock, nil)
        unsafe SteadyWait.initialize(wake)
    }

    deinit {
        unsafe pthread_cond_destroy(wake)
        unsafe pthread_mutex_destroy(lock)
        unsafe lock.deallocate()
        unsafe wake.deallocate()
    }

    func start() {
        _ = Threads.start(name: name) { [self] in
            while wait() { body() }
        }
    }

    func stop() {
        unsafe pthread_mutex_lock(lock)
        stopped = true
        unsafe pthread_cond_signal(wake)
        unsafe pthread_mutex_unlock(lock)
    }

    /// Sleeps one period; false when stopped.
    private func wait() -> Bool {
        var until = SteadyWait.deadline(milliseconds: milliseconds)
        unsafe pthread_mutex_lock(lock)
        defer { unsafe pthread_mutex_unlock(lock) }
        while !stopped {
            if unsafe pthread_cond_timedwait(wake, lock, &until) == ETIMEDOUT { break }
        }
        return !stopped
    }
}
