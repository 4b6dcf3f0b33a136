// Databases with a home of their own, as one process of a worker serves them. Such a database has two records: its entry
// in the tenant's record, which names the home's id, and the home's. The entry is written first and removed last, so an
// interrupted statement leaves a database that is listed and can be dropped, and never files that nobody knows of.
internal import Base
internal import Catalog
internal import ClusterAdministration
internal import ClusterStore
internal import ControlStore
internal import Coordination
internal import Platform
internal import Session
internal import TableEngine

final class DatabaseHomes: PartEngines {
    private static let tickMS = 1_000

    private struct State {
        var open: Set<HomeID> = []
        /// Tenants whose home may hold a database that is on its way out.
        var detaching: Set<String> = []
        var ticker: Ticker?
    }

    private unowned let tenants: TenantService
    private unowned let homes: HomeKeeper
    private let state = Lock(State())

    init(_ tenants: TenantService, _ homes: HomeKeeper) {
        self.tenants = tenants
        self.homes = homes
    }

    var lifecycle: DatabaseLifecycle { DatabaseLifecycle(tenants: tenants, homes: homes) }
    private var detach: DatabaseDetach { DatabaseDetach(tenants: tenants, homes: homes) }

    func open(_ home: HomeID, _ storage: TenantStorage) throws(LeibrixError) {
        try restoreEntry(of: home)
        let place = TenantPlace(home.tenant, database: home.part?.name)
        // This process may not have heard yet that an earlier database of this name was dropped.
        guard tenants.principals.tenant(home.tenant)?.home(of: place.database) == home,
            try tenants.open(place).homeID == home
        else { throw LeibrixError(.notReady, "another \(home) is in the way", hint: "Drop it.") }
        watch { $0.open.insert(home) }
    }

    func close(_ home: HomeID) {
        state.withLock { _ = $0.open.remove(home) }
        let place = TenantPlace(home.tenant, database: home.part?.name)
        if tenants.opened(place)?.homeID == home { tenants.closeEngines(at: [place]) }
    }

    /// Continues what the previous primary, or this one before a restart, had begun.
    func tenantHomeOpened(_ tenant: String) {
        guard let marked = try? detach.markedDatabases(of: tenant), !marked.isEmpty else { return }
        watch { $0.detaching.insert(tenant) }
    }

    /// The answer to a `DatabaseRequest`. Blocks.
    func answer(_ request: DatabaseRequest) throws(LeibrixError) -> JSON {
        let (home, name) = (request.home, request.database)
        guard homes.serves(home), tenants.principals.tenant(home.tenant)?.home(of: name) == home else {
            throw LeibrixError(
                .notReady, "database \"\(name)\" is not served by this worker just now", hint: "Try again.")
        }
        switch request.action {
        case .findObject(let role):
            return .optional(try tenants.open(TenantPlace(home.tenant, database: name)).object(naming: role))
        case .drop(let isForced): try lifecycle.dropHere(name, home, isForced: isForced)
        case .copy(let target): try lifecycle.copyHere(name, home, to: target)
        case .measure: return .integer(try tenants.ownBytes(ofDatabase: name, tenant: home.tenant))
        case .detach:
            // Whatever fails after the marker was written is tried again.
            defer { tenantHomeOpened(home.tenant) }
            try detach.run(name, of: home.tenant)
        }
        return .null
    }

    private func watch(_ change: (inout State) -> Void) {
        state.withLock { state in
            change(&state)
            guard state.ticker == nil else { return }
            state.ticker = Ticker(name: "database-homes", milliseconds: Self.tickMS) { [weak self] in self?.tick() }
        }
    }

    private func tick() {
        func attempt(_ tenant: String, _ body: () throws(LeibrixError) -> Void) {
            do throws(LeibrixError) { try body() } catch {
                Log.warning("database.repair", .text("tenant", tenant), .text("error", error.description))
            }
        }
        for home in state.withLock({ $0.open }) where tenants.principals.tenant(home.tenant) != nil {
            attempt(home.tenant) { () throws(LeibrixError) in try restoreEntry(of: home) }
        }
        for tenant in state.withLock({ exchange(&$0.detaching, with: []) }) {
            defer { tenantHomeOpened(tenant) }
            attempt(tenant) { () throws(LeibrixError) in try detach.resume(tenant) }
        }
    }

    /// A store that was loaded from an older file lacks the entry of a database that was created or moved since.
    private func restoreEntry(of home: HomeID) throws(LeibrixError) {
        guard let part = home.part, tenants.principals.tenant(home.tenant)?.database(part.name)?.homeID == nil,
            try homes.stored(home).record?.isDropped == false
        else { return }
        // If this process merely lags behind the store, the leader refuses the change.
        try tenants.principals.alterDatabases(of: home.tenant) { (databases) throws(LeibrixError) in
            if !databases.contains(where: { $0.name == part.name }) {
                var entry = DatabaseRecord(name: part.name, owner: UserRecord.adminName)
                entry.id = part.id
                databases.append(entry)
            }
            for index in databases.indices where databases[index].name == part.name && databases[index].homeID == nil {
                databases[index].homeID = part.id
            }
        }
    }
}
