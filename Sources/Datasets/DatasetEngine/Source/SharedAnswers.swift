// Equal questions to a source at the same time are asked once: a dashboard that many look at would otherwise send its source as many queries as it has
// readers, just when the source has to load its dataset, too.
//
//   the first runs; those that come meanwhile wait for its answer
//   stopped by its own client, or lost with its loader: one of those that wait runs instead, and the others wait for that one
//   a second loader that is lost, and any other error, is the answer for all
internal import Base
internal import Platform

final class SharedAnswers<Answer: Sendable>: Sendable {
    /// One statement's place; whoever stops the statement ends its waiting.
    final class Seat: Sendable {
        private let bell = Doorbell()
        private let isLeft = Lock(false)

        func leave() {
            isLeft.withLock { $0 = true }
            bell.ring()
        }

        fileprivate func wake() { bell.ring() }
        fileprivate func wait() { bell.wait() }
        fileprivate func check() throws(LeibrixError) {
            if isLeft.withLock({ $0 }) { throw LeibrixError(.cancelled, "the statement was stopped") }
        }
    }

    private final class Run: Sendable {
        struct State {
            var result: Result<Answer, LeibrixError>?
            var seats: [Seat] = []
        }

        /// Loaders that were lost before it.
        let losses: Int
        let state = Lock(State())

        init(losses: Int) { self.losses = losses }
    }

    private let runs = Lock<[String: Run]>([:])

    /// Those that wait for a question's answer; for tests.
    func waiting(for question: String) -> Int { runs.withLock { $0[question] }?.state.withLock { $0.seats.count } ?? 0 }

    /// The answer of `ask`, or of another one's. Blocks.
    func answer(_ question: String, _ seat: Seat, _ ask: () throws(LeibrixError) -> Answer) throws(LeibrixError) -> Answer {
        var losses = 0
        while true {
            try seat.check()
            let (run, isOwn) = join(question, seat, losses)
            if isOwn { return try finish(run, question, ask) }
            var result = run.state.withLock { $0.result }
            while result == nil {
                seat.wait()
                try seat.check()
                result = run.state.withLock { $0.result }
            }
            guard case .failure(let error)? = result else { return try result!.get() }
            switch error.code {
            case .cancelled, .statementTimeout: losses = run.losses
            case .sourceUnavailable where run.losses == 0: losses = 1
            default: throw error
            }
        }
    }

    private func join(_ question: String, _ seat: Seat, _ losses: Int) -> (Run, isOwn: Bool) {
        runs.withLock { runs in
            if let run = runs[question] {
                run.state.withLock { $0.seats.append(seat) }
                return (run, false)
            }
            let run = Run(losses: losses)
            runs[question] = run
            return (run, true)
        }
    }

    private func finish(_ run: Run, _ question: String, _ ask: () throws(LeibrixError) -> Answer) throws(LeibrixError) -> Answer {
        let result: Result<Answer, LeibrixError>
        do throws(LeibrixError) { result = .success(try ask()) } catch { result = .failure(error) }
        // Whoever comes from now on asks anew.
        runs.withLock { $0[question] = nil }
        let seats = run.state.withLock { state in
            state.result = result
            return state.seats
        }
        for seat in seats { seat.wake() }
        return try result.get()
    }
}
