import Leibrix
internal import ServerResources
import Testing

@Suite struct IdleTrimTests {
    @Test func trimsOnceAfterWorkHasEnded() {
        var trim = IdleTrim()
        let cpuMS = [10, 20, 5_000, 9_000, 9_010, 9_020, 9_030, 9_500, 9_510]
        let due = cpuMS.filter { trim.isDue(cpuNanos: $0 * 1_000_000) }
        #expect(due == [9_010, 9_510])
    }

    @Test func aProcessAtRestTrimsAfterLittleWork() {
        var trim = IdleTrim()
        let due = [100, 110, 111, 112].filter { trim.isDue(cpuNanos: $0 * 1_000_000) }
        #expect(due == [111] && !trim.isPending)
    }
}
