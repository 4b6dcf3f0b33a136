internal import Base
internal import Catalog
internal import RefreshRules
import Testing

private let orders = DatasetName(schema: "shop", name: "orders")

private func epoch(day: Int64, rows: Int64, version: Int64 = 1) -> EpochRecord {
    EpochRecord(
        tenant: "t", dataset: orders.key, epochID: "d\(day)", version: version,
        range: TimeRange(startMS: day, endMS: day + 1), rows: rows, createdMicros: 0)
}

@Suite struct RefreshRulesTests {
    @Test(arguments: [(20, 80, true), (20, 79, false), (0, 100, true), (0, 99, false), (99, 0, false), (0, 900, true)])
    func aShrinkUpToTheLimitPasses(percent: Int, rows: Int64, passes: Bool) {
        let before = [epoch(day: 1, rows: 60), epoch(day: 2, rows: 40)]
        let found = ShrinkRule.violation(of: orders, percent: percent, before: before, cutoffMS: nil, rowsAfter: rows)
        #expect((found == nil) == passes)
    }

    @Test func rowsThatLeaveTheWindowAreNoLoss() {
        let before = [epoch(day: 1, rows: 60), epoch(day: 2, rows: 40)]
        #expect(ShrinkRule.violation(of: orders, percent: 0, before: before, cutoffMS: 2, rowsAfter: 40) == nil)
        let found = ShrinkRule.violation(of: orders, percent: 0, before: before, cutoffMS: 2, rowsAfter: 39)
        #expect(found?.message.contains("from 40 to 39 rows") == true)
        #expect(ShrinkRule.violation(of: orders, percent: 0, before: [], cutoffMS: nil, rowsAfter: 0) == nil)
    }

    @Test func aViolationNamesEachFailedCheckAndItsCount() {
        let query = CheckQuery(["a", "b", "c"].map { DatasetCheck(name: $0, condition: "\($0) > 7") }, of: orders)
        #expect(query.violation(counts: [0, 0, 0]) == nil)
        #expect(
            query.violation(counts: [1, 0, 5])?.message
                == #"dataset "shop.orders" violates check "a" in 1 row, and check "c" in 5 rows"#)
    }

    @Test func errorsLoseTheirValues() {
        let key = LeibrixError(.constraint, "duplicate key", detail: "Key (id)=(secret)", sqlState: "23505")
        #expect(key.withoutValues("failed").message == "duplicate key")
        let others = [LeibrixError(.invalidValue, "'secret'", detail: "secret", hint: "secret"), key]
        for error in others.map({ $0.withoutValues("failed") }) {
            #expect(![error.message, error.detail, error.hint].contains { $0?.contains("secret") == true })
        }
    }

    @Test func aReceiptCountsEpochsThatCameWentOrWereReplaced() {
        let before = [epoch(day: 1, rows: 1), epoch(day: 2, rows: 2), epoch(day: 3, rows: 4)]
        let after = [epoch(day: 2, rows: 2), epoch(day: 3, rows: 8, version: 2), epoch(day: 4, rows: 16, version: 2)]
        let receipt = RefreshReceipt(orders, before: before, after: after)
        #expect((receipt.rowsBefore, receipt.rowsAfter, receipt.epochsChanged) == (7, 26, 3))
    }

    @Test func namesAndSnapshotsStayText() {
        let request = RefreshRequest([.init("shop.a\"; b", snapshot: "1'2"), .init("c")], acceptsShrink: true)
        #expect(request.statement == #"REFRESH DATASET "shop"."a""; b" SNAPSHOT '1''2', "c" FORCE RETURNING *"#)
    }

    @Test func onlyAnotherStateOfTheSourceRenewsTheAge() {
        func renews(_ mark: String, _ snapshot: String?, found: Bool = false) -> Bool {
            Freshness.renewsAge(
                from: .init(mark: "m1", snapshotID: "s1"), to: .init(mark: mark, snapshotID: snapshot),
                foundDifference: found)
        }
        #expect([renews("m2", "s2"), renews("m2", nil), renews("m1", "s1", found: true)] == [true, true, true])
        #expect([renews("m1", "s1"), renews("m2", "s1"), renews("m1", "s2")] == [false, false, false])
        #expect(Freshness.deadlineMicros(changedMicros: 5, within: CalendarDuration(milliseconds: 2)) == 2_005)
        #expect(Freshness.deadlineMicros(changedMicros: 5, within: CalendarDuration(months: 12_000_000)) == .max)
    }

    @Test func aSnapshotIsReachedOnlyOnTheFollowedBranch() throws {
        let history = SnapshotHistory(metadata: [
            "current-snapshot-id": 2, "refs": ["audit": ["snapshot-id": 3]],
            "snapshots": [
                ["snapshot-id": 1], ["snapshot-id": 2, "parent-snapshot-id": 1],
                ["snapshot-id": 3, "parent-snapshot-id": 2],
            ],
        ])
        #expect(try history.head(of: "audit") == "3" && history.head(of: "main") == "2")
        #expect(throws: LeibrixError.self) { try history.head(of: "other") }
        #expect(
            ["1", "2", "3"].map { history.standing(of: $0, on: nil, served: "2") } == [.passed, .reached, .awaited])
        #expect(history.standing(of: "3", on: "audit", served: "1") == .reached)
        // The table was rolled back since.
        #expect(history.standing(of: "2", on: nil, served: "3") == .reached)
        #expect(["9", "10"].map { SnapshotStanding(ofVersion: $0, served: "10") } == [.passed, .reached])
    }
}
