// What a loader keeps between requests to reach lakes: clients of REST catalogs, and the server's AWS credentials.
//
// Those are found in a DuckDB instance of its own, which reads no table and runs no client's statement. So the one that
// does can be held to a tenant's buckets, and never finds credentials by itself.
internal import Base
internal import Catalog
internal import Columnar
internal import Confinement
internal import DuckDBKit
internal import LakeFormats
internal import Platform
internal import ProcessLink
internal import Synchronization

final class LakeContext: Sendable {
    /// Temporary credentials are handed out with five minutes left at least.
    private static let credentialsNanos: UInt64 = 60_000_000_000

    /// Whether the instance for files has secrets of object stores.
    let hasSecrets = Atomic(false)
    let configuration: DatasetEngineConfiguration
    private let clients = Lock<[CatalogSpec: (settings: [String: String], client: IcebergRESTClient)]>([:])
    /// By profile.
    private let credentials = Lock<[String?: (settings: [String: String], untilNanos: UInt64)]>([:])

    private let engine: EngineLine?

    init(_ configuration: DatasetEngineConfiguration, engine: EngineLine? = nil) {
        (self.configuration, self.engine) = (configuration, engine)
    }

    /// Throws unless the catalog could have named this endpoint itself. Only the engine knows the tenant's hosts.
    func check(endpoint: String, vendedBy catalog: CatalogSpec) throws(LeibrixError) {
        var named = catalog
        named.options["endpoint"] = endpoint
        if let engine { try engine.ask(["check_catalog": named.json]) } else { try configuration.check(named) }
    }

    /// A confined instance has its extensions, and can load no more.
    func load(_ extensions: [String], for catalog: CatalogSpec, _ connection: Connection) throws(LeibrixError) {
        if configuration.access(catalog.tenant)?.directories == nil { try load(extensions, connection) }
    }

    private func load(_ extensions: [String], _ connection: Connection) throws(LeibrixError) {
        for name in extensions {
            try connection.loadExtension(LoaderDatabase.path(name, configuration.extensionDirectory))
        }
    }

    private func makeInstance(_ extensions: [String]) throws(LeibrixError) -> Database {
        let settings = ["allow_unredacted_secrets": "true"]
        let database = try Database(DatabaseConfiguration(threads: 1, settings: settings))
        let connection = try database.connect()
        try connection.execute("SET allow_persistent_secrets = false")
        try load(extensions, connection)
        return database
    }

    /// The catalog's client, which keeps its OAuth token. It is replaced when the server's credentials change.
    func client(_ catalog: CatalogSpec) throws(LeibrixError) -> IcebergRESTClient {
        let settings = try ObjectStore(catalog, self).settings
        if let known = clients.withLock({ $0[catalog] }), known.settings == settings { return known.client }
        let client = try IcebergRESTClient(settings, environment: ChildProcess.environment, clock: configuration.clock)
        clients.withLock { $0[catalog] = (settings, client) }
        return client
    }

    /// What the AWS SDK's default chain finds, by the names of a catalog's options.
    func serverCredentials(_ catalog: CatalogSpec) throws(LeibrixError) -> [String: String] {
        let (profile, now) = (catalog["profile"], configuration.clock.monotonicNanos())
        if let known = credentials.withLock({ $0[profile] }), now < known.untilNanos { return known.settings }
        let connection = try makeInstance(["httpfs", "aws"]).connect()
        let chosen = profile.map { ", CHAIN 'config;sso;process', PROFILE \(sqlString($0))" } ?? ""
        do throws(LeibrixError) {
            // The chain asks the services that the operator has configured, which are not among a tenant's hosts.
            try AddressGuard.unrestricted { () throws(LeibrixError) in
                try connection.execute("CREATE SECRET (TYPE s3, PROVIDER credential_chain\(chosen))")
            }
        } catch {
            throw LeibrixError(
                .sourceUnavailable, "the server has no AWS credentials for catalog \"\(catalog.name)\"",
                detail: error.message, hint: "Give it a role, a profile or AWS_ACCESS_KEY_ID, or give the catalog keys."
            )
        }
        let secret = try connection.rows("SELECT secret_string FROM duckdb_secrets(redact = false)").first?.first?.text
        let options: [Substring: String] = [
            "key_id": "key", "secret": "secret", "session_token": "session_token", "region": "region",
        ]
        var settings: [String: String] = [:]
        for pair in (secret ?? "").split(separator: ";").map({ $0.split(separator: "=", maxSplits: 1) }) {
            if pair.count == 2, let option = options[pair[0]] { settings[option] = String(pair[1]) }
        }
        credentials.withLock { [settings] in $0[profile] = (settings, now + Self.credentialsNanos) }
        return settings
    }
}
