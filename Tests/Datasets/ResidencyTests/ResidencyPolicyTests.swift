import Residency
import Testing

/// Thirty equal days, and room for ten.
private struct Month {
    var policy = ResidencyPolicy()
    var days: Range<Int64> = 0..<30
    var held = Set<Int64>(0..<30)
    var hits = 0

    init() { rebalance() }

    mutating func rebalance() {
        policy.follow(Array(days))
        let periods = days.map {
            ResidencyPolicy.Period(start: $0, rows: 99, bytes: 10, isIncumbent: held.contains($0))
        }
        held = policy.choose(from: periods, bytesMax: 100)
    }

    mutating func read(_ range: Range<Int64>, times: Int = 1) {
        for _ in 0..<times {
            hits += held.intersection(range).count
            policy.noteRead(of: range, missed: Double(Set(range).subtracting(held).count) / Double(range.count))
            rebalance()
        }
    }
}

struct ResidencyPolicyTests {
    @Test func theNewestAreHeldBeforeAnyRead() { #expect(Month().held == Set(20..<30)) }

    @Test func anExportEvictsNothing() {
        var month = Month()
        month.read(3..<8, times: 5)
        let hot = month.held
        #expect(hot.isSuperset(of: 3..<8))
        month.read(0..<30, times: 3)
        for day in month.days { month.read(day..<day + 1) }
        #expect(month.held == hot)
    }

    @Test func aLoopLargerThanMemoryKeepsASteadyShare() {
        var month = Month()
        for round in 0..<100 {
            month.hits = 0
            for day: Int64 in 0..<12 { month.read(day..<day + 1) }
            if round > 2 { #expect(month.hits == 10) }
        }
    }

    @Test func shiftedHeatIsFollowed() {
        var month = Month()
        month.read(20..<30, times: 5_000)
        month.read(0..<10, times: 40)
        #expect(month.held == Set(0..<10))
    }

    @Test func aNewDayInheritsTheHeatOfTheNewest() {
        var month = Month()
        month.read(20..<30, times: 100)
        month.days = 0..<31
        month.held.insert(30)
        month.rebalance()
        #expect(month.held == Set(21..<31))
    }

    @Test func atEqualHeatMoreRowsPerByteWin() {
        var policy = ResidencyPolicy()
        policy.noteRead(of: [1, 2])
        let periods: [ResidencyPolicy.Period] = [
            .init(start: 1, rows: 900, bytes: 10, isIncumbent: true),
            .init(start: 2, rows: 100, bytes: 10, isIncumbent: true),
        ]
        #expect(policy.choose(from: periods, bytesMax: 15) == [1])
    }
}
