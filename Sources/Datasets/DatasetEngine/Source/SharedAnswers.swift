// Equal questions to a source at the same time are asked once: a dashboard that many look at would otherwise send its source as many queries as it has
// readers, just when the source has to load its dataset, too.
//
//   the first runs; those that come meanwhile wait for its answer
//   stopped by its own client, or lost with its loader: one of those that wait runs instead, and the others wait for that one
//   a second loader that is lost, and any other error, is the answer for all
internal import Base
internal import Caching
internal import Platform

final class SharedAnswers<Answer: Sendable>: Sendable {
    fileprivate struct Outcome: Sendable {
        let result: Result<Answer, LeibrixError>
        /// Loaders that were lost before this run.
        let losses: Int
    }

    /// One statement's place; whoever stops the statement ends its waiting.
    final class Seat: Sendable {
        private let bell = Doorbell()
        private let isLeft = Lock(false)
        private let delivery = Lock<(hasCome: Bool, outcome: Outcome?)>((false, nil))

        func leave() {
            isLeft.withLock { $0 = true }
            bell.ring()
        }

        fileprivate func deliver(_ outcome: Outcome?) {
            delivery.withLock { $0 = (true, outcome) }
            bell.ring()
        }

        /// Blocks until `deliver` is called.
        fileprivate func wait() throws(LeibrixError) -> Outcome? {
            while true {
                let (hasCome, outcome) = delivery.withLock { exchange(&$0, with: (false, nil)) }
                if hasCome { return outcome }
                bell.wait()
                try check()
            }
        }

        fileprivate func check() throws(LeibrixError) {
            if isLeft.withLock({ $0 }) { throw LeibrixError(.cancelled, "the statement was stopped") }
        }
    }

    private let flights = SingleFlight<Bytewise, Outcome>()

    /// Those that wait for a question's answer; for tests.
    func waiting(for question: String) -> Int { flights.waiterCount(for: Bytewise(wrappedValue: question)) }

    /// The answer of `ask`, or of another one's. Blocks.
    func answer(_ question: String, _ seat: Seat, _ ask: () throws(LeibrixError) -> Answer) throws(LeibrixError) -> Answer {
        let key = Bytewise(wrappedValue: question)
        var losses = 0
        while true {
            try seat.check()
            if flights.begin(key) {
                let result = Result(catching: ask)
                flights.end(key, with: Outcome(result: result, losses: losses))
                return try result.get()
            }
            flights.wait(for: key) { seat.deliver($0) }
            guard let outcome = try seat.wait() else { continue }
            guard case .failure(let error) = outcome.result else { return try outcome.result.get() }
            switch error.code {
            case .cancelled, .statementTimeout: losses = outcome.losses
            case .sourceUnavailable where outcome.losses == 0: losses = 1
            default: throw error
            }
        }
    }
}
