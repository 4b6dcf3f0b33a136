// Runs all background work of a process: it drives a `JobQueue` with one timer and a few threads.
// Only the timer starts jobs, so a statement that submits one pays for a lock and a wake-up.
package import Base
internal import Platform
internal import Synchronization

/// A database whose statements background work gives way to. The timer calls it, so it must not block.
package protocol ScheduledDatabase: AnyObject, Sendable {
    var load: DatabaseLoad { get }
    /// It is called about once a second.
    func tidy()
}

package final class Scheduler: Sendable {
    private struct Attached: Sendable {
        weak var database: (any ScheduledDatabase)?
    }

    private struct State {
        var queue: JobQueue<BackgroundJob> = JobQueue()
        var attached: [Attached] = []
        var tidiedAt: UInt64 = 0
        var cpuMicros: Counter?
    }

    private let state: Lock<State> = Lock(State())
    private let bell: Doorbell = Doorbell()
    private let timer: BlockingPool = BlockingPool(name: "scheduler", threads: 1)
    private let pool: BlockingPool = BlockingPool(
        name: "background", threads: SchedulingLimits.threads, priority: .rollups)
    private let promptPool: BlockingPool = BlockingPool(
        name: "prompt", threads: SchedulingLimits.threads, priority: .queries)

    package init() {
        timer.start { [weak self, bell] in
            while let waitMS = self?.tick() { _ = bell.wait(milliseconds: waitMS) }
        }
    }

    deinit { bell.ring() }

    /// The nanoseconds of the monotonic clock.
    package static var now: UInt64 { Clock.system.monotonicNanos() }

    package var counts: (running: Int, waiting: Int) {
        state.withLock { ($0.queue.running.count, $0.queue.waiting.count) }
    }

    /// Each job adds its microseconds when it ends.
    package func countCPU(in counter: Counter) { state.withLock { $0.cpuMicros = counter } }

    /// The database counts until it is detached or freed.
    package func attach(_ database: any ScheduledDatabase) {
        state.withLock { $0.attached.append(Attached(database: database)) }
    }

    package func detach(_ database: any ScheduledDatabase) {
        // A database that is freed meanwhile must end outside the lock.
        let all: [any ScheduledDatabase] = state.withLock { state in
            let living: [any ScheduledDatabase] = state.attached.compactMap(\.database)
            state.attached = living.filter { $0 !== database }.map { Attached(database: $0) }
            return living
        }
        extendLifetime(all)
    }

    package func memoryBytes(of tenant: String) -> Int { state.withLock { $0.queue.memoryBytes(of: tenant) } }

    func hasRoom(for ticket: JobTicket) -> Bool { state.withLock { $0.queue.hasRoom(for: ticket) } }

    /// Returns false if too many such jobs are waiting, which is never so for builds.
    @discardableResult
    package func submit(_ ticket: JobTicket, _ work: @escaping BackgroundJob.Work) -> Bool {
        add(BackgroundJob(ticket, isAwaited: false, work))
    }

    /// Returns when a build or a patch has run. Jobs of other kinds may be refused.
    package func complete(_ ticket: JobTicket, _ work: @escaping BackgroundJob.Work) async {
        precondition(ticket.kind.waitingMax == .max)
        await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
            let awaited: BackgroundJob = BackgroundJob(ticket, isAwaited: true) { job in
                work(job)
                continuation.resume()
            }
            _ = add(awaited)
        }
    }

    /// Drops the owner's waiting jobs, and tells its running ones to stop.
    package func cancelJobs(of owner: AnyObject) {
        let id: ObjectIdentifier = ObjectIdentifier(owner)
        let dropped: [BackgroundJob] = state.withLock { state in
            for entry in state.queue.running where entry.ticket.owner == id { entry.job.stop() }
            return state.queue.removeWaiting { $0.ticket.owner == id && !$0.job.isAwaited }
        }
        extendLifetime(dropped)
    }

    /// Stops running jobs, and waits a while for them to end. Returns whether there were any.
    func stopRunningJobs(where isMeant: (JobTicket) -> Bool) -> Bool {
        let jobs: [BackgroundJob] = running.filter { isMeant($0.ticket) }
        for job in jobs { job.stop() }
        bell.ring()
        for _ in 0..<SchedulingLimits.stopWaitMS {
            guard running.contains(where: { job in jobs.contains { $0 === job } }) else { break }
            Pause.milliseconds(1)
        }
        return !jobs.isEmpty
    }

    private var running: [BackgroundJob] { state.withLock { $0.queue.running.map(\.job) } }

    private func add(_ job: BackgroundJob) -> Bool {
        let now: UInt64 = Self.now
        defer { bell.ring() }
        return state.withLock { $0.queue.add(job, job.ticket, at: now) }
    }

    /// Returns the milliseconds until the next tick.
    private func tick() -> Int {
        let databases: [any ScheduledDatabase] = state.withLock { $0.attached }.compactMap(\.database)
        let (now, loads): (UInt64, [DatabaseLoad]) = (Self.now, databases.map(\.load))
        for job in running { job.watch() }
        let (started, hasJobs, tidies) = state.withLock { state -> ([(BackgroundJob, Bool)], Bool, Bool) in
            state.queue.advance(to: now, loads: loads)
            for entry in state.queue.running {
                state.queue.charge(entry.job, totalNanos: entry.job.spentNanos)
                entry.job.mustPause.store(state.queue.mustPause(entry.ticket), ordering: .relaxed)
            }
            var started: [(BackgroundJob, Bool)] = []
            while let job = state.queue.startNext() { started.append((job, state.queue.runsPromptly(job.ticket))) }
            let tidies: Bool = now >= state.tidiedAt + UInt64(SchedulingLimits.tidyMS) * 1_000_000
            if tidies { state.tidiedAt = now }
            return (started, !state.queue.running.isEmpty || !state.queue.waiting.isEmpty, tidies)
        }
        for (job, isPrompt) in started { (isPrompt ? promptPool : pool).start { self.run(job) } }
        if tidies { for database in databases { database.tidy() } }
        return hasJobs ? SchedulingLimits.tickMS : SchedulingLimits.tidyMS
    }

    private func run(_ job: BackgroundJob) {
        job.run()
        state.withLock { state in
            state.queue.charge(job, totalNanos: job.spentNanos)
            state.queue.ended(job)
            state.cpuMicros?.add(job.spentNanos / 1_000)
        }
        bell.ring()
    }
}
