// What every control store must do, whatever stands behind it.
import Base
import Catalog
import ClusterStore
import ControlStore
import Coordination
import EtcdClient
import Platform
import Testing

/// One store, opened by one after the other.
protocol StorePlace {
    /// The earlier opener, if any, is let go of first.
    mutating func open() throws -> any ControlStore
}

struct SQLitePlace: StorePlace {
    let folder: Folder
    var last: (any ControlStore)?

    mutating func open() throws -> any ControlStore {
        last?.close()
        let made = try SQLiteControlStore(directory: folder.path)
        last = made
        return made
    }
}

/// The leader's key is made by hand: who leads is what the store asks for.
struct EtcdPlace: StorePlace {
    let etcd: TestEtcd

    mutating func open() throws -> any ControlStore {
        _ = try etcd.client.transact(if: [.createRevision("leibrix/generation", 0)], [.put("leibrix/generation", "1")])
        _ = try etcd.client.transact([.delete(.key("leibrix/leader"))])
        let revision = try etcd.client.transact([.put("leibrix/leader", "test")]).revision
        return EtcdControlStore(etcd.client, right: Fence(generation: 1, revision: revision))
    }
}

@Suite struct ControlStoreConformance {
    static func records() -> [ControlRecord] {
        let dataset = DatasetSpec(tenant: "a/c%me", name: "li/ne%item", source: ["lake", "tpch", "lineitem"])
        return [
            .tenant(TenantRecord(name: "a/c%me")), .user(UserRecord(name: "ana", tenant: "a/c%me")),
            .catalog(CatalogSpec(tenant: "a/c%me", name: "lake", type: .iceberg, options: ["uri": "/l"], secrets: ["key": "k"])),
            .dataset(DatasetRecord(spec: dataset, snapshotID: "99", createdMicros: 3)), epoch(1, 7), epoch(2, 7), .setting(name: "a", value: "b\n\"é"),
        ]
    }

    static func epoch(_ number: Int, _ version: Int64) -> ControlRecord {
        .epoch(EpochRecord(tenant: "a/c%me", dataset: "li/ne%item", epochID: "\(number)_abcdef", version: version, state: .ready, rows: 10, createdMicros: 3))
    }

    static func found(_ state: ControlState) -> Set<ControlRecord> {
        let definitions: [ControlRecord] = state.tenants.values.map { .tenant($0) } + state.users.values.map { .user($0) }
        let sources: [ControlRecord] = state.catalogs.values.map { .catalog($0) } + state.datasets.values.map { .dataset($0) }
        return Set(definitions + sources + state.epochs.map { .epoch($0) } + state.settings.map { .setting(name: $0, value: $1) })
    }

    func conforms(_ place: consuming some StorePlace) throws {
        var place = place
        let first = try place.open()
        #expect(Self.found(try first.load()).isEmpty)
        let records = Self.records()
        let revision = try first.commit(records.map { .put($0) })
        #expect(try first.load().revision >= revision)
        #expect(Self.found(try first.load()) == Set(records))
        // All or none, and the last write of a record counts.
        let later = try first.commit([.put(.setting(name: "a", value: "c")), .put(.setting(name: "a", value: "d")), .delete(.user("ana"))])
        #expect(later > revision)
        #expect(try first.load().settings == ["a": "d"] && first.load().users.isEmpty)
        // A set of any size is one step.
        let many = (0..<300).map { Self.epoch($0, 8) }
        try first.commit(many.map { .put($0) } + [.delete(records[4].key), .delete(records[5].key)])
        #expect(Set(try first.load().epochs.map(\.epochID)).count == 300)
        let numbers = try (0..<3).map { _ in try first.nextVersion() }
        #expect(numbers == numbers.sorted() && Set(numbers).count == 3)

        let second = try place.open()
        #expect(second.fence > first.fence)
        #expect(try second.load().epochs.count == 300)
        let refused = #expect(throws: LeibrixError.self) { try first.commit([.put(.setting(name: "a", value: "late"))]) }
        #expect(refused?.code == .directoryLocked)
        #expect(try second.load().settings == ["a": "d"])
        #expect(try second.nextVersion() > numbers[2])
        try second.commit(many.map { .delete($0.key) })
        #expect(try second.load().epochs.isEmpty)
    }

    @Test func sqlite() throws { try conforms(SQLitePlace(folder: Folder())) }
    @Test func etcd() throws { try conforms(EtcdPlace(etcd: TestEtcd())) }
}
