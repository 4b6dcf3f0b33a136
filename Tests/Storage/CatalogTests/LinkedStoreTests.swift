// A tenant's process and the server's store: what it reads and writes, and what it may not.
import Base
import Catalog
import Columnar
import ControlStore
import Platform
import ProcessLink
import Testing

@Suite struct LinkedStoreTests {
    /// The server's directory, and a follower of tenant acme's.
    private struct Stage {
        let folder: Folder
        let principals: PrincipalDirectory
        let linked: LinkedControlStore
        let followed: PrincipalDirectory

        init() throws {
            folder = try Folder()
            let store = try SQLiteControlStore(directory: folder.path)
            let principals = try PrincipalDirectory(store: store)
            self.principals = principals
            for name in ["acme", "beta"] {
                try principals.createTenant(TenantRecord(name: name))
                try principals.createUser(UserRecord(name: "of \(name)", tenant: name, password: Self.password))
            }
            let (near, far) = try MessageLink.pair()
            let (server, process) = (CallLink(near, name: "server"), CallLink(far, name: "process"))
            let share = ControlStoreShare(principals, tenant: "acme", settings: "stream/acme/")
            _ = principals.follow { server.tell("principals", share.note($0, $1)) }
            BlockingPool(name: "server-link", threads: 1).start {
                server.serve(answer: { (name, argument, _) throws(LeibrixError) in try share.answer(name, argument) ?? .null }, hear: { _, _, _ in })
            }
            let linked = LinkedControlStore(process)
            self.linked = linked
            BlockingPool(name: "process-link", threads: 1).start {
                process.serve(answer: { _, _, _ in .null }, hear: { _, argument, _ in linked.heard(argument) })
            }
            followed = try PrincipalDirectory(store: linked)
        }

        static let password = PasswordVerifier(iterations: 1, salt: [1], storedKey: [2], serverKey: [3])
    }

    private func code(_ body: () throws(LeibrixError) -> Void) -> ErrorCode? {
        do throws(LeibrixError) {
            try body()
            return nil
        } catch { return error.code }
    }

    @Test func aProcessHasItsTenantsRecordsAlone() throws {
        let stage = try Stage()
        let store = stage.principals.store
        let catalogs = ["acme", "beta"].map { CatalogSpec(tenant: $0, name: "lake", type: .parquet, options: ["uri": "/l"], secrets: ["key": "k"]) }
        try store.commit(catalogs.map { .put(.catalog($0)) } + [.put(.setting(name: "stream/beta/s", value: "1")), .put(.setting(name: "stream/acme/s", value: "2"))])
        let loaded = try stage.linked.load()
        #expect(loaded.catalogs.values.map(\.tenant) == ["acme"] && loaded.settings == ["stream/acme/s": "2"])
        #expect(loaded.catalogs.values.first?.secrets == ["key": "k"])
        try stage.linked.commit([.delete(.catalog(catalogs[0].key)), .put(.setting(name: "stream/acme/t", value: "3"))])
        #expect(try store.load().catalogs.values.map(\.tenant) == ["beta"])
        #expect(try stage.linked.nextVersion() < store.nextVersion())
        let foreign: [ControlWrite] = [
            .put(.catalog(catalogs[1])), .delete(.catalog(catalogs[1].key)), .put(.setting(name: "stream/beta/s", value: "")), .put(.tenant(TenantRecord(name: "acme"))),
            .put(.user(UserRecord(name: "x", tenant: "acme"))),
        ]
        for write in foreign { #expect(code { () throws(LeibrixError) in try stage.linked.commit([write]) } == .permissionDenied) }
    }

    @Test func changesOfUsersGoBothWays() throws {
        let stage = try Stage()
        let (server, process) = (stage.principals, stage.followed)
        #expect(process.user("of acme")?.password == Stage.password)
        // Of others it knows the names, which are taken.
        #expect(process.user("of beta")?.tenant == "beta" && process.user("of beta")?.password == nil)
        #expect(code { () throws(LeibrixError) in try process.createUser(UserRecord(name: "of beta", tenant: "acme")) } == .duplicateObject)
        try process.createUser(UserRecord(name: "new", tenant: "acme"))
        #expect(server.user("new")?.tenant == "acme" && process.user("new") != nil)
        // One that was made of an older state is made again.
        for number in 0..<20 {
            try server.alterUser("new") { $0.settings["a\(number)"] = "1" }
            try process.alterUser("new") { $0.settings["b\(number)"] = "1" }
        }
        #expect(server.user("new")?.settings.count == 40)
        try process.alterDatabases(of: "acme") { $0.append(DatabaseRecord(name: "more", owner: "new")) }
        #expect(server.tenant("acme")?.databases.map(\.name) == ["more"])

        // Neither its bounds nor anybody else's.
        #expect(code { () throws(LeibrixError) in try process.alterTenant("acme", options: [SpecOption("memory", "1GB")]) } == .permissionDenied)
        #expect(code { () throws(LeibrixError) in try process.alterUser("of beta") { $0.tenant = "acme" } } == .permissionDenied)
        #expect(code { () throws(LeibrixError) in try process.alterUser("new") { $0.tenant = "default" } } == .permissionDenied)
        #expect(code { () throws(LeibrixError) in try process.dropUser("of beta") } == .permissionDenied)
        try process.dropUser("new")
        #expect(server.user("new") == nil)
    }
}
