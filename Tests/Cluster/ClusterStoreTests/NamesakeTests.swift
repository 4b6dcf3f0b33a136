// A dataset is dropped while a worker's proposal is answered, and another gets its name.
import Base
import Catalog
import ControlStore
import Coordination
import Testing

@testable import ClusterStore

struct NamesakeTests {
    private let keys = ClusterKeys()
    private let name = TenantName("default", "d")
    private var path: String { ControlKey.dataset(name).path }

    private func record(_ created: Int64) -> String {
        ControlRecord.dataset(DatasetRecord(spec: DatasetSpec(tenant: "default", name: "d", source: ["lake", "d"]), createdMicros: created)).etcdValue
    }

    private func proposal(_ created: Int64) -> LeaderRequest.Proposal {
        LeaderRequest.Proposal(dataset: name, createdMicros: created, mark: "of \(created)", epochs: [], known: 0)
    }

    @Test(arguments: [false, true]) func aLateAnswerLeavesNoSet(isMadeAgain: Bool) {
        var worker = WorkerRecords()
        _ = worker.hear([path: record(1)])
        _ = worker.hear([path: isMadeAgain ? record(2) : nil])
        worker.accepted(proposal(1), token: 9)
        #expect(worker.sets.isEmpty)
        _ = worker.hear([path: record(2)])
        worker.accepted(proposal(2), token: 7)
        #expect(worker.serving([(name, "of 2")]) == ["default/d": 7])
    }

    @Test(arguments: [false, true]) func aLateEngineDoesNotBringTheOldOneBack(isMadeAgain: Bool) throws {
        var worker = WorkerRecords()
        let writes = worker.hear([path: record(1)])
        #expect(try worker.reconciled(writes) == writes)
        _ = worker.hear([path: isMadeAgain ? record(2) : nil])
        #expect(throws: LeibrixError.self) { try worker.reconciled(writes) }
    }

    @Test func norDoesOneThatUnloadsDuringItsOwnDrop() throws {
        var worker = WorkerRecords()
        let writes = worker.hear([path: record(1)])
        worker.apply(writes)
        _ = try worker.reconciled([.delete(.dataset(name))])
        worker.known[path] = nil
        #expect(throws: LeibrixError.self) { try worker.reconciled(writes) }
    }

    /// The engine has not heard of two changes that the store has, so its own must not be acknowledged.
    @Test(arguments: [1, 2] as [Int64]) func aLateEngineCannotChangeRights(changes: Int64) throws {
        var worker = WorkerRecords()
        worker.apply(worker.hear([path: record(1)]))
        var (own, newer) = try (#require(worker.datasets[name]), #require(worker.datasets[name]))
        newer.spec.access.version += changes
        _ = worker.hear([path: ControlRecord.dataset(newer).etcdValue])
        own.spec.access.makePrivate()
        own.spec.access.version += 1
        let error = #expect(throws: LeibrixError.self) { try worker.reconciled([.put(.dataset(own))]) }
        #expect(error?.code == .serializationFailure)
    }

    @Test func aProposalHasNoEpochOfTheDroppedOne() throws {
        func epoch(_ id: Int64) -> ControlWrite {
            var epoch = EpochRecord(
                tenant: "default", dataset: "d", epochID: "e", version: id, state: .ready, rows: id, createdMicros: 9)
            epoch.datasetID = id
            return .put(.epoch(epoch))
        }
        var worker = WorkerRecords()
        worker.apply(worker.hear([path: record(1)]) + [epoch(1)])
        worker.apply(worker.hear([path: record(2)]))
        var flipped = try #require(worker.datasets[name])
        flipped.flippedMicros = 9
        #expect(worker.proposals(in: [.put(.dataset(flipped)), epoch(2)]).first?.epochs.map(\.rows) == [2])
    }

    @Test func tokensOfOneNameNeverRepeat() throws {
        var leader = LeaderRecords()
        var tokens: [Int64] = []
        for created: Int64 in 1...3 {
            leader.done(try leader.define([.init(path: path, value: record(created), was: nil)], keys))
            let change = try leader.ready(proposal(created), keys, floor: 100)
            leader.done(change)
            tokens += change.tokens
            leader.done(try leader.define([.init(path: path, value: nil, was: record(created))], keys))
        }
        #expect(tokens == [100, 101, 102])
    }
}
