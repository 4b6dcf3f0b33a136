import Catalog
import Testing

@testable import Mirrors

@Suite struct TaskScheduleTests {
    @Test func repeatedSnapshotsRest() throws {
        let second: UInt64 = 1_000_000_000
        let stale = MirroredTable(
            table: TableDefinition(id: TableID(1), schema: "public", name: "t", columns: [], owner: "admin"),
            origin: MirrorOrigin(catalog: "c", slot: "", layout: ""),
            source: SourceTable(schema: "s", name: "t", identity: "", columns: [], key: []),
            state: MirrorState(staleReason: "it was altered"))
        var schedule = TaskSchedule()
        var now: UInt64 = 0
        for _ in 0..<MirrorLimits.snapshotBurst {
            let task = schedule.next(of: [stale], nanos: now, micros: 0)
            schedule.ended(try #require(task), hasFailed: false, now...now + second)
            now += second
        }
        let early = schedule.next(of: [stale], nanos: now + 3 * second, micros: 0)
        let rested = schedule.next(of: [stale], nanos: now + 4 * second, micros: 0)
        #expect(early == nil)
        #expect(rested?.ids == [stale.id])
    }
}
