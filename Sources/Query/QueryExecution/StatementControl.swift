package import Base
package import DuckDBKit
internal import Platform
internal import Synchronization
package import Usage

/// The way to stop a statement: cancel requests, timeouts and closing sessions reach its connection through this, and
/// only while the connection works for it.
package final class StatementControl: Sendable {
    package enum Stop: Sendable, Equatable {
        case cancelled
        case timeout(milliseconds: Int)
        case cpuLimit(milliseconds: Int)
        case cpuQuota(LeibrixError)
        case outOfMemory
        case closed

        package var error: LeibrixError {
            switch self {
            case .cancelled: LeibrixError(.cancelled, "canceling statement due to user request")
            case .timeout(let milliseconds):
                LeibrixError(
                    .statementTimeout, "canceling statement due to statement timeout",
                    hint: "It ran longer than statement_timeout, \(milliseconds) ms.")
            case .cpuLimit(let milliseconds):
                LeibrixError(
                    .limitExceeded, "the statement uses more than \(milliseconds) ms of CPU, the tenant's max_cpu_time",
                    hint: "Read fewer rows, or ask an administrator to raise the limit.")
            case .cpuQuota(let error): error
            case .outOfMemory:
                LeibrixError(
                    .memoryBudget, "the server is running out of memory, and this statement was the largest",
                    hint: "Work on fewer rows at a time, or give the server more memory.")
            case .closed: LeibrixError(.cancelled, "the statement was closed")
            }
        }
    }

    private struct State {
        var connection: Connection?
        var stop: Stop?
        var cpu = CPUMeter()
        var cpuLimitMS: Int?
        var isCPUWatched = false
        var abandon: (@Sendable () -> Void)?
        var meter: UsageMeter?
        /// The part of `cpu` that the meter has.
        var chargedNanos: Int = 0
        /// When a loop was last charged.
        var loopNanos: UInt64?
        var tally: ScanTally?
        /// The part of `tally` that is this statement's.
        var talliedRows: Int = 0

        mutating func chargeCPU() {
            guard let used = cpu.usedNanos else { return }
            meter?.add(cpuNanos: used - exchange(&chargedNanos, with: used))
        }
    }

    private let state = Lock(State())
    private let memoryBefore = Atomic<Int>(-1)
    private let memoryMost = Atomic<Int>(0)
    private let scanned = Atomic<Int>(-1)

    /// It waits behind short statements.
    package let isLong: Bool
    package let lane: Admission.Lane
    /// Whether its current turn has a thread of low priority.
    let givesWay = Atomic<Bool>(false)

    package init(isLong: Bool = false, measuresCPU: Bool = false, lane: Admission.Lane = .statements) {
        (self.isLong, self.lane) = (isLong, lane)
        if measuresCPU { state.withLock { $0.cpu.usedNanos = 0 } }
    }

    package var cpuNanos: Int? { state.withLock { $0.cpu.usedNanos } }

    /// nil for the server's own work.
    var meter: UsageMeter? { state.withLock { $0.meter } }

    /// Says who pays for it. A later call changes nothing: the statement may be running by then.
    package func charge(to meter: UsageMeter, scans: ScanTally? = nil) {
        state.withLock { state in
            guard state.meter == nil else { return }
            (state.meter, state.tally) = (meter, scans)
            if meter.hasQuota, state.connection == nil { state.cpu.usedNanos = state.cpu.usedNanos ?? 0 }
        }
    }

    /// After a turn, on its thread. A statement that measures its own CPU time has been charged already.
    func chargeTurn(elapsedNanos: UInt64) {
        let nanos: Int = ThreadTime.charge(elapsedNanos: elapsedNanos)
        state.withLock { if $0.cpu.usedNanos == nil { $0.meter?.add(cpuNanos: nanos) } }
    }

    /// `check` for a loop that runs outside the engine. It also charges the loop's CPU time.
    package func checkInLoop() throws(LeibrixError) {
        let now: UInt64 = Clock.system.monotonicNanos()
        let due: (meter: UsageMeter, nanos: UInt64)? = state.withLock { state in
            let elapsed: UInt64 = now - min(state.loopNanos ?? now, now)
            let isDue: Bool = elapsed >= UInt64(Self.reminderMS) * 1_000_000
            if isDue || state.loopNanos == nil { state.loopNanos = now }
            return isDue ? state.meter.map { ($0, elapsed) } : nil
        }
        if let due {
            due.meter.add(cpuNanos: ThreadTime.charge(elapsedNanos: due.nanos))
            if let error = due.meter.exhaustedQuota { stop(.cpuQuota(error)) }
        }
        try check()
    }

    /// While the statement is not running. nil lifts the limit, also from a statement that it has stopped.
    package func limitCPU(milliseconds: Int?) {
        state.withLock { state in
            (state.cpuLimitMS, state.cpu.usedNanos) = (milliseconds, state.cpu.usedNanos ?? 0)
            if case .cpuLimit = state.stop { state.stop = nil }
        }
    }

    private func watchCPU() {
        _ = Self.reminders.arm(milliseconds: Self.reminderMS) { [self] in
            let (exceeded, goesOn) = state.withLock { state -> (Stop?, Bool) in
                state.isCPUWatched = state.connection != nil
                if state.isCPUWatched { state.cpu.sample() }
                state.chargeCPU()
                if state.isCPUWatched, let error = state.meter?.exhaustedQuota { return (.cpuQuota(error), true) }
                let usedMS = (state.cpu.usedNanos ?? 0) / 1_000_000
                return (
                    state.cpuLimitMS.flatMap { usedMS > $0 ? .cpuLimit(milliseconds: $0) : nil }, state.isCPUWatched
                )
            }
            if let exceeded { stop(exceeded) } else if goesOn { watchCPU() }
        }
    }

    /// Greatest growth of the engine's working memory that was seen while the statement ran, in bytes; nil if it never came to
    /// the engine. Statements beside it count as well: an upper bound of its own.
    package var peakMemoryBytes: Int? {
        memoryBefore.load(ordering: .relaxed) < 0 ? nil : memoryMost.load(ordering: .relaxed)
    }

    /// Of its last run in the engine; nil without one, and for a user with row policies.
    package var scannedRows: Int? {
        let rows: Int = scanned.load(ordering: .relaxed)
        return rows < 0 ? nil : rows
    }

    func note(scannedRows: Int, isShown: Bool) {
        if isShown { scanned.store(scannedRows, ordering: .relaxed) }
        state.withLock { state in
            state.meter?.add(scannedRows: scannedRows)
            // A query runs again after each round of its functions' answers, and counts once.
            state.tally?.add(rows: scannedRows - exchange(&state.talliedRows, with: scannedRows))
        }
    }

    /// Looks at the memory. The first time is before the statement has any.
    package func sampleMemory(_ connection: Connection) {
        let now = connection.instanceMemoryBytes
        let (isFirst, before) = memoryBefore.compareExchange(expected: -1, desired: now, ordering: .relaxed)
        if !isFirst, now - before > memoryMost.load(ordering: .relaxed) {
            memoryMost.store(now - before, ordering: .relaxed)
        }
    }

    /// Throws if the statement was stopped.
    package func check() throws(LeibrixError) {
        if let stop = state.withLock({ $0.stop }) { throw stop.error }
    }

    /// Whether a connection of the engine works for it now.
    package var isInEngine: Bool { state.withLock { $0.connection != nil } }

    /// How much the engine's working memory has grown since it began; 0 while no connection works for it.
    package var currentMemoryBytes: Int {
        guard let now = state.withLock({ $0.connection?.instanceMemoryBytes }) else { return 0 }
        return now - max(memoryBefore.load(ordering: .relaxed), 0)
    }

    /// Whether its client has asked to end it.
    package var isCancelled: Bool { state.withLock { $0.stop == .cancelled } }

    package var hasExceededCPULimit: Bool { state.withLock { if case .cpuLimit = $0.stop { true } else { false } } }

    /// From here to `leave`, stopping interrupts this connection.
    package func enter(_ connection: Connection) throws(LeibrixError) {
        let (stop, startsWatch) = state.withLock { state -> (Stop?, Bool) in
            if state.stop == nil, let error = state.meter?.exhaustedQuota { state.stop = .cpuQuota(error) }
            guard state.stop == nil else { return (state.stop, false) }
            if state.connection == nil { state.cpu.start() }
            state.connection = connection
            let isLimited: Bool = state.cpuLimitMS != nil || state.meter?.hasQuota == true
            return (nil, isLimited && !exchange(&state.isCPUWatched, with: true))
        }
        if let stop { throw stop.error }
        if startsWatch { watchCPU() }
    }

    /// How far the connection is with the statement, 0 to 1; nil when it does not work now or cannot tell.
    package var progress: Double? { state.withLock { $0.connection }?.progress?.fraction }

    package func leave() {
        // Freed after the lock.
        _ = state.withLock { state in
            if state.connection != nil { state.cpu.stop() }
            state.chargeCPU()
            return state.connection.take()
        }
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

    static let reminders = Deadlines()
    private static let reminderMS = 20

    /// The engine forgets an interrupt when it goes from planning to running, so it is told again as long as it works for the statement.
    private func remind() {
        _ = Self.reminders.arm(milliseconds: Self.reminderMS) { [self] in
            let works = state.withLock { state in
                guard state.stop != nil else { return false }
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
