import QueryExecution
import Testing

struct ShortFirstQueueTests {
    @Test func shortWorkOvertakesLongWorkWithoutStarvingIt() {
        var queue = ShortFirstQueue<Int>()
        for number in [100, 101] + Array(1...9) { queue.append(number, isLong: number >= 100) }
        let order = (0..<12).compactMap { _ in queue.popFirst() }
        #expect(order == [1, 2, 3, 4, 5, 6, 7, 100, 8, 9, 101])
    }
}
