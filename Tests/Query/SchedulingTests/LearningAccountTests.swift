import Testing

@testable import Scheduling

@Suite struct LearningAccountTests {
    private final class Owner {}

    private let account = LearningAccount(openingNanos: 0)
    private let rollup = LearningItem(.rollup, relation: "sales", name: "by_day")

    @Test func checksAndBuildsCannotTakeEachOthersFunds() {
        account.reserveForChecks(percent: 0)
        account.reserveForChecks(percent: 10)
        account.deposit(statementNanos: 1_000)
        account.charge(5_000, to: rollup)
        let forChecks = account.funds(for: .check)
        account.charge(9_000, to: LearningItem(.answerCheck))
        #expect(forChecks == 100 && account.funds(for: .patch) == AccountLimits.statementPercent * 10 - 5_000)
    }

    @Test func gainsAndLossesOffsetEachOther() {
        for nanos in [400, -400, -400, 400, 400] { account.credit(savedNanos: nanos, to: rollup) }
        #expect(account.balanceNanos == 4 * AccountLimits.savedPercent)
        #expect(account.totals[rollup] == LearningAccount.Totals(spentNanos: 0, savedNanos: 400, uses: 5))
    }

    @Test func aClaimHoldsBackOnlyLessImportantWork() {
        let (first, second) = (Owner(), Owner())
        account.restore(earnedNanos: 100)
        account.claim(30, for: .warmUp, by: first)
        account.claim(50, for: .storedSubquery, by: second)
        let kinds: [JobKind] = [.patch, .warmUp, .storedSubquery, .rollups, .measurement]
        #expect(kinds.map(account.funds) == [100, 100, 70, 20, 20])
        account.claim(0, for: .warmUp, by: first)
        #expect(account.funds(for: .rollups) == 50)
        extendLifetime((first, second))
    }

    @Test func statementsThatAreRestoredTwiceEarnOnce() {
        for _ in 0..<2 { account.restore(earnedNanos: 100) }
        account.charge(70, to: LearningItem(.restore))
        #expect(account.balanceNanos == 100)
    }

    @Test func theListIsBoundedAndLosesNoCost() {
        for number in 1...5_000 { account.charge(1, to: LearningItem(.warmUp, name: "\(number)")) }
        let totals = account.totals
        #expect(totals.count <= AccountLimits.itemsMax && totals.values.reduce(0) { $0 + $1.spentNanos } == 5_000)
    }

    @Test func aTenantOfTheSameNameGetsANewAccount() {
        let scheduler = Scheduler()
        scheduler.account(of: "acme").charge(1, to: rollup)
        #expect(scheduler.account(of: "acme").totals.isEmpty)
    }
}
