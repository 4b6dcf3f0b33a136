internal import Base
package import Catalog
internal import Columnar
internal import DuckDBKit
internal import LakeFormats
internal import ProcessLink
internal import Synchronization

/// The address and the credentials of S3, Google Cloud Storage or Azure, as secrets of a loader's instance.
struct ObjectStore {
    enum Kind: String, CaseIterable {
        case s3, gcs, azure

        /// Hadoop's writers spell the same places s3a and s3n inside a table's metadata.
        var schemes: [String] {
            switch self {
            case .s3: ["s3://", "s3a://", "s3n://"]
            case .gcs: ["gs://", "gcs://"]
            case .azure: ["az://", "azure://", "abfss://", "abfs://", "wasbs://", "wasb://"]
            }
        }

        init?(uri: String) {
            guard let kind = Self.allCases.first(where: { $0.schemes.contains(where: uri.hasPrefix) }) else {
                return nil
            }
            self = kind
        }
    }

    static let keyOptions = ["key": "KEY_ID", "secret": "SECRET", "session_token": "SESSION_TOKEN"]
    private static let secretPrefix = "lbx_store_"

    private let catalog: CatalogSpec
    private let context: LakeContext
    /// By the names of a catalog's options.
    private(set) var settings: [String: String]

    init(_ catalog: CatalogSpec, _ context: LakeContext) throws(LeibrixError) {
        (self.catalog, self.context) = (catalog, context)
        settings = catalog.options.merging(catalog.secrets) { $1 }
        if catalog.usesCredentialChain { settings.merge(try context.serverCredentials(catalog)) { own, _ in own } }
    }

    /// With what a REST catalog says of a table's storage. Its keys win over the catalog's, its address never does.
    func applying(_ vended: VendedCredentials, at place: String) -> ObjectStore {
        var store = self
        // The server's own credentials go only to a host that the catalog names, and its tenant may use.
        let fixed = Set(catalog.options.keys).union(catalog.usesCredentialChain ? ["endpoint"] : [])
        store.settings = vended.settings(at: place, over: settings, fixed: fixed)
        return store
    }

    /// Makes the places that the catalog names readable.
    func install(_ connection: Connection) throws(LeibrixError) {
        if let place = [catalog["uri"], catalog["warehouse"]].compactMap({ $0 }).first(where: { Kind(uri: $0) != nil })
        {
            // A REST catalog may vend what is missing.
            if !catalog.isREST { try install(at: place, connection) }
        } else if settings["account"] != nil {
            try install(at: "az://", connection)
        } else if settings["endpoint"] != nil || settings["key"] != nil || catalog["uri"]?.hasPrefix("http") == true {
            try install(at: "s3://", connection)
        }
    }

    /// The longest scope wins, so two catalogs in one statement each have their own keys below their own folders.
    /// The widest scope keeps other buckets, which metadata may name, at the same endpoint.
    func install(at place: String, isDefault: Bool = true, _ connection: Connection) throws(LeibrixError) {
        guard let kind = Kind(uri: place) else { return }
        if let endpoint = settings["endpoint"], catalog["endpoint"] == nil {
            try context.check(endpoint: endpoint, vendedBy: catalog)
        }
        if kind == .azure { try requireAzureEndpoint(for: place) }
        // Both speak S3's protocol, and a table's metadata may spell its files either way.
        if isDefault, kind != .azure, settings["endpoint"] != nil {
            try install(at: kind == .s3 ? "gs://" : "s3://", isDefault: false, connection)
        }
        try context.load([kind == .azure ? "azure" : "httpfs"], for: catalog, connection)
        // The default transport looks for certificates only where Red Hat keeps them.
        if kind == .azure { try connection.execute("SET GLOBAL azure_transport_option_type = 'curl'") }
        // delta_scan, unlike the other readers, does not follow a store that names another region.
        let region: String? = api(kind).flatMap {
            BucketClient(api: $0, session: context.bucketSession).correctedRegion(at: place)
        }
        let parameters = try parameters(kind, region: region)
        let path = Self.withoutScheme(place).prefix { !"*?[{".contains($0) }
        context.hasSecrets.store(true, ordering: .relaxed)
        for scope in Set(isDefault ? [path, path.prefix { $0 != "/" }, ""] : [path]) {
            if let api = api(kind) { context.use(api, for: kind, scope: String(scope)) }
            var scopes = kind.schemes.map { $0 + scope }
            if kind == .azure, scope.contains("@") { scopes.append("az://" + AzureBlobAPI.hostFirst(String(scope))) }
            try connection.execute(
                """
                CREATE OR REPLACE TEMPORARY SECRET \(Self.secretPrefix)\(MarkHash.of(scopes)) IN lbx_live
                (\(parameters), SCOPE \(SQLText.list(scopes)))
                """)
        }
    }

    /// Without an endpoint, requests go to Azure's public cloud, where the account's name may be somebody else's.
    private func requireAzureEndpoint(for place: String) throws(LeibrixError) {
        guard settings["endpoint"] == nil, let host = AzureBlobAPI.host(of: place),
            ![".blob.core.windows.net", ".dfs.core.windows.net"].contains(host.lowercased().drop { $0 != "." })
        else { return }
        throw LeibrixError(
            .invalidOption,
            "catalog \"\(catalog.name)\" has no endpoint for \(host), which is outside Azure's public cloud",
            hint: "If its credentials are meant for that host, give endpoint = \(sqlString("https://" + host)).")
    }

    /// No request is to be signed with what an earlier one left.
    static func dropSecrets(_ connection: Connection) throws(LeibrixError) {
        for row in try connection.rows("SELECT name FROM duckdb_secrets() WHERE name ^@ '\(secretPrefix)'") {
            try connection.execute("DROP TEMPORARY SECRET \(row[0].text ?? "")")
        }
    }

    /// A place under each scheme of its store.
    static func spellings(of place: String) -> [String] {
        Kind(uri: place)?.schemes.map { $0 + withoutScheme(place) } ?? [place]
    }

    static func withoutScheme(_ uri: String) -> String {
        uri.firstRange(of: "://").map { String(uri[$0.upperBound...]) } ?? uri
    }

    private var isEncrypted: Bool {
        settings["use_ssl"].map { $0 == "true" } ?? (settings["endpoint"]?.hasPrefix("http://") != true)
    }

    /// With what the environment adds. The delta extension reads the secret alone.
    func effectiveSettings(_ kind: Kind) -> [String: String] {
        var settings = settings
        if let endpoint = settings["endpoint"], settings["url_style"] == nil, Self.lacksSubdomains(endpoint) {
            settings["url_style"] = "path"
        }
        guard kind == .s3 else { return settings }
        func variable(_ name: String) -> String? {
            let found = ChildProcess.environment.first { $0.hasPrefix(name + "=") }?.dropFirst(name.count + 1)
            return found.flatMap { $0.isEmpty ? nil : String($0) }
        }
        settings["region"] = settings["region"] ?? variable("AWS_REGION") ?? variable("AWS_DEFAULT_REGION")
        if settings["key"] == nil, catalog.tenant == TenantRecord.defaultName, let key = variable("AWS_ACCESS_KEY_ID") {
            (settings["key"], settings["secret"]) = (key, variable("AWS_SECRET_ACCESS_KEY"))
            settings["session_token"] = variable("AWS_SESSION_TOKEN")
        }
        return settings
    }

    /// For `BucketClient`; nil where the environment has settings that DuckDB alone reads.
    private func api(_ kind: Kind) -> (any StoreAPI)? {
        var settings = effectiveSettings(kind)
        let endpoint = settings["endpoint"] ?? (kind == .gcs ? "storage.googleapis.com" : nil)
        settings["endpoint"] = endpoint.map { (isEncrypted ? "https://" : "http://") + Self.withoutScheme($0) }
        if kind == .azure { return AzureBlobAPI(settings: settings) }
        guard !ChildProcess.environment.contains(where: { $0.hasPrefix("DUCKDB_S3_") }) else { return nil }
        if kind == .gcs {
            settings["url_style"] = settings["url_style"] ?? "path"
        } else {
            settings["bearer_token"] = nil
        }
        return S3API(settings: settings)
    }

    static func host(of endpoint: String) -> Substring { withoutScheme(endpoint).prefix { $0 != ":" && $0 != "/" } }

    static func lacksSubdomains(_ endpoint: String) -> Bool {
        host(of: endpoint) == "localhost" || !host(of: endpoint).contains(where: \.isLetter)
    }

    /// Of CREATE SECRET.
    private func parameters(_ kind: Kind, region: String?) throws(LeibrixError) -> String {
        if kind == .azure { return "TYPE azure, CONNECTION_STRING \(sqlString(try azureConnection()))" }
        let settings = effectiveSettings(kind)
        var values = ["REGION": region ?? settings["region"], "URL_STYLE": settings["url_style"]]
        // DuckDB takes from the environment whatever a secret leaves out: the server's session token, for one.
        if settings["key"] != nil || kind == .gcs || catalog.tenant != TenantRecord.defaultName {
            for (option, name) in Self.keyOptions { values[name] = settings[option] ?? "" }
        }
        if kind == .gcs { values["BEARER_TOKEN"] = settings["bearer_token"] }
        if let endpoint = settings["endpoint"].map({ SourceAdapters.path(Self.withoutScheme($0)) }) {
            values["ENDPOINT"] = endpoint
        }
        var parts = values.compactMap { name, value in value.map { "\(name) \(sqlString($0))" } }
        if settings["use_ssl"] != nil || !isEncrypted { parts.append("USE_SSL \(isEncrypted)") }
        return (["TYPE \(kind.rawValue)"] + parts).joined(separator: ", ")
    }

    private func azureConnection() throws(LeibrixError) -> String {
        let endpoint = settings["endpoint"].map { (isEncrypted ? "https://" : "http://") + Self.withoutScheme($0) }
        let values = [
            "AccountName": settings["account"], "AccountKey": settings["account_key"],
            "SharedAccessSignature": settings["sas_token"].map { String($0.drop { $0 == "?" }) },
            "BlobEndpoint": endpoint, "DfsEndpoint": endpoint,
        ].compactMapValues { $0 }
        // A semicolon would begin another setting, such as an endpoint that nobody has checked.
        guard values["AccountName"].map(CatalogSpec.isHostLabel) == true,
            !values.values.contains(where: { $0.unicodeScalars.contains(";") })
        else {
            throw LeibrixError(
                .invalidOption, "catalog \"\(catalog.name)\" has no valid credentials for Azure",
                hint: "Give account, and account_key or sas_token, without semicolons.")
        }
        return values.map { "\($0)=\($1);" }.sorted().joined()
    }
}

extension CatalogSpec {
    /// An endpoint means path style, as for sinks, unless its service requires a subdomain for each bucket. The style is
    /// stored as an option, because a stored catalog without one has subdomains, and keeps them while its endpoint stays.
    package func withURLStyle(replacing old: CatalogSpec?) -> CatalogSpec {
        guard let endpoint = self["endpoint"], self["url_style"] == nil, self["account"] == nil,
            !ObjectStore.lacksSubdomains(endpoint), old?["endpoint"] != endpoint || old?["url_style"] != nil,
            ![".amazonaws.com", ".aliyuncs.com", ".myqcloud.com"].contains(
                where: ObjectStore.host(of: endpoint).hasSuffix)
        else { return self }
        var spec = self
        spec.options["url_style"] = "path"
        return spec
    }
}
