import DuckDBKit
import Testing

@testable import StoredSubqueries

@Suite struct AdvisorTests {
    private var advisor = SubqueryAdvisor<String>(limits: StoredLimits())
    private var statements = 0
    private var funds = Int.max

    private func subquery(_ key: UInt128, share: Double = 1, parent: Int? = nil, served: Bool = false) -> Subquery {
        var subquery = Subquery(key: key)
        (subquery.share, subquery.parent, subquery.isServed) = (share, parent, served)
        return subquery
    }

    @discardableResult
    private mutating func observe(_ subqueries: Subquery..., ms: Int, at now: Double = 0) -> [UInt128] {
        statements += 1
        let use = SubqueryUse(subqueries, shape: 1, constants: statements, nanos: ms * 1_000_000)
        return advisor.observe(use, of: "statement \(statements)", at: now)
    }

    private mutating func build(_ key: UInt128, bytes: Int = 100, ms: Int = 500, at now: Double = 1) {
        for _ in 0..<2 { observe(subquery(key), ms: 200, at: now - 1) }
        let order = advisor.nextBuild(at: now, funds: funds)
        #expect(order?.extraction.key == key)
        advisor.buildEnded(key, .built(rows: 1, bytes: bytes), nanos: ms * 1_000_000, at: now)
    }

    private mutating func nextKey(at now: Double) -> UInt128? {
        advisor.nextBuild(at: now, funds: funds)?.extraction.key
    }

    @Test mutating func fastOrIdenticalStatementsStoreNothing() {
        for _ in 0..<100 { observe(subquery(1), ms: 4) }
        for _ in 0..<100 {
            _ = advisor.observe(
                SubqueryUse([subquery(2)], shape: 1, constants: 7, nanos: 900_000_000), of: "same", at: 0)
        }
        let key = nextKey(at: 100)
        #expect(key == nil)
    }

    @Test mutating func aBuildWaitsUntilItsStatementsWouldGainItsCostAndTheFundsCoverIt() {
        for _ in 0..<2 { observe(subquery(1), ms: 50) }
        _ = nextKey(at: 1)
        let estimate = advisor.limits.gainFactor * 500_000_000
        advisor.buildEnded(1, .deferred(estimatedNanos: estimate, reason: "costly"), nanos: 1, at: 1)
        for _ in 0..<7 { observe(subquery(1), ms: 50) }
        let early = nextKey(at: 2)
        #expect(early == nil && advisor.claimedNanos == 0 && advisor.records[1]?.state == .deferred)
        observe(subquery(1), ms: 50)
        funds = estimate - 1
        let poor = nextKey(at: 3)
        #expect(poor == nil && advisor.claimedNanos == estimate)
        funds = estimate + 1
        let order = advisor.nextBuild(at: 4, funds: funds)
        #expect(order?.estimatedNanos == estimate)
    }

    @Test(arguments: [(false, 1.0), (true, 7)]) mutating func rowsThatNobodyReadsAreDropped(isRead: Bool, days: Double)
    {
        build(1)
        if isRead { observe(subquery(1, served: true), ms: 10, at: 1) }
        let kept = [days * 86_400, days * 86_400 + 1].map { advisor.checked(1, .current, at: $0) }
        let again = nextKey(at: 9 * 86_400)
        #expect(kept == [true, false] && again == nil)
    }

    @Test mutating func aRecipeBringsTheCreditOfAllItsRuns() {
        for constants in 0..<2 {
            var use = SubqueryUse([subquery(1)], shape: 1, constants: constants, nanos: 200_000_000)
            use.weight = 50
            _ = advisor.observe(use, of: "recipe", at: 0)
        }
        let order = advisor.nextBuild(at: 1, funds: funds)
        #expect(order?.gainNanos == advisor.limits.gainFactor * 20_000_000_000)
    }

    @Test func anEstimateLeavesOutFixedCosts() {
        let small = BuildEstimate.Sample(share: 0.125, nanos: 1_100, bytes: 60)
        let large = BuildEstimate.Sample(share: 0.25, nanos: 1_200, bytes: 70)
        let estimate = BuildEstimate(small, large, hasKey: true)
        #expect(estimate?.nanos == 1_800 && estimate?.bytes == 130)
        #expect(BuildEstimate(small, large, hasKey: false)?.bytes == 70)
        #expect(BuildEstimate(large, large, hasKey: true) == nil)
    }

    @Test mutating func aBuildWaitsForAPauseButNotForEver() {
        var keys: [UInt128?] = []
        for second in [0.0, 1, 20, 32] {
            observe(subquery(1), ms: 200, at: second)
            keys.append(nextKey(at: second))
        }
        #expect(keys == [nil, nil, nil, 1])
    }

    @Test mutating func statementsThatReplaceEachOthersRowsDoSoEverMoreSeldom() {
        var builds = 0
        for second in 1...200 {
            observe(subquery(1), ms: 200, at: Double(second))
            guard nextKey(at: Double(second) + 0.9) != nil else { continue }
            advisor.buildEnded(1, .built(rows: 1, bytes: 1), nanos: 400_000_000, at: Double(second) + 0.9)
            builds += 1
        }
        #expect((3...9).contains(builds))
    }

    @Test mutating func aSharedSubqueryWinsOverTheLargerOnesAroundIt() {
        for outer: UInt128 in [2, 2, 3, 3] { observe(subquery(outer), subquery(1, share: 0.7, parent: 0), ms: 200) }
        let first = nextKey(at: 1)
        advisor.buildEnded(1, .built(rows: 1, bytes: 1), nanos: 1, at: 1)
        let second = nextKey(at: 2)
        #expect(first == 1 && second == nil)
    }

    @Test mutating func theFundsAreSavedForTheBestOfNestedSubqueries() {
        for _ in 0..<2 { observe(subquery(1), subquery(2, share: 0.5, parent: 0), ms: 900) }
        _ = nextKey(at: 10)
        advisor.buildEnded(1, .deferred(estimatedNanos: 1_000, reason: "costly"), nanos: 1, at: 10)
        funds = 999
        let inner = nextKey(at: 11)
        for _ in 0..<2 { observe(subquery(3), ms: 200, at: 11) }
        let unrelated = nextKey(at: 20)
        #expect(inner == nil && unrelated == 3)
    }

    @Test mutating func onlyConditionsThatNeverChangedAreApplied() throws {
        for customer: UInt128 in [20, 21] {
            var own = subquery(1)
            own.columns = [customer + 100]
            own.conditions = [
                .init(digest: 10, columns: [5]), .init(digest: 11, columns: [6], isComparison: true),
                .init(digest: customer, columns: [7]),
                .init(digest: nil, columns: [9], isComparison: true, isOfTime: true),
            ]
            observe(own, ms: 200)
        }
        let first = advisor.nextBuild(at: 1, funds: funds)
        #expect(
            first?.extraction == Extraction(key: 1, conditions: [10], columns: [9, 6, 7, 120, 121], isSorted: true))
        advisor.buildEnded(1, .failed(reason: "a cast"), nanos: 1, at: 1)
        let second = advisor.nextBuild(at: 1, funds: funds)
        #expect(
            second?.extraction == Extraction(key: 1, conditions: [10, 11], columns: [9, 7, 120, 121], isSorted: true))
        advisor.buildEnded(1, .failed(reason: "a cast"), nanos: 1, at: 1)
        let third = nextKey(at: 1_000)
        #expect(third == nil && advisor.records[1]?.state == .dropped)
    }

    @Test mutating func whatSlowsItsStatementsIsDroppedEarlyButNotForOneSlowUse() {
        build(1)
        build(2, at: 3)
        let harmful = [500, 500, 500].map { observe(subquery(1, served: true), ms: $0, at: 4) }
        let slowAtFirst = [900, 20, 20, 20, 20, 20].flatMap { observe(subquery(2, served: true), ms: $0, at: 4) }
        #expect(harmful == [[], [], [1]])
        #expect(slowAtFirst.isEmpty)
    }

    @Test mutating func whatDoesNotPayIsDroppedAndNotTriedSoon() {
        build(1)
        var dropped: [[UInt128]] = []
        for _ in 0..<6 { dropped.append(observe(subquery(1, served: true), ms: 190, at: 2)) }
        for _ in 0..<20 { observe(subquery(1), ms: 200, at: 3) }
        let (soon, later) = (nextKey(at: 500), nextKey(at: 700))
        #expect(dropped == [[], [], [], [], [], [1]] && soon == nil && later == 1)
    }

    private mutating func observeOtherShape(served: Bool, ms: Int, at now: Double) {
        let use = SubqueryUse([subquery(1, served: served)], shape: 2, constants: 0, nanos: ms * 1_000_000)
        _ = advisor.observe(use, of: "", at: now)
    }

    @Test(arguments: [200, 900]) mutating func oneShapeCannotTakeTheRowsFromAnotherThatIsInUse(ms: Int) {
        observeOtherShape(served: false, ms: 46, at: 0)
        build(1)
        let beforeItsUse = (0..<20).flatMap { _ in observe(subquery(1, served: true), ms: ms, at: 2) }
        observeOtherShape(served: true, ms: 10, at: 3)
        let afterItsUse = observe(subquery(1, served: true), ms: ms, at: 3_000)
        let muchLater = observe(subquery(1, served: true), ms: ms, at: 4_000)
        #expect(beforeItsUse.isEmpty && afterItsUse.isEmpty && muchLater == [1])
    }

    @Test(arguments: [(190, 6, false), (240, 5, false), (240, 6, true), (900, 2, false), (900, 3, true)])
    mutating func aShapeThatIsSlowerDoesWithoutTheRowsForAWhile(ms: Int, uses: Int, isHarmed: Bool) {
        observeOtherShape(served: false, ms: 46, at: 0)
        build(1)
        observeOtherShape(served: true, ms: 10, at: 2)
        for _ in 0..<uses { observe(subquery(1, served: true), ms: ms, at: 2) }
        let found: [Bool] = [advisor.isHarmed(1, at: 3), advisor.isHarmed(2, at: 3), advisor.isHarmed(1, at: 700)]
        #expect(found == [isHarmed, false, false] && advisor.records[1]?.state == .ready)
    }

    @Test mutating func onlyBuildsThatNoStatementHasReadCountAsUnread() {
        build(1, ms: 300)
        build(1, ms: 500, at: 3)
        let before: Int? = advisor.records[1]?.cost.unreadNanos
        for _ in 0..<2 { observe(subquery(1, served: true), ms: 10, at: 4) }
        let after: Int? = advisor.records[1]?.cost.unreadNanos
        #expect(before == 800_000_000 && after == 300_000_000)
    }

    @Test mutating func rowsThatHelpNoShapeAreDropped() {
        observeOtherShape(served: false, ms: 46, at: 0)
        build(1)
        for _ in 0..<6 {
            observe(subquery(1, served: true), ms: 200, at: 2)
            observeOtherShape(served: true, ms: 45, at: 2)
        }
        #expect(advisor.records[1]?.state == .dropped)
    }

    @Test mutating func aWrongAnswerDropsWhatItMayHaveRead() {
        var own = subquery(1)
        own.inputs = ["1": "sales", "2": "shops"]
        build(1)
        observe(own, ms: 200, at: 2)
        let dropped = [["sales"], ["sales", "shops", "days"]].map { advisor.distrust(over: Set($0), at: 2) }
        #expect(dropped == [[], [1]])
    }

    @Test mutating func keptStatementsAreLimitedInBytes() {
        build(1)
        for key in 2..<20 { observe(subquery(UInt128(key)), ms: 200, at: Double(key)) }
        advisor.forgetStatements(beyond: 300) { _ in 100 }
        #expect(Set(advisor.records.keys) == [1, 18, 19])
    }

    @Test mutating func aRebuildWaitsForFundsThatCoverTheLastBuild() {
        build(1, ms: 500)
        for _ in 0..<3 { observe(subquery(1, served: true), ms: 0, at: 2) }
        _ = advisor.checked(1, .otherRows, at: 2)
        funds = 499_000_000
        let early = nextKey(at: 4)
        funds = 501_000_000
        let due = nextKey(at: 5)
        #expect(early == nil && due == 1)
    }

    private mutating func observe(staleness: Double, served: Bool = false, at now: Double) {
        var own = subquery(1, served: served)
        own.tableBytes = ["orders": 1]
        statements += 1
        var use = SubqueryUse([own], shape: 1, constants: statements, nanos: served ? 0 : 200_000_000)
        use.maxStalenessSeconds = staleness
        _ = advisor.observe(use, of: "", at: now)
    }

    @Test mutating func rowsThatAreOutdatedBeforeTheirFirstUseAreBuiltEverMoreSeldom() {
        var builds = 0
        for second in 1...2_000 {
            observe(staleness: 0, at: Double(second))
            guard nextKey(at: Double(second) + 0.9) != nil else { continue }
            advisor.buildEnded(1, .built(rows: 1, bytes: 1), nanos: 400_000_000, at: Double(second) + 0.9)
            _ = advisor.checked(1, .otherRows, at: Double(second) + 0.9)
            builds += 1
        }
        #expect((3...12).contains(builds))
    }

    private mutating func buildPatchable() {
        for _ in 0..<2 { observe(staleness: 0, at: 0) }
        _ = nextKey(at: 1)
        advisor.buildEnded(1, .built(rows: 80, bytes: 1, isPatchable: true, key: "id"), nanos: 2_000_000_000, at: 1)
        for _ in 0..<20 { observe(staleness: 0, served: true, at: 2) }
    }

    private mutating func patch(_ outcome: PatchOutcome, ms: Int = 1, isInBackground: Bool = false) {
        advisor.patchEnded(1, outcome, nanos: ms * 1_000_000, isInBackground: isInBackground, beganAt: 3)
    }

    @Test mutating func nothingIsBuiltInsideRowsThatLackOnlyAPatch() {
        buildPatchable()
        var outdated = subquery(1)
        outdated.fits = true
        for _ in 0..<2 { observe(outdated, subquery(2, share: 0.5, parent: 0), ms: 900, at: 3) }
        let key = nextKey(at: 20)
        #expect(key == nil)
    }

    @Test mutating func aStatementPatchesOnlyWhileThatCostsLessThanItSaves() {
        buildPatchable()
        let first = advisor.budget(forReaderOf: 1)
        for _ in 0..<4 { patch(.patched(keys: 1, rows: 80, hiddenRows: 1, bytes: 1), ms: 400) }
        #expect(first == PatchBudget(shareMax: 0.1, waitNanos: 200_000_000) && advisor.budget(forReaderOf: 1) == nil)
    }

    @Test(arguments: [(StoredSet.Inputs.otherEpochs, 4.0), (.otherRows, 13)])
    mutating func rowsThatNobodyAsksForArePatchedInTheBackground(inputs: StoredSet.Inputs, dueAt: Double) {
        buildPatchable()
        let isKept = advisor.checked(1, inputs, at: 3)
        let started = [dueAt - 0.5, dueAt, dueAt].map { advisor.startBackgroundPatches(at: $0) }
        #expect(isKept && started == [[], [1], []] && advisor.records[1]?.state == .ready)
    }

    @Test mutating func aLargeChangeGoesToTheBackgroundAndThenToAWholeBuild() {
        buildPatchable()
        patch(.tooLarge)
        let (isKept, started) = (advisor.checked(1, .otherRows, at: 3), advisor.startBackgroundPatches(at: 3))
        #expect(isKept && started == [1] && advisor.budget(forReaderOf: 1) == nil)
        patch(.tooLarge, isInBackground: true)
        let (isKeptLater, rebuilt) = (advisor.checked(1, .otherRows, at: 4), nextKey(at: 5))
        #expect(!isKeptLater && rebuilt == 1 && advisor.records[1]?.rebuildReason == "too many rows have changed")
    }

    @Test(arguments: [5, 20]) mutating func manyHiddenRowsBringAWholeBuild(hidden: Int) {
        buildPatchable()
        patch(.patched(keys: 1, rows: 80, hiddenRows: hidden, bytes: 1))
        let rebuilt = nextKey(at: 4)
        #expect((rebuilt == 1) == (hidden == 20))
    }

    @Test(arguments: [true, false])
    mutating func staleRowsAreRebuiltAheadOfTimeIfTheyAreInUse(isInUse: Bool) {
        for _ in 0..<2 { observe(staleness: 60, at: 0) }
        _ = nextKey(at: 1)
        advisor.buildEnded(1, .built(rows: 1, bytes: 1), nanos: 300_000_000, at: 2)
        for _ in 0..<(isInUse ? 3 : 0) { observe(staleness: 60, served: true, at: 3) }
        let isKept = advisor.checked(1, .otherRows, at: 4)
        #expect(isKept && advisor.records[1]?.state == .stale)
        let (early, due) = (nextKey(at: 45), nextKey(at: 46))
        let isKeptLater = advisor.checked(1, .otherRows, at: 62)
        #expect(early == nil && due == (isInUse ? 1 : nil) && !isKeptLater)
    }

    @Test mutating func theLeastBenefitForEachByteGoesFirst() {
        build(1, bytes: 100)
        build(2, bytes: 1_000, at: 3)
        build(3, bytes: 500, at: 5)
        let evicted = advisor.evict(toBytes: 300, at: 6)
        #expect(evicted == [2, 3] && advisor.records[1]?.state == .ready)
    }

    @Test mutating func subqueriesWithChangingLiteralsPushOutNoOthers() {
        build(1)
        for _ in 0..<2 { observe(subquery(2), ms: 20, at: 2) }
        for key: UInt128 in 10..<1_000 { observe(subquery(key), ms: 200, at: 3) }
        #expect(advisor.records.count == StoredLimits.subqueriesMax)
        #expect(advisor.records[1] != nil && advisor.records[2] != nil)
    }
}
