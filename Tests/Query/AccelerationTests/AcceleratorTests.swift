import Base
import Columnar
import DuckDBKit
import Platform
import Testing

@testable import Acceleration

/// A real DuckDB with one dataset of two epochs, and no source behind it.
@Suite final class AcceleratorTests {
    private let directory = "/tmp/leibrix-rollups-\(Random.integer(UInt64.self))"
    private let connection: Connection
    private let snapshot: RelationSnapshot
    private let accelerator: Accelerator
    private var status = DatasetStatus(id: "sales", tenant: "default", name: "sales")

    init() throws {
        connection = try Database(DatabaseConfiguration(threads: 1)).connect()
        try connection.installFacts()
        let groups = try RowGroup.groups(
            of: (0..<100).map { [.integer($0 % 4), .integer($0)] }, types: [.bigInt, .bigInt])
        snapshot = try RelationSnapshot(
            columns: ["k", "v"].map { RelationColumn($0, .bigInt) }, rowGroups: groups + groups)
        var identity = DatasetIdentity(id: "sales", timeColumn: nil)
        identity.epochs = [(1, 1), (2, 1)]
        snapshot.identify(as: identity)
        try RelationCatalog(attachingTo: connection, name: "lbx").publish([
            .put(schema: "public", name: "sales", snapshot)
        ])
        accelerator = Accelerator(directory: directory, learns: false)
        status.snapshot = snapshot
    }

    deinit { try? Files.removeTree(directory) }

    private func bind(_ items: String) throws -> QueryFacts {
        var facts: QueryFacts?
        connection.setAdmission(.declaration)
        try connection.noteFacts(in: &facts) { () throws(LeibrixError) in
            _ = try connection.prepare("SELECT k, \(items) FROM lbx.sales GROUP BY k")
        }
        return try #require(facts)
    }

    private func publish() async throws {
        accelerator.update([status])
        try await accelerator.catchUp("sales")
    }

    @Test func retiredEpochsMayStayOnlyWhileEveryRefreshWouldStillFit() {
        var status = DatasetStatus(id: "other", tenant: "default", name: "other")
        status.bytes = 100
        accelerator.update([status], spareBytes: 200)
        #expect([nil, 300, 299].map(accelerator.hasRoomForRetiredEpochs) == [true, true, false])
        accelerator.update([status], spareBytes: 199)
        #expect(!accelerator.hasRoomForRetiredEpochs(quotaBytes: nil))
    }

    @Test func theCoveringOneOfTwoHundredRollupsIsReadInOneStep() async throws {
        for number in 2...201 { status.declared["r\(number)"] = try bind("max(v % \(number))").rollupDefinition() }
        try await publish()
        let plan = accelerator.plan(try bind("max(v % 77)").aggregates[0])
        #expect(plan.summary.rollups == ["r77"] && plan.summary.rows == 8 && plan.steps.count == 1)
    }

    @Test func aRollupBeyondItsBudgetLeavesTheScanAndShowsWhy() async throws {
        let facts = try bind("sum(v)")
        (status.declared["r"], status.spareBytes) = (try facts.rollupDefinition(), 10)
        try await publish()
        #expect(accelerator.failure(ofRollup: "r", dataset: "sales")?.contains("10 bytes") == true)
        #expect(accelerator.plan(facts.aggregates[0]).summary.scannedSlices == 2)
    }

    @Test func aCurrentMergedPartialOutlastsOthersAndARollupBuild() throws {
        let step = AggregateStep.scan(rows: 0..<100, nil)
        let partial = try #require(try connection.compute(step, of: bind("sum(v)").aggregates[0], groupsMax: 4))
        var cache = PartialCache()
        cache.share(100_000, withRollupBytes: 0)
        for number in 0..<100 {
            cache.add(.init(shape: "\(number)", isCurrent: number == 0, slices: [], partial: partial))
        }
        cache.share(100_000, withRollupBytes: 120_000)
        #expect(["0", "1", "99"].map { cache.merged.entries(of: $0).count } == [1, 0, 1] && cache.bytes <= 10_000)
        cache.share(0, withRollupBytes: 0)
        #expect(cache.bytes == 0)
    }

    @Test func partialsStayInTheirBudgetAndGoWithTheirEpoch() throws {
        let step = AggregateStep.scan(rows: 0..<100, nil)
        let partial = try #require(try connection.compute(step, of: bind("sum(v)").aggregates[0], groupsMax: 4))
        var cache = PartialCache()
        cache.limit(to: 100_000)
        let results = [(PartialCache.Key(epoch: 1, slice: 0, range: nil, time: nil), partial, 100)]
        for number in 0..<1_000 {
            cache.add(results, to: "shape \(number)")
            cache.add([], to: "shape 0")
        }
        #expect((90_000...100_000).contains(cache.bytes))
        #expect([0, 1, 999].map { cache.partials(of: "shape \($0)").count } == [1, 0, 1])
        cache.keep(epochs: [2])
        #expect(cache.bytes == 0)
    }
}
