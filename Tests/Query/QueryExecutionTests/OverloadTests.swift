import Base
import Columnar
import DuckDBKit
import Platform
import QueryExecution
import Testing

@Suite struct OverloadTests {
    private let profile = ExecutionProfile(searchPath: "", timeZone: "UTC")
    private let database: Database
    private let pool: ExecutorPool

    init() throws {
        database = try Database(DatabaseConfiguration(threads: 2))
        pool = ExecutorPool(
            database: database, executorsMax: 4, keptMax: 1, admission: .declaration,
            defersJoinIndexes: false, binds: MetricsRegistry().counter("binds", "Binds."),
            optimizerRuns: MetricsRegistry().counter("runs", "Runs."))
    }

    @Test func theReserveHasExecutorsWhenAllAreTakenAndLendsThemToNobody() throws {
        let taken = try (0..<4).map { _ in try pool.checkOut(preferring: nil, profile) }
        pool.giveBack(try pool.checkOut(preferring: nil, profile, lane: .reserve))
        #expect(throws: LeibrixError.self) { try pool.checkOut(preferring: nil, profile) }
        pool.giveBack(taken[0])
        #expect(try pool.checkOut(preferring: nil, profile) === taken[0])
    }

    @Test func idleExecutorsAreClosedButForTheLastUsed() throws {
        let taken = try (0..<4).map { _ in try pool.checkOut(preferring: nil, profile) }
        for executor in taken { pool.giveBack(executor) }
        for _ in 0..<ExecutionLimits.executorIdleSeconds { pool.sweep() }
        #expect(pool.counts.made == 4)
        pool.sweep()
        #expect(pool.counts.made == 1)
        #expect(try (0..<2).map { _ in try pool.checkOut(preferring: nil, profile).number } == [4, 5])
    }

    @Test func anUnreadResultGivesUpItsMemory() throws {
        let executor = try pool.checkOut(preferring: nil, profile)
        do {
            var result = try executor.plan("SELECT DISTINCT hash(range) FROM range(1000000)").plan.prepared.execute()
            let rows = try result.next()?.rowCount
            #expect(rows != nil && database.memoryUse.usedBytes > 4 << 20)
        }
        pool.giveBack(executor)
        #expect(database.memoryUse.usedBytes < 1 << 20)
    }

    @Test func aCancelCannotReachAnExecutorThatWasGivenBack() throws {
        let (executor, control) = (try pool.checkOut(preferring: nil, profile), StatementControl())
        let wasReachable: Lock<[Bool]> = Lock([])
        let result: QueryResult = try executor.plan("SELECT 1").plan.prepared.execute()
        let stream = EngineStream(consume result, isPlanHit: false, on: executor, damageBefore: MappedFile.damageCount)
        { _ in
            let isReachable: Bool = control.isInEngine
            wasReachable.withLock { $0.append(isReachable) }
        }
        _ = try stream.fetchGroup(control)
        #expect(wasReachable.withLock { $0 } == [false])
    }

    /// Percentages of memory in use, sampled every 300 ms, and the first sample after which a read runs again.
    @Test(arguments: [
        ([5, 5, 5], 2), ([60, 60, 60, 5, 5, 5], 5), ([5, 10, 15, 20, 20, 20], 5), ([5, 5, 60, 5, 5, 5], 5),
    ])
    func aSecondRunWaitsUntilOthersHoldLittleAndStopGrowing(samples: [Int], first: Int) {
        var lull = MemoryQueue.Lull()
        let found = samples.indices.first {
            lull.hasCome(.init(isIdle: false, usedBytes: samples[$0], limitBytes: 100), atMS: $0 * 300)
        }
        #expect(found == first)
    }
}
