import Backoff
import Testing

@Suite struct BackoffTests {
    private let backoff = Backoff(100...1_000)

    @Test func waitsDoubleUpToTheLimit() {
        #expect([-1, 0, 1, 3, 4, Int.max].map { backoff.wait(doublings: $0) } == [100, 100, 200, 800, 1_000, 1_000])
        #expect([0, 100, 500, 501, Int.max].map { backoff.wait(after: $0) } == [100, 200, 1_000, 1_000, 1_000])
        #expect(Backoff<UInt8>(first: 3, longest: .max).wait(doublings: 70) == .max)
    }

    @Test func jitterTakesUpToHalfAway() {
        #expect([0, 0.5, 1].map { backoff.wait(doublings: 1, jitter: $0) } == [100, 150, 200])
        #expect(Backoff(1...1).wait(doublings: 0, jitter: 0) == 1)
    }
}
