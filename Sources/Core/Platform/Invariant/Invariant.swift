// Assertions that do not end the process. A server holds many tenants' sessions, so a broken invariant fails the one
// statement or job that met it, and is logged and counted. The plugins' `LBX_INVARIANT` reports here too.
//
// With LBX_INVARIANT_LOG set, costly checks run as well, and each failure is appended to that file. The test runner
// sets it, and fails a test that leaves a line there, even if the product recovered and its answer was right.
public import Base
internal import Glibc
internal import Synchronization

public enum Invariant {
    private static let failureCount = Atomic<Int>(0)
    private static let logPath: String? = unsafe getenv("LBX_INVARIANT_LOG").map { unsafe String(cString: $0) }

    /// Whether checks run that cost as much as the work which they check. True in every test.
    public static let runsCostlyChecks: Bool = logPath != nil

    /// How many checks have failed in this process.
    public static var failures: Int { failureCount.load(ordering: .relaxed) }

    /// A cheap check, which every build makes. `rule` says what must hold, and contains no values of rows.
    ///
    /// - Throws: `brokenInvariant`. Whoever catches it drops what it keeps for the failed statement.
    @inlinable
    public static func require(
        _ condition: Bool, _ rule: StaticString, file: StaticString = #fileID, line: UInt = #line
    ) throws(LeibrixError) {
        if !condition { throw failed("\(rule)", at: "\(file):\(line)") }
    }

    /// A cheap check for code that cannot throw. If it returns false, the caller drops the state concerned.
    @inlinable
    public static func holds(
        _ condition: Bool, _ rule: StaticString, file: StaticString = #fileID, line: UInt = #line
    ) -> Bool {
        if !condition { _ = failed("\(rule)", at: "\(file):\(line)") }
        return condition
    }

    /// A costly check: `condition` is evaluated only if `runsCostlyChecks`. A failure is logged, and fails the test.
    @inlinable
    public static func audit(
        _ condition: @autoclosure () -> Bool, _ rule: StaticString, file: StaticString = #fileID, line: UInt = #line
    ) {
        if runsCostlyChecks { _ = holds(condition(), rule, file: file, line: line) }
    }

    /// Logs and counts a failed check, and returns the error for its statement.
    @inline(never)
    public static func failed(_ rule: String, at place: String) -> LeibrixError {
        failureCount.wrappingAdd(1, ordering: .relaxed)
        Log.error("invariant.failed", .text("rule", rule), .text("at", place))
        if let logPath { append("\(place): \(rule)\n", to: logPath) }
        return LeibrixError(
            .brokenInvariant, "an internal check failed: \(rule)", detail: "The check is at \(place).",
            hint: "Run the statement again, and report this error with the server's log.")
    }

    private static func append(_ line: String, to path: String) {
        let descriptor: Int32 = unsafe open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0o666)
        guard descriptor >= 0 else { return }
        _ = unsafe Array(line.utf8).withUnsafeBytes { unsafe write(descriptor, $0.baseAddress, $0.count) }
        _ = close(descriptor)
    }
}
