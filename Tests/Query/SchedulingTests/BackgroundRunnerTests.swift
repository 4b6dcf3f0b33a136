import Base
import DuckDBKit
import Platform
import Testing
import Waiting

@testable import Scheduling

@Suite final class BackgroundRunnerTests: Sendable {
    private let database: Database
    private let runner: BackgroundRunner
    private let events = Lock<[String]>([])

    init() throws {
        database = try Database(DatabaseConfiguration(threads: 1, memoryLimit: 64 << 20))
        runner = BackgroundRunner(Scheduler(), database: database, tenant: "a")
    }

    private func submit(rows: Int = 1 << 50, nanosMax: Int = .max) -> Bool {
        runner.submit(.check) { [self] job in
            let isOver: @Sendable (Int) -> Bool = { $0 > nanosMax }
            let run = runner.run(job, over: nil, isOver: isOver) { connection -> Bool? in
                events.withLock { $0.append("started") }
                return (try? connection.execute("SELECT max(hash(i)) FROM range(\(rows)) r(i)")) != nil
            }
            let end = run.result == true ? "complete" : run.gaveWay ? "gave way" : "stopped"
            events.withLock { $0.append(end) }
        }
    }

    private func firstEvents(_ count: Int) throws -> [String] {
        try eventually { events.withLock { $0.count } >= count }
        return events.withLock { $0 }
    }

    @Test func aStatementIsStoppedWhenItHasSpentEnough() throws {
        #expect(submit(nanosMax: 10_000_000))
        #expect(try firstEvents(2) == ["started", "stopped"])
    }

    @Test func aStatementGivesWayToAClientThatNeedsMemory() throws {
        #expect(!runner.giveUpMemory() && submit())
        _ = try firstEvents(1)
        #expect(runner.giveUpMemory())
        #expect(try firstEvents(2) == ["started", "gave way"])
    }

    @Test func cachesAreNoShortage() throws {
        let connection = try database.connect()
        #expect(connection.reserveMemory(40 << 20) && submit(rows: 1))
        defer { _ = connection.reserveMemory(-40 << 20) }
        #expect(try firstEvents(1) == ["gave way"])
        connection.noteCachedMemory(40 << 20)
        #expect(submit(rows: 1))
        #expect(try firstEvents(3) == ["gave way", "started", "complete"])
    }

    @Test(arguments: [false, true]) func onlyAnUrgentJobUsesDuckDBsWorkers(isUrgent: Bool) throws {
        let parallel = try Database(DatabaseConfiguration(threads: 4))
        let runner = BackgroundRunner(Scheduler(), database: parallel, tenant: "a")
        let branches = (0..<8).map { "SELECT max(md5(i::text)) FROM range(\(200_000 + $0)) r(i)" }
        let share = Lock<Double?>(nil)
        runner.submit(.check, isUrgent: isUrgent) { job in
            let before = CPUClock.threadNanos()
            let isOver: @Sendable (Int) -> Bool = { _ in false }
            let run = runner.run(job, over: nil, isOver: isOver) { connection -> Bool? in
                (try? connection.execute(branches.joined(separator: " UNION "))) != nil
            }
            let own = CPUClock.threadNanos() - before
            share.withLock { $0 = run.result == true ? Double(own) / Double(run.nanos) : .nan }
        }
        try eventually { share.withLock { $0 != nil } }
        let own: Double = share.withLock { $0 } ?? .nan
        #expect(isUrgent ? own < 1 : own >= 1)
    }

    @Test func aJobStartsOnceStatementsHaveCoveredItsEstimate() throws {
        let item = LearningItem(.warmUp, name: "tile")
        runner.submit(.warmUp, learning: item, estimateNanos: 900_000_000_000 / 2) { [self] _ in
            events.withLock { $0.append("started") }
        }
        try eventually { runner.scheduler.counts == (0, 0, 1) }
        #expect(runner.account.funds(for: .rollups) < 0 && events.withLock { $0.isEmpty })
        runner.account.deposit(statementNanos: 2_000_000_000_000)
        #expect(try firstEvents(1) == ["started"])
        try eventually { runner.account.totals[item] != nil }
    }

    @Test func aBuildThatOverrunsIsPausedInsideItsStatementAndThenEnds() throws {
        runner.account.charge(10_000_000_000, to: LearningItem(.rollup))
        let started = Lock<BackgroundJob?>(nil)
        runner.submit(.storedSubquery, learning: LearningItem(.storedSubquery)) { [self] job in
            started.withLock { $0 = job }
            job.expect(nanos: 1)
            let isOver: @Sendable (Int) -> Bool = { _ in false }
            let run = runner.run(job, over: nil, isOver: isOver) { connection -> Bool? in
                try? connection.pausing(in: job.giveWay) {
                    try connection.execute("SELECT max(hash(i)) FROM range(60000000) r(i)")
                    return true
                }
            }
            events.withLock { $0.append(run.result == true ? "complete" : "stopped") }
        }
        try eventually { started.withLock { $0 }?.isPaused == true }
        #expect(runner.scheduler.counts == (0, 0, 1) && events.withLock { $0.isEmpty })
        runner.account.deposit(statementNanos: 1_000_000_000_000)
        #expect(try firstEvents(1) == ["complete"])
    }

    @Test func nothingRunsAfterClosing() throws {
        #expect(submit() && submit())
        _ = try firstEvents(1)
        runner.close()
        #expect(!submit())
        try eventually { runner.scheduler.counts == (0, 0, 0) }
        #expect(try firstEvents(2) == ["started", "gave way"])
    }
}
