import QueryChecks
import Testing

private let millisecond = 1_000_000

/// A server that has no funds for checks.
private struct Server {
    var table = ShapeTable(choosesPlans: true)
    let funds: RerunFunds

    init(spareMS: Int = 21_000) { funds = RerunFunds(checkNanos: 0, spareNanos: spareMS * millisecond) }

    static func statement(_ number: Int = 0) -> ShapedStatement {
        ShapedStatement(shape: Shape(text: "select \(number)", role: "ana", settings: ""), constants: 0)
    }

    mutating func run(_ number: Int = 0, ms: Int, route: String = "local", isCold: Bool = false) -> RerunOrder? {
        let statement = Self.statement(number)
        let isKept = table.mayRerun(statement, route: route, funds: funds)
        return table.ranAccelerated(
            statement, route: route, nanos: ms * millisecond, isKept: isKept, isCold: isCold, funds: funds)
    }

    mutating func thirdRun(_ number: Int = 0, ms: Int, route: String = "local") -> RerunOrder? {
        for _ in 0..<2 { _ = run(number, ms: ms, route: route) }
        return run(number, ms: ms, route: route)
    }

    mutating func end(_ order: RerunOrder, plainMS: Int) {
        let nanos = plainMS * millisecond
        table.rerunEnded(order, RerunOutcome(plainNanos: nanos, spentNanos: nanos))
    }

    mutating func isAccelerated() -> Bool { table.plan(of: Self.statement().shape, constants: 0) == .accelerated }
}

@Suite struct MeasurementTests {
    @Test func onlyACostlyShapeIsMeasuredFromTheFundsForBuilds() throws {
        var (server, off) = (Server(), Server(spareMS: 499))
        let (cheap, never, costly) = (server.thirdRun(1, ms: 100), off.thirdRun(ms: 500), server.thirdRun(ms: 500))
        #expect(cheap == nil && never == nil)
        let order = try #require(costly)
        #expect(order.isInvestment && order.estimateNanos == 500 * millisecond && !order.checks)
        server.end(order, plainMS: 200)
        let isAccelerated = server.isAccelerated()
        #expect(!isAccelerated)
    }

    @Test func measurementsThatWaitTogetherDoNotCountOnTheSameFunds() {
        var server = Server()
        let ordered = (0..<4).map { server.thirdRun($0, ms: 7_000) != nil }
        #expect(ordered == [true, true, true, false])
    }

    @Test func aRunThatLeftWorkToAWarmUpIsJudgedOnlyAtLast() {
        var server = Server()
        let measured = (0..<6).map { _ in server.run(ms: 500, isCold: true) != nil }
        #expect(measured == [false, false, false, false, false, true])
    }

    @Test(arguments: [0, 1]) func aStoredSubqueryRestartsOnlyItsOwnShapes(number: Int) throws {
        var server = Server()
        let order = server.thirdRun(ms: 500)
        server.end(try #require(order), plainMS: 200)
        server.table.forgetCosts(ofShapes: [Server.statement(number).shape.hashValue])
        let isAccelerated = server.isAccelerated()
        #expect(isAccelerated == (number == 0))
    }

    @Test func aMeasurementDoesNotOutliveTheCostsThatItWasFor() throws {
        var server = Server()
        let order = server.thirdRun(ms: 500)
        server.table.forgetCosts(ofShapes: [Server.statement().shape.hashValue])
        _ = server.run(ms: 5)
        server.end(try #require(order), plainMS: 200)
        let isAccelerated = server.isAccelerated()
        #expect(isAccelerated)
    }
}

@Suite struct LearningTests {
    private let statement = Server.statement()

    @Test func warmUpsThatDoNotHelpBecomeRare() {
        var server = Server()
        _ = server.run(ms: 1)
        func warmUps(_ runs: String) -> String {
            runs.map { run in
                guard server.table.ordersWarmUp(of: statement.shape, isCold: run == "c", nanos: 1) != nil else {
                    return "."
                }
                server.table.warmUpEnded(of: statement.shape)
                return "W"
            }.joined()
        }
        #expect(warmUps("ccccccccccccccwcc") == "WWWW.W..W....W.WW")
    }

    @Test func aShapeHasOneWarmUpAtATime() {
        var server = Server()
        _ = server.run(ms: 1)
        let orders = (0..<2).map { _ in server.table.ordersWarmUp(of: statement.shape, isCold: true, nanos: 7) }
        #expect(orders == [7, nil])
    }

    @Test func aWarmUpThatRanOutOfFundsWaitsForTwiceItsCost() {
        var server = Server()
        _ = server.run(ms: 1)
        _ = server.table.ordersWarmUp(of: statement.shape, isCold: true, nanos: 7)
        server.table.warmUpEnded(of: statement.shape, overdrawnAtNanos: 50)
        let estimate = server.table.ordersWarmUp(of: statement.shape, isCold: true, nanos: 7)
        #expect(estimate == 100)
    }

    @Test func aWarmUpThatWaitsIsNeedlessAfterAWarmRun() {
        var server = Server()
        _ = server.run(ms: 1)
        let states = [true, true, false].map { isCold in
            _ = server.table.ordersWarmUp(of: statement.shape, isCold: isCold, nanos: 7)
            return [server.table.needsWarmUp(statement.shape), server.table.staysCold(statement.shape)]
        }
        #expect(states == [[true, false], [true, true], [false, false]])
    }

    @Test func reportsTakeATenthOfThePlainRunsTime() {
        var server = Server()
        _ = server.run(ms: 1)
        let reported = (0..<7).map { _ in
            let runs = server.table.ordersReport(of: statement.shape, plainNanos: 100 * millisecond)
            if runs != nil { server.table.reportEnded(statement, nanos: 30 * millisecond, rollupRoute: nil) }
            return runs ?? 0
        }
        #expect(reported == [1, 0, 0, 3, 0, 0, 3])
    }

    @Test(arguments: [("local", true), ("rollup", false)])
    func onlyANewRollupEndsThePlainRuns(route: String, isRetried: Bool) throws {
        var server = Server()
        let order = server.thirdRun(ms: 500, route: route)
        server.end(try #require(order), plainMS: 200)
        server.table.reportEnded(statement, nanos: 0, rollupRoute: "rollup")
        let isAccelerated = server.isAccelerated()
        #expect(isAccelerated == isRetried)
    }
}
