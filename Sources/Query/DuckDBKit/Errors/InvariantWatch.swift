package import Base
internal import Glibc
internal import Platform

/// Notices the checks that fail on its thread. Much of planning recovers from any error by taking another way, and some
/// code cannot throw. A broken invariant must fail its statement all the same.
package struct InvariantWatch {
    private struct Failure {
        let thread: pthread_t
        let number: Int
        let error: LeibrixError
    }

    /// Far more than statements that run at once.
    private static let failuresMax: Int = 256
    private static let failures = Lock<[Failure]>([])

    private let failuresBefore: Int = Invariant.failures

    package init() {}

    /// The first since it was made. Ask on the thread that has made it.
    package var failure: LeibrixError? {
        guard Invariant.failures != failuresBefore else { return nil }
        let thread: pthread_t = pthread_self()
        return Self.failures.withLock { all in all.first { $0.thread == thread && $0.number > failuresBefore }?.error }
    }

    package func check() throws(LeibrixError) {
        if let failure { throw failure }
    }

    /// As `Invariant.holds`, and the statement that runs on this thread fails.
    @discardableResult
    package static func holds(_ condition: Bool, _ rule: StaticString, file: StaticString = #fileID, line: UInt = #line)
        -> Bool
    {
        if !condition { fail("\(rule)", at: "\(file):\(line)") }
        return condition
    }

    /// The same for a costly check.
    package static func audit(
        _ condition: @autoclosure () -> Bool, _ rule: StaticString, file: StaticString = #fileID, line: UInt = #line
    ) {
        if Invariant.runsCostlyChecks { holds(condition(), rule, file: file, line: line) }
    }

    static func fail(_ rule: String, at place: String) {
        let error: LeibrixError = Invariant.failed(rule, at: place)
        let failure = Failure(thread: pthread_self(), number: Invariant.failures, error: error)
        failures.withLock { $0 = $0.suffix(failuresMax - 1) + [failure] }
    }
}
