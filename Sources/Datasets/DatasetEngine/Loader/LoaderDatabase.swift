internal import Base
internal import Catalog
internal import DuckDBKit
internal import Platform
internal import Synchronization

/// The DuckDB instances that read sources: bounded threads and memory, extensions from files alone. One is opened when a source is
/// first asked, so that a restart serves without it.
///
/// Tenants never share one, because attachments and the keys of object stores are found by name and place all over an instance. What a
/// tenant reads of lakes goes through one; each connection to a server has one alone as long as it lasts (see `needsOwnInstance`).
final class LoaderDatabase: Sendable {
    private struct Instances {
        var shared: [String: Database] = [:]
        /// By tenant. One that only this list refers to is free.
        var own: [String: [Database]] = [:]
    }

    private let configuration: DatabaseConfiguration
    private let scratch: String
    private let instances = Lock(Instances())
    /// Where each has its temporary files.
    private let folders = Lock<[String]>([])
    private let extensionDirectory: String
    let lakes: LakeContext
    let access: @Sendable (_ tenant: String) -> SourceAccess?

    init(_ configuration: DatasetEngineConfiguration, engine: EngineLine? = nil) {
        access = configuration.access
        lakes = LakeContext(configuration, engine: engine)
        extensionDirectory = configuration.extensionDirectory
        scratch = Self.scratch(in: configuration.dataDirectory)
        self.configuration = DatabaseConfiguration(
            threads: configuration.loaderThreads, memoryLimit: configuration.loaderMemoryBytes,
            settings: ["preserve_insertion_order": "false", "enable_external_file_cache": "false"])
    }

    /// What DuckDB has no room for in memory; of no use after an end.
    static func scratch(in dataDirectory: String) -> String { dataDirectory + "/loader.tmp" }

    /// Where an instance has its temporary files.
    static func folder(of connection: Connection) throws(LeibrixError) -> String {
        try connection.rows("SELECT current_setting('temp_directory')").first?.first?.text ?? ""
    }

    /// A folder for what an instance reads beside its sources, which it may do whatever else it may. It is there until the request is done.
    static func notes(of connection: Connection) throws(LeibrixError) -> String {
        let folder: String = try folder(of: connection)
        try Files.createDirectory(folder + "/notes")
        return folder + "/notes"
    }

    /// After a request.
    func clear() {
        lakes.detachAll()
        for folder in folders.withLock({ $0 }) where Files.exists(folder + "/notes") {
            try? Files.removeTree(folder + "/notes")
            // DuckDB takes away only what it made.
            if let left = try? Files.list(folder), left.isEmpty { try? Files.removeTree(folder) }
        }
    }

    /// Of a tenant that may not read everything an instance reads either files or servers.
    private func open(for tenant: String, isForServers: Bool) throws(LeibrixError) -> Database {
        var own = configuration
        // Several processes have theirs here.
        let folder = "\(scratch)/\(String(Random.integer(UInt64.self), radix: 16))"
        own.settings["temp_directory"] = folder
        folders.withLock { $0.append(folder) }
        try Files.createDirectory(scratch)
        let made = try Database(own)
        // Clients' statements run here, too, while a dataset is not READY.
        let connection = try made.connect()
        try connection.installDialectForDatasets()
        connection.installRemoteTables()
        connection.installFilePruning()
        if let directories = access(tenant)?.directories {
            try Self.confine(
                made, to: directories, isForServers: isForServers, wanted: lakes.expectedExtensions,
                extensions: extensionDirectory)
        }
        return made
    }

    func sharedDatabase(of tenant: String) throws(LeibrixError) -> Database {
        let found = instances.withLock { instances in
            DatasetEngine.caught { () throws(LeibrixError) in
                if let known = instances.shared[tenant] { return known }
                let made = try open(for: tenant, isForServers: false)
                instances.shared[tenant] = made
                return made
            }
        }
        return try found.get()
    }

    /// One that no other connection uses. It is free again when the connection is gone.
    private func ownConnection(of tenant: String) throws(LeibrixError) -> Connection {
        var surplus: [Database] = []
        defer { withExtendedLifetime(surplus) {} }
        let found = instances.withLock { instances -> Result<Connection, LeibrixError> in
            DatasetEngine.caught { () throws(LeibrixError) in
                var all = instances.own.removeValue(forKey: tenant) ?? []
                defer { instances.own[tenant] = all }
                var free = all.indices.filter { isKnownUniquelyReferenced(&all[$0]) }
                while free.count > DatasetLimits.idleInstancesMax { surplus.append(all.remove(at: free.removeLast())) }
                if let place = free.first { return try all[place].connect() }
                let made = try open(for: tenant, isForServers: true)
                all.append(made)
                return try made.connect()
            }
        }
        return try found.get()
    }

    /// Gives up the instances if a request has asked for an extension that they can no longer load.
    @discardableResult
    func closeOutgrown() -> Bool {
        guard lakes.takeGrowth() else { return false }
        withExtendedLifetime(instances.withLock { exchange(&$0, with: Instances()) }) {}
        return true
    }

    /// A connection that can read the adapter's source.
    func connect(for adapter: any SourceAdapter, table: [String]) throws(LeibrixError) -> Connection {
        if isConfined(adapter.catalog.tenant), lakes.expect(adapter.extensions) { closeOutgrown() }
        let connection = try connect(tenant: adapter.catalog.tenant, isOwn: needsOwnInstance(adapter))
        try prepare(connection, for: adapter, table: table)
        return connection
    }

    /// A connection that has no source yet; `isOwn` when one of its sources needs an instance alone.
    func connect(tenant: String, isOwn: Bool) throws(LeibrixError) -> Connection {
        let connection = try isOwn ? ownConnection(of: tenant) : sharedDatabase(of: tenant).connect()
        try connection.execute("SET TimeZone = 'UTC'")
        lakes.forgetStores()
        if !isOwn, lakes.hasSecrets.exchange(false, ordering: .relaxed) { try ObjectStore.dropSecrets(connection) }
        return connection
    }

    /// What may read no local file is no instance for files.
    func needsOwnInstance(_ adapter: any SourceAdapter) -> Bool {
        adapter.needsOwnInstance || adapter.readsInTransaction && access(adapter.catalog.tenant)?.directories != nil
    }

    func prepare(_ connection: Connection, for adapter: any SourceAdapter, table: [String]) throws(LeibrixError) {
        try lakes.load(adapter.extensions, for: adapter.catalog, connection)
        // The store of a REST catalog or a metastore is known only once a table is.
        if adapter.catalog.isLake, !(adapter is any VendingAdapter) {
            try ObjectStore(adapter.catalog, lakes).install(connection)
        }
        do throws(LeibrixError) {
            for statement in adapter.setup(table: table) { try connection.execute(statement) }
        } catch {
            // These statements speak with the source and nothing else: what goes wrong there is the source's.
            throw error.code == .sourceUnavailable ? error : SourceAdapters.unavailable(adapter.catalog, error.message)
        }
    }

    static func path(_ name: String, _ directory: String) throws(LeibrixError) -> String {
        let path = "\(directory)/\(name).duckdb_extension"
        guard Files.exists(path) else {
            throw LeibrixError(
                .notSupported, "the DuckDB extension \(name) is not installed (\(path))",
                hint: "Packages of Leibrix bring it, and so does scripts/setup in a checkout; `--extensions` names another directory.")
        }
        return path
    }
}
