internal import DuckDBKit
internal import Platform
internal import Synchronization

/// A statement's CPU time. DuckDB's threads serve all statements, so the process's time is divided equally among those
/// that are running.
struct CPUMeter {
    private static let running = Atomic<Int>(0)

    /// nil: the statement takes its share, but reads no clock.
    var usedNanos: Int?
    private var readAtNanos: Int = 0

    /// Reruns are no client's work.
    private static func clientNanos() -> Int {
        let reruns = CPUClock.rerunNanos()
        return Clock.processCPUNanos() - reruns
    }

    mutating func start() {
        Self.running.add(1, ordering: .relaxed)
        if usedNanos != nil { readAtNanos = Self.clientNanos() }
    }

    /// Between `start` and `stop`.
    mutating func sample() {
        guard let used = usedNanos else { return }
        let now = max(Self.clientNanos(), readAtNanos)
        usedNanos = used + (now - exchange(&readAtNanos, with: now)) / max(Self.running.load(ordering: .relaxed), 1)
    }

    mutating func stop() {
        sample()
        Self.running.subtract(1, ordering: .relaxed)
    }
}

/// The CPU time of parsing and planning a statement. It runs from its creation until `finish`.
package struct PlanningMeter {
    private var meter = CPUMeter()
    private var pauses: Int = 0
    /// The part that controls have measured.
    package private(set) var engineNanos: Int = 0

    package init() {
        meter.usedNanos = 0
        meter.start()
    }

    /// While the statement waits for the engine or works there, which a `StatementControl` measures.
    package mutating func pause() {
        if pauses == 0 { meter.stop() }
        pauses += 1
    }

    package mutating func resume(addingNanos nanos: Int) {
        meter.usedNanos? += nanos
        engineNanos += nanos
        pauses -= 1
        if pauses == 0 { meter.start() }
    }

    package mutating func finish() -> Int {
        meter.stop()
        return meter.usedNanos ?? 0
    }
}
