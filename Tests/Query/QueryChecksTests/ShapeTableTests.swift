import QueryChecks
import Testing

private let millisecond = 1_000_000

/// One shape, whose reruns end at once.
private struct Driver {
    let shape = Shape(text: "select $1", role: "ana", settings: "")
    var table: ShapeTable
    var funds = RerunFunds(checkNanos: 6_000 * millisecond, spareNanos: 0)
    var checkedRuns: [Int] = []
    private var runs = 0

    init(choosesPlans: Bool = true) {
        table = ShapeTable(choosesPlans: choosesPlans)
    }

    mutating func order(ms: Int, constants: Int = 0, route: String = "local") -> RerunOrder? {
        let statement = ShapedStatement(shape: shape, constants: constants)
        let isKept = table.mayRerun(statement, route: route, funds: funds)
        return table.ranAccelerated(statement, route: route, nanos: ms * millisecond, isKept: isKept, funds: funds)
    }

    /// "A" for each run that was accelerated, and "p" for each that was not.
    mutating func run(_ count: Int, accelerated: Int, plain: Int, constants: Int = 0) -> String {
        var plans = ""
        for _ in 0..<count {
            runs += 1
            guard table.plan(of: shape, constants: constants) == .accelerated else {
                table.ranPlain(ShapedStatement(shape: shape, constants: constants), nanos: plain * millisecond)
                plans += "p"
                continue
            }
            plans += "A"
            guard let order = order(ms: accelerated, constants: constants) else { continue }
            if order.checks { checkedRuns.append(runs) }
            let outcome = RerunOutcome(verdict: order.checks ? .equal : nil, plainNanos: plain * millisecond)
            table.rerunEnded(order, outcome)
        }
        return plans
    }
}

@Suite struct ShapeTableTests {
    @Test func earlyRunsAndThenASampleAreChecked() {
        var driver = Driver()
        let plans = driver.run(140, accelerated: 1, plain: 50)
        #expect(!plans.contains("p"))
        #expect(driver.checkedRuns == [1, 3, 67, 131])
        let byRollup = driver.order(ms: 1, route: "rollup")
        #expect(byRollup?.checks == true)
    }

    @Test func aCheaperPlainPlanRunsAndIsRevisited() {
        var driver = Driver()
        let plans = driver.run(31, accelerated: 30, plain: 10)
        #expect(plans == "AAA" + "pppppppp" + "AAA" + "pppppppppppppppp" + "A")
        let later = driver.run(10, accelerated: 5, plain: 10)
        #expect(later == "AAAAAAAAAA")
    }

    @Test func aStatementThatCostsMoreThanTheFundsIsJudgedByItsCheck() {
        var (slower, faster) = (Driver(), Driver())
        let plans = [slower.run(5, accelerated: 20_000, plain: 900), faster.run(5, accelerated: 7_000, plain: 9_000)]
        #expect(plans == ["AAApp", "AAAAA"])
    }

    @Test func coldRunsSmallMarginsAndTheSettingKeepAcceleration() {
        var (cold, close, off) = (Driver(), Driver(), Driver(choosesPlans: false))
        let plans = [
            cold.run(2, accelerated: 500, plain: 10) + cold.run(20, accelerated: 1, plain: 10),
            close.run(20, accelerated: 14, plain: 10), off.run(20, accelerated: 500, plain: 10),
        ]
        #expect(!plans.joined().contains("p"))
    }

    @Test func constantsGetTheirOwnChoiceOnceTheShapesWasWrong() {
        var driver = Driver()
        let plans = [
            driver.run(5, accelerated: 30, plain: 1, constants: 1),
            driver.run(5, accelerated: 30, plain: 900, constants: 2),
            driver.run(5, accelerated: 30, plain: 1, constants: 1),
            driver.run(2, accelerated: 30, plain: 900, constants: 2),
        ]
        #expect(plans == ["AAApp", "pAAAA", "AAApp", "AA"])
    }

    @Test func aMismatchOutlastsOtherShapes() throws {
        var driver = Driver()
        let first = driver.order(ms: 1)
        driver.table.rerunEnded(try #require(first), RerunOutcome(verdict: .mismatch))
        for number in 0..<5_000 {
            let other = ShapedStatement(shape: Shape(text: "select $1", role: "\(number)", settings: ""), constants: 0)
            _ = driver.table.ranAccelerated(other, route: "local", nanos: 1, isKept: false, funds: driver.funds)
        }
        let others = Shape(text: "select $1", role: "bob", settings: "")
        let plans = [driver.table.plan(of: driver.shape, constants: 7), driver.table.plan(of: others, constants: 7)]
        #expect(plans == [.distrusted, .accelerated])
    }

    @Test func aShapeRunsWithAPlanThatTheReferenceModeHasNotContradicted() throws {
        let cases: [(rulings: [Ruling?], plan: ShapePlan, lossesOfTrust: Int)] = [
            ([.accelerated, .accelerated], .accelerated, 1), ([.plain], .distrusted, 1), ([nil], .distrusted, 1),
            ([.neither], .reference, 1), ([.accelerated, .plain], .reference, 2), ([.accelerated, nil], .reference, 2),
        ]
        for (rulings, plan, lossesOfTrust) in cases {
            var driver = Driver()
            let first = driver.order(ms: 1)
            let order = try #require(first)
            var losses = 0
            for ruling in rulings {
                var outcome = RerunOutcome(verdict: .mismatch)
                outcome.ruling = ruling
                if driver.table.rerunEnded(order, outcome) { losses += 1 }
            }
            let chosen = driver.table.plan(of: driver.shape, constants: 7)
            #expect(chosen == plan && losses == lossesOfTrust, "\(rulings)")
        }
    }

    @Test func checksThatWaitTogetherDoNotCountOnTheSameFunds() {
        var table = ShapeTable(choosesPlans: false)
        func orders(_ numbers: Range<Int>) -> [RerunOrder] {
            numbers.compactMap { number in
                let shape = Shape(text: "select $1", role: "\(number)", settings: "")
                let funds = RerunFunds(checkNanos: 40 * millisecond, spareNanos: 0)
                return table.ranAccelerated(
                    ShapedStatement(shape: shape, constants: 0), route: "local", nanos: 1, isKept: true, funds: funds)
            }
        }
        let first = orders(0..<16)
        for order in first { table.rerunEnded(order, RerunOutcome(verdict: .equal, spentNanos: millisecond)) }
        let second = orders(16..<32)
        #expect(first.count == 4 && second.count == 4)
    }

    @Test func aRerunThatOverdrewMaySpendTwiceAsMuchNextTime() throws {
        var driver = Driver(choosesPlans: false)
        driver.funds = RerunFunds(checkNanos: 0, spareNanos: 9_000 * millisecond)
        let early = driver.order(ms: 1)
        #expect(early == nil)
        driver.funds = RerunFunds(checkNanos: 50 * millisecond, spareNanos: 0)
        let first = driver.order(ms: 1)
        driver.table.rerunEnded(try #require(first), RerunOutcome(spentNanos: 300 * millisecond, hasOverdrawn: true))
        let poor = driver.order(ms: 1)
        driver.funds = RerunFunds(checkNanos: 100 * millisecond, spareNanos: 0)
        let rich = driver.order(ms: 1)
        #expect(poor == nil && rich?.checks == true && rich?.estimateNanos == 600 * millisecond)
    }

    @Test func samplesLeaveFundsForTheFirstCheckOfACostlyShape() {
        var (old, new) = (Driver(choosesPlans: false), Driver(choosesPlans: false))
        let funds = RerunFunds(checkNanos: 100 * millisecond, spareNanos: 0)
        (old.funds, new.funds) = (funds, funds)
        _ = (old.run(140, accelerated: 1, plain: 5), new.run(1, accelerated: 9_000, plain: 9_000))
        #expect(old.checkedRuns == [1, 3] && new.checkedRuns == [1])
    }
}
