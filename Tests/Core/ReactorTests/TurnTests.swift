// A loop's turn ends in time for others, however long its jobs are.
import Platform
@testable import Reactor
import Synchronization
import Testing

@Suite struct TurnTests {
    @Test func longJobsDoNotKeepEventsWaiting() throws {
        let group = try EventLoopGroup(loops: 1)
        defer { group.shutdown() }
        let loop = group.loops[0]
        let jobs = 300
        let done = Atomic(0)
        let doneAtTimer = Atomic(-1)
        let bell = Doorbell()
        loop.execute {
            loop.schedule(afterNanos: 0) { doneAtTimer.store(done.load(ordering: .relaxed), ordering: .relaxed) }
            // Together fewer than a turn may run, and longer than one may take.
            for _ in 0..<jobs {
                loop.execute {
                    Pause.milliseconds(1)
                    if done.add(1, ordering: .relaxed).newValue == jobs { bell.ring() }
                }
            }
        }
        bell.wait()
        let seen = doneAtTimer.load(ordering: .relaxed)
        #expect(seen >= 0 && seen < jobs / 2, "the timer came after \(seen) of \(jobs) jobs")
    }
}
