// Waiting for another system. Client libraries block, and many cannot be interrupted, so a call runs on a thread of a
// pool for such calls. Its caller stops waiting when the statement is cancelled, whatever that thread does.
package import Base
package import Platform

/// Throws once the statement was cancelled or has timed out.
package typealias StopCheck = @Sendable () throws(LeibrixError) -> Void

package enum RemoteCall {
    private static let checkMS = 50
    private static let timers = Deadlines()

    /// Runs `body` on the pool. When `check` throws, calls `interrupt` and throws that error at once. `body` may still
    /// be running then, so it must change nothing that the statement would have to undo.
    package static func run<T: Sendable>(
        on pool: BlockingPool, check: @escaping StopCheck, interrupt: @escaping @Sendable () -> Void = {},
        _ body: @escaping @Sendable () throws(LeibrixError) -> T
    ) async throws(LeibrixError) -> T {
        try await wait(check: check, interrupt: interrupt) { finish in
            pool.start {
                do throws(LeibrixError) {
                    try check()
                    finish(.success(try body()))
                } catch { finish(.failure(error)) }
            }
        }
    }

    /// Waits, without a thread, for the result that `start` arranges to be delivered, or until `check` throws.
    package static func wait<T: Sendable>(
        check: @escaping StopCheck, interrupt: @escaping @Sendable () -> Void = {},
        _ start: (_ finish: @escaping @Sendable (Result<T, LeibrixError>) -> Void) -> Void
    ) async throws(LeibrixError) -> T {
        let result: Result<T, LeibrixError> = await withCheckedContinuation { continuation in
            let waiter = Waiter(continuation)
            start { waiter.take()?.resume(returning: $0) }
            watch(waiter, check, interrupt)
        }
        return try result.get()
    }

    private static func watch<T: Sendable>(
        _ waiter: Waiter<T>, _ check: @escaping StopCheck, _ interrupt: @escaping @Sendable () -> Void
    ) {
        guard waiter.isWaiting else { return }
        _ = timers.arm(milliseconds: checkMS) {
            do throws(LeibrixError) {
                try check()
                watch(waiter, check, interrupt)
            } catch {
                guard let continuation = waiter.take() else { return }
                interrupt()
                continuation.resume(returning: .failure(error))
            }
        }
    }
}

/// A continuation that the first of two threads resumes.
private final class Waiter<T: Sendable>: Sendable {
    typealias Continuation = CheckedContinuation<Result<T, LeibrixError>, Never>

    private let continuation: Lock<Continuation?>

    init(_ continuation: Continuation) { self.continuation = Lock(continuation) }

    var isWaiting: Bool { continuation.withLock { $0 != nil } }

    func take() -> Continuation? { continuation.withLock { $0.take() } }
}
