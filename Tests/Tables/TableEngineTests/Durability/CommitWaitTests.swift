import Platform
import Base
import Columnar
import Synchronization
import Testing

@testable import TableEngine

/// A session's loop that runs a job only when it is told to.
private final class HeldLoop: TaskExecutor {
    private let jobs = Mutex<[UnownedJob]>([])

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        jobs.withLock { $0.append(job) }
    }

    /// False when there was nothing to run.
    func turn() -> Bool {
        guard let job = jobs.withLock({ $0.isEmpty ? nil : $0.removeFirst() }) else { return false }
        unsafe job.runSynchronously(on: asUnownedTaskExecutor())
        return true
    }
}

@Suite struct CommitWaitTests {
    @Test(.timeLimit(.minutes(1))) func whoWaitsForARowNeedNotWaitForTheCommittersLoop() async throws {
        let bench = try await DurableBench(seed: 11)
        let table = try await bench.createTable("t")
        try await bench.run { _ = try $0.insert(table, rows: [[1, 10, "x"]]) }
        let first = try bench.begin()
        let row = try #require(try DurableBench.find(table, 1, first))
        #expect(try first.update(table, [row], columns: [1], values: [[11]]) == .done)
        let second = try bench.begin()
        #expect(try second.update(table, [row], columns: [1], values: [[12]]) == .blocked(by: first.id))
        let (engine, holder) = (bench.engine, first.id)
        async let waiting: Void = engine.wait(for: holder, by: second)
        while engine.waits.waiting == 0 { await Task.yield() }
        let loop = HeldLoop()
        let hasEnded = Atomic<Bool>(false)
        let committing = Task(executorPreference: loop) {
            defer { hasEnded.store(true, ordering: .releasing) }
            try await first.commit()
        }
        // Up to where the commit waits for the log. The loop has no turn after that.
        while !loop.turn() { await Task.yield() }
        try await waiting
        second.beginStatement()
        let newest = try #require(try DurableBench.find(table, 1, second))
        #expect(try second.update(table, [newest], columns: [1], values: [[12]]) == .done)
        while !hasEnded.load(ordering: .acquiring) { if !loop.turn() { await Task.yield() } }
        try await committing.value
        try await second.commit()
        #expect(try bench.rows(table) == [1: [1, 12, "x"]])
        try await bench.close()
    }
}
