// What a loader keeps between requests to reach lakes: clients of catalogs and buckets, manifests, and the server's AWS
// credentials. The instance that reads tables can be held to a tenant's buckets, and never finds credentials by itself.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import LakeFormats
internal import Metastores
internal import Platform
internal import ProcessLink
internal import Synchronization

final class LakeContext: Sendable {
    /// Whether the instance for files has secrets of object stores.
    let hasSecrets = Atomic(false)
    let configuration: DatasetEngineConfiguration
    private let clients = Lock<[CatalogSpec: (settings: [String: String], client: IcebergRESTClient)]>([:])
    let chain: AWSCredentialChain
    let manifests = ManifestCopies()
    /// By the temporary folder of their instance, which no other has.
    private let footers: Lock<[String: KnownFooters]> = Lock([:])
    private let knownManifests: Lock<[String: KnownManifests]> = Lock([:])
    let metadataHeads: IcebergMetadataHeads = IcebergMetadataHeads()
    private let metastores: Lock<[CatalogSpec: (settings: [String: String], client: any Metastore)]> = Lock([:])
    let bucketSession = BucketClient.Session()
    /// With the keys of the current request's secrets, by their scopes without a scheme.
    private let stores = Lock<[ObjectStore.Kind: [String: any StoreAPI]]>([:])
    /// What confined instances are opened with, and whether that has grown since they were.
    private let confined = Lock<(extensions: Set<String>, hasGrown: Bool)>(([], false))

    /// Attachments that end with the request, by name.
    private let attachments = Lock<[String: Connection]>([:])
    /// Asks catalogs in PostgreSQL, which an instance that is confined to files cannot.
    private let postgres = Lock<Connection?>(nil)

    private let engine: EngineLine?

    init(_ configuration: DatasetEngineConfiguration, engine: EngineLine? = nil) {
        (self.configuration, self.engine) = (configuration, engine)
        chain = AWSCredentialChain(extensionDirectory: configuration.extensionDirectory, clock: configuration.clock)
    }

    /// Throws unless the catalog could have named this endpoint itself. Only the engine knows the tenant's hosts.
    func check(endpoint: String, vendedBy catalog: CatalogSpec) throws(LeibrixError) {
        var named = catalog
        named.options["endpoint"] = endpoint
        try check(named)
    }

    /// Throws for a catalog that names a place which its tenant may not use.
    func check(_ named: CatalogSpec) throws(LeibrixError) {
        if let engine { try engine.ask(["check_catalog": named.json]) } else { try configuration.check(named) }
    }

    func footers(in connection: Connection) throws(LeibrixError) -> KnownFooters {
        let folder: String = try LoaderDatabase.folder(of: connection)
        return footers.withLock { footers in
            if let known = footers[folder] { return known }
            let made: KnownFooters = KnownFooters()
            footers[folder] = made
            return made
        }
    }

    func knownManifests(in connection: Connection) throws(LeibrixError) -> KnownManifests {
        let folder: String = try LoaderDatabase.folder(of: connection)
        return knownManifests.withLock { all in
            let known: KnownManifests = all[folder] ?? KnownManifests()
            all[folder] = known
            return known
        }
    }

    func isAttached(_ name: String) -> Bool { attachments.withLock { $0[name] != nil } }

    func detachAfterRequest(_ name: String, _ connection: Connection) { attachments.withLock { $0[name] = connection } }

    func detachAll() {
        for (name, connection) in attachments.withLock({ exchange(&$0, with: [:]) }) {
            try? connection.execute("ROLLBACK")
            try? connection.execute("DETACH DATABASE IF EXISTS \(sqlIdentifier(name))")
        }
    }

    /// Runs a query of our own in the catalog's `metadataDatabase`, on a connection that is kept.
    func rows(_ sql: String, inDatabaseOf catalog: CatalogSpec) throws(LeibrixError) -> [[Value]] {
        let connection: Connection
        if let known = postgres.withLock({ $0 }) {
            connection = known
        } else {
            connection = try Self.makeInstance(["postgres_scanner"], in: configuration.extensionDirectory).connect()
            try connection.execute("CREATE TEMPORARY SECRET IF NOT EXISTS (TYPE postgres)")
            postgres.withLock { $0 = connection }
        }
        let uri = ServerAdapter.bounded(catalog.metadataDatabase ?? "")
        let name = "lbx_" + MarkHash.of([uri])
        do throws(LeibrixError) {
            try connection.execute("ATTACH IF NOT EXISTS \(sqlString(uri)) AS \(name) (TYPE postgres, READ_ONLY)")
            return try connection.rows("FROM postgres_query('\(name)', \(sqlString(sql)))")
        } catch { throw error.ofDatabase(of: catalog) }
    }

    func use(_ api: any StoreAPI, for kind: ObjectStore.Kind, scope: String) {
        stores.withLock { $0[kind, default: [:]][scope] = api }
    }

    func forgetStores() { stores.withLock { $0 = [:] } }

    /// With the keys that DuckDB would use. nil for a local path, and for a place that DuckDB has to judge.
    func bucket(at path: String, tenant: String) -> BucketClient? {
        let hasOptions: Bool = path.utf8.drop { $0 != UInt8(ascii: "?") }.contains("s3_".utf8)
        guard let kind = ObjectStore.Kind(uri: path), !hasOptions,
            !path.parts(between: "/").contains(where: { $0 == "." || $0 == ".." })
        else { return nil }
        if let directories = configuration.access(tenant)?.directories,
            !directories.flatMap(ObjectStore.spellings).contains(where: { TenantPlaces.isBelow(path, $0) })
        {
            return nil
        }
        let place = ObjectStore.withoutScheme(path)
        let scoped = stores.withLock { $0[kind] ?? [:] }.filter { (place + "/").hasPrefix($0.key) }
        guard let api = scoped.max(by: { $0.key.count < $1.key.count })?.value, api.locate(path) != nil else {
            return nil
        }
        return BucketClient(api: api, session: bucketSession)
    }

    /// Loading one takes up to a second, so each is loaded when it is first needed. A confined instance can load no more:
    /// then this throws, and `LoaderService` answers the request again with a new instance.
    func load(_ extensions: [String], for catalog: CatalogSpec, _ connection: Connection) throws(LeibrixError) {
        guard configuration.access(catalog.tenant)?.directories != nil else { return try load(extensions, connection) }
        guard expect(extensions) else { return }
        throw LeibrixError(
            .internal, "the loader's instance lacks the extensions \(extensions.joined(separator: ", "))")
    }

    /// Confined instances are to have these too. Returns whether that is news.
    @discardableResult
    func expect(_ extensions: [String]) -> Bool {
        confined.withLock { confined in
            guard !confined.extensions.isSuperset(of: extensions) else { return false }
            confined = (confined.extensions.union(extensions), true)
            return true
        }
    }

    var expectedExtensions: Set<String> { confined.withLock { $0.extensions } }

    /// Whether more extensions are expected than at the last call.
    func takeGrowth() -> Bool { confined.withLock { exchange(&$0.hasGrown, with: false) } }

    private func load(_ extensions: [String], _ connection: Connection) throws(LeibrixError) {
        for name in extensions {
            try connection.loadExtension(LoaderDatabase.path(name, configuration.extensionDirectory))
        }
    }

    /// For queries of our own.
    static func makeInstance(_ extensions: [String], in directory: String) throws(LeibrixError) -> Database {
        let settings = ["allow_unredacted_secrets": "true"]
        let database = try Database(DatabaseConfiguration(threads: 1, settings: settings))
        let connection = try database.connect()
        try connection.execute("SET allow_persistent_secrets = false")
        for name in extensions { try connection.loadExtension(LoaderDatabase.path(name, directory)) }
        return database
    }

    private var wait: RESTTransport.Wait? {
        guard let engine else { return nil }
        return { (milliseconds) throws(LeibrixError) in try engine.waitOutThrottling(milliseconds: milliseconds) }
    }

    /// The catalog's client, which keeps its OAuth token. It is replaced when the server's credentials change.
    func client(_ catalog: CatalogSpec) throws(LeibrixError) -> IcebergRESTClient {
        let settings = try ObjectStore(catalog, self).settings
        if let known = clients.withLock({ $0[catalog] }), known.settings == settings { return known.client }
        let client = try IcebergRESTClient(
            settings, environment: ChildProcess.environment, clock: configuration.clock, wait: wait)
        clients.withLock { $0[catalog] = (settings, client) }
        return client
    }

    /// The same for Unity Catalog and Glue.
    func metastore(_ catalog: CatalogSpec) throws(LeibrixError) -> any Metastore {
        var settings: [String: String] = try ObjectStore(catalog, self).effectiveSettings(.s3)
        if catalog.type == .glue { settings["uri"] = catalog.glueAddress }
        if let known = metastores.withLock({ $0[catalog] }), known.settings == settings { return known.client }
        let kind: any Metastore.Type = catalog.type == .glue ? GlueClient.self : UnityClient.self
        let client: any Metastore = try kind.init(
            settings, environment: ChildProcess.environment, clock: configuration.clock, wait: wait)
        metastores.withLock { [settings] in $0[catalog] = (settings, client) }
        return client
    }

    /// By the names of a catalog's options.
    func serverCredentials(_ catalog: CatalogSpec) throws(LeibrixError) -> [String: String] {
        try chain.credentials(profile: catalog["profile"], for: "catalog \"\(catalog.name)\"")
    }
}
