// Tenants as they come, change and go while the server runs.
//
// A tenant costs its record until somebody asks for it: then its engines, logs and threads are made (`TenantSlot`), and a tenant that holds nothing gives
// them up again when its last session has ended. Tenants with sources, streams and sinks are opened with the server, for these run by themselves.
//
// Tenants with a process of their own (`TenantProcesses`) have all that there, kept by the same class.
internal import Backups
package import Base
package import Catalog
package import ClusterStore
package import ControlStore
internal import DatasetEngine
internal import ExternalAccess
internal import Platform
internal import ServerResources
package import Session
internal import StreamHost
internal import TableEngine
internal import TenantMessages
package import Workspace

package final class TenantService: TenantKeeper {
    package let servers: TenantServers
    typealias Make = @Sendable (_ tenant: TenantRecord, _ place: TenantPlace) throws(LeibrixError) -> TenantParts

    /// How long an empty tenant is kept open after its last session, and how often that is looked at.
    private static let idleNanos: UInt64 = 5_000_000_000
    private static let lookMS = 1_000

    private let home: TenantParts
    private let first: String
    private let processes: TenantProcesses?
    /// A worker's.
    package let homes: HomeKeeper?
    let databaseHomes = Lock<DatabaseHomes?>(nil)
    /// What a role is something to in the server's own process, where this is another.
    private let foreign = Lock<Callback<@Sendable (String) throws(LeibrixError) -> String?>?>(nil)
    private let datasets: DatasetEngine
    package let principals: PrincipalDirectory
    package let directory: String
    package let workspace: Workspace
    package let pages: PageUpgrade
    private let make: Make
    private let rules: PlaceRules
    private let slots = Lock<[TenantPlace: TenantSlot]>([:])
    /// Held while a database comes or goes.
    let databaseChanges = Lock(())
    private let timer = Lock<DemandTimer?>(nil)

    init(
        _ home: TenantParts, _ first: String, _ datasets: DatasetEngine, _ principals: PrincipalDirectory, _ rules: PlaceRules, _ processes: TenantProcesses?,
        _ homes: HomeKeeper?, _ directory: String, make: @escaping Make
    ) {
        self.home = home
        self.first = first
        self.processes = processes
        self.homes = homes
        servers = TenantServers(home: home.sql, tenant: first, isOnWorker: homes != nil)
        self.datasets = datasets
        self.principals = principals
        self.rules = rules
        self.directory = directory
        self.make = make
        workspace = Workspace(
            principals, dataDirectory: Files.resolved(directory) ?? directory, isInCluster: homes != nil,
            writeRefusal: { [configuration = home.sql.configuration] in configuration.writeRefusal })
        pages = PageUpgrade(workspace)
        pages.opened(first, home.sql)
        servers.setOpener { [unowned self] (place) throws(LeibrixError) in try open(place).sql }
        home.measureDatabases { [weak self] in self?.measure(database: $0, tenant: first) }
        guard let processes else { return }
        servers.setFinder { (tenant) async throws(LeibrixError) in try await processes.lease(of: tenant) }
        processes.setObjectNaming { [weak self] in try? self?.ownObject(naming: $0, in: [TenantRecord.defaultName]) }
    }

    package func setForeign(_ find: @escaping @Sendable (String) throws(LeibrixError) -> String?) {
        foreign.withLock { $0 = Callback(find) }
    }

    /// Opens what runs by itself. One that cannot be opened is told of in the log and to who connects, and keeps nobody else waiting. Blocks.
    package func start() throws(LeibrixError) {
        // On a worker, homes and assignments say what runs.
        guard homes == nil else { return }
        let stored = try principals.store.load(.definitions)
        // Mirrors are known to the tenant's tables alone, and have to follow their sources unasked.
        let withServers = Set(stored.catalogs.values.filter { [.postgres, .mysql].contains($0.type) }.map(\.tenant))
        let withDatasets = Set(stored.datasets.keys.map(\.tenant))
        for tenant in principals.tenants where tenant.name != first && processes?.suspension(of: tenant.name) == nil {
            let mayHaveMirrors: Bool = withServers.contains(tenant.name)
            let hasStreams =
                mayHaveMirrors || stored.settings.keys.contains { $0.hasPrefix(StreamHost.keyPrefix(tenant.name)) }
            if let processes, processes.serves(tenant.name) {
                if hasStreams || withDatasets.contains(tenant.name) { processes.beginInTurn(tenant.name) }
                continue
            }
            guard hasStreams else { continue }
            do throws(LeibrixError) { _ = try open(TenantPlace(tenant.name)) } catch {
                Log.error("tenant.open", .text("tenant", tenant.name), .text("error", error.description))
            }
        }
    }

    // MARK: Opening and closing

    private func slot(_ place: TenantPlace) -> TenantSlot {
        slots.withLock { slots in
            if let slot = slots[place] { return slot }
            let slot = TenantSlot()
            slots[place] = slot
            return slot
        }
    }

    /// Blocks. Throws `notReady` for what is no more, and what opening its files throws.
    package func open(_ place: TenantPlace) throws(LeibrixError) -> TenantParts {
        if place == TenantPlace(first) { return home }
        let made = try slot(place).open { () throws(LeibrixError) in
            guard let tenant = self.principals.tenant(place.tenant), place.database.map({ tenant.database($0) != nil }) ?? true else { throw Self.gone(place) }
            let made = try self.make(tenant, place)
            made.measureDatabases { [weak self] in self?.measure(database: $0, tenant: place.tenant) }
            if place == TenantPlace(place.tenant) { self.pages.opened(place.tenant, made.sql) }
            self.servers.put(made.sql, at: place)
            self.watch()
            return made
        }
        guard let made else { throw Self.gone(place) }
        return made
    }

    private static func gone(_ place: TenantPlace) -> LeibrixError {
        LeibrixError(.notReady, "tenant \"\(place.tenant)\" is not ready to serve", hint: "It is being made or dropped: connect again.")
    }

    /// The parts of a place that is open; nil otherwise. Blocks while it is being opened.
    func opened(_ place: TenantPlace) -> TenantParts? { slots.withLock { $0[place] }?.parts }

    /// The same without waiting: nil while they are made.
    package func ready(_ place: TenantPlace) -> TenantParts? { slots.withLock { $0[place] }?.readyParts }

    /// The same, with the first tenant's own parts.
    func running(_ place: TenantPlace) -> TenantParts? { place == TenantPlace(first) ? home : ready(place) }

    /// Of the databases that are open in this process.
    package var damagedTableCount: Int {
        let others = slots.withLock { Array($0.values) }.compactMap(\.readyParts).filter { $0 !== home }
        return (others + [home]).reduce(0) { $0 + $1.tables.damagedTableCount }
    }

    func places(of tenant: String) -> [TenantPlace] { slots.withLock { $0.keys.filter { $0.tenant == tenant } } }

    /// Takes a place's parts down for good.
    package func remove(_ place: TenantPlace) {
        servers.remove(place)
        slots.withLock { $0[place] }?.close(isForGood: true) { parts in
            if place.database == nil { self.datasets.detach(parts.relations, tenant: place.tenant) }
            parts.close()
            // A session whose client does not read may outlast its home.
            if parts.sql.ownSessionCount == 0 || self.homes == nil { parts.release() }
            return true
        }
        slots.withLock { $0[place] = nil }
    }

    private func watch() {
        let look: DemandTimer.Body = { [weak self] in self?.closeIdle() == true ? Self.lookMS : nil }
        timer.withLock { timer in
            if timer == nil {
                timer = DemandTimer(name: "idle-tenants", periodMS: Self.lookMS, followUps: 1, body: look)
            }
            return timer
        }?.followActivity()
    }

    /// Returns whether a place may become idle without any activity: by time, by an upload, or by the cluster.
    private func closeIdle() -> Bool {
        var isPending: Bool = homes != nil
        for (place, slot) in slots.withLock({ $0 }) where place != TenantPlace(TenantRecord.defaultName) {
            guard let parts = slot.parts else { continue }
            isPending = isPending || !parts.isArchived
            guard isIdle(parts, place) else { continue }
            isPending = true
            slot.close(idleNanos: Self.idleNanos) { parts in
                self.servers.remove(place)
                parts.sql.stopAccepting()
                guard self.isIdle(parts, place) else {
                    parts.sql.acceptAgain()
                    self.servers.put(parts.sql, at: place)
                    return false
                }
                if place.database == nil { self.datasets.detach(parts.relations, tenant: place.tenant) }
                parts.close()
                parts.release()
                ProcessActivity.note()
                return true
            }
        }
        return isPending
    }

    /// Whether nobody has anything open besides the first database.
    package var isEmpty: Bool { slots.withLock { Array($0.values) }.allSatisfy { $0.parts == nil } }

    private func isIdle(_ parts: TenantParts, _ place: TenantPlace) -> Bool {
        if place.isReplica { return parts.sql.ownSessionCount == 0 && homes?.isReplica(of: place.tenant) != true }
        return parts.sql.ownSessionCount == 0 && parts.mayClose
            && (place.database != nil || datasets.datasets(tenant: place.tenant).isEmpty)
    }

    // MARK: What statements change

    package func defaultAutoSuspendMS(for tenant: TenantRecord) -> Int64? {
        processes?.resources.defaultAutoSuspendMS(for: tenant)
    }

    package func check(_ tenant: TenantRecord) throws(LeibrixError) {
        try rules.check(tenant)
        try processes?.resources.check(tenant, among: principals.tenants)
    }

    package func tenantAltered(_ tenant: TenantRecord) throws(LeibrixError) {
        if let processes, processes.serves(tenant.name) { return try processes.altered(tenant.name) }
        if tenant.name == first { try home.apply(tenant) }
        // A tenant that comes back with a restored store has streams to run.
        if homes?.serves(tenant.name) == true { try openEngines(of: tenant.name) }
        if tenant.name != TenantRecord.defaultName { datasets.accessChanged(of: tenant.name) }
        for (place, slot) in slots.withLock({ $0 }) where place.tenant == tenant.name { try slot.parts?.apply(tenant) }
    }

    package func tenantWillDrop(_ name: String) throws(LeibrixError) {
        let stored = try principals.store.load(ControlScope(tenant: name, hasEpochs: false))
        if let dataset = stored.datasets.keys.filter({ $0.tenant == name }).min() {
            throw LeibrixError(.objectInUse, "tenant \"\(name)\" still has dataset \"\(dataset.name)\"", hint: "Drop its datasets first.")
        }
        if let catalog = stored.catalogs.keys.filter({ $0.tenant == name }).min() {
            throw LeibrixError(.objectInUse, "tenant \"\(name)\" still has catalog \"\(catalog.name)\"", hint: "Drop its catalogs first.")
        }
        if let database = principals.tenant(name)?.databases.first {
            throw LeibrixError(.objectInUse, "tenant \"\(name)\" still has database \"\(database.name)\"", hint: "Drop its databases first.")
        }
        if let homes { return try dissolveHome(of: name, homes) }
        guard principals.tenant(name) != nil, name != TenantRecord.defaultName,
            Files.exists(DataLayout.folder(of: name, directory))
        else { return }
        if let processes, processes.serves(name) { return try processes.willDrop(name) }
        try requireEmpty(name)
    }

    func requireEmpty(_ name: String) throws(LeibrixError) {
        let parts = try open(TenantPlace(name))
        if let table = parts.tables.catalog.tables.first {
            throw LeibrixError(.objectInUse, "tenant \"\(name)\" still has table \"\(table.name)\"", hint: "Drop its tables first.")
        }
        if let object = parts.streams?.objects.first {
            throw LeibrixError(
                .objectInUse, "tenant \"\(name)\" still has \(object.kind.rawValue.lowercased()) \"\(object.name)\"",
                hint: "Drop its sources, streams and sinks first.")
        }
        try parts.finishArchive()
    }

    package func tenantDropped(_ name: String) {
        if homes != nil { closeEngines(of: name) }
        remove(TenantPlace(name))
        processes?.drop(name)
        home.sql.queries.usage.removeHistory(of: name)
        homes?.forget(name, self)
        if homes != nil { try? Files.removeTree(WorkerRecipes.folder(of: name, in: directory)) }
        datasets.accessChanged(of: name)
        do throws(LeibrixError) { try workspace.remove(tenant: name) } catch {
            Log.warning("workspace.remove", .text("tenant", name), .text("error", error.description))
        }
        // To a worker, a store that has lost its records looks as if every tenant were dropped. Only a home's own record deletes its files.
        if homes == nil { try? Files.removeTree(DataLayout.folder(of: name, directory)) }
    }

    package func object(naming user: UserRecord, amongDatasets: Bool) throws(LeibrixError) -> String? {
        if amongDatasets, let dataset = dataset(naming: user.name, of: user.tenant) { return dataset }
        // Roles of the default tenant may be named anywhere, those of others there and in their own.
        let all = principals.tenants.map(\.name)
        let tenants = user.tenant == TenantRecord.defaultName ? all : [user.tenant, TenantRecord.defaultName]
        if let homes { return try object(naming: user.name, atHomesOf: tenants, homes) }
        if let own = try ownObject(naming: user.name, in: tenants) { return own }
        return try foreign.withLock { $0 }?.call(user.name)
    }

    package func reassignOrphans(namedLike user: UserRecord, to heir: String) throws(LeibrixError) {
        try workspace.reassignItems(of: user, to: heir)
        guard principals.tenant(user.tenant)?.databases.contains(where: { $0.owner == user.name }) == true else {
            return
        }
        try principals.alterDatabases(of: user.tenant) { (databases) throws(LeibrixError) in
            for place in databases.indices where databases[place].owner == user.name { databases[place].owner = heir }
        }
    }

    private func dataset(naming role: String, of tenant: String) -> String? {
        // From the store: the tenant's datasets may be another process's.
        let stored = (try? principals.store.load(ControlScope(tenant: tenant, hasEpochs: false)))?.datasets.values
            .filter {
                $0.spec.tenant == tenant
            }
        let all = stored ?? datasets.datasets(tenant: tenant)
        return all.first { !$0.spec.isShard && $0.spec.access.names(role) }.map {
            "privileges or policies for dataset \($0.spec.name)"
        }
    }

    /// In databases of these tenants that this process can ask.
    package func ownObject(naming role: String, in tenants: [String]) throws(LeibrixError) -> String? {
        for tenant in principals.tenants where tenants.contains(tenant.name) {
            // The asker has looked at the datasets of the role's own tenant.
            let isOwn: Bool = principals.user(role)?.tenant == tenant.name
            if !isOwn, let dataset = dataset(naming: role, of: tenant.name) { return dataset }
            for database in [nil] + tenant.databases.map({ Optional($0.name) }) {
                // Nobody has ever defined anything where there are no files.
                guard Files.exists(DataLayout.folder(of: tenant.name, database: database, directory)) else { continue }
                if let processes, processes.serves(tenant.name) {
                    if database == nil, let object = try processes.object(naming: role, of: tenant.name) { return object }
                    continue
                }
                guard tenant.name == first || processes != nil else { continue }
                if let object = try open(TenantPlace(tenant.name, database: database)).object(naming: role) {
                    return object
                }
            }
        }
        return nil
    }

    /// The log's last writes of all but the first tenant's first database. Blocks.
    package func close() {
        timer.withLock { $0 }?.stop()
        for slot in slots.withLock({ Array($0.values) }) {
            slot.close(isForGood: true) { parts in
                parts.close()
                return true
            }
        }
    }
}
