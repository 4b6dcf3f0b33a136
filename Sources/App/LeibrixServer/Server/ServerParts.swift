// What serves statements, below the doors, made in the order of the floors:
//
//   control store -> users -> datasets -> a tenant's parts: query engine (DuckDB), relations, pg_catalog, SQL layer
//
// The same parts are a server, whose first tenant is "default", and a tenant's own process, which has that tenant alone and the server's control store
// over a link.
//
// The SQL layer locks the engine's settings and its way to files and networks, so it comes after all that is installed.
internal import Acceleration
internal import Backups
package import Base
package import Catalog
package import ClusterStore
internal import Columnar
package import ControlStore
internal import Coordination
package import DatasetEngine
package import ExternalAccess
internal import Platform
internal import PostgresCatalog
package import ProcessLink
package import ServerConfiguration
internal import ServerResources
package import Session
internal import Shards
package import StreamHost
internal import TableEngine
package import TenantMessages

package final class ServerParts: Sendable {
    /// The directory's or the cluster's; nil in a tenant's process.
    private let store: (any ControlStore)?
    package let principals: PrincipalDirectory
    package let datasets: DatasetEngine
    /// The first tenant's SQL layer.
    package let sql: SQLServer
    package let metrics = MetricsRegistry()
    package let home: TenantParts
    /// The first tenant's.
    package let streams: StreamHost
    /// A worker's.
    let tasks: TaskHosts?
    package let tenants: TenantService
    package let processes: TenantProcesses?
    package let rules: PlaceRules
    /// Whether a tenant's engines are in this process.
    let serves: @Sendable (String) -> Bool
    /// A worker's.
    let shards: ShardKeeper?
    package let archiving: Archiving?
    private let remoteCheckpoints = Lock<RemoteCheckpoints?>(nil)
    private let resourceWatch = Lock<ResourceWatch?>(nil)
    package let history: UsageHistory
    let cpu: ProcessCPU

    /// What doors open sessions at.
    package var servers: TenantServers { tenants.servers }

    /// The server's; in a cluster definitions come from its store. Blocks.
    package convenience init(_ configuration: Configuration, cluster: WorkerStore? = nil) throws(LeibrixError) {
        let directory = Files.absolute(configuration.dataDirectory ?? "")
        try Files.createDirectory(directory)
        let loan = DiskReserve(directory).borrow()
        var configuration = configuration
        let archiving = try Archiving(
            configuration.integrations.archive, directory: directory, isOnWorker: cluster != nil, cluster: cluster)
        configuration.integrations.archive.running = archiving
        // Tenants' processes would not hear of a follower's new datasets.
        if archiving?.isFollower == true { configuration.tenantProgram = nil }
        let remote = try RemoteCheckpoints(
            configuration.integrations.checkpoints, directory: directory, isInCluster: cluster != nil)
        try remote?.restoreIfEmpty()
        let opened: any ControlStore = if let cluster { cluster } else { try SQLiteControlStore(directory: directory) }
        let store = try archiving?.prepare(opened) ?? opened
        // A full disk must not stop the start. `up` tries again, and fails.
        if cluster == nil, archiving?.isFollower != true { try? UpRecord.migrate(directory, store) }
        try Files.removeTree(directory + "/scratch")
        let context = cluster.map { ClusterContext(member: $0, feed: ClusterFeed(following: $0.client)) }
        try self.init(configuration, directory, store, nil, context, TenantRecord.defaultName)
        if let block = cluster?.sessionBlock { sql.registry.useNumbers(SessionNumbers.range(ofBlock: block)) }
        remoteCheckpoints.withLock { $0 = remote }
        remote?.start(metrics)
        archiving?.start(self, store: store)
        loan?.end()
        // A database without a stream log is a temporary one, which is never started again.
        let watch = ResourceWatch(
            sql, datasets, reserve: configuration.keepsStreamLog ? DiskReserve(directory) : nil)
        resourceWatch.withLock { $0 = watch }
    }

    /// Those of one tenant's process. Blocks.
    package convenience init(
        _ start: TenantStart, _ store: LinkedControlStore, _ server: CallLink, cluster: ClusterContext?
    ) throws(LeibrixError) {
        let directory = Files.absolute(start.configuration.dataDirectory ?? "")
        let loan = DiskReserve(directory).borrow()
        var configuration = start.configuration
        configuration.integrations.archive.serverRole = ArchiveRole.of(server: server)
        configuration.integrations.archive.running = try Archiving(
            configuration.integrations.archive, directory: directory, isOnWorker: cluster != nil)
        try configuration.integrations.archive.running?.requireOwnArchive()
        try self.init(configuration, directory, store, server, cluster, start.tenant)
        archiving?.start(self, store: nil)
        loan?.end()
        let watch = ResourceWatch(sql, datasets, reserve: nil)
        resourceWatch.withLock { $0 = watch }
    }

    private init(
        _ configuration: Configuration, _ directory: String, _ records: any ControlStore, _ server: CallLink?,
        _ cluster: ClusterContext?, _ first: String
    ) throws(LeibrixError) {
        let (store, principals) = (server == nil ? records : nil, try PrincipalDirectory(store: records))
        (self.store, self.principals, archiving) = (store, principals, configuration.integrations.archive.running)
        let rules = PlaceRules(principals, directory: directory, secrets: configuration.secrets)
        self.rules = rules
        if store != nil {
            try rules.keepEarlierPlaces(
                principals, variables: configuration.secrets.merging(configuration.variables) { $1 })
        }
        let isolation = TenantIsolation(configuration, principals)
        let serves: @Sendable (String) -> Bool = { store == nil ? $0 == first : !isolation.applies(to: $0) }
        self.serves = serves
        let quotas: QuotaSource = try Self.quotas(configuration, directory, isolation, principals, server)
        var engine = try Self.datasets(configuration, directory, principals, rules, cluster?.member)
        engine.claimBudget = { quotas.claimDatasetMemory(held: $0, more: $1) }
        engine.awaitLoadTurn = { quotas.awaitLoadTurn() }
        engine.spreadsPolls = server != nil
        engine.loaderThreads = min(engine.loaderThreads, Int(principals.tenant(first)?.cpu ?? .max))
        engine.serves = serves
        if let cluster { engine.placedPeriods = { cluster.feed.view.periods(of: $0, at: cluster.member.name) } }
        engine.ownsDirectory = store != nil
        let datasets = DatasetEngine(configuration: engine, store: principals.store)
        self.datasets = datasets
        let own = principals.tenant(first) ?? TenantRecord(name: first)
        let homeDirectory = server != nil && cluster != nil ? directory + "/scratch" : directory
        let home = try TenantParts(
            own, configuration, homeDirectory, datasets, principals, rules, metrics, quotas, home: nil)
        self.home = home
        guard let streams = home.streams else { throw LeibrixError(.internal, "the first database has no streams") }
        (self.streams, sql) = (streams, home.sql)
        let processes = try Self.processes(configuration, isolation, principals, rules, home.sql, quotas, cluster)
        self.processes = processes
        cpu = ProcessCPU(quotas)
        history = Self.history(configuration, directory, first, home.sql, datasets, processes, cpu, serves)
        let homes = try Self.homes(configuration.cluster, directory, cluster) {
            principals.tenant($0) != nil && serves($0)
        }
        let shards = try homes.map { [metrics] (homes) throws(LeibrixError) in
            try ShardKeeper(Self.shards(configuration, directory, principals, homes, metrics), homes.member, datasets)
        }
        self.shards = shards
        tasks = homes.map { TaskHosts($0, configuration, principals, rules) }
        // On a worker the default tenant comes and goes with its home like any other. The first parts serve nobody, and keep what all sessions share.
        tenants = TenantService(
            home, homes == nil ? first : "", datasets, principals, rules, processes, homes, directory
        ) {
            [metrics] (tenant, place) throws(LeibrixError) in
            let metrics = tenant.name == first && place.database == nil ? metrics : MetricsRegistry()
            let parts = try TenantParts(
                tenant, database: place.database, configuration, directory, datasets, principals, rules, metrics,
                quotas, home: home.sql, cluster: homes, shards: shards, isReplica: place.isReplica)
            if let processes { parts.include { [weak processes] in processes?.rows(of: $0) ?? [] } }
            return parts
        }
        for tenant in principals.tenants where serves(tenant.name) { try tenants.removeForeignDatabases(of: tenant) }
        if let processes { home.include { [weak processes] in processes?.rows(of: $0) ?? [] } }
        datasets.setObserver(
            DatasetDependents(
                tenants: tenants, engine: datasets, store: principals.store, isFollower: archiving?.isFollower == true))
        try tenants.start()
        sql.setKeeper(tenants)
        // Not a weak reference to `sql`, which would put each of its retains on the runtime's slow path.
        _ = principals.follow { [weak self] writes, _ in self?.sql.terminateSessions(after: writes) }
        publishGauges(onlyTenant: store == nil ? first : nil)
    }

    private static func history(
        _ configuration: Configuration, _ directory: String, _ first: String, _ sql: SQLServer,
        _ datasets: DatasetEngine, _ processes: TenantProcesses?, _ cpu: ProcessCPU,
        _ serves: @escaping @Sendable (String) -> Bool
    ) -> UsageHistory {
        let visible: @Sendable () -> [String] = { [principals = sql.principals] in
            first == TenantRecord.defaultName
                ? principals.tenants.map(\.name) : principals.tenant(first).map { [$0.name] } ?? []
        }
        var sources = UsageHistory.Sources(served: { visible().filter(serves) }, visible: visible)
        sources.cpuNanos = { cpu.nanos }
        sources.datasetBytes = { [weak datasets] in
            datasets?.readySizes(tenant: $0).values.reduce(0) { $0 + $1.bytes } ?? 0
        }
        sources.saveOthers = { [weak processes] in for process in processes?.running ?? [] { process.saveHistory() } }
        return UsageHistory(
            sql.queries.usage, dataDirectory: directory, owner: first, usageDays: configuration.features.usageDays,
            datasetTables: datasets.systemTables(), sources)
    }

    private static func quotas(
        _ configuration: Configuration, _ directory: String, _ isolation: TenantIsolation,
        _ principals: PrincipalDirectory, _ server: CallLink?
    ) throws(LeibrixError) -> QuotaSource {
        if let server { return .server(server) }
        let suspended: [String] = principals.tenants.map(\.name).filter {
            Files.exists(Suspension.path(of: $0, in: directory))
        }
        let stored: ControlState = try principals.store.load(ControlScope(tenantsWithoutEpochs: suspended))
        return .own(TenantResources(configuration, isolation, stored: stored))
    }

    private static func processes(
        _ configuration: Configuration, _ isolation: TenantIsolation, _ principals: PrincipalDirectory,
        _ rules: PlaceRules, _ sql: SQLServer, _ quotas: QuotaSource, _ cluster: ClusterContext?
    ) throws(LeibrixError) -> TenantProcesses? {
        guard case .own(let resources) = quotas, let store = principals.store as? any DirectoryOwner else { return nil }
        var worker: WorkerTenants?
        if let cluster, let store = store as? WorkerStore {
            let directory = Files.absolute(configuration.dataDirectory ?? "")
            worker = try WorkerTenants(store, cluster.feed, directory: directory, isolation)
        }
        return TenantProcesses(configuration, isolation, principals, store, rules, home: sql, resources, worker: worker)
    }

    private static func homes(
        _ settings: ClusterSettings, _ directory: String, _ cluster: ClusterContext?,
        manages: @escaping @Sendable (String) -> Bool
    ) throws(LeibrixError) -> HomeKeeper? {
        guard let cluster else { return nil }
        return try HomeKeeper(
            cluster.member, cluster.feed, directory: directory, tls: try settings.tls(), leaseMS: settings.leaseMS,
            wantsStandby: settings.standby, manages: manages)
    }

    private static func shards(
        _ configuration: Configuration, _ directory: String, _ principals: PrincipalDirectory, _ homes: HomeKeeper,
        _ metrics: MetricsRegistry
    ) throws(LeibrixError) -> ShardConfiguration {
        let cluster = configuration.cluster
        var shards: ShardConfiguration = ShardConfiguration(
            tls: try cluster.tls(), patienceMS: cluster.leaseMS, exchangeBytesMax: cluster.exchangeBytes,
            view: { homes.view },
            engine: { name throws(LeibrixError) in
                try TenantParts.engine(
                    principals.tenant(name) ?? TenantRecord(name: name), nil, configuration, directory)
            })
        (shards.storesSubqueries, shards.parts) = (configuration.features.storesSubqueries, PartCounters(metrics))
        if Environment.variables["LEIBRIX_FAULT"] == "earlier-stages" { shards.stageVersion = .previous }
        shards.breaksOffAnswers = Environment.variables["LEIBRIX_FAULT"] == "broken-answers"
        return shards
    }

    private static func datasets(
        _ configuration: Configuration, _ directory: String, _ principals: PrincipalDirectory, _ rules: PlaceRules,
        _ cluster: (any ClusterMember)?
    ) throws(LeibrixError) -> DatasetEngineConfiguration {
        // Only sources want extensions: tables and streams are served without. A folder that was named must be there.
        if let named = configuration.extensions { _ = try ExtensionFolder.require(named) }
        var datasets = DatasetEngineConfiguration(
            dataDirectory: directory, extensionDirectory: ExtensionFolder.expected(configuration.extensions),
            loaderThreads: configuration.threads, loaderMemoryBytes: max(256 << 20, configuration.memory / 2),
            memoryBudgetBytes: Int64(configuration.datasetMemory), epochsMax: { principals.tenant($0)?.maxEpochs },
            faultPoint: Environment.variables["LEIBRIX_FAULT"])
        datasets.learnsRollups = configuration.features.autoRollups
        (datasets.restsWhenIdle, datasets.resume) = (cluster == nil, configuration.features.resume)
        datasets.jdbc = configuration.integrations.jdbc.runtime
        datasets.access = { rules.access(of: $0) }
        datasets.dialect = { principals.tenant($0)?.dialect ?? configuration.features.datasetDialect }
        datasets.tenantBytesMax = { principals.tenant($0)?.datasetMemoryBytes }
        if let cluster {
            datasets.loads = { cluster.mayLoad($0) }
            datasets.readyMark = { cluster.readyMark($0) }
            datasets.readyEpochs = { cluster.readySet($0)?.epochs }
            datasets.clusterSecret = cluster.secret
            datasets.willRefresh = { cluster.willRefresh($0) }
            datasets.admitEpochs = { (dataset, count) throws(LeibrixError) in
                try cluster.admit(epochs: count, of: dataset)
            }
        }
        return datasets
    }

    /// Brings all parts to records that others of the cluster changed. Blocks.
    package func follow(_ writes: [ControlWrite]) {
        let gates: [CommitGate] = writes.tenantsWithSeveralParts.map(principals.gate)
        for gate in gates { gate.close() }
        principals.follow(writes)
        datasets.follow(
            writes.filter { write in
                switch write.key {
                case .catalog(let name), .dataset(let name): serves(name.tenant)
                default: true
                }
            })
        for (tenant, number) in writes.compactMap(\.viewsCommit) {
            principals.gate(of: tenant).note(viewsCommit: number)
            tenants.opened(TenantPlace(tenant))?.coordinator?.catchUpViews()
        }
        for gate in gates { gate.open() }
        for write in writes {
            switch write {
            case .put(.tenant(let tenant)):
                let outcome = Self.caught { () throws(LeibrixError) in try tenants.tenantAltered(tenant) }
                if case .failure(let error) = outcome {
                    Log.warning("tenant.altered", .text("tenant", tenant.name), .text("error", error.description))
                }
            case .delete(.tenant(let name)): tenants.tenantDropped(name)
            default: break
            }
        }
    }

    private static func caught(_ body: () throws(LeibrixError) -> Void) -> Result<Void, LeibrixError> {
        do throws(LeibrixError) { return .success(try body()) } catch { return .failure(error) }
    }

    /// What the first client that looks around would wait for. Blocks.
    func warmUp() { (tenants.homes == nil ? home : try? tenants.open(TenantPlace(TenantRecord.defaultName)))?.warmUp() }

    /// Ends the processes of tenants, which let running statements finish for so long. Blocks.
    func closeProcesses(deadlineMS: Int) { processes?.close(deadlineMS: deadlineMS) }

    /// Copies all that is committed to the object store, if there is one. Blocks.
    package func uploadCheckpoint() throws(LeibrixError) { try remoteCheckpoints.withLock { $0 }?.upload() }

    /// The logs' last writes, and the right to the directory. Blocks.
    package func close() {
        resourceWatch.withLock { $0.take() }?.stop()
        archiving?.willClose()
        closeProcesses(deadlineMS: 0)
        history.close()
        tasks?.closeAll()
        home.close()
        tenants.close()
        archiving?.close()
        remoteCheckpoints.withLock { $0 }?.close()
        store?.close()
        IntegrationSettings.flushTraces()
    }

    /// A tenant's process computes them for each report, so it must not walk over all tenants.
    private func publishGauges(onlyTenant: String?) {
        let datasets = datasets
        let (principals, processes) = (principals, processes)
        metrics.computed("leibrix_rollup_bytes", "Bytes of rollups in this process.") {
            datasets.accelerator.bytes.rollups
        }
        metrics.computed("leibrix_partial_cache_bytes", "Bytes of cached partial aggregates in this process.") {
            datasets.accelerator.bytes.partials
        }
        metrics.computed("leibrix_kernel_cache_bytes", "Bytes of the scan kernels' ids, indexes and selections.") {
            datasets.accelerator.kernelBytes
        }
        metrics.computed("leibrix_datasets", "Datasets there are.") {
            let others = processes?.reports.reduce(0) { $0 + $1.datasets } ?? 0
            let suspended: Int = processes?.suspended.values.reduce(0) { $0 + $1.datasets } ?? 0
            let names: [String] = onlyTenant.map { [$0] } ?? principals.tenants.map(\.name)
            return names.reduce(others + suspended) { $0 + datasets.datasets(tenant: $1).count }
        }
        if let processes {
            metrics.computed("leibrix_tenants_suspended", "Tenants that are suspended now.") {
                processes.suspended.count
            }
            metrics.computed("leibrix_loads_waiting", "Loads that wait for their turn on this machine.") {
                processes.resources.share.loadCounts.waiting
            }
        }
        if let shards {
            metrics.computed("leibrix_stages_running", "Stages that run or wait at this worker's shards.") {
                shards.runningStages
            }
        }
        metrics.computed("leibrix_tables_damaged", "Tables with a damaged file, in open databases.") {
            [weak tenants = self.tenants] in
            (processes?.reports ?? []).reduce(tenants?.damagedTableCount ?? 0) { $0 + $1.damagedTables }
        }
        metrics.computed("leibrix_resident_bytes", "Bytes of all epochs held.") { [weak self] in
            Int(self?.residentBytes ?? 0)
        }
    }

    /// Of this process and its tenants'.
    package var residentBytes: Int64 {
        (processes?.reports ?? []).reduce(datasets.residentBytes) { $0 + $1.residentBytes }
    }

    /// A system table as this process has it. On a worker a tenant's streams are not in the first parts. Blocks.
    package func systemTable(_ name: String, of tenant: String) -> SystemTable? {
        let own = tenants.opened(TenantPlace(tenant))
        if name == "mirrors", let table = own?.systemTable(name) { return table }
        return own?.streams?.systemTables.first { $0.name == name } ?? home.systemTable(name)
    }

    /// One line for each dataset of the default tenant that nothing can be read of yet. Other tenants neither take the
    /// server out of a load balancer, nor have their names shown without a login.
    func reasonsNotReady() -> [String] {
        principals.tenants.filter { $0.name == TenantRecord.defaultName }.flatMap { tenant in
            datasets.datasets(tenant: tenant.name).compactMap { dataset in
                guard (store as? WorkerStore)?.mayLoad(dataset.spec.key) ?? true else { return nil }
                if let mark = (store as? WorkerStore)?.readyMark(dataset.spec.key), dataset.sourceMark ?? mark != mark,
                    let failure = datasets.failure(of: dataset.spec.key), failure.code != .serializationFailure
                {
                    return "dataset \(dataset.spec.name): the copy is outdated: \(failure.message)"
                }
                guard
                    case .notReady(let error, _) = datasets.readiness(tenant: tenant.name, name: dataset.spec.key.name)
                else { return nil }
                return "dataset \(dataset.spec.name): \(error.message)"
            }
        }
    }
}
