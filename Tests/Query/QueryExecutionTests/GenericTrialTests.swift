import QueryExecution
import Testing

@Suite struct GenericTrialTests {
    /// How many of a thousand runs try the generic plan, where a plan for the values costs 100.
    private func tries(_ cost: (_ run: Int) -> Int?) -> Int {
        var trial = GenericTrial()
        return (0..<1_000).count { run in
            let isDue = trial.isDue
            if isDue { trial.ranGeneric(nanos: cost(run)) }
            if !isDue || cost(run) == nil { trial.ranCustom(nanos: 100) }
            return isDue
        }
    }

    @Test func aCheaperPlanServesFromTheFourthRun() { #expect(tries { _ in 20 } == 997) }

    @Test func someLargeCustomersDoNotEndIt() { #expect(tries { $0 % 3 == 0 ? nil : 20 } == 997) }

    @Test(arguments: [nil, 140]) func oneThatLosesIsSeldomTried(nanos: Int?) { #expect(tries { _ in nanos } < 20) }

    @Test func itReturnsOnceItsIndexIsThere() { #expect(tries { $0 < 50 ? nil : 20 } > 900) }
}
