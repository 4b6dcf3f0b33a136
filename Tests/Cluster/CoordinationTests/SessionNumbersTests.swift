import Coordination
import Testing

@Suite struct SessionNumbersTests {
    private func running(_ name: String, block: Int) -> [WorkerReport] {
        var report: WorkerReport = WorkerReport(name: name, address: "")
        report.sessionBlock = block
        return [report]
    }

    @Test func aWorkerKeepsItsBlock() {
        #expect(SessionNumbers.block(for: "b", claims: [(1, "a"), (7, "b")], running: running("b", block: 7)) == 7)
        #expect(SessionNumbers.block(for: "c", claims: [(1, "a"), (7, "b")], running: []) == 2)
    }

    @Test func aBlockInUseIsNeverGivenAway() {
        #expect(SessionNumbers.block(for: "b", claims: [], running: running("a", block: 1)) == 2)
        let all: [(block: Int, worker: String)] = SessionNumbers.blocks.reversed().map { ($0, "w\($0)") }
        #expect(SessionNumbers.block(for: "new", claims: all, running: running("w2000", block: 2_000)) == 1_999)
    }

    @Test(arguments: [1, 2_000]) func aNumberNamesItsBlock(_ block: Int) {
        let range: ClosedRange<Int32> = SessionNumbers.range(ofBlock: block)
        #expect(SessionNumbers.block(of: range.lowerBound) == block)
        #expect(SessionNumbers.block(of: range.upperBound) == block)
    }
}
