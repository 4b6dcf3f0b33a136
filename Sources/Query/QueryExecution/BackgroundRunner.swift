// Runs clients' statements again, one at a time on a thread of low priority, each on a connection of its own. A timer
// stops one that has spent enough or is in the way.
internal import Base
internal import DuckDBKit
internal import Platform
internal import QueryChecks

final class BackgroundRunner: Sendable {
    /// When to stop a statement.
    struct Limits: Sendable {
        /// By the monotonic clock.
        let deadlineNanos: UInt64
        /// It is stopped soon after these fail, as it is after a publication.
        var dependencies: Dependencies?
        /// Given its CPU time so far.
        var hasSpentEnough: @Sendable (Int) -> Bool = { _ in false }
    }

    private struct Job: Sendable {
        let isUrgent: Bool
        let queuedAt: UInt64
        let work: @Sendable () -> Void
    }

    private struct Running: Sendable {
        let number: Int
        let connection: Connection
        let publications: UInt64
        /// Comes closer when the catalog changes.
        var deadlineNanos: UInt64
    }

    private struct State {
        var waiting: [Job] = []
        var running: Running?
        var started: Int = 0
        var isClosed: Bool = false
    }

    private static let watchMS: Int = 10
    /// A busy tenant's jobs run too.
    private static let idleWaitNanos: UInt64 = 500_000_000
    private static let stopWaitMS: Int = 2_000
    private static let timer: Deadlines = Deadlines()

    private let database: Database
    private let admission: Admission
    private let publications: @Sendable () -> UInt64
    private let waitingMax: Int
    private let state: Lock<State> = Lock(State())
    private let pool: BlockingPool

    /// `publications` grows when a dataset is published. Urgent jobs and the others each have `waitingMax` places.
    init(
        name: String, waitingMax: Int, database: Database, admission: Admission,
        publications: @escaping @Sendable () -> UInt64
    ) {
        (self.waitingMax, self.database, self.admission) = (waitingMax, database, admission)
        self.publications = publications
        pool = BlockingPool(name: name, threads: 1, priority: .rollups)
    }

    static var now: UInt64 { Clock.system.monotonicNanos() }

    /// For a statement that has just ended.
    static var deadlineNanos: UInt64 { now + UInt64(CheckLimits.rerunLifeMS) * 1_000_000 }

    var hasRoom: Bool { state.withLock { $0.waiting.count < 2 * waitingMax } }

    /// False if there is no room. Urgent jobs go first.
    func enqueue(isUrgent: Bool, _ work: @escaping @Sendable () -> Void) -> Bool {
        let job = Job(isUrgent: isUrgent, queuedAt: Self.now, work: work)
        let isQueued = state.withLock { state in
            let urgent = state.waiting.count(where: \.isUrgent)
            guard !state.isClosed, (isUrgent ? urgent : state.waiting.count - urgent) < waitingMax else { return false }
            state.waiting.insert(job, at: isUrgent ? urgent : state.waiting.count)
            return true
        }
        if isQueued { pool.start { self.performNext() } }
        return isQueued
    }

    /// Stops the statement that is running, and waits for its memory. Returns whether there was one.
    func giveWay() -> Bool {
        let stopped = state.withLock { state -> Int? in
            state.running?.deadlineNanos = 0
            return state.running?.number
        }
        guard let stopped else { return false }
        for _ in 0..<Self.stopWaitMS {
            guard state.withLock({ $0.running?.number }) == stopped else { break }
            Pause.milliseconds(1)
        }
        return true
    }

    /// Nothing runs from now on. Blocks for as long as a statement takes to stop.
    func close() {
        let dropped = state.withLock { state -> [Job] in
            state.isClosed = true
            return exchange(&state.waiting, with: [])
        }
        extendLifetime(dropped)
        _ = giveWay()
    }

    private func performNext() {
        guard let queuedAt = state.withLock({ $0.waiting.first?.queuedAt }) else { return }
        // A worker of DuckDB's that takes a background task is lost to clients until that ends.
        while admission.counts.running > 0, Self.now < queuedAt + Self.idleWaitNanos {
            Pause.milliseconds(Self.watchMS)
        }
        state.withLock { $0.waiting.isEmpty ? nil : $0.waiting.removeFirst() }?.work()
    }

    /// From within a job. The result is nil if `body` could not start, failed or was stopped. The CPU time is that of
    /// this thread and of DuckDB's workers.
    func run<Result>(over tables: PinnedTables, _ limits: Limits, _ body: (Connection) throws(LeibrixError) -> Result)
        -> (result: Result?, nanos: Int)
    {
        guard Self.now < limits.deadlineNanos, limits.dependencies?.hold ?? true,
            let connection = try? database.connect(), !connection.isMemoryShort
        else { return (nil, 0) }
        connection.beginRerun(over: tables)
        defer { connection.endRerun() }
        let published = publications()
        let number = state.withLock { state -> Int? in
            guard !state.isClosed else { return nil }
            state.started += 1
            state.running = Running(
                number: state.started, connection: connection, publications: published,
                deadlineNanos: limits.deadlineNanos)
            return state.started
        }
        guard let number else { return (nil, 0) }
        watch(number, limits)
        connection.collectFacts()
        connection.holdSnapshot(true)
        let result = try? body(connection)
        // DuckDB frees an interrupted query's memory when the next begins.
        try? connection.execute("SELECT 1")
        extendLifetime(state.withLock { $0.running.take() })
        return (result, connection.rerunCPUNanos)
    }

    /// DuckDB forgets an interrupt between planning and running, so this goes on until the statement has ended.
    private func watch(_ number: Int, _ limits: Limits) {
        _ = Self.timer.arm(milliseconds: Self.watchMS) { [self] in
            guard let running = state.withLock({ $0.running }), running.number == number else { return }
            let now = Self.now
            let isOver = limits.hasSpentEnough(running.connection.rerunCPUNanos) || running.connection.isMemoryShort
            let isOutdated = publications() != running.publications || limits.dependencies?.hold == false
            let latest: UInt64 = isOver ? 0 : isOutdated ? now + UInt64(CheckLimits.outdatedMS) * 1_000_000 : .max
            state.withLock { state in
                guard let own = state.running, own.number == number else { return }
                state.running?.deadlineNanos = min(own.deadlineNanos, latest)
            }
            if now >= min(running.deadlineNanos, latest) { running.connection.interrupt() }
            watch(number, limits)
        }
    }
}
