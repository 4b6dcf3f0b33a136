// CREATE DATABASE and DROP DATABASE in a cluster. The statement runs at its session's worker, which asks the worker that
// serves the database, or the template, for whatever needs its sessions or files. Every call blocks.
internal import Base
internal import Catalog
internal import ClusterAdministration
internal import ClusterStore
internal import ControlStore
internal import Coordination
internal import Platform
internal import Session
internal import TableEngine

struct DatabaseLifecycle {
    private static let openMS = 60_000
    /// For a hand-over to end, or the tenant's record to be free of other workers' changes.
    private static let retryMS = 10_000
    private static let standbyMS = 5_000
    private static let pollMS = 20

    let tenants: TenantService
    let homes: HomeKeeper

    func create(_ database: DatabaseRecord, of tenant: String, copying source: String?) throws(LeibrixError) {
        var entry = database
        // The same, so that an entry which the store has lost can be made again from its home.
        entry.homeID = database.id
        let home = HomeID(tenant, entry.part)
        try add(entry, to: tenant)
        do throws(LeibrixError) {
            if let source { try copy(source, to: home) } else { try homes.declare([home]) }
            guard wait(Self.openMS, until: { isServed(home) }) else { throw homes.view.unavailability(of: home) }
            // A copy begins beside its template. It is complete there too, should it take long to leave.
            if source != nil, (try? homes.move(home, to: PartPlacement.anyWorker)) != nil {
                _ = wait(Self.openMS) { (try? homes.hasArrived(home)) ?? false }
            }
        } catch {
            try? remove(home)
            throw error
        }
        // So that the first commits reach two disks.
        _ = wait(Self.standbyMS) { !homes.expectsStandby || homes.view.record(of: home)?.standby != nil }
    }

    /// False for a database in the tenant's home, if that is here or nowhere.
    func drop(_ name: String, of tenant: String, isForced: Bool) throws(LeibrixError) -> Bool {
        let home = tenants.principals.tenant(tenant)?.home(of: name) ?? HomeID(tenant)
        let request = DatabaseRequest(home: home, database: name, action: .drop(isForced: isForced))
        guard home.part != nil else {
            guard isHomeElsewhere(tenant) else { return false }
            _ = try ask(request)
            // The session's next statement may create it again.
            _ = wait(Self.retryMS) { tenants.principals.tenant(tenant)?.database(name) == nil }
            return true
        }
        // A database that nobody serves has no sessions to protect, and must not be impossible to drop.
        if !["placing", "away", "lost", "unconfirmed", "restoring"].contains(homes.view.state(of: home)) {
            do throws(LeibrixError) { _ = try ask(request) } catch {
                guard isForced else { throw error }
            }
        }
        try remove(home)
        return true
    }

    /// What a role owns or was granted in a database with a home of its own.
    func object(naming role: String, in database: DatabaseRecord, of tenant: String) throws(LeibrixError) -> String? {
        let home = HomeID(tenant, database.part)
        return try ask(DatabaseRequest(home: home, database: database.name, action: .findObject(role: role))).string
    }

    // MARK: - At the database's worker

    func dropHere(_ name: String, _ home: HomeID, isForced: Bool) throws(LeibrixError) {
        guard home.part != nil else { return try tenants.dropFromTenantHome(name, of: home.tenant, isForced: isForced) }
        let server = try tenants.open(TenantPlace(home.tenant, database: name)).sql
        try tenants.emptied(server, name, isForced: isForced)
        do throws(LeibrixError) { try homes.drop([home]) } catch {
            server.acceptAgain()
            throw error
        }
    }

    /// A backup of the source, restored.
    func copyHere(_ name: String, _ home: HomeID, to target: HomePart) throws(LeibrixError) {
        let source = try tenants.open(TenantPlace(home.tenant, database: name))
        let backup = "\(tenants.directory)/scratch/template-\(target.id)"
        defer { try? Files.removeTree(backup) }
        do {
            try tenants.emptied(source.sql, name, isForced: false)
            defer { source.sql.acceptAgain() }
            _ = try TableBackup.make(data: source.folder, to: backup)
        }
        try homes.seed(HomeID(home.tenant, target)) { (folder) throws(LeibrixError) in
            _ = try TableBackup.restore(backup, to: .everything, data: folder)
        }
    }

    // MARK: - Steps

    private func isHomeElsewhere(_ tenant: String) -> Bool {
        homes.view.home(of: tenant).map { $0 != homes.member.name } ?? false
    }

    private func isServed(_ home: HomeID) -> Bool { homes.view.state(of: home) == "serving" }

    private func copy(_ source: String, to target: HomeID) throws(LeibrixError) {
        guard let part = target.part, let home = tenants.principals.tenant(target.tenant)?.home(of: source) else {
            throw homes.view.unavailability(of: target)
        }
        _ = try ask(DatabaseRequest(home: home, database: source, action: .copy(to: part)))
    }

    private func add(_ entry: DatabaseRecord, to tenant: String) throws(LeibrixError) {
        try alterDatabases(of: tenant) { (databases) throws(LeibrixError) in
            guard !databases.contains(where: { $0.name == entry.name }) else {
                throw TenantService.exists(entry.name)
            }
            guard databases.count < DatabaseRecord.countMax else {
                throw LeibrixError(
                    .limitExceeded, "a tenant has at most \(DatabaseRecord.countMax) databases besides its first",
                    hint: "DROP DATABASE one, or make a schema.")
            }
            databases.append(entry)
        }
    }

    private func remove(_ home: HomeID) throws(LeibrixError) {
        try homes.drop([home])
        try alterDatabases(of: home.tenant) { $0.removeAll { $0.part == home.part } }
    }

    /// Sessions at other workers change the same record.
    func alterDatabases(of tenant: String, _ body: (inout [DatabaseRecord]) throws(LeibrixError) -> Void)
        throws(LeibrixError)
    {
        try retrying(.serializationFailure) { () throws(LeibrixError) in
            try tenants.principals.alterDatabases(of: tenant, body)
        }
        // This worker does not hear of its own change, which alters each database's share of the memory.
        if let record = tenants.principals.tenant(tenant) { try? tenants.tenantAltered(record) }
    }

    private func ask(_ request: DatabaseRequest) throws(LeibrixError) -> JSON {
        let timeoutMS: Int? = if case .copy = request.action { DatabaseRequest.copyTimeoutMS } else { nil }
        return try retrying(.notReady) { () throws(LeibrixError) in
            try homes.ask(request.home, request.json, timeoutMS: timeoutMS)
        }
    }

    private func retrying<T>(_ code: ErrorCode, _ body: () throws(LeibrixError) -> T) throws(LeibrixError) -> T {
        let deadline = Clock.system.monotonicNanos() + UInt64(Self.retryMS) * 1_000_000
        while true {
            do throws(LeibrixError) { return try body() } catch {
                guard error.code == code, Clock.system.monotonicNanos() < deadline else { throw error }
            }
            Pause.milliseconds(Self.pollMS * 5)
        }
    }

    /// False if the time ran out.
    private func wait(_ milliseconds: Int, until isDone: () -> Bool) -> Bool {
        let deadline = Clock.system.monotonicNanos() + UInt64(milliseconds) * 1_000_000
        while !isDone() {
            guard Clock.system.monotonicNanos() < deadline else { return false }
            Pause.milliseconds(Self.pollMS)
        }
        return true
    }
}
