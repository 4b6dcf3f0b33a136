// The SQL layer as doors see it: who may enter, the sessions there are, and what they share (the engine, parsed
// statements, descriptions, cached results, the record of queries).
internal import Acceleration
package import Audit
public import Base
internal import Caching
package import ControlStore
package import DuckDBKit
internal import Scheduling
package import StreamHost
package import TableEngine
internal import Catalog
internal import Columnar
package import Platform
internal import Synchronization
internal import Visitors

public final class SQLServer: Sendable {
    public let configuration: SQLServerConfiguration
    public let metrics: MetricsRegistry
    let families: [any StatementFamily]
    package let engine: Engine
    package let clock: Platform.Clock
    package let principals: PrincipalDirectory
    package let datasets: (any DatasetAdministration)?
    package let tables: TableEngine?
    package let streams: StreamHost?
    package let mirrors = Lock<(any MirrorAdministration)?>(nil)
    /// nil unless `leibrix up --drop-in` runs.
    package let rightsCheck = Lock<RightsCheck?>(nil)
    package let collations: CollationState
    package let parsed: ParsedQueries
    let tablePolicies = TablePolicies.makeCache()
    /// Numbers of relations and columns for result columns.
    package let relationNumbers: RelationLookup
    let statements = StatementCache()
    let results: ResultCache
    /// For all databases of the process. Sharing it costs only stale reads.
    static let bulkChanges: BulkChanges = BulkChanges()
    package let queries: QueryLog
    let tenants: TenantGates
    let notifications = NotificationHub()
    package let advisoryLocks = AdvisoryLocks()
    package let audit: AuditLog?
    let deadlines: Deadlines
    package let defaults: SettingsDefaults
    package let facts: EngineFacts
    var volatileNames: Set<String> { facts.volatileNames }
    package let macros: MacroState
    let counters: ServerCounters
    package let registry: SessionRegistry
    let startedMicros: Int64
    /// Makes the challenges of users that do not exist.
    package static let challengeSecret: [UInt8] = Random.bytes(32)
    /// The tenant that this server serves; system tables show its own. nil: all.
    package let tenant: String?
    /// The default tenant's server, which the others share sessions and records with; nil for itself.
    private let home: SQLServer?
    /// Who hears of tenants that come, change and go.
    let keeper = Lock<(any TenantKeeper)?>(nil)
    /// Whose engine the gauges tell of: this one's, or on a worker that of the default tenant's current server.
    private let measured: Measured
    private let isShutDown = Atomic<Bool>(false)
    private let transactions = Atomic<UInt64>(1_000)

    /// The public initializer, in the target Session, names the families.
    package init(
        _ configuration: SQLServerConfiguration, families: [any StatementFamily], engine database: Database,
        principals: PrincipalDirectory, datasets: (any DatasetAdministration)?, tables: TableEngine?,
        streams: StreamHost?, metrics: MetricsRegistry, relationNumbers: @escaping RelationLookup, home: SQLServer?,
        tenant: String?
    ) throws(LeibrixError) {
        self.families = families
        collations = CollationState(database)
        self.configuration = configuration
        self.metrics = metrics
        self.principals = principals
        self.datasets = datasets
        self.relationNumbers = relationNumbers
        (self.tables, self.streams, self.home) = (tables, streams, home)
        // The default tenant's users see what all do.
        self.tenant = home == nil ? nil : tenant
        parsed = home?.parsed ?? ParsedQueries()
        queries = home?.queries ?? QueryLog()
        tenants = home?.tenants ?? TenantGates()
        clock = .system
        audit =
            if let home { home.audit } else {
                try configuration.auditDirectory.map { (path) throws(LeibrixError) in try AuditLog(directory: path) }
            }
        startedMicros = Platform.Clock.system.wallMicros()
        let registry = home?.registry ?? SessionRegistry(sessionsMax: configuration.connectionsMax)
        self.registry = registry
        try MessageCalls({ registry.session(number: $0) }, remote: { registry.remote($0) }).install(
            into: database.connect())
        try FunctionCalls.install(into: database.connect()) { registry.session(number: $0) }
        for family in families { try family.install(into: database.connect()) { registry.session(number: $0) } }
        if tables != nil {
            try TableFunctions.install(into: database.connect(), SequenceCalls { registry.session(number: $0) })
        }
        try FollowerFunctions.install(into: database.connect(), configuration.follower) { registry.session(number: $0) }
        try database.connect().sealSessionFunctions()
        try database.connect().installDialect()
        let connection = try database.connect()
        try connection.installFacts()
        if let catalog = tables?.catalog { for type in catalog.types { try catalog.withInherited(type).announce(to: connection) } }
        macros = try MacroState(tables?.catalog.functions ?? [], database, connection)
        let names: Set<String> = macros.names.withLock { $0 }
        facts = try EngineFacts(database, watching: Privileges.readersByText + Privileges.ofAdministrators, own: names)
        defaults = SettingsDefaults(configuration, zones: facts.zones)
        results = ResultCache(
            bytesMax: configuration.resultCacheBytesMax, entryBytesMax: configuration.resultCacheEntryBytesMax,
            reserve: { connection.reserveMemory($0) }, didReserve: { connection.noteCachedMemory($0) })
        let background: BackgroundAccount = BackgroundAccount(
            datasets?.accelerator?.scheduler ?? home?.engine.background.scheduler ?? Scheduler(),
            tenant: tenant ?? TenantRecord.defaultName, monitor: connection,
            cpuNanosPerSecond: configuration.backgroundNanosPerSecond)
        var reruns: Reruns.Options = Self.rerunOptions(configuration, datasets, principals, tenant: background.tenant)
        reruns.usage = queries.usage
        engine = Engine(
            database: database, limits: (configuration.concurrency, configuration.queueMax, configuration.executorsMax),
            results: results, accelerator: datasets?.accelerator, storesSubqueries: configuration.storesSubqueries,
            reruns: reruns, background: background, metrics)
        deadlines = home?.deadlines ?? Deadlines()
        counters = home?.counters ?? ServerCounters(metrics)
        measured = home?.measured ?? Measured(engine, results)
        var parts = (engine, results)
        if self.tenant == nil { measured.parts.withLock { swap(&$0, &parts) } }
        registerCachesAndMetrics()
        try renewCollations()
        if let catalog = tables?.catalog { try announceCollations(of: catalog, after: nil, on: connection) }
        let authority = StreamAuthority(principals: principals, datasets: datasets, tables: tables, host: streams)
        streams?.checkOwners { authority.missingPrivilege(of: $0, inputs: $1) }
    }

    private static func rerunOptions(
        _ configuration: SQLServerConfiguration, _ datasets: (any DatasetAdministration)?,
        _ principals: PrincipalDirectory, tenant: String
    ) -> Reruns.Options {
        Reruns.Options(
            checkPercent: configuration.rerunPercent, choosesPlans: configuration.choosesPlansByCost,
            publications: { datasets?.relationVersion ?? 0 },
            hasRoomForRetiredEpochs: {
                let quota: Int64? = principals.tenant(tenant)?.datasetMemoryBytes
                return datasets?.accelerator?.hasRoomForRetiredEpochs(quotaBytes: quota) ?? false
            })
    }

    private func registerCachesAndMetrics() {
        engine.ledger.register(statements)
        engine.ledger.register(tablePolicies)
        guard home == nil else { return }
        engine.ledger.register(parsed.cache)
        publishGauges()
        metrics.beforeReading { [queries, counters] in queries.takeTally().flush(into: counters) }
        let broken: Counter = metrics.counter("leibrix_invariant_failures_total", "Internal checks that have failed.")
        let reading = Lock(())
        metrics.beforeReading { reading.withLock { _ in broken.add(Invariant.failures - broken.value) } }
        if let fault = configuration.fault.flatMap(PlantedFault.init(rawValue:)) { datasets?.accelerator?.plant(fault) }
        engine.background.registerMetrics(in: metrics)
        metrics.computed("leibrix_join_index_bytes", "Bytes of cached join indexes.") { [measured] in
            measured.engine.ledger.entries.reduce(0) { $0 + ($1.kind == .joinIndex ? $1.bytes : 0) }
        }
    }

    /// Number of the next transaction block.
    package func nextTransaction() -> UInt64 { transactions.wrappingAdd(1, ordering: .relaxed).newValue }

    package var relationVersion: UInt64 { datasets?.relationVersion ?? 0 }

    /// Tells who makes tenants' servers of changes from now on.
    public func setKeeper(_ keeper: any TenantKeeper) { self.keeper.withLock { $0 = keeper } }

    package var tenantKeeper: (any TenantKeeper)? { (home ?? self).keeper.withLock { $0 } }

    public func resizeResultCache(to bytes: Int) { results.resize(to: bytes) }

    package func limitBackgroundWork(cpuNanosPerSecond: Int) {
        engine.background.setBudget(cpuNanosPerSecond: cpuNanosPerSecond)
    }
    /// Blocks until no statement runs again in the background.
    package func stopReruns() { engine.stopBackgroundWork() }

    /// New sessions are refused from now on.
    public func stopAccepting() { isShutDown.store(true, ordering: .sequentiallyConsistent) }
    public func acceptAgain() { isShutDown.store(false, ordering: .sequentiallyConsistent) }
    package var isStopping: Bool { isShutDown.load(ordering: .sequentiallyConsistent) }

    /// Clients' sessions in this server's database. Those of sinks end when their streams are closed.
    private var own: [SQLSession] { registry.all.filter { $0.server === self && !$0.isOfSink } }
    public var ownSessionCount: Int { own.count }
    /// Tells each of them to go.
    public func terminateOwnSessions() { for session in own { session.terminate() } }
    /// Ends a user's sessions in every database and process, including those opened as NAME@TENANT.
    public func terminateSessions(of user: String) {
        registry.terminateSessions(of: user)
        for tenant in principals.tenants {
            let name: String = "\(user)@\(tenant.name)"
            // A stored role of that name is another user.
            if principals.user(name)?.isDelegate != false { registry.terminateSessions(of: name) }
        }
    }

    /// Tells those between two transactions to go. Nothing that runs is cancelled.
    public func dismissIdleSessions() {
        for session in own where session.status.withLock({ !$0.isBusy && $0.state == "idle" }) {
            session.status.withLock { $0.isTerminated = true }
            session.inbox.wakeUp()
        }
    }

    /// Ends every running statement of a client. Sinks go on: the last checkpoint needs their rows written.
    public func cancelAll() { for session in registry.all where !session.isOfSink { session.cancelRunning() } }

    /// For a shutdown: as `cancelAll`, and the sessions' later statements end too, since one may be about to begin.
    public func abandonAll() {
        cancelAll()
        for session in registry.all where !session.isOfSink { session.abandon() }
    }

    /// Sessions there are.
    public var sessionCount: Int { registry.count }

    public func openSession(_ opening: SessionOpening) throws(LeibrixError) -> SQLSession {
        guard !isStopping, !(home?.isStopping ?? false) else { throw Self.stopping }
        // Clients that make databases, or ask which there are, connect to this one first; libpq names the user's own when it is given none.
        let names: [String?] = [configuration.database, "", "postgres", "template1", opening.user, databaseAlias?.name]
        guard names.contains(opening.database) else {
            throw LeibrixError(
                .undefinedDatabase, "database \"\(opening.database)\" does not exist",
                hint: "The first database is called \"\(configuration.database)\"; CREATE DATABASE makes others.")
        }
        let visitor = opening.token?.page == nil ? nil : Visitor.user(opening.user)
        guard let user = principals.user(opening.user) ?? visitor else { throw Self.unknownUser(opening.user) }
        func make(_ key: CancelKey) throws(LeibrixError) -> SQLSession { try SQLSession(server: self, opening: opening, user: user, key: key) }
        let session = if let key = opening.key { try registry.open(key, make) } else { try registry.open(place(of: user), make) }
        // Who closes this server counts its sessions after it has said so.
        guard !isStopping else {
            registry.close(session.cancelKey.processID)
            throw Self.stopping
        }
        session.audit(.login)
        counters.opened.add()
        return session
    }

    private func place(of user: UserRecord) -> SessionRegistry.Place {
        SessionRegistry.Place(
            tenant: user.tenant, tenantMax: principals.connectionsMax(of: user.tenant, in: configuration.connectionsMax),
            isKept: user.isAdministrator && user.tenant == TenantRecord.defaultName)
    }

    /// A number among this server's sessions for one that another process serves, until `release`. Throws as `openSession`.
    public func reserve(_ name: String, end: @escaping @Sendable (CancelKey, RemoteSession.End) -> Void)
        throws(LeibrixError) -> CancelKey
    {
        guard !isStopping else { throw Self.stopping }
        guard let user = principals.user(name) ?? Visitor.user(name) else { throw Self.unknownUser(name) }
        let key = try registry.reserve(place(of: user)) { key in
            RemoteSession(key: key, user: user.name, tenant: user.tenant) { end(key, $0) }
        }
        counters.opened.add()
        return key
    }

    public func release(_ key: CancelKey) { registry.close(key.processID) }

    /// As pg_terminate_backend and pg_cancel_backend, for who has asked whether that may be.
    public func end(_ number: Int32, _ what: RemoteSession.End) {
        guard let session = registry.session(number: number) else { return }
        if what == .session { session.terminate() } else { session.cancelRunning() }
    }

    public func cancel(_ key: CancelKey) {
        if let remote = registry.remote(key.processID), remote.key == key { return remote.end(.statement) }
        registry.session(key)?.cancelRunning()
    }

    public func abandon(_ key: CancelKey) {
        registry.session(key)?.abandon()
    }

    private static let stopping = LeibrixError(.shuttingDown, "the server is shutting down", hint: "Connect again later.")

    package static func unknownUser(_ name: String) -> LeibrixError {
        LeibrixError(.authenticationFailed, "password authentication failed for user \"\(name)\"", hint: "Check the name and the password.")
    }

    private func publishGauges() {
        let (measured, registry) = (measured, registry)
        metrics.computed("leibrix_sessions", "Sessions open now.") { registry.count }
        metrics.computed("leibrix_statements_running", "Pieces of work in the engine now.") { measured.engine.admission.counts.running }
        metrics.computed("leibrix_statements_waiting", "Statements waiting for the engine now.") { measured.engine.admission.counts.waiting }
        metrics.computed("leibrix_executors", "Connections to the engine.") { measured.engine.executors.counts.made }
        metrics.computed("leibrix_result_cache_entries", "Answers kept.") { measured.results.counts.entries }
        metrics.computed("leibrix_result_cache_bytes", "Bytes of answers kept.") { measured.results.counts.bytes }
        let hits = metrics.counter("leibrix_result_cache_hits_total", "Statements answered from the result cache.")
        let misses = metrics.counter("leibrix_result_cache_misses_total", "Statements whose answer was not kept.")
        // The cache counts by itself. One reader at a time: a counter never goes back.
        let reading = Lock(())
        metrics.beforeReading {
            let counts = measured.results.counts
            reading.withLock { _ in
                hits.add(max(0, Int(clamping: counts.hits) - hits.value))
                misses.add(max(0, Int(clamping: counts.misses) - misses.value))
            }
        }
    }
}

private final class Measured: Sendable {
    let parts: Lock<(Engine, ResultCache)>

    init(_ engine: Engine, _ results: ResultCache) { parts = Lock((engine, results)) }

    var engine: Engine { parts.withLock { $0.0 } }
    var results: ResultCache { parts.withLock { $0.1 } }
}
