// What serves one tenant's statements: a DuckDB of its own (memory and threads are the tenant's), the relations published
// into it, pg_catalog over them, tables with a log of their own, and the SQL layer. Epochs are mapped once and shared by
// whoever they are published to.
internal import Acceleration
internal import Backups
package import Base
package import Catalog
internal import ClusterAdministration
package import ClusterStore
internal import ColumnBinding
internal import Columnar
internal import Confinement
internal import ControlStore
internal import Coordination
package import DatasetEngine
package import DuckDBKit
internal import EngineStatements
package import ExternalAccess
package import Mirrors
internal import Platform
internal import PostgresCatalog
internal import RelationDescriptions
package import Replicas
internal import Scheduling
package import ServerConfiguration
internal import ServerResources
package import Session
internal import Shards
package import StreamHost
package import TableEngine

package final class TenantParts: Sendable {
    /// Schemas of the engine's relations besides public.
    private static let schemas = ["leibrix", "pg_catalog", "information_schema"]

    /// In a cluster, the home that has `folder`.
    let homeID: HomeID
    package let folder: String
    package let sql: SQLServer
    package let tables: TableEngine
    /// nil for a database that CREATE DATABASE made: datasets and streams are in the tenant's first.
    package let streams: StreamHost?
    package let relations: RelationCatalog
    package let mirrors: MirrorEngine?
    private let tails: TailTrimmer?
    private let archive: DatabaseArchiving
    /// nil outside a cluster.
    let coordinator: DatabaseCoordinator?
    /// nil outside a cluster, and in all databases but the first.
    package let replicas: ReplicaService?
    private let catalog: PostgresCatalog
    private let description: CatalogDescription
    private let systemRows: SystemRows
    private let connection: Connection
    private let defaults: (memory: Int, tableMemory: Int, threads: Int)
    private let database: String?
    private let resultCacheBytesMax: Int
    /// Cached results take at most this part of the working memory.
    private static let resultCacheDivisor = 8

    /// Blocks. `home` is nil for the first database of the process's first tenant. The default tenant's engines have the server's memory and threads.
    init(
        _ tenant: TenantRecord, database name: String? = nil, _ configuration: Configuration, _ directory: String,
        _ datasets: DatasetEngine,
        _ principals: PrincipalDirectory, _ rules: PlaceRules, _ metrics: MetricsRegistry, _ quotas: QuotaSource,
        home: SQLServer?, cluster: HomeKeeper? = nil, shards: ShardKeeper? = nil, isReplica: Bool = false
    ) throws(LeibrixError) {
        defaults = (configuration.memory, configuration.tableMemory, configuration.threads)
        database = name
        resultCacheBytesMax = configuration.features.resultCache
        let (storage, folder) = try Self.storage(tenant, name, directory, cluster, isReplica: isReplica)
        (homeID, self.folder) = (tenant.home(of: name), folder)
        let isHome = tenant.name == TenantRecord.defaultName && name == nil
        var tableOptions = try Self.tables(tenant, name, configuration, folder, storage.disk, isHome: isHome)
        tableOptions.borrowDiskSpace = { DiskReserve(directory).borrow() }
        archive = try DatabaseArchiving(tenant, name, configuration, tableOptions, home: storage.home)
        tables = archive.tables
        coordinator = cluster.flatMap { [archive] homes in
            let place = TenantPlace(tenant.name, database: name)
            return storage.home.map { DatabaseCoordinator(place, homes, $0, archive, configuration, principals) }
        }
        let definitions: any ControlStore = try Self.streamDefinitions(storage, principals, coordinator)
        let engine = try Self.open(Self.engine(tenant, name, configuration, directory))
        connection = try engine.connect()
        shards?.install(into: connection)
        for function in configuration.functions.scalars { try connection.register(function) }
        streams =
            name != nil || isReplica
            ? nil
            : try StreamHost(
                Self.streams(tenant.name, configuration, storage, rules, cluster, datasets), store: definitions,
                database: engine, tables: tables, isWaiting: true)
        mirrors = streams.map { [tables] in
            MirrorEngine(
                tables, $0, tenant: tenant.name, store: principals.store, rules,
                home: Self.mirrorHome(tenant.name, cluster, storage.home))
        }
        relations = try RelationCatalog(attachingTo: connection, name: "lbx")
        for schema in Self.schemas { relations.addSchema(schema) }
        let description = CatalogDescription(
            name == nil ? datasets : nil, tables, streams, principals, tenant: tenant.name, database: name, quotas,
            cluster, archive: Archiving.systemTable(configuration.integrations.archive.running))
        self.description = description
        description.mirrors.withLock { [mirrors] in $0 = mirrors?.systemTables(tenant: tenant.name) ?? [] }
        let relations = relations
        // Roles and databases are the directory's.
        catalog = PostgresCatalog(
            version: { [weak relations] in (relations?.version ?? 0) &+ principals.version },
            snapshot: { description.snapshot() }, live: description.live)
        try catalog.install(into: connection, relations: relations)
        let local = LocalState(tenant.name, datasets, relations, tables, streams, principals, coordinator)
        replicas = name == nil ? cluster.map { ReplicaService(local, $0, role: storage.replicaRole) } : nil
        sql = try SQLServer(
            Self.sql(tenant, name, configuration, coordinator, replicas, description.signals, tables), engine: engine,
            principals: principals,
            datasets: name == nil
                ? DatasetService(datasets, relations, principals, tenant: tenant.name, cluster: cluster, shards: shards)
                : nil, tables: tables,
            streams: streams, metrics: metrics,
            relationNumbers: RelationNumbering(catalog, relations, datasets, principals).lookup, home: home,
            tenant: isHome ? nil : tenant.name)
        let hasTables: @Sendable () -> Bool = { storage.home?.isClaimed ?? (configuration.gateways == nil) }
        let trims = streams != nil && sql.configuration.follower == nil
        tails = !trims ? nil : TailTrimmer(tenant: tenant.name, datasets, tables, sql, isHome: hasTables)
        description.completed(by: sql)
        sql.mirrors.withLock { [mirrors] in $0 = mirrors }
        for aggregate in configuration.functions.aggregates { try connection.register(aggregate) }
        try catalog.readFunctions(of: connection)
        systemRows = SystemRows(description.systemTables)
        try start(tenant, datasets, cluster, engine, directory, ownsTables: hasTables() && !isReplica)
    }

    private static func streamDefinitions(
        _ storage: TenantStorage, _ principals: PrincipalDirectory, _ coordinator: DatabaseCoordinator?
    ) throws(LeibrixError) -> any ControlStore {
        guard let coordinator else { return principals.store }
        return try StreamDefinitions(storage, worker: principals.store, coordinator)
    }

    private static func mirrorHome(_ tenant: String, _ cluster: HomeKeeper?, _ copy: HomeCopy?) -> MirrorHome? {
        guard let cluster, let copy else { return nil }
        return MirrorHome(secret: cluster.member.secret, tenant: tenant) { () throws(LeibrixError) in
            try copy.confirmPrimary()
        }
    }

    private func publishRelations(of tenant: TenantRecord, _ datasets: DatasetEngine) throws(LeibrixError) {
        try relations.publish(systemRows.relations)
        if database == nil { try datasets.attach(relations, tenant: tenant.name) }
        if database == nil { datasets.accelerator.followMirrors(in: relations, tenant: tenant.name) }
        try tables.attach(relations) { [catalog, description] tables, token, hidden in
            catalog.overlay(token: token) { description.snapshot(tables, hiding: hidden) }
        }
    }

    private static func storage(
        _ tenant: TenantRecord, _ database: String?, _ directory: String, _ cluster: HomeKeeper?, isReplica: Bool
    ) throws(LeibrixError) -> (storage: TenantStorage, folder: String) {
        guard let cluster else {
            let storage = TenantStorage(folder: DataLayout.folder(of: tenant.name, directory))
            return (storage, DataLayout.folder(of: database, in: storage.folder))
        }
        let home = tenant.home(of: database)
        let storage = try isReplica ? cluster.replicaStorage(of: tenant.name, in: directory) : cluster.storage(of: home)
        guard let database, home.part == nil else { return (storage, storage.folder) }
        let inner = DataLayout.folder(of: database, in: storage.folder)
        try DatabaseDetach.checkStillHere(database, of: tenant.name, in: inner, cluster.view)
        return (storage, inner)
    }

    private func start(
        _ tenant: TenantRecord, _ datasets: DatasetEngine, _ cluster: HomeKeeper?, _ engine: Database,
        _ directory: String, ownsTables: Bool
    ) throws(LeibrixError) {
        if ownsTables, sql.configuration.follower == nil { try sql.commitIntents(of: tenant.name).resolve() }
        try publishRelations(of: tenant, datasets)
        if let cluster, database == nil {
            try coordinator?.start(ReplicaFreshness(tenant.name, cluster.member, datasets, relations))
        }
        // Streams are made again with the functions that CREATE had: all are installed by now.
        if let streams {
            StreamMemory(streams).setLimit(tenant.memoryBytes.map { Int(clamping: $0) } ?? defaults.memory)
        }
        streams?.followDatasets { [weak sql] in
            sql?.datasets?.directory.dataset(schema: $0.schema, name: $0.name)?.renames ?? [:]
        }
        try streams?.open()
        if let streams { StreamOwners(streams).removeUnknownRoles { sql.principals.user($0) != nil } }
        try archive.start(streams, mirrors, sql, engine)
        try streams?.attach(relations)
        sql.renewViews()
        if let streams { ViewMaintenance(streams).recover() }
        tables.startMaintenance()
        streams?.start()
        if let streams { TaskHome.start(streams) }
        mirrors?.runStatements(by: ServerStatements(sql, engine: engine, datasets, tenant: tenant.name))
        // On a worker, tables outside its homes are served to nobody, and their slots are not its own.
        if cluster != nil || sql.configuration.gateways == nil { mirrors?.start() }
        tails?.start()
        if cluster == nil {
            sql.keepRecipes(in: folder)
        } else if database == nil {
            sql.keepRecipes(in: WorkerRecipes.folder(of: tenant.name, in: directory))
        }
    }

    /// Something of this database that a role owns or has privileges for, in words.
    package func object(naming role: String) -> String? {
        RoleDependents(tables.catalog, streams: streams?.namedObjects ?? [], mirrors: mirrors).object(naming: role)
    }

    /// A relation of schema leibrix.
    package func systemTable(_ name: String) -> SystemTable? { description.systemTable(name) }

    var systemTables: [SystemTable] { description.systemTables }

    /// Rows of the same system tables in other processes, for those who may see everything.
    func include(_ others: @escaping @Sendable (SystemTable) -> [[Value]]) { description.include(others) }

    /// For pg_database_size: the bytes of datasets and tables, as their system tables have them.
    package func bytes() throws(LeibrixError) -> Int64 {
        var total = description.snapshot().relations.reduce(Int64(0)) { $0 + $1.bytes }
        for table in tables.systemTables where table.name == "tables" {
            guard let column = table.position(of: "bytes") else { continue }
            for row in try table.rows() { if case .integer(let bytes) = row[column] { total += bytes } }
        }
        return total
    }

    func measureDatabases(_ bytes: @escaping @Sendable (String) -> Int64?) {
        description.databaseBytes.withLock { $0 = Callback(bytes) }
    }

    /// What the first client that looks around would wait for. Blocks.
    func warmUp() { _ = catalog.model }

    private static func tables(
        _ tenant: TenantRecord, _ database: String?, _ configuration: Configuration, _ directory: String,
        _ disk: any Disk, isHome: Bool
    ) throws(LeibrixError) -> TableEngineConfiguration {
        try disk.createDirectory(directory)
        var tables = TableEngineConfiguration()
        tables.directory = directory
        let memory = tenant.memoryBytes.map { Int(clamping: $0) } ?? configuration.tableMemory
        tables.memoryMax = tenant.share(of: memory, database: database)
        tables.hasFreeMemory = { FreeMemory.allows($0) }
        tables.loadsIndexesBehind = true
        tables.allocatesLogLate = !isHome || configuration.gateways != nil
        tables.disk = disk
        tables.fault = Environment.variables["LEIBRIX_FAULT"]
        return tables
    }

    package static func streams(
        _ tenant: String, _ configuration: Configuration, _ storage: TenantStorage, _ rules: PlaceRules,
        _ cluster: HomeKeeper?, _ datasets: DatasetEngine? = nil
    ) -> StreamHostConfiguration {
        var streams = StreamHostConfiguration(directory: storage.folder + "/streams")
        streams.tenant = tenant
        streams.disk = storage.disk
        if let cluster, let copy = storage.home {
            streams.taskRole = .home(TaskRegistry(TaskRecords(tenant: tenant, homes: cluster, copy: copy)))
        }
        streams.tableFormats = ["parquet": ParquetFiles.shared]
        if let fault = Environment.variables["LEIBRIX_FAULT"] {
            streams.fault = { if $0 == fault { ProcessEnd.now(137) } }
        }
        if let fault = configuration.fault { streams.fault = fault }
        if let checkpointMS = configuration.checkpointMS { streams.checkpointMS = checkpointMS }
        streams.clock = configuration.clock
        streams.keepsLog = configuration.keepsStreamLog
        streams.cores = configuration.streamCores
        streams.usesJIT = configuration.features.usesStreamJIT
        streams.allocatesLogLate = true
        streams.variables = configuration.variables
        streams.timeSliceMS = configuration.features.streamTimeSliceMS
        streams.secrets = { rules.secrets(of: tenant) }
        streams.checkPlace = { (place) throws(LeibrixError) in try rules.check(place, of: tenant) }
        streams.addressPolicy = { rules.addresses(of: tenant) }
        if let datasets {
            streams.awsCredentials = { () throws(LeibrixError) in try datasets.awsCredentials(for: tenant) }
            streams.hasDataset = { name in datasets.datasets(tenant: tenant).contains { $0.spec.name == name.key } }
        }
        streams.connectors = configuration.connectors
        configuration.integrations.archive.running?.adjust(&streams)
        LookupSources.add(to: configuration.connectors, extensions: configuration.extensions)
        let uploads = Files.absolute(configuration.dataDirectory ?? "") + "/scratch"
        ExternalConnectors.add(to: configuration.connectors, extensions: configuration.extensions, scratch: uploads)
        return streams
    }

    /// Nothing was made here that is more than a definition's worth.
    package var isEmpty: Bool {
        tables.catalog.tables.isEmpty && tables.catalog.views.isEmpty && streams?.objects.isEmpty ?? true
    }

    /// It holds nothing, and an archive knows that.
    package var mayClose: Bool { isEmpty && archive.isSettled }

    /// Whether closing it now would leave nothing to upload.
    var isArchived: Bool { archive.isSettled }

    /// Before its tenant is dropped. Blocks.
    func finishArchive() throws(LeibrixError) { try archive.finish() }

    /// The logs' last writes. Blocks.
    package func close() {
        sql.stopReruns()
        tails?.close()
        mirrors?.close()
        coordinator?.stop()
        archive.close(isEmpty: isEmpty) {
            streams?.close()
            tables.close()
        }
    }

    /// After `close`, with nobody connected: lets go of what the engine's instance and its parts hold of each other, so that all of it ends. Blocks.
    func release() {
        systemRows.close()
        description.close()
        tables.detach()
    }

    package static func engine(
        _ tenant: TenantRecord, _ name: String?, _ configuration: Configuration, _ directory: String
    ) throws(LeibrixError) -> DatabaseConfiguration {
        let scratch =
            directory + "/scratch/" + DataLayout.hexadecimal(tenant.name)
            + (name.map { "." + DataLayout.hexadecimal($0) } ?? "")
        try Files.createDirectory(scratch)
        return DatabaseConfiguration(
            threads: tenant.cpu.map { Int(clamping: $0) } ?? configuration.threads,
            memoryLimit: tenant.share(
                of: tenant.memoryBytes.map { Int(clamping: $0) } ?? configuration.memory, database: name),
            // Nobody makes secrets here, and the folder in which DuckDB would look for some is not the clients' to know.
            settings: ["temp_directory": scratch, "allow_persistent_secrets": "false"])
    }

    private static func sql(
        _ tenant: TenantRecord, _ name: String?, _ configuration: Configuration, _ cluster: DatabaseCoordinator?,
        _ replicas: ReplicaService?, _ signals: (any SessionSignals)?, _ tables: TableEngine
    ) -> SQLServerConfiguration {
        var sql = SQLServerConfiguration()
        if let name { sql.database = name }
        sql.gateways = configuration.gateways
        sql.auditDirectory =
            configuration.features.keepsAuditLog ? configuration.dataDirectory.map { $0 + "/audit" } : nil
        (sql.cluster, sql.signals) = (cluster, signals)
        (sql.replicas, sql.isReplica) = (replicas, replicas != nil && cluster == nil)
        sql.follower = configuration.integrations.archive.running?.followerControl(tenant, name)
        if let archiving = configuration.integrations.archive.running {
            sql.fence = { [weak tables] in archiving.fence ?? tables?.writePause }
        }
        sql.connectionsMax = configuration.maxConnections
        sql.queueMax = configuration.features.queuedStatementsMax
        sql.executorsMax = configuration.features.executorsMax
        sql.memoryWaitMS = configuration.features.memoryWaitMS
        sql.concurrency = max(2, (tenant.cpu.map { Int(clamping: $0) } ?? configuration.threads) * 2)
        sql.productVersion = Version.current
        let memory = tenant.share(
            of: tenant.memoryBytes.map { Int(clamping: $0) } ?? configuration.memory, database: name)
        sql.resultCacheBytesMax = min(configuration.features.resultCache, memory / resultCacheDivisor)
        let threads = tenant.cpu.map { Int(clamping: $0) } ?? configuration.threads
        sql.checksKeptPlans = Environment.variables["LBX_CHECK_KEPT_PLANS"] != nil
        sql.fault = Environment.variables["LEIBRIX_FAULT"]
        sql.rerunPercent = configuration.features.rerunCPUPercent
        sql.backgroundNanosPerSecond = cpuRate(tenant, name, threads, percent: SchedulingLimits.busyCPUPercent)
        sql.choosesPlansByCost = configuration.features.choosesPlansByCost
        sql.storesSubqueries = configuration.features.storesSubqueries
        sql.relearnsSlowly = configuration.features.resume != nil
        return sql
    }

    /// In nanoseconds of CPU a second. A tenant's databases share it as they do its memory.
    private static func cpuRate(_ tenant: TenantRecord, _ database: String?, _ threads: Int, percent: Int) -> Int {
        tenant.share(of: min(threads, 1 << 16) * percent * 10_000_000, database: database)
    }

    /// Brings the engine to the tenant's bounds. Blocks.
    package func apply(_ tenant: TenantRecord) throws(LeibrixError) {
        let memory = tenant.share(
            of: tenant.memoryBytes.map { Int(clamping: $0) } ?? defaults.memory, database: database)
        let threads = tenant.cpu.map { Int(clamping: $0) } ?? defaults.threads
        tables.memoryMax = tenant.share(
            of: tenant.memoryBytes.map { Int(clamping: $0) } ?? defaults.tableMemory, database: database)
        if let streams {
            StreamMemory(streams).setLimit(tenant.memoryBytes.map { Int(clamping: $0) } ?? defaults.memory)
        }
        sql.limitBackgroundWork(
            cpuNanosPerSecond: Self.cpuRate(tenant, database, threads, percent: SchedulingLimits.busyCPUPercent))
        sql.resizeResultCache(to: min(resultCacheBytesMax, memory / Self.resultCacheDivisor))
        try ThreadPriority.queries.run(name: "duckdb") { [connection] () throws(LeibrixError) in
            try connection.execute("SET memory_limit = '\(memory)B'; SET threads = \(threads)")
        }
    }

    /// DuckDB's workers inherit the priority of the thread that opens it, or changes their number.
    private static func open(_ configuration: DatabaseConfiguration) throws(LeibrixError) -> Database {
        try ThreadPriority.queries.run(name: "duckdb") { () throws(LeibrixError) in try Database(configuration) }
    }
}
