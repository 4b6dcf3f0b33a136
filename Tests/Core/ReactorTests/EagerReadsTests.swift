@testable import Reactor
import Testing

@Suite struct EagerReadsTests {
    @Test func looksThatFindNothingAreLeftOut() {
        var reads = EagerReads()
        var looks = 0
        for _ in 0..<1_000 {
            if reads.tries() {
                looks += 1
                reads.ended(found: false)
            }
            reads.rested()
        }
        #expect(looks == Int(EagerReads.luckMax) + (1_000 - Int(EagerReads.luckMax)) / Int(EagerReads.probeEvery))
    }

    @Test func oneThatFindsSomethingBringsThemBack() {
        var reads = EagerReads()
        while reads.tries() {
            reads.ended(found: false)
            reads.rested()
        }
        while !reads.tries() {}
        reads.ended(found: true)
        let again = reads.tries()
        #expect(again)
    }

    @Test func theLoopHasItsTurn() {
        var reads = EagerReads()
        var looks = 0
        while reads.tries() {
            looks += 1
            reads.ended(found: true)
        }
        #expect(looks == ReactorLimits.eagerReadsMax)
        reads.rested()
        let again = reads.tries()
        #expect(again)
    }
}
