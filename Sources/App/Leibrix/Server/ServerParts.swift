// What serves statements, below the doors, made in the order of the floors:
//
//   control store -> users -> datasets -> a tenant's parts: query engine (DuckDB), relations, pg_catalog, SQL layer
//
// The same parts are a server, whose first tenant is "default", and a tenant's own process, which has that tenant alone and the server's control store
// over a link.
//
// The SQL layer locks the engine's settings and its way to files and networks, so it comes after all that is installed.
internal import Acceleration
internal import Base
internal import Catalog
internal import ClusterStore
internal import Columnar
internal import ControlStore
internal import DatasetEngine
internal import Platform
internal import PostgresCatalog
internal import Session
internal import Shards
internal import StreamHost
internal import TableEngine

final class ServerParts: Sendable {
    /// The directory's or the cluster's; nil in a tenant's process.
    private let store: (any ControlStore)?
    let principals: PrincipalDirectory
    let datasets: DatasetEngine
    /// The first tenant's SQL layer.
    let sql: SQLServer
    let metrics = MetricsRegistry()
    let home: TenantParts
    /// The first tenant's.
    let streams: StreamHost
    let tenants: TenantService
    private let processes: TenantProcesses?
    let rules: PlaceRules
    /// A worker's.
    let shards: ShardKeeper?

    /// What doors open sessions at.
    var servers: TenantServers { tenants.servers }

    /// The server's; in a cluster definitions come from its store. Blocks.
    convenience init(_ configuration: Configuration, cluster: WorkerStore? = nil) throws(LeibrixError) {
        let directory = Files.absolute(configuration.dataDirectory ?? "")
        try Files.createDirectory(directory)
        let store: any ControlStore = if let cluster { cluster } else { try SQLiteControlStore(directory: directory) }
        try Files.removeTree(directory + "/scratch")
        try self.init(configuration, directory, store, cluster, try PrincipalDirectory(store: store), TenantRecord.defaultName)
    }

    /// Those of one tenant's process. Blocks.
    convenience init(_ start: TenantStart, _ store: LinkedControlStore) throws(LeibrixError) {
        try self.init(start.configuration, Files.absolute(start.configuration.dataDirectory ?? ""), nil, nil, try PrincipalDirectory(store: store), start.tenant)
    }

    private init(
        _ configuration: Configuration, _ directory: String, _ store: (any ControlStore)?, _ cluster: WorkerStore?, _ principals: PrincipalDirectory, _ first: String
    ) throws(LeibrixError) {
        self.store = store
        self.principals = principals
        let rules = PlaceRules(principals, directory: directory, secrets: configuration.secrets)
        self.rules = rules
        if store != nil { try rules.keepEarlierPlaces(principals, variables: configuration.secrets.merging(configuration.variables) { $1 }) }
        let isolation = TenantIsolation(configuration, principals)
        let serves: @Sendable (String) -> Bool = { store == nil ? $0 == first : !isolation.applies(to: $0) }
        var engine = try Self.datasets(configuration, directory, principals, rules, cluster)
        engine.serves = serves
        engine.ownsDirectory = store != nil
        let datasets = DatasetEngine(configuration: engine, store: principals.store)
        self.datasets = datasets
        let own = principals.tenant(first) ?? TenantRecord(name: first)
        let home = try TenantParts(own, configuration, directory, datasets, principals, rules, metrics, home: nil)
        self.home = home
        guard let streams = home.streams else { throw LeibrixError(.internal, "the first database has no streams") }
        self.streams = streams
        sql = home.sql
        // Those of a worker would need the cluster's store.
        let processes = (store as? SQLiteControlStore).map { TenantProcesses(configuration, isolation, principals, $0, rules, home: home.sql, datasets) }
        self.processes = processes
        let settings = configuration.cluster
        let homes = try cluster.map { (store) throws(LeibrixError) in
            try HomeKeeper(store, directory: directory, tls: try settings.tls(), leaseMS: settings.leaseMS, wantsStandby: settings.standby)
        }
        let shards: ShardKeeper? = if let cluster, let homes { try ShardKeeper(Self.shards(configuration, directory, principals, homes), cluster, datasets) } else { nil }
        self.shards = shards
        // On a worker the default tenant comes and goes with its home like any other. The first parts serve nobody, and keep what all sessions share.
        tenants = TenantService(home, homes == nil ? first : "", datasets, principals, rules, processes, homes, directory) {
            [metrics] (tenant, database) throws(LeibrixError) in
            let metrics = tenant.name == first && database == nil ? metrics : MetricsRegistry()
            return try TenantParts(
                tenant, database: database, configuration, directory, datasets, principals, rules, metrics, home: home.sql, cluster: homes, shards: shards)
        }
        for tenant in principals.tenants where serves(tenant.name) { try tenants.removeForeignDatabases(of: tenant) }
        if let processes { home.include { [weak processes] in processes?.rows(of: $0) ?? [] } }
        try tenants.start()
        sql.setKeeper(tenants)
        publishGauges()
    }

    private static func shards(
        _ configuration: Configuration, _ directory: String, _ principals: PrincipalDirectory, _ homes: HomeKeeper
    ) throws(LeibrixError) -> ShardConfiguration {
        let cluster = configuration.cluster
        return ShardConfiguration(
            tls: try cluster.tls(), patienceMS: cluster.leaseMS, exchangeBytesMax: cluster.exchangeBytes, view: { homes.view },
            engine: { name throws(LeibrixError) in try TenantParts.engine(principals.tenant(name) ?? TenantRecord(name: name), nil, configuration, directory) })
    }

    private static func datasets(
        _ configuration: Configuration, _ directory: String, _ principals: PrincipalDirectory, _ rules: PlaceRules, _ cluster: WorkerStore?
    ) throws(LeibrixError) -> DatasetEngineConfiguration {
        // Only sources want extensions: tables and streams are served without. A folder that was named must be there.
        if let named = configuration.extensions { _ = try ExtensionFolder.require(named) }
        var datasets = DatasetEngineConfiguration(
            dataDirectory: directory, extensionDirectory: ExtensionFolder.expected(configuration.extensions),
            loaderThreads: configuration.threads, loaderMemoryBytes: max(256 << 20, configuration.memory / 2),
            memoryBudgetBytes: Int64(configuration.datasetMemory), epochsMax: { principals.tenant($0)?.maxEpochs },
            faultPoint: Environment.variables["LEIBRIX_FAULT"])
        datasets.learnsRollups = configuration.autoRollups
        datasets.access = { rules.access(of: $0) }
        if let cluster {
            datasets.loads = { cluster.mayLoad($0) }
            datasets.readyMark = { cluster.readyMark($0) }
            datasets.willRefresh = { cluster.willRefresh($0) }
        }
        return datasets
    }

    /// Brings all parts to records that others of the cluster changed. Blocks.
    func follow(_ writes: [ControlWrite]) {
        principals.follow(writes)
        datasets.follow(writes)
        for write in writes {
            switch write {
            case .put(.tenant(let tenant)):
                if case .failure(let error) = Self.caught({ () throws(LeibrixError) in try tenants.tenantAltered(tenant) }) {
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

    /// The logs' last writes, and the right to the directory. Blocks.
    func close() {
        closeProcesses(deadlineMS: 0)
        home.close()
        tenants.close()
        store?.close()
    }

    private func publishGauges() {
        let datasets = datasets
        let (principals, processes) = (principals, processes)
        metrics.computed("leibrix_rollup_bytes", "Bytes of rollups in this process.") {
            datasets.accelerator.bytes.rollups
        }
        metrics.computed("leibrix_partial_cache_bytes", "Bytes of cached partial aggregates in this process.") {
            datasets.accelerator.bytes.partials
        }
        metrics.computed("leibrix_datasets", "Datasets there are.") {
            let others = processes?.reports.reduce(0) { $0 + $1.datasets } ?? 0
            return principals.tenants.reduce(others) { $0 + datasets.datasets(tenant: $1.name).count }
        }
        if let shards { metrics.computed("leibrix_stages_running", "Stages that run or wait at this worker's shards.") { shards.runningStages } }
        metrics.computed("leibrix_resident_bytes", "Bytes of all epochs held.") {
            Int((processes?.reports ?? []).reduce(datasets.residentBytes) { $0 + $1.residentBytes })
        }
    }

    /// One line a dataset that nothing can be read of yet.
    func reasonsNotReady() -> [String] {
        principals.tenants.flatMap { tenant in
            datasets.datasets(tenant: tenant.name).compactMap { dataset in
                guard (store as? WorkerStore)?.mayLoad(dataset.spec.key) ?? true else { return nil }
                guard case .notReady(let error, _) = datasets.readiness(tenant: tenant.name, name: dataset.spec.name) else { return nil }
                return "dataset \(dataset.spec.name): \(error.message)"
            }
        } + (processes?.reports ?? []).flatMap(\.reasons)
    }
}
