// How tests wait for what other threads and processes bring about and tell nobody of.
import Glibc

/// What was waited for did not come.
public struct NeverCame: Error, CustomStringConvertible {
    public let description: String
}

/// The pauses of one wait. They grow, so that what comes at once is seen at once and what takes long is not slowed by the asking.
private struct Pauses {
    /// Far beyond what a busy machine needs: it only keeps a wrong value from holding up the whole run.
    private static let patience = Duration.seconds(600)
    private static let longestMicros: UInt32 = 50_000

    let place: String
    private let begun = ContinuousClock.now
    private var micros: UInt32 = 500

    init(_ file: String, _ line: Int) { place = "\(file):\(line)" }

    mutating func next(_ what: () throws -> String) throws -> UInt32 {
        guard begun.duration(to: .now) < Self.patience else { throw NeverCame(description: "\(place) waited in vain. \(try what())") }
        micros = min(micros * 2, Self.longestMicros)
        return micros
    }
}

/// Returns once `holds`, and throws where it never does. `what` is asked only then, and may tell how things stand.
public func eventually(_ what: @autoclosure () throws -> String = "", file: String = #fileID, line: Int = #line, _ holds: () throws -> Bool) throws {
    var pauses = Pauses(file, line)
    while try !holds() { usleep(try pauses.next(what)) }
}

/// The same, leaving the thread to other tasks meanwhile.
public func eventually(file: String = #fileID, line: Int = #line, awaiting holds: () async throws -> Bool) async throws {
    var pauses = Pauses(file, line)
    while try await !holds() { try await Task.sleep(for: .microseconds(try pauses.next { "" })) }
}
