package import Base
internal import Platform

/// Blocking calls to one other system, each with a deadline. While a call that missed its deadline is still running,
/// further calls fail at once: the system costs its callers one deadline, and a bounded number of threads.
package final class TimedCalls: Sendable {
    private enum Progress<T: Sendable>: Sendable {
        case running
        case abandoned
        case finished(Result<T, LeibrixError>)
    }

    private static let threadsMax = 8

    private let pool: BlockingPool
    private let overdueCount = Lock(0)

    package init(name: String) { pool = BlockingPool(name: name, threads: Self.threadsMax) }

    /// nil if the system did not answer in time. Blocks.
    package func run<T: Sendable>(milliseconds: Int, _ body: @escaping @Sendable () throws(LeibrixError) -> T)
        throws(LeibrixError) -> T?
    {
        guard overdueCount.withLock({ $0 <= 0 }) else { return nil }
        let progress = Lock(Progress<T>.running)
        let done = Doorbell()
        pool.start { [self] in
            let result: Result<T, LeibrixError>
            do throws(LeibrixError) { result = .success(try body()) } catch { result = .failure(error) }
            let before = progress.withLock { exchange(&$0, with: .finished(result)) }
            if case .abandoned = before { overdueCount.withLock { $0 -= 1 } }
            done.ring()
        }
        done.wait(milliseconds: milliseconds)
        if case .finished(let result) = progress.withLock({ exchange(&$0, with: .abandoned) }) {
            return try result.get()
        }
        overdueCount.withLock { $0 += 1 }
        return nil
    }

    /// Runs `body` without waiting for it.
    package func start(_ body: @escaping @Sendable () -> Void) { pool.start(body) }
}
