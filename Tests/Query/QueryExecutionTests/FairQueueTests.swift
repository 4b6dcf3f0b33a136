import QueryExecution
import Testing

struct FairQueueTests {
    @Test func rolesTakeTurnsAndOneThatMayNotRunKeepsItsPlace() {
        var queue = FairQueue<Int>()
        for number in [10, 11, 12, 13, 20, 21, 30] { queue.append(number, role: number / 10, isLong: false) }
        let (removed, allowed) = (queue.remove { $0 == 12 }, queue.popFirst { $0 != 1 })
        let rest = (0..<6).map { _ in queue.popFirst() }
        #expect(removed == 12 && allowed == 20 && rest == [10, 30, 21, 11, 13, nil] && queue.count == 0)
    }
}
