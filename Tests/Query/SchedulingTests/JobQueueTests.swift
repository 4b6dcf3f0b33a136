import Testing

@testable import Scheduling

@Suite struct JobQueueTests {
    private final class Job: Sendable {
        let ticket: JobTicket
        init(_ ticket: JobTicket) { self.ticket = ticket }
    }

    private final class Owner: Sendable {}

    private var queue = JobQueue<Job>()
    private var now: UInt64 = 0
    private let owners = [Owner(), Owner()]

    @discardableResult
    private mutating func add(_ kind: JobKind, owner: Int = 0, tenant: String = "a", urgent: Bool = false) -> Job? {
        let job = Job(JobTicket(kind, owner: owners[owner], tenant: tenant, isUrgent: urgent))
        return queue.add(job, job.ticket, at: now) ? job : nil
    }

    /// Lets time pass, and returns the kinds of the jobs that start.
    @discardableResult
    private mutating func tick(ms: UInt64 = 10, busy: Bool = false, short: Bool = false) -> [JobKind] {
        var load = DatabaseLoad(tenant: "a", memoryBytes: 100, cpuNanosPerSecond: 250_000_000)
        (load.hasStatements, load.isMemoryShort) = (busy, short)
        now += ms * 1_000_000
        queue.advance(to: now, loads: [load])
        var started: [JobKind] = []
        while let job = queue.startNext() { started.append(job.ticket.kind) }
        return started
    }

    private mutating func endAll(spentMS: Int = 0) {
        for entry in queue.running {
            queue.charge(entry.job, totalNanos: spentMS * 1_000_000)
            queue.ended(entry.job)
        }
    }

    @Test mutating func jobsStartByPriorityAndOneOfEachLane() {
        for kind in JobKind.allCases.reversed() where kind >= .warmUp { add(kind) }
        let first = tick()
        endAll()
        let second = tick()
        #expect(first == [.warmUp, .measurement, .storedSubquery])
        #expect(second == [.check, .rollups, .demandReport])
    }

    @Test mutating func otherTenantsPauseAllButUrgentJobs() {
        let build = add(.rollups)!
        tick()
        queue.isMachineBusy = true
        add(.check)
        add(.resultRefresh, urgent: true)
        let (paused, isBuildPaused) = (tick(ms: 20_000), queue.mustPause(build.ticket))
        queue.isMachineBusy = false
        let resumed = tick()
        #expect(paused == [.resultRefresh] && isBuildPaused && resumed == [.check])
    }

    @Test mutating func buildsLeaveThreadsToShortAndUrgentJobs() {
        for owner in 0..<2 { for kind in [JobKind.rollups, .storedSubquery] { add(kind, owner: owner) } }
        let builds = tick()
        add(.check)
        add(.warmUp)
        let short = tick()
        add(.resultRefresh, urgent: true)
        let urgent = tick(busy: true, short: true)
        #expect(builds.count == 2 && short == [.warmUp] && urgent == [.resultRefresh])
    }

    @Test mutating func aJobWaitsForStatementsAndForMemoryButNotForEver() {
        add(.warmUp)
        let busy = [tick(ms: 400, busy: true), tick(ms: 100, busy: true)]
        add(.rollups)
        let short = [tick(ms: 9_000, short: true), tick(ms: 1_000, short: true)]
        #expect(busy == [[], [.warmUp]] && short == [[], [.rollups]])
    }

    @Test mutating func noJobWaitsForAPauseOfAServerThatHasNone() {
        tick(ms: 5_000, busy: true)
        add(.check)
        let started = tick(busy: true)
        #expect(started == [.check])
    }

    @Test(arguments: [true, false]) mutating func aBuildGetsItsShareOfABusyServerAndAllOfAnIdleOne(busy: Bool) throws {
        let added = add(.rollups)
        let job = try #require(added)
        tick()
        var spentMS = 0
        for _ in 0..<10_000 {
            if !queue.mustPause(job.ticket) { spentMS += 10 }
            tick(busy: busy)
            queue.charge(job, totalNanos: spentMS * 1_000_000)
        }
        #expect(busy ? (25_000...26_300).contains(spentMS) : spentMS == 100_000)
    }

    @Test mutating func aStreamOfMoreImportantJobsStarvesNoOther() {
        add(.demandReport)
        var started: [JobKind] = []
        for _ in 0..<120 {
            for _ in 0..<2 { add(.warmUp) }
            started += tick(ms: 100, busy: true)
            endAll(spentMS: 100)
        }
        #expect(started.first == .warmUp && started.contains(.demandReport) && started.count < 50)
    }

    @Test mutating func aDebtDelaysNeitherOtherTenantsNorChecksNorWaitingClients() throws {
        let added = add(.rollups)
        let job = try #require(added)
        tick(ms: 500, busy: true)
        queue.charge(job, totalNanos: 60_000_000_000)
        add(.warmUp)
        add(.check)
        add(.storedSubquery, owner: 1, tenant: "b")
        let started = tick(ms: 500, busy: true)
        #expect(started == [.check, .storedSubquery] && queue.mustPause(job.ticket))
        add(.rollups, urgent: true)
        #expect(!queue.mustPause(job.ticket))
    }

    @Test mutating func aStoredSubqueryIsBuiltWithLowPriorityUnlessThatWouldStarveIt() {
        let tickets = JobKind.allCases.map { JobTicket($0, owner: owners[0], tenant: "a") }
        tick()
        let quiet = tickets.filter(queue.runsPromptly).map(\.kind)
        tick(ms: 5_000, busy: true)
        let saturated = tickets.filter(queue.runsPromptly).map(\.kind)
        #expect(quiet == [.measurement, .check] && saturated == [.measurement, .check, .storedSubquery])
    }

    @Test mutating func aJobWithoutFundsWaitsForAMinuteAndHoldsUpNoOther() {
        let poor = add(.warmUp)
        add(.demandReport)
        let early = queue.fund(waiting: { $0 === poor }, running: { _ in false })
        let started = tick(ms: 60_000)
        let expired = queue.fund(waiting: { $0 === poor }, running: { _ in false })
        #expect(early.isEmpty && started == [.demandReport] && expired.map(\.ticket.kind) == [.warmUp])
    }

    @Test mutating func buildsThatArePausedForFundsLeaveTheirPlaces() {
        for owner in 0..<2 { add(.storedSubquery, owner: owner) }
        tick()
        add(.rollups, tenant: "b")
        let before = tick()
        _ = queue.fund(waiting: { _ in false }, running: { _ in true })
        let after = tick()
        #expect(before.isEmpty && after == [.rollups])
    }

    @Test mutating func eachOwnerHasABoundedQueue() {
        let accepted = (0..<20).count { _ in add(.check) != nil }
        let other = add(.check, owner: 1)
        #expect(accepted == 16 && other != nil)
    }
}
