// What happened to other systems' embedded etcd, done to a real one.
import Base
import Catalog
import ControlStore
import Coordination
import Platform
import Testing
import Waiting

@testable import ClusterStore
@testable import EtcdClient

@Suite(.serialized) struct StoryTests {
    static let keys = ClusterKeys()

    func master(_ name: String, _ etcd: TestEtcd) -> Master {
        let master = Master(MasterConfiguration(name: name, leaseSeconds: 2, replicas: 1, patienceMS: 1_000), etcd.client)
        master.start()
        return master
    }

    func epoch(_ rows: Int64) -> EpochRecord { EpochRecord(tenant: "default", dataset: "d", epochID: "e", version: 1, state: .ready, rows: rows, createdMicros: 1) }

    func flip(_ mark: String, _ rows: Int64) -> [ControlWrite] {
        var record = DatasetRecord(spec: DatasetSpec(tenant: "default", name: "d", source: ["lake", "d"]), createdMicros: 1)
        record.sourceMark = mark
        record.flippedMicros = 2
        return [.put(.dataset(record)), .put(.epoch(epoch(rows)))]
    }

    /// A dataset is made at one worker, loaded there, and becomes READY; the other hears of it; the leader is lost halfway through the next set.
    @Test func theMasterDiesHalfwayThroughASwap() async throws {
        let etcd = try TestEtcd()
        let first = master("m1", etcd)
        let folders = try (Folder(), Folder())
        let one = try WorkerStore(directory: folders.0.path, name: "w1", etcd.client, leaseSeconds: 2)
        let two = try WorkerStore(directory: folders.1.path, name: "w2", etcd.client, leaseSeconds: 2)
        defer {
            one.close()
            two.close()
        }
        #expect(try one.load().users.keys.sorted() == ["admin"])
        let heard = Lock<[ControlWrite]>([])
        two.follow { change in if case .records(let writes) = change { heard.withLock { $0 += writes } } }
        one.follow { _ in }
        one.report(WorkerReport(name: "w1", address: "a"), published: [])
        try eventually("w1 holds the tenant") { one.mayLoad(TenantName("default", "d")) }

        let definition = DatasetRecord(spec: DatasetSpec(tenant: "default", name: "d", source: ["lake", "d"]), createdMicros: 1)
        try one.commit([.put(.dataset(definition))])
        try eventually("w2 hears of the dataset") { heard.withLock { $0 == [.put(.dataset(definition))] } }
        one.willRefresh(TenantName("default", "d"))
        try one.commit(flip("a", 3))
        let ready = try ClusterView(etcd.client).datasets[TenantName("default", "d")]
        #expect(ready?.rows == 3)

        // The next set finds no leader, waits, and is answered by the one that comes.
        await first.stop()
        one.willRefresh(TenantName("default", "d"))
        let asked = BlockingPool(name: "ask", threads: 1)
        async let second: Void = asked.run { () throws(LeibrixError) in try one.commit(flip("b", 4)) }
        #expect(try ClusterView(etcd.client).datasets[TenantName("default", "d")] == ready)
        let next = master("m2", etcd)
        try await second
        #expect(try ClusterView(etcd.client).datasets[TenantName("default", "d")]?.rows == 4)
        await next.stop()
    }

    @Test func aFrozenLeadersWritesAreRefused() async throws {
        let etcd = try TestEtcd()
        let first = master("m1", etcd)
        try eventually("m1 leads") { first.isLeading }
        let revision = try #require(try etcd.client.get(.key("leibrix/leader")).entries.first?.createRevision)
        let frozen = EtcdControlStore(etcd.client, right: Fence(generation: 1, revision: revision))
        _ = try frozen.nextVersion()
        await first.stop()
        let second = master("m2", etcd)
        try eventually("m2 leads") { second.isLeading }
        let refused = #expect(throws: LeibrixError.self) { try frozen.commit([.put(.setting(name: "late", value: ""))]) }
        #expect(refused?.code == .directoryLocked)
        await second.stop()
    }

    @Test func aRestoredStoreIsReadAnew() throws {
        let etcd = try TestEtcd()
        _ = try etcd.client.transact([.put("leibrix/generation", "1"), .put("leibrix/a", "1")])
        let heard = Lock<[String]>([])
        let follower = ClusterFollower(etcd.client, keys: Self.keys) { news in
            switch news {
            case .all(let entries, _): heard.withLock { $0.append("all \(entries.count)") }
            case .changes(let changes, _): heard.withLock { $0 += changes.map(\.key) }
            case .silent: break
            }
        }
        try eventually("everything") { heard.withLock { $0 == ["all 2"] } }
        _ = try etcd.client.transact([.put("leibrix/b", "1")])
        try eventually("the change") { heard.withLock { $0.last == "leibrix/b" } }
        #expect(try Self.keys.beginGeneration(etcd.client) == 2)
        try eventually("everything anew") { heard.withLock { $0.last == "all 3" } }
        follower.stop()
    }

    @Test func aMemberThatDoesNotLeadIsKilledAndLosesItsDisk() throws {
        let etcd = try TestEtcd(members: 3)
        let lease = try etcd.client.grantLease(seconds: 4)
        _ = try etcd.client.transact([.put("held", "", lease: lease)])
        let index = try #require(etcd.client.statuses().firstIndex { !$0.isLeader })
        etcd.members.withLock { $0[index] }?.stop()
        try Files.removeTree(etcd.configurations[index].directory)
        for _ in 0..<6 {
            try etcd.client.keepLease(lease)
            Pause.milliseconds(500)
        }
        #expect(try etcd.client.get(.key("held")).entries.count == 1)
        let again = try EtcdMember(etcd.configurations[index])
        etcd.members.withLock { $0[index] = again }
        let alone = EtcdClient([etcd.configurations[index].client], timeoutMS: 1_000)
        try eventually("it has joined anew") {
            if case .success(let found) = alone.attempt({ () throws(EtcdError) in try alone.get(.key("held")) }) { found.revision > 1 } else { false }
        }
    }

    /// It finds the third, and the three of them work again without the first.
    @Test func oneMasterIsDownWhileAnotherRestarts() throws {
        let etcd = try TestEtcd(members: 3)
        for index in 0..<2 { etcd.members.withLock { $0[index] }?.stop() }
        let again = try EtcdMember(etcd.configurations[1])
        etcd.members.withLock { $0[1] = again }
        try etcd.wait()
        let alone = EtcdClient([etcd.configurations[1].client], timeoutMS: 1_000)
        try eventually("it takes writes") { if case .success = alone.attempt({ () throws(EtcdError) in try alone.transact([.put("a", "")]) }) { true } else { false } }
    }

    @Test func anErrorThatNobodyKnowsIsNoOrder() throws {
        let error = try #require(EtcdError(status: 500, ["code": 99, "message": "etcdserver: a thing of next year"]))
        #expect(error.kind == .refused)
        #expect(EtcdError(status: 503, ["code": 14, "message": "etcdserver: no leader"])?.kind == .unavailable)
    }

    @Test func theQuotaIsFull() throws {
        let etcd = try TestEtcd(quotaBytes: 4 << 20)
        let text = String(repeating: "x", count: 500_000)
        var error: EtcdError?
        for _ in 0..<40 where error == nil {
            if case .failure(let refused) = etcd.client.attempt({ () throws(EtcdError) in try etcd.client.transact([.put("same", text)]) }) { error = refused }
        }
        #expect(error?.kind == .noSpace)
        #expect(try etcd.client.isFull())
        try etcd.client.makeRoom()
        #expect(try !etcd.client.isFull())
        _ = try etcd.client.transact([.put("same", "y")])
    }

    @Test func aMemberWithoutDataFindsItsPlace() {
        func listed(_ id: String, _ name: String, _ peer: String, _ wasThere: Bool) -> EtcdMembership.Listed {
            EtcdMembership.Listed(id: id, name: name, peerURL: peer, wasThere: wasThere)
        }
        func step(_ members: [EtcdMembership.Listed]?) -> EtcdMembership.Step { EtcdMembership.step(members, name: "m2", peerURL: "u2") }
        let other = listed("1", "m1", "u1", true)
        #expect(step(nil) == .begin)
        #expect(step([other]) == .add)
        // One that died while it joined has left its place: the next takes it.
        #expect(step([other, listed("2", "", "u2", false)]) == .join)
        #expect(step([other, listed("2", "m2", "u2", true)]) == .replace(id: "2"))
        #expect(step([other, listed("2", "m2", "old", false)]) == .replace(id: "2"))
    }
}
