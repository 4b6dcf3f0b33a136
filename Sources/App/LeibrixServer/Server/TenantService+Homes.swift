// On a worker a tenant's engines open and close with its home, and what depends on its tables is asked there.
internal import Backups
package import Base
internal import Catalog
internal import ClusterAdministration
package import ClusterStore
internal import ControlStore
internal import Coordination
internal import Platform
internal import Session
internal import TableEngine

extension TenantService: HomeEngines {
    /// How long transactions may take to finish before a home closes, and then sessions to leave.
    private static let graceMS = 3_000

    package func storage(of tenant: String) throws(LeibrixError) -> TenantStorage {
        try homes?.storage(of: tenant) ?? TenantStorage(folder: DataLayout.folder(of: tenant, directory))
    }

    package func openEngines(of tenant: String) throws(LeibrixError) {
        _ = try open(TenantPlace(tenant))
        databaseHomes.withLock { $0 }?.tenantHomeOpened(tenant)
    }

    /// Databases with a home of their own stay open.
    package func closeEngines(of tenant: String) {
        let record = principals.tenant(tenant)
        closeEngines(
            at: places(of: tenant).filter { (opened($0)?.homeID ?? record?.home(of: $0.database))?.part == nil })
    }

    func closeEngines(at places: [TenantPlace]) {
        let open = places.compactMap { opened($0)?.sql }
        for server in open { server.stopAccepting() }
        for isForced in [false, true] {
            let end = Clock.system.monotonicNanos() + UInt64(Self.graceMS) * 1_000_000
            while open.contains(where: { $0.ownSessionCount > 0 }), Clock.system.monotonicNanos() < end {
                for server in open { if isForced { server.terminateOwnSessions() } else { server.dismissIdleSessions() } }
                Pause.milliseconds(1)
            }
        }
        for place in places { remove(place) }
    }

    /// What a role owns or was granted at the homes of these tenants.
    package func object(naming role: String, atHomesOf tenants: [String], _ homes: HomeKeeper) throws(LeibrixError) -> String? {
        for tenant in tenants {
            if let object = try homes.stored(tenant).record?.sharedCatalog().object(of: role) { return object }
            let apart = (principals.tenant(tenant)?.databases ?? []).filter { $0.homeID != nil }
            let request: JSON = [
                "kind": "role", "tenant": .string(tenant), "role": .string(role),
                "except": .array(apart.map { .string($0.name) }),
            ]
            if let object = try homes.askHome(of: tenant, request)?.string { return object }
            for database in apart {
                if let object = try DatabaseLifecycle(tenants: self, homes: homes).object(
                    naming: role, in: database, of: tenant)
                {
                    return object
                }
            }
        }
        return nil
    }

    private static let measurements = BlockingPool(name: "database-size", threads: 4)

    /// For pg_database_size; nil for a database that does not answer. The caller holds its connection's lock, which a
    /// database that is closing waits for, so another thread asks and the wait is bounded. Blocks.
    func measure(database name: String, tenant: String) -> Int64? {
        let done = Doorbell()
        let result = Lock<Int64?>(nil)
        Self.measurements.start { [self] in
            let size: Int64? = try? bytes(ofDatabase: name, tenant: tenant)
            result.withLock { $0 = size }
            done.ring()
        }
        _ = done.wait(milliseconds: 2 * DatabaseRequest.measureTimeoutMS)
        return result.withLock { $0 }
    }

    /// Asks whichever worker serves the database.
    private func bytes(ofDatabase name: String, tenant: String) throws(LeibrixError) -> Int64? {
        guard let homes, let home = principals.tenant(tenant)?.home(of: name),
            home.part != nil || homes.view.home(of: tenant) != nil, !homes.serves(home)
        else { return try ownBytes(ofDatabase: name, tenant: tenant) }
        let request = DatabaseRequest(home: home, database: name, action: .measure)
        return try homes.ask(home, request.json, timeoutMS: DatabaseRequest.measureTimeoutMS).integer
    }

    func ownBytes(ofDatabase name: String, tenant: String) throws(LeibrixError) -> Int64 {
        try open(TenantPlace(tenant, database: name == SQLServerConfiguration.firstDatabase ? nil : name)).bytes()
    }

    /// Throws `objectInUse` while the home has a table or a stream.
    func dissolveHome(of tenant: String, _ homes: HomeKeeper) throws(LeibrixError) {
        // These will be refused, and must keep what they have.
        guard tenant != TenantRecord.defaultName, !principals.users.contains(where: { $0.tenant == tenant }) else { return }
        _ = try homes.askHome(of: tenant, ["kind": "drop", "tenant": .string(tenant)])
        var stored = try homes.stored(tenant)
        if let record = stored.record, record.views != nil { try stored.replace(with: record.with(primary: nil)) }
    }

    /// The home's side of the two. Blocks.
    package func answer(_ request: JSON) throws(LeibrixError) -> JSON {
        if request["kind"]?.string == "views" {
            try opened(TenantPlace(request["tenant"]?.string ?? ""))?.coordinator?.reloadViews()
            return .null
        }
        if let asked = DatabaseRequest(json: request), let databases = databaseHomes.withLock({ $0 }) {
            return try databases.answer(asked)
        }
        guard let homes, let tenant = request["tenant"]?.string, homes.serves(tenant) else {
            throw LeibrixError(.notReady, "the tables of tenant \"\(request["tenant"]?.string ?? "")\" are not served just now", hint: "Try again.")
        }
        switch request["kind"]?.string {
        case "role":
            // The sender asks the databases with a home of their own. One that it has not heard of yet fails to open here.
            let apart = request["except"]?.array?.compactMap(\.string) ?? []
            for database in [nil]
                + (principals.tenant(tenant)?.databases ?? []).filter({ !apart.contains($0.name) }).map({
                    Optional($0.name)
                })
            {
                if let object = try open(TenantPlace(tenant, database: database)).object(
                    naming: request["role"]?.string ?? "")
                {
                    return .string(object)
                }
            }
        case "drop":
            try requireEmpty(tenant)
            try homes.dissolve(tenant, self)
        default: throw LeibrixError(.protocolViolation, "the request is of an unknown kind", hint: "Bring all workers to one release.")
        }
        return .null
    }
}
