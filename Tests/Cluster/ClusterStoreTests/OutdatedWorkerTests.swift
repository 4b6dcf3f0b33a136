// Workers of a release before 0.8 offer a database's table under a mark that does not identify its rows.
import Base
import Catalog
import ControlStore
import Coordination
import Testing

@testable import ClusterStore

struct OutdatedWorkerTests {
    private struct Story {
        private let keys = ClusterKeys()
        private let spec = DatasetSpec(tenant: "default", name: "d", source: ["erp", "d"])
        private var leader = LeaderRecords()

        init(_ type: CatalogType = .postgres) throws {
            let records: [ControlRecord] = [
                .catalog(CatalogSpec(tenant: "default", name: "erp", type: type, options: [:])),
                .dataset(DatasetRecord(spec: spec, createdMicros: 1)),
            ]
            leader.done(
                try leader.define(records.map { .init(path: $0.key.path, value: $0.etcdValue, was: nil) }, keys))
        }

        /// Workers whose names begin with "old" are outdated.
        mutating func offer(_ mark: String, from worker: String, known: Int64? = nil) -> String {
            let token = leader.sets[spec.key]?.token ?? 0
            let proposal = LeaderRequest.Proposal(
                dataset: spec.key, createdMicros: 1, mark: mark, epochs: [], known: known ?? token)
            let isOutdated = worker.hasPrefix("old")
            guard let change = try? leader.ready(proposal, keys, floor: 1, from: worker, isOutdated: isOutdated) else {
                return "refused"
            }
            leader.done(change)
            return change.refusal != nil ? "reload" : change.token == token ? "copy" : "next"
        }
    }

    @Test func otherRowsUnderOneMarkStartARevision() throws {
        var story = try Story()
        let outcomes = [
            story.offer("m", from: "old1"), story.offer("m", from: "old2", known: 0), story.offer("m", from: "old2"),
            story.offer("m", from: "old1"), story.offer("m", from: "old1"), story.offer("m revision 1", from: "old1"),
            story.offer("m revision 1", from: "old2"),
        ]
        #expect(outcomes == ["next", "refused", "copy", "reload", "refused", "next", "copy"])
    }

    @Test func anUpgradedWorkersSetDoesNotMakeTheMarkNew() throws {
        var story = try Story()
        let outcomes = [
            story.offer("m", from: "old1"), story.offer("n digest a", from: "new"), story.offer("m", from: "old2"),
            story.offer("n digest b", from: "new"), story.offer("m", from: "old1"),
        ]
        #expect(outcomes == ["next", "next", "copy", "next", "reload"])
    }

    @Test func norIsItNewToALeaderThatHasSeenOnlyDigests() throws {
        var story = try Story()
        let outcomes = [
            story.offer("n digest a", from: "new"), story.offer("m", from: "old1"),
            story.offer("n digest a revision 1", from: "new"), story.offer("m revision 1", from: "old1"),
        ]
        #expect(outcomes == ["next", "reload", "next", "next"])
    }

    @Test func aSnapshotIdentifiesItsRows() throws {
        var story = try Story(.iceberg)
        let outcomes = [story.offer("m", from: "old1"), story.offer("m", from: "old1")]
        #expect(outcomes == ["next", "copy"])
    }
}
