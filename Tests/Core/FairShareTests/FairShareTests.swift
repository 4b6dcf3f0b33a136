import FairShare
import Testing

private func sample(cpu: Double = 0, statements: Double = 0, background: Double = 0, hasJobs: Bool = false)
    -> UsageSample
{
    var sample = UsageSample()
    (sample.cpuSeconds, sample.statementSeconds) = (cpu, statements)
    (sample.backgroundSeconds, sample.hasJobs) = (background, hasJobs)
    return sample
}

@Suite struct BackgroundBudgetTests {
    /// Each learner uses a processor whenever it may, for 1,000 s. Returns the processors that each has had.
    private func shares(learners: Int, othersLoad: Double, ownLoad: Double = 0, percent: Int = 5) -> [Double] {
        var budget = BackgroundBudget<Int>(processors: 2, percent: percent)
        var (paused, spent) = (Set<Int>(), [Double](repeating: 0, count: learners))
        for _ in 0..<10_000 {
            var samples = [-1: sample(statements: othersLoad / 10)]
            for learner in 0..<learners {
                let seconds = paused.contains(learner) ? 0 : 0.1
                spent[learner] += seconds
                samples[learner] = sample(statements: ownLoad / 10, background: seconds, hasJobs: true)
            }
            paused = budget.advance(seconds: 0.1, samples)
        }
        return spent.map { $0 / 1_000 }
    }

    @Test func aQuietMachineLearnsAtFullSpeed() {
        #expect(shares(learners: 2, othersLoad: 0.01).allSatisfy { $0 > 0.99 })
        #expect(shares(learners: 1, othersLoad: 0, ownLoad: 1)[0] > 0.99)
        #expect(shares(learners: 1, othersLoad: 1, percent: 100)[0] > 0.99)
    }

    @Test(arguments: [(0.1, 0.1), (0.6, 0.3), (2, 0.5)])
    func learnersShareOneBudgetEqually(load: Double, budget: Double) {
        let shares = shares(learners: 10, othersLoad: load)
        #expect(abs(shares.reduce(0, +) - budget) < 0.01)
        #expect(shares.allSatisfy { abs($0 - budget / 10) < budget / 50 })
    }

    @Test func jobsThatCannotRunDoNotKeepTheTurn() {
        var budget = BackgroundBudget<Int>(processors: 2, percent: 5)
        var (paused, turns) = (Set<Int>(), 0)
        for step in 0..<2_000 {
            let runs = !paused.contains(0)
            if runs, step >= 1_000 { turns += 1 }
            var samples = [-1: sample(statements: 0.01), 0: sample(background: runs ? 0.1 : 0, hasJobs: true)]
            for blocked in 1...3 { samples[blocked] = sample(hasJobs: true) }
            paused = budget.advance(seconds: 0.1, samples)
        }
        #expect(turns > 80)
    }
}

@Suite struct RecentUseTests {
    private func run(_ use: inout RecentUse<String>, seconds: Int, _ samples: [String: UsageSample]) -> Set<String> {
        (0..<seconds * 10).map { _ in use.advance(seconds: 0.1, samples) }.last ?? []
    }

    @Test func aHeavyProcessGivesWayOnlyWhileAQuietOneIsActive() {
        var use = RecentUse<String>()
        let (heavy, quiet) = (sample(cpu: 0.1, statements: 0.1), sample(cpu: 0.001, statements: 0.001))
        #expect(run(&use, seconds: 3, ["a": heavy, "b": heavy, "c": sample()]) == [])
        #expect(run(&use, seconds: 1, ["a": heavy, "b": heavy, "c": quiet]) == ["a", "b"])
        #expect(run(&use, seconds: 3, ["a": heavy, "b": quiet, "c": quiet]) == ["a"])
        #expect(run(&use, seconds: 61, ["a": heavy, "b": sample(), "c": sample()]) == [])
    }
}

@Suite struct LoadTurnsTests {
    @Test func theOwnerWithTheFewestLoadsGoesFirst() {
        var turns = LoadTurns<String>()
        let tickets = ["a", "a", "a", "b", "c"].map { turns.request(for: $0, atMS: 0) }
        #expect(turns.start(slots: 2, atMS: 0) == [tickets[0], tickets[3]])
        turns.end(tickets[3], of: "a")
        #expect(turns.start(slots: 2, atMS: 1) == [])
        turns.end(tickets[3], of: "b")
        #expect(turns.start(slots: 2, atMS: 1) == [tickets[4]])
        #expect(turns.remove("a") == [tickets[1], tickets[2]])
        #expect(turns.counts == (1, 0))
    }

    @Test func loadsThatNeverEndStarveNobody() {
        var turns = LoadTurns<Int>()
        let tickets = [0, 1, 2, 3, 4, 0].map { turns.request(for: $0, atMS: 0) }
        let started = (0..<10).map { turns.start(slots: 1, atMS: Int64($0) * 10_000) }
        #expect(started == [[tickets[0]], [tickets[1]], [tickets[2]], [tickets[3]], [], [], [tickets[4]], [], [], []])
    }
}
