// Runs all background work of a process: it drives a `JobQueue` with one timer and a few threads.
// Only the timer starts jobs, so a statement that submits one pays for a lock and a wake-up.
package import Base
internal import Platform
internal import Synchronization

/// A database whose statements background work gives way to. The timer calls it, so it must not block.
package protocol ScheduledDatabase: AnyObject, Sendable {
    var load: DatabaseLoad { get }
    /// It is called about once a second while the process is active.
    /// Returns the milliseconds until it must be called again, even if the process is idle.
    func tidy() -> Int?
}

package final class Scheduler: Sendable {
    private struct Attached: Sendable {
        weak var database: (any ScheduledDatabase)?
    }

    private struct OpenAccount: Sendable {
        weak var account: LearningAccount?
    }

    private struct State {
        var queue: JobQueue<BackgroundJob> = JobQueue()
        var attached: [Attached] = []
        var tidiedAt: UInt64 = 0
        var tickedAt: UInt64 = 0
        var tidyDueAt: UInt64?
        var cpuMicros: Counter?
        /// The CPU time of the jobs that have ended, without urgent ones.
        var endedNanos: Int = 0
    }

    private let state: Lock<State> = Lock(State())
    private let accounts: Lock<[String: OpenAccount]> = Lock([:])
    private let timer: Lock<DemandTimer?> = Lock(nil)
    private let pool: BlockingPool = BlockingPool(
        name: "background", threads: SchedulingLimits.threads + AccountLimits.pausedBuildsMax, priority: .rollups)
    private let promptPool: BlockingPool = BlockingPool(
        name: "prompt", threads: SchedulingLimits.threads + AccountLimits.pausedBuildsMax, priority: .queries)

    package init() {
        let made = DemandTimer(name: "scheduler", periodMS: SchedulingLimits.tidyMS, followUps: 2) { [weak self] in
            self?.tick()
        }
        timer.withLock { $0 = made }
        made.followActivity()
    }

    private func wake() { timer.withLock { $0 }?.wake() }

    /// The nanoseconds of the monotonic clock.
    package static var now: UInt64 { Clock.system.monotonicNanos() }

    /// `unfunded` are the jobs that wait for funds, to start or to go on. They are not among the others.
    package var counts: (running: Int, waiting: Int, unfunded: Int) {
        state.withLock { state in
            let (running, waiting) = (state.queue.running, state.queue.waiting)
            let unfunded: Int = (running + waiting).count { !$0.isFunded }
            return (running.count(where: \.isFunded), waiting.count(where: \.isFunded), unfunded)
        }
    }

    /// It lasts while the tenant's databases and datasets hold it, so a new tenant of the same name gets a new one.
    package func account(of tenant: String) -> LearningAccount {
        accounts.withLock { accounts in
            if let open = accounts[tenant]?.account { return open }
            let made = LearningAccount()
            accounts = accounts.filter { $0.value.account != nil }
            accounts[tenant] = OpenAccount(account: made)
            return made
        }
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
        add(BackgroundJob(ticket, account(of: ticket.tenant), isAwaited: false, work))
    }

    /// Returns when a build or a patch has run. Jobs of other kinds may be refused.
    package func complete(_ ticket: JobTicket, _ work: @escaping BackgroundJob.Work) async {
        precondition(ticket.kind.waitingMax == .max)
        await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
            let awaited = BackgroundJob(ticket, account(of: ticket.tenant), isAwaited: true) { job in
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
        wake()
        for _ in 0..<SchedulingLimits.stopWaitMS {
            guard running.contains(where: { job in jobs.contains { $0 === job } }) else { break }
            Pause.milliseconds(1)
        }
        return !jobs.isEmpty
    }

    private var running: [BackgroundJob] { state.withLock { $0.queue.running.map(\.job) } }

    private func add(_ job: BackgroundJob) -> Bool {
        let now: UInt64 = Self.now
        defer { wake() }
        return state.withLock { $0.queue.add(job, job.ticket, at: now) }
    }

    /// Whether nothing can happen until the server gives this process its turn, or statements bring funds.
    private var waitsForTurn: Bool {
        state.withLock { state in
            state.queue.running.allSatisfy(\.job.isPaused)
                && (state.queue.isMachineBusy
                    || !(state.queue.running + state.queue.waiting).contains(where: \.isFunded))
        }
    }

    /// The cheapest warm-up that waits has a claim, so that ids and indexes are paid for before any other build.
    private func fund(_ queue: inout JobQueue<BackgroundJob>) {
        for job in queue.fund(waiting: \.lacksFundsToStart, running: \.isOutOfFunds) { job.stop() }
        let all: [BackgroundJob] = (queue.waiting + queue.running).map(\.job)
        for jobs in Dictionary(grouping: all, by: \.ticket.tenant).values {
            let estimates: [Int] = jobs.compactMap { $0.ticket.kind == .warmUp ? $0.ticket.estimateNanos : nil }
            if let least = estimates.min() { jobs[0].account.claim(least, for: .warmUp, by: self) }
        }
    }

    /// Returns the milliseconds until the next tick, if one is needed.
    private func tick() -> Int? {
        let databases: [any ScheduledDatabase] = state.withLock { $0.attached }.compactMap(\.database)
        let (now, loads): (UInt64, [DatabaseLoad]) = (Self.now, databases.map(\.load))
        for job in running { job.watch() }
        let (started, hasJobs, tidies) = state.withLock { state -> ([(BackgroundJob, Bool)], Bool, Bool) in
            // The timer has rested since its last tick, so statements have not run all that time.
            let lately: UInt64 = now - min(now, UInt64(SchedulingLimits.tidyMS) * 2_000_000)
            if state.tickedAt < lately { state.queue.advance(to: lately, loads: []) }
            state.tickedAt = now
            state.queue.advance(to: now, loads: loads)
            state.queue.isMachineBusy = ProcessUsage.own[.isBackgroundPaused] != 0
            fund(&state.queue)
            for entry in state.queue.running {
                state.queue.charge(entry.job, totalNanos: entry.job.spentNanos)
                entry.job.setMustPause(!entry.isFunded || state.queue.mustPause(entry.ticket))
            }
            var started: [(BackgroundJob, Bool)] = []
            while let job = state.queue.startNext() { started.append((job, state.queue.runsPromptly(job.ticket))) }
            Self.publishUsage(&state)
            let tidies: Bool = now >= state.tidiedAt + UInt64(SchedulingLimits.tidyMS) * 1_000_000
            if tidies { state.tidiedAt = now }
            return (started, !state.queue.running.isEmpty || !state.queue.waiting.isEmpty, tidies)
        }
        for (job, isPrompt) in started { (isPrompt ? promptPool : pool).start { self.run(job) } }
        if tidies {
            let waitMS: Int? = databases.compactMap { $0.tidy() }.min().map { max($0, SchedulingLimits.tidyMS) }
            state.withLock { $0.tidyDueAt = waitMS.map { now + UInt64($0) * 1_000_000 } }
        }
        guard !hasJobs else { return waitsForTurn ? SchedulingLimits.turnMS : SchedulingLimits.tickMS }
        let dueAt: UInt64? = state.withLock { $0.tidyDueAt }
        return dueAt.map { max(Int(($0 - min($0, now)) / 1_000_000) + 1, SchedulingLimits.tickMS) }
    }

    /// For the server, which shares one budget among all processes.
    private static func publishUsage(_ state: inout State) {
        let running: [JobQueue<BackgroundJob>.Entry] = state.queue.running.filter { !$0.ticket.isUrgent }
        let jobs: Int = (running + state.queue.waiting).count { !$0.ticket.isUrgent && $0.isFunded }
        ProcessUsage.own.set(.backgroundJobs, to: jobs)
        ProcessUsage.own.set(.backgroundNanos, to: running.reduce(state.endedNanos) { $0 + $1.chargedNanos })
    }

    private func run(_ job: BackgroundJob) {
        job.run()
        state.withLock { state in
            state.queue.charge(job, totalNanos: job.spentNanos)
            state.queue.ended(job)
            state.cpuMicros?.add(job.spentNanos / 1_000)
            if !job.ticket.isUrgent { state.endedNanos += job.spentNanos }
        }
        // The next tick renews the claim if other warm-ups wait.
        if job.ticket.kind == .warmUp { job.account.claim(0, for: .warmUp, by: self) }
        // One build often makes the next one due.
        ProcessActivity.note()
        wake()
    }
}
