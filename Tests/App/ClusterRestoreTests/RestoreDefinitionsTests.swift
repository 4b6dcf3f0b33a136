import Archive
import Base
import Catalog
import ControlStore
import Testing

@testable import ClusterRestore

struct RestoreDefinitionsTests {
    private func server(databases: [String] = [], users: [String] = []) -> ControlState {
        var state = ControlState()
        var tenant = TenantRecord(name: TenantRecord.defaultName)
        tenant.databases = databases.map { DatabaseRecord(name: $0, owner: "ana") }
        state.add(.tenant(tenant))
        for name in users + [UserRecord.adminName] { state.add(.user(UserRecord(name: name, tenant: tenant.name))) }
        return state
    }

    @Test func aNewClusterGetsAllButStreamsAndUploads() {
        var source = server(databases: ["shop"], users: ["ana"])
        source.settings = ["stream/default/clicks": "{}", "uploads": "{}", "up/source": "/lake"]
        let made = RestoreDefinitions(replacing: server(), with: source, saved: nil, partID: "p1")
        #expect(made.writes.map(\.key) == [.tenant("default"), .user("ana"), .setting("up/source")])
        #expect(made.state.tenants["default"]?.databases.map(\.homeID) == ["p1"])
        #expect(RestoreDefinitions.isNew(server()) && !RestoreDefinitions.isNew(made.state))
        #expect(RestoreDefinitions(replacing: made.state, with: source, saved: nil, partID: "p1").writes.isEmpty)
    }

    @Test func aRepetitionDeletesWhatTheSourceNoLongerHas() {
        let made = RestoreDefinitions(replacing: server(users: ["ana"]), with: server(), saved: nil, partID: "p1")
        #expect(made.writes == [.delete(.user("ana"))])
    }

    @Test func aRunningClusterOnlyGetsItsDroppedDatabaseBack() throws {
        let source = server(databases: ["shop", "other"], users: ["ana"])
        let roles = RoleMapping(from: source, to: server(), isOwnArchive: true)
        let made = try RestoreDefinitions(keeping: server(), adding: source, roles, partID: "p1") {
            $0.database == "shop"
        }
        #expect(made.writes.map(\.key) == [.tenant("default")])
        let databases = made.state.tenants["default"]?.databases ?? []
        #expect(databases.map { [$0.name, $0.owner, $0.homeID] } == [["shop", "admin", "p1"]])
    }

    @Test func theLimitOfDatabasesHolds() {
        let full = server(databases: (1...DatabaseRecord.countMax).map { "d\($0)" })
        let source = server(databases: ["shop"])
        let roles = RoleMapping(from: source, to: full, isOwnArchive: true)
        #expect(throws: LeibrixError.self) {
            try RestoreDefinitions(keeping: full, adding: source, roles, partID: "p1") { _ in true }
        }
    }

    @Test func aRoleIsKnownByItsIDUnlessTheSourceIsUnrelated() {
        var (source, cluster) = (server(users: ["ana", "kim", "old", "left"]), server(users: ["ana", "kim", "old"]))
        source.users["kim"]?.id = "first"
        cluster.users["kim"]?.id = "second"
        func gone(isOwnArchive: Bool) -> [String] {
            let roles = RoleMapping(from: source, to: cluster, isOwnArchive: isOwnArchive)
            return ["admin", "public", "ana", "kim", "old", "left"].filter(roles.isGone)
        }
        #expect(gone(isOwnArchive: true) == ["kim", "left"])
        #expect(gone(isOwnArchive: false) == ["left"])
        source.users["ana"]?.id = "same"
        cluster.users["ana"]?.id = "same"
        #expect(gone(isOwnArchive: false) == ["kim", "left"])
    }
}
