public import Base
internal import Glibc

/// Steps of nice value below the process's main thread. Five steps are a third of the share of a busy processor.
public enum ThreadPriority: Int32, Sendable {
    /// Event loops and log writers, which work for microseconds at a time.
    case normal = 0
    /// DuckDB's threads. A lookup by key then need not wait for the end of a scan's time slice.
    case queries = 5
    case loads = 10
    /// Still a seventh of a processor that queries saturate.
    case rollups = 13
    case background = 19

    /// Applies to the calling thread, and to those that it starts. An unprivileged process cannot raise it again.
    public func adopt() {
        let kind = __priority_which_t(PRIO_PROCESS.rawValue)
        // On Linux 0 is the calling thread, and the process id is the main thread.
        _ = setpriority(kind, 0, getpriority(kind, id_t(getpid())) + rawValue)
    }

    /// Whether the calling thread has a lower priority than this.
    var isAboveCallers: Bool {
        let kind = __priority_which_t(PRIO_PROCESS.rawValue)
        return getpriority(kind, 0) > getpriority(kind, id_t(getpid())) + rawValue
    }

    /// Runs `body` on a new thread of this priority and waits for it: for libraries that start threads themselves.
    public func run<T: Sendable>(
        name: String, _ body: @escaping @Sendable () throws(LeibrixError) -> T
    ) throws(LeibrixError) -> T {
        let (done, outcome) = (Doorbell(), Outcome<T>())
        _ = Threads.start(name: name) {
            adopt()
            let result = Result(catching: body)
            outcome.result.withLock { $0 = result }
            done.ring()
        }
        while true {
            done.wait()
            if let result = outcome.result.withLock({ $0.take() }) { return try result.get() }
        }
    }

    private final class Outcome<T: Sendable>: Sendable {
        let result = Lock<Result<T, LeibrixError>?>(nil)
    }
}
