// A hundred equal queries at once: the source gets one, and one more for each that is lost.
import Base
import Platform
import Testing

@testable import DatasetEngine

@Suite struct SharedAnswerTests {
    final class Tally: Sendable {
        let asked = Lock(0)
        let answers = Lock<[Result<Int, LeibrixError>]>([])
    }

    /// What each of `count` askers got; `ask` is told how many have asked the source with it.
    func askers(
        _ count: Int, _ shared: SharedAnswers<Int>, _ ask: @escaping @Sendable (Int) throws(LeibrixError) -> Int
    ) -> (asked: Int, answers: [Result<Int, LeibrixError>]) {
        let tally = Tally()
        let pool = BlockingPool(name: "askers", threads: count)
        for _ in 0..<count {
            pool.start {
                let answer: Result<Int, LeibrixError>
                do throws(LeibrixError) {
                    answer = .success(
                        try shared.answer("q", SharedAnswers<Int>.Seat()) { () throws(LeibrixError) in
                            tally.asked.withLock { $0 += 1 }
                            return try ask(tally.asked.withLock { $0 })
                        })
                } catch { answer = .failure(error) }
                tally.answers.withLock { $0.append(answer) }
            }
        }
        while tally.answers.withLock({ $0.count }) < count { Pause.milliseconds(1) }
        return (tally.asked.withLock { $0 }, tally.answers.withLock { $0 })
    }

    @Test func oneAsksForAll() {
        let shared = SharedAnswers<Int>()
        let (asked, answers) = askers(100, shared) { number in
            while shared.waiting(for: "q") < 99 { Pause.milliseconds(1) }
            return number
        }
        #expect(asked == 1 && answers == Array(repeating: .success(1), count: 100))
        // Later ones ask anew.
        #expect(askers(1, shared) { _ in 7 }.answers == [.success(7)])
    }

    @Test(arguments: [ErrorCode.sourceUnavailable, .cancelled]) func anotherTakesOver(code: ErrorCode) {
        let shared = SharedAnswers<Int>()
        let (asked, answers) = askers(50, shared) { (number) throws(LeibrixError) in
            while shared.waiting(for: "q") < 50 - number { Pause.milliseconds(1) }
            if number == 1 { throw LeibrixError(code, "lost") }
            return number
        }
        #expect(asked == 2)
        #expect(answers.filter { $0 == .success(2) }.count == 49)
    }

    @Test func whatEndsEveryLoaderIsToldToAll() {
        let shared = SharedAnswers<Int>()
        let (asked, answers) = askers(20, shared) { (number) throws(LeibrixError) in
            while shared.waiting(for: "q") < 20 - number { Pause.milliseconds(1) }
            throw LeibrixError(.sourceUnavailable, "lost")
        }
        #expect(asked == 2)
        #expect(answers.allSatisfy { if case .failure = $0 { true } else { false } })
    }

    @Test func whoIsStoppedWaitsNoLonger() async throws {
        let shared = SharedAnswers<Int>()
        let seat = SharedAnswers<Int>.Seat()
        let pool = BlockingPool(name: "two", threads: 2)
        let (asks, bell) = (Doorbell(), Doorbell())
        async let first = pool.run { () throws(LeibrixError) in
            try shared.answer("q", SharedAnswers<Int>.Seat()) { () throws(LeibrixError) in
                asks.ring()
                bell.wait()
                return 1
            }
        }
        asks.wait()
        async let second = pool.run { () throws(LeibrixError) in try shared.answer("q", seat) { () throws(LeibrixError) in 2 } }
        while shared.waiting(for: "q") == 0 { Pause.milliseconds(1) }
        seat.leave()
        do { Issue.record("\(try await second)") } catch { #expect((error as? LeibrixError)?.code == .cancelled) }
        bell.ring()
        #expect(try await first == 1)
    }
}
