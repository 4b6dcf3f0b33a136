internal import Backoff
internal import Base
internal import Columnar
internal import Connectors
internal import Platform

/// A sink at work: takes durable rows from its stream's buffer and hands them to its writer, on a thread of its own. What fails is
/// tried again; meanwhile rows wait in the buffer, and beyond a bound those who push.
final class SinkRunner: Sendable {
    private struct State {
        var status = SinkStatus()
        var cursor: Int
        var pacing: SinkPacing
        var isOpen = false
        var isScheduled = false
        var isStopped = false
        var isPaused = false
        /// Paused, and its target is not opened either: that could fence or undo another writer.
        var isSuspended = false
        var check: StreamRights.Check?
        /// What `check` said last. A sink that is denied waits as a paused one does.
        var denial: LeibrixError?
        var failedNanos: UInt64 = 0
        /// Rows before this cursor are written however few they are.
        var flushEnd = 0
        /// Failures in a row, and the last of them.
        var failures = 0
        var failure: LeibrixError?
        /// Until then a batching writer gets full batches only.
        var dueNanos: UInt64 = 0
        /// Checkpoints that wait for its rows, whatever the commit interval.
        var drainingCount = 0
        /// Its tenant no longer has its folder or host.
        var isRefused = false
        /// Its target has not answered in time: stopping does not wait for it.
        var isUnresponsive = false
        var discardedRows = 0
    }

    /// Rows written at once.
    private static let rowsMax = 8_192
    private static let retryNanos: UInt64 = 500_000_000
    private static let interruptMS = 100

    let writer: any SinkWriter
    private let buffer: OutputBuffer
    private let hold: Int
    private let createdAt: Int64
    private let pool: BlockingPool
    private let clock: Clock
    private let access: ConnectorAccess
    private let state: Lock<State>

    /// Rows behind `createdAt` are its.
    init(
        _ name: String, _ writer: any SinkWriter, _ buffer: OutputBuffer, createdAt: Int64, clock: Clock,
        access: ConnectorAccess = ConnectorAccess(), pacing: SinkPacing = SinkPacing()
    ) {
        self.access = access
        self.writer = writer
        self.buffer = buffer
        self.createdAt = createdAt
        self.clock = clock
        let cursor = buffer.cursor(after: createdAt) ?? buffer.end
        hold = buffer.hold(cursor)
        pool = BlockingPool(name: "sink", threads: 1)
        state = Lock(State(cursor: cursor, pacing: pacing))
    }

    var status: SinkStatus {
        var status = state.withLock { $0.status }
        if isPaused { status.state = state.withLock { $0.pacing.hasGivenUp && !$0.isPaused } ? "FAILED" : "PAUSED" }
        if let denial = state.withLock({ $0.denial }) { (status.state, status.error) = ("STOPPED", denial.message) }
        return status
    }

    /// A paused sink keeps its hold on the buffer, so checkpoints save its backlog and need not wait for it.
    /// One that has used up its retries waits in the same way.
    var isPaused: Bool { state.withLock { $0.isPaused || $0.denial != nil || $0.pacing.hasGivenUp } }
    var hasRateLimit: Bool { state.withLock { $0.pacing.hasRateLimit } }
    var isRefused: Bool { state.withLock { $0.isRefused } }
    /// Failures in a row.
    var failureCount: Int { state.withLock { $0.failures } }
    var backlogRows: Int { buffer.end - state.withLock { $0.cursor } }

    /// What it had not written when it was dropped.
    var discardedRows: Int { state.withLock { $0.discardedRows } }

    /// Rows that it has not written. One that has not reached its target since the start knows that from its ledger.
    private var unwrittenRows: Int {
        guard !isOpen, let ledger = (writer as? TransactionalWriter)?.lastLedger,
            let cursor = buffer.cursor(after: max(ledger.committed ?? createdAt, createdAt))
        else { return backlogRows }
        return buffer.end - cursor - ledger.skippedRows
    }

    /// Resuming closes the circuit breaker, and counts retries from the start.
    func setPaused(_ isPaused: Bool) {
        state.withLock { state in
            state.isPaused = isPaused
            state.isSuspended = state.isSuspended && isPaused
            if !isPaused { state.pacing.succeeded() }
        }
    }

    /// Until it is resumed.
    func suspend() { state.withLock { ($0.isPaused, $0.isSuspended) = (true, true) } }

    func setCheck(_ check: @escaping StreamRights.Check) { state.withLock { $0.check = check } }

    /// On the sink's own thread.
    private func isAllowed() -> Bool {
        let denial = state.withLock { $0.check }?()
        state.withLock { $0.denial = denial }
        return denial == nil
    }

    /// Returns at the deadline even if the target has not answered.
    func waitForCurrentWrite() {
        let bell = Doorbell()
        pool.start { bell.ring() }
        bell.wait(milliseconds: StreamHostLimits.sinkWaitMS)
    }

    /// Writes the rows that were collected, so that `stop` has nothing to wait for. False if the target does not answer.
    func drain() -> Bool {
        let bell = Doorbell()
        pool.start { [self] in
            if !isInOutage { writeCollected() }
            bell.ring()
        }
        // One that never reached its target has nothing to finish.
        let waitMS = state.withLock { $0.isOpen } ? StreamHostLimits.sinkWaitMS : StreamHostLimits.sinkMomentMS
        let hasAnswered = bell.wait(milliseconds: waitMS)
        state.withLock { $0.isUnresponsive = !hasAnswered }
        return hasAnswered
    }

    /// Writes all rows up to a durable position now, and then runs `last` on the sink's thread. Throws what fails, and
    /// `streamRejected` where it may not write or takes longer than `waitMS`.
    func writeAll(
        through position: Int64, waitMS: Int?, then last: @escaping @Sendable () throws(LeibrixError) -> Void = {}
    )
        throws(LeibrixError)
    {
        let refusal = LeibrixError(.streamRejected, "the sink does not take its rows")
        let (bell, outcome) = (Doorbell(), Outcome())
        pool.start { [self] in
            do throws(LeibrixError) {
                try checkAccess()
                try open()
                while !hasWritten(through: position) {
                    let before = state.withLock { $0.cursor }
                    _ = try step(isPaced: false)
                    if let denial = state.withLock({ $0.denial }) { throw denial }
                    guard state.withLock({ $0.cursor > before && !$0.isStopped }) else { throw refusal }
                }
                try access.restricting(last)
            } catch { outcome.failure.withLock { $0 = error } }
            bell.ring()
        }
        guard bell.wait(milliseconds: waitMS) else { throw refusal }
        if let error = outcome.failure.withLock({ $0 }) { throw error }
    }

    private final class Outcome: Sendable {
        let failure = Lock<LeibrixError?>(nil)
        let notice = Lock<LeibrixError?>(nil)
    }

    /// ALTER SINK … CONTINUE. Returns the statement's notice. Blocks.
    func continueBehindTarget(allowsRepeats: Bool) throws(LeibrixError) -> LeibrixError? {
        guard let writer = writer as? TransactionalWriter else {
            throw LeibrixError(
                .streamNotSupported, "the target of this sink cannot be ahead of it",
                hint: "CONTINUE is for Kafka, PostgreSQL and lake sinks that are not sharded.")
        }
        guard !state.withLock({ $0.isSuspended }) else {
            throw LeibrixError(
                .objectInUse, "sinks do not run on this server",
                hint: "Resume the restored server first, or this sink by ALTER SINK … RESUME.", sqlState: "55000")
        }
        let (bell, outcome) = (Doorbell(), Outcome())
        pool.start { [self] in
            do throws(LeibrixError) {
                try checkAccess()
                // The writer disconnects, whatever it finds.
                state.withLock { $0.isOpen = false }
                let notice = try access.restricting { () throws(LeibrixError) in
                    try writer.continueBehindTarget(allowsRepeats: allowsRepeats) { epoch, rows in
                        buffer.take(0, after: max(epoch ?? createdAt, createdAt), rowsMax: rows).entries
                    }
                }
                outcome.notice.withLock { $0 = notice }
                state.withLock { state in
                    (state.failures, state.status.error) = (0, nil)
                    state.pacing.succeeded()
                }
            } catch { outcome.failure.withLock { $0 = error } }
            bell.ring()
        }
        guard bell.wait(milliseconds: StreamHostLimits.sinkWaitMS) else {
            throw LeibrixError(
                .sourceUnavailable, "the sink's target does not answer", hint: "leibrix.sinks shows whether it goes on."
            )
        }
        wake()
        if let error = outcome.failure.withLock({ $0 }) { throw error }
        return outcome.notice.withLock { $0 }
    }

    private func writeCollected() {
        guard state.withLock({ $0.isOpen && !$0.isPaused }) else { return }
        do throws(LeibrixError) { _ = try step(isPaced: false) } catch {
            Log.warning("streams.sink", .text("error", error.message))
        }
    }

    /// Throws while the tenant lacks the sink's places. A target in another system is disconnected meanwhile.
    private func checkAccess() throws(LeibrixError) {
        do throws(LeibrixError) { try access.verify() } catch {
            let disconnects = state.withLock { state in
                state.isRefused = true
                return writer.batching != nil && exchange(&state.isOpen, with: false)
            }
            if disconnects { writer.close() }
            throw error
        }
        state.withLock { $0.isRefused = false }
    }

    /// Looks for rows, soon. Any thread.
    func wake() {
        let now = clock.monotonicNanos()
        let end = writer.batching == nil ? 0 : buffer.end
        let isWanted = state.withLock { state -> Bool in
            if state.isStopped || state.isSuspended || state.isScheduled || state.isPaused && state.isOpen {
                return false
            }
            guard state.pacing.mayWrite(now: now) else { return false }
            let backsOff = state.failures > 0 && !state.pacing.hasRetryPolicy
            if backsOff, now &- state.failedNanos < Self.retryNanos { return false }
            if let batching = writer.batching {
                if now < state.dueNanos, end - state.cursor < batching.rowsMax { return false }
                let backoff = Backoff(Self.retryNanos...16 * Self.retryNanos).wait(doublings: state.failures - 1)
                if backsOff, now &- state.failedNanos < backoff { return false }
            }
            state.isScheduled = true
            return true
        }
        if isWanted { pool.start { [self] in work() } }
    }

    /// Has the rows that are durable now written, also by a writer that collects them.
    func flush() {
        let end = buffer.end
        state.withLock { $0.flushEnd = end }
    }

    private var hasRowsDue: Bool {
        if isPaused { return false }
        let (cursor, flushEnd) = state.withLock { ($0.cursor, $0.flushEnd) }
        return buffer.end - cursor >= (cursor < flushEnd ? 1 : writer.preferredRows ?? 1)
    }

    private var mayWrite: Bool {
        let now = clock.monotonicNanos()
        return state.withLock { !$0.isStopped && $0.pacing.mayWrite(now: now) }
    }

    private func work() {
        do throws(LeibrixError) {
            try checkAccess()
            try open()
            _ = isAllowed()
            while hasRowsDue, mayWrite, try step() {}
            state.withLock { state in
                state.isScheduled = false
                state.status.error = nil
                (state.failures, state.isUnresponsive) = (0, false)
                state.status.state = "RUNNING"
                state.pacing.succeeded()
            }
            // Rows that came between the last look and here.
            if hasRowsDue { wake() }
        } catch {
            // A refusal lasts until somebody acts, and is logged once.
            if !isRefused || status.error == nil { Log.warning("streams.sink", .text("error", error.message)) }
            let chance = Double(Random.integer(UInt16.self)) / Double(UInt16.max)
            state.withLock { state in
                state.isScheduled = false
                state.failedNanos = clock.monotonicNanos()
                state.failures += 1
                state.failure = error
                state.status.error = error.description
                if !state.isRefused { state.pacing.failed(now: state.failedNanos, chance: chance) }
                state.status.state =
                    state.isRefused ? "STOPPED" : state.pacing.isBreakerOpen ? "CIRCUIT OPEN" : "RETRYING"
            }
        }
    }

    private func open() throws(LeibrixError) {
        guard !state.withLock({ $0.isOpen }) else { return }
        let position = try access.restricting { () throws(LeibrixError) in try writer.open() } ?? createdAt
        guard let cursor = buffer.cursor(after: max(position, createdAt)) else {
            throw LeibrixError(.streamRejected, "rows behind epoch \(position) are gone", hint: StreamHost.sinkLossHint)
        }
        let notice = writer.notice
        state.withLock { state in
            state.isOpen = true
            state.cursor = cursor
            state.status.position = position
            state.status.notice = notice
        }
        buffer.move(hold, to: cursor)
    }

    /// Writes what is there, up to a bound; false when there was nothing.
    private func step(isPaced: Bool = true) throws(LeibrixError) -> Bool {
        let (cursor, written) = state.withLock { ($0.cursor, $0.status.position) }
        // A replay makes rows again that are written already.
        let rowsMax = writer.batching?.rowsMax ?? writer.preferredRows ?? Self.rowsMax
        let allowed = isPaced ? state.withLock { $0.pacing }.rowsMax(intervalMS: writer.batching?.intervalMS ?? 0) : nil
        let (entries, next) = buffer.take(cursor, after: written, rowsMax: min(rowsMax, allowed ?? .max))
        guard next > cursor else { return false }
        guard let last = entries.last else {
            state.withLock { $0.cursor = next }
            buffer.move(hold, to: next)
            return true
        }
        guard isAllowed() else { return false }
        try checkAccess()
        try access.restricting { () throws(LeibrixError) in try writer.write(entries, through: last.position) }
        let rows = entries.reduce(0) { $0 + $1.batch.rowCount }
        let notice = writer.notice
        state.withLock { state in
            state.cursor = next
            state.status.position = last.position
            state.status.rows += rows
            state.pacing.wrote(rows: rows, now: clock.monotonicNanos())
            state.status.notice = notice
            state.dueNanos = clock.monotonicNanos() + UInt64(writer.batching?.intervalMS ?? 0) * 1_000_000
        }
        buffer.move(hold, to: next)
        return writer.batching == nil
    }

    /// Waits for the first attempt to open the writer, and returns its error.
    func waitUntilOpen() -> LeibrixError? {
        let deadline = Clock.system.monotonicNanos() &+ UInt64(StreamHostLimits.sinkWaitMS) * 1_000_000
        while state.withLock({ !$0.isOpen && !$0.isStopped && $0.failure == nil }) {
            guard Clock.system.monotonicNanos() < deadline else {
                return LeibrixError(
                    .sourceUnavailable, "the sink's target did not answer within \(StreamHostLimits.sinkWaitMS) ms",
                    hint: "Check its address, and that it is running.")
            }
            Pause.milliseconds(5)
        }
        return state.withLock { $0.isOpen ? nil : $0.failure }
    }

    /// Whether a checkpoint at `position` need not wait for this sink. If it must, the rows are due at once.
    func flush(through position: Int64) -> Bool {
        if isPaused { return true }
        guard writer.batching != nil else { return isIdle && status.error == nil }
        if hasWritten(through: position) { return true }
        if commitsRarely, state.withLock({ $0.isOpen && $0.drainingCount == 0 && $0.status.error == nil }) {
            return true
        }
        state.withLock { $0.dueNanos = 0 }
        return false
    }

    /// Whether the target has all rows up to a position, which is durable.
    func hasWritten(through position: Int64) -> Bool {
        let (cursor, isOpen) = state.withLock { ($0.cursor, $0.isOpen) }
        return isOpen && buffer.take(cursor, rowsMax: 1).entries.allSatisfy { $0.position > position }
    }

    var isOpen: Bool { state.withLock { $0.isOpen } }

    private var commitsRarely: Bool { writer.batching?.intervalMS ?? 0 > StreamHostLimits.awaitedCommitIntervalMS }

    /// Where the rows begin that wait for the commit interval; nil without any. A checkpoint has to save them.
    var uncommitted: (cursor: Int, position: Int64)? {
        let (isOpen, cursor, position) = state.withLock { ($0.isOpen, $0.cursor, $0.status.position) }
        return commitsRarely && isOpen && cursor < buffer.end ? (cursor, position) : nil
    }

    /// Runs a checkpoint that also waits for sinks whose commit is not due.
    static func draining(_ sinks: [SinkRunner], _ checkpoint: () throws(LeibrixError) -> Int) throws(LeibrixError)
        -> Int
    {
        for sink in sinks { sink.state.withLock { $0.drainingCount += 1 } }
        defer { for sink in sinks { sink.state.withLock { $0.drainingCount -= 1 } } }
        return try checkpoint()
    }

    /// Whether the target is in another system and fails. Waiting for it would block DROP SINK, too.
    var isInOutage: Bool { writer.batching != nil && status.error != nil }

    /// Whether all rows that are due are written.
    var isIdle: Bool { state.withLock { $0.isOpen && !$0.isScheduled } && !hasRowsDue }

    /// Ends it. What is being written is finished or undone. Blocks.
    func stop(isDropped: Bool) {
        state.withLock { $0.isStopped = true }
        let bell = Doorbell()
        pool.start { [self] in
            // No later checkpoint would write what a dropped sink has collected.
            let collects = writer.preferredRows != nil || writer.batching != nil && !isInOutage
            if isDropped, collects { writeCollected() }
            // What a suspended sink keeps in another system is another server's.
            let isForeign = writer.batching != nil && state.withLock { $0.isSuspended }
            if isDropped, !isForeign { writer.forget() } else { writer.close() }
            bell.ring()
        }
        // Again and again: the write may not have begun its statement yet.
        var waitedMS = 0
        while !bell.wait(milliseconds: Self.interruptMS) {
            writer.interrupt()
            waitedMS += Self.interruptMS
            // The thread closes a target in another system by itself, whenever that answers.
            let givesUp = state.withLock { $0.isUnresponsive } || waitedMS >= StreamHostLimits.sinkWaitMS
            if writer.batching != nil, givesUp { break }
        }
        if isDropped { state.withLock { [rows = unwrittenRows] in $0.discardedRows = rows } }
        buffer.release(hold)
    }
}
