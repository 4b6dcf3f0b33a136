internal import Base
internal import Platform

extension LogCore {
    /// Takes the directory, recovers, and stands ready without threads. The first segments are there.
    static func opened(
        _ configuration: LogConfiguration, from: LSN?, replay: (LogRecord) throws(LeibrixError) -> Void
    ) throws(LeibrixError) -> LogCore {
        let size = configuration.segmentBytes
        guard size >= 8192, size % 4096 == 0, size <= 1 << 32 else {
            throw LeibrixError(.configuration, "a log segment has \(size) bytes: a multiple of 4096 from 8192 to 4 GiB is needed")
        }
        try configuration.disk.createDirectory(configuration.directory)
        guard let lock = try configuration.disk.lockFile(configuration.directory + "/lock") else {
            throw LeibrixError(
                .directoryLocked, "the log in \(configuration.directory) is in use", hint: "Stop the server that has it, or use another directory.")
        }
        let opening = try LogOpening(configuration)
        var outcome = try opening.recover(from: from, replay)
        if outcome.tail == Geometry.first {
            if configuration.allocatesLate, outcome.allocatedEnd == .zero { try makeHead(configuration, opening.geometry, opening.identity) }
            // Of a log without a record the first segment may be its header alone.
            if outcome.allocatedEnd == opening.geometry.start(ofSegment: 1) { outcome.allocatedEnd = .zero }
        }
        let core = LogCore(
            configuration, geometry: opening.geometry, identity: opening.identity, tail: outcome.tail,
            firstSegment: outcome.firstSegment, allocatedEnd: outcome.allocatedEnd, lock: lock)
        core.allocate()
        // Whoever remembers a position of a log without any file would not find that log again.
        guard configuration.allocatesLate || core.state.withLock({ $0.allocatedEnd > .zero }) else { throw LogCore.full }
        return core
    }

    var status: LogStatus {
        state.withLock { state in
            LogStatus(
                end: state.end, durable: durablePosition, oldest: geometry.firstFrame(ofSegment: state.firstSegment),
                records: state.counts.records, bytes: state.counts.bytes, groups: state.counts.groups,
                isFull: state.isFull || state.isStalled, failure: state.failure)
        }
    }

    /// Nothing is appended from now on.
    func close() {
        state.withLock { $0.isClosed = true }
        writerBell.ring()
        allocatorBell.ring()
    }

    /// The writer's thread: sleeps until records wait, lets unhurried ones gather, writes.
    /// Returns true when the log has ended, and false when it is only idle.
    func runWriter() -> Bool {
        // Every commit waits for this thread.
        Cores.shortenTurns()
        var vigil = Vigil()
        if !isUrgent { gather() }
        while true {
            switch writeGroup() {
            case .wrote: vigil.wrote(upTo: state.withLock { $0.counts.records })
            case .failed: return true
            case .stalled:
                if state.withLock({ $0.isClosed }) {
                    giveUp()
                    return true
                }
                Pause.milliseconds(LogLimits.fullDiskPauseMS)
            case .idle:
                if state.withLock({ $0.isClosed && $0.pending.isEmpty }) {
                    giveUp()
                    return true
                }
                if !vigil.isKept() || !vigil.ended(found: recordComes()) {
                    guard writerBell.waitOrEnd() else { return false }
                }
                if !isUrgent { writerBell.wait(milliseconds: configuration.flushDelayMS) }
            }
        }
    }

    /// For a thread that has just started: the ring that started it is still there, and would end the first wait.
    private func gather() {
        writerBell.wait(milliseconds: 0)
        if !isUrgent { writerBell.wait(milliseconds: configuration.flushDelayMS) }
    }

    /// Whether a record comes while the writer looks for it. Rings may be old ones.
    private func recordComes() -> Bool {
        let end = Clock.system.monotonicNanos() &+ LogLimits.watchNanos
        while writerBell.watch(until: end) {
            if state.withLock({ !$0.pending.isEmpty || $0.isClosed }) { return true }
        }
        return false
    }

    private var isUrgent: Bool { state.withLock { $0.isClosed || $0.isHurried || !$0.waiters.isEmpty } }

    /// Whoever waits still, waits for nothing.
    private func giveUp() {
        let bodies = state.withLock { state in
            state.isOver = true
            return state.takeEverybody()
        }
        for body in bodies { body(LogCore.closed) }
    }

    /// The allocator's thread. Returns as `runWriter` does.
    func runAllocator() -> Bool {
        while state.withLock({ !$0.isClosed && $0.failure == nil }) {
            allocate()
            guard allocatorBell.waitOrEnd() else { return false }
        }
        return true
    }
}

/// Whether the writer stays awake for a moment after a group: a lone committer that goes on at once has its next record there sooner
/// than a sleeping thread wakes. Kept after groups of one record, and given up once nothing comes of it; one in 64 tries again.
struct Vigil {
    private var records = 0
    private var isLone = false
    private var credit = Vigil.creditMax
    private var slept = 0

    static let creditMax = 2
    static let probeEvery = 64

    /// `count` records were written since the log was opened.
    mutating func wrote(upTo count: Int) {
        isLone = count == records + 1
        records = count
    }

    mutating func isKept() -> Bool {
        guard isLone else { return false }
        if credit > 0 { return true }
        slept += 1
        guard slept >= Self.probeEvery else { return false }
        slept = 0
        return true
    }

    mutating func ended(found: Bool) -> Bool {
        credit = found ? Self.creditMax : max(credit - 1, 0)
        return found
    }
}
