public import Base
internal import Columnar

/// Where a catalog's tables lie. MySQL and StarRocks speak one protocol and share an adapter.
public enum CatalogType: String, Sendable, Hashable, CaseIterable {
    case iceberg, delta, parquet, files, postgres, mysql, starrocks, flightsql, trino, jdbc, ducklake, unity, glue
}

/// A named source of tables, as CREATE CATALOG made it.
public struct CatalogSpec: Sendable, Hashable {
    public var tenant: String
    public var name: String
    public var type: CatalogType
    /// What SHOW CATALOGS may print.
    public var options: [String: String]
    /// Keys, passwords and tokens: stored, never shown, never logged.
    public var secrets: [String: String]

    public init(
        tenant: String, name: String, type: CatalogType, options: [String: String], secrets: [String: String] = [:]
    ) {
        self.tenant = tenant
        self.name = name
        self.type = type
        self.options = options
        self.secrets = secrets
    }

    public var key: TenantName { TenantName(tenant, name) }
    public subscript(_ option: String) -> String? { options[option] ?? secrets[option] }
}

extension CatalogSpec {
    typealias KnownOption = (name: String, required: Bool, secret: Bool)

    /// Options of each type: name, whether it must be given, whether it is secret.
    static func known(_ type: CatalogType) -> [KnownOption] {
        let objectStore: [KnownOption] = [
            ("endpoint", false, false), ("region", false, false), ("url_style", false, false), ("use_ssl", false, false),
            ("key", false, true), ("secret", false, true), ("session_token", false, true),
            ("credential_chain", false, false), ("profile", false, false),
            ("account", false, false), ("account_key", false, true), ("sas_token", false, true),
        ]
        let server: [KnownOption] = [
            ("uri", false, true), ("host", false, false), ("port", false, false), ("user", false, false),
            ("database", false, false), ("password", false, true), ("sslmode", false, false),
        ]
        let rest: [KnownOption] = [
            ("warehouse", false, false), ("token", false, true), ("client_id", false, false), ("client_secret", false, true),
            ("oauth2_server_uri", false, false),
            ("oauth2_scope", false, false), ("sigv4_service", false, false), ("access_delegation", false, false),
            ("nested_namespaces", false, false),
        ]
        switch type {
        case .iceberg:
            return [("uri", true, false), ("catalog_name", false, false), ("catalog", false, false)] + rest
                + objectStore
        case .ducklake:
            return [("uri", true, false), ("metadata_schema", false, false), ("data_path", false, false)] + objectStore
        case .unity:
            let login: [KnownOption] = rest.filter {
                !["warehouse", "sigv4_service", "nested_namespaces"].contains($0.name)
            }
            return [("uri", true, false), ("catalog_name", false, false)] + login + objectStore
        case .glue:
            let s3: [KnownOption] = objectStore.filter {
                !["region", "account", "account_key", "sas_token"].contains($0.name)
            }
            return [("region", true, false), ("uri", false, false), ("catalog_id", false, false)] + s3
        case .delta, .parquet: return [("uri", true, false)] + objectStore
        case .files:
            return [("uri", true, false), ("catalog", false, false)] + objectStore
                + FileOptions.names.map { ($0, false, false) }
        case .postgres, .mysql: return server
        case .starrocks: return server + [("flight_port", false, false)]
        case .trino: return [("uri", true, false), ("catalog_name", true, false), ("user", false, false), ("password", false, true), ("token", false, true)]
        case .jdbc: return JDBCOptions.known
        case .flightsql: return [("uri", true, false), ("user", false, false), ("password", false, true), ("token", false, true)]
        }
    }

    /// The spec that a CREATE CATALOG's options ask for. Throws `invalidOption` and `invalidName`.
    public static func make(
        tenant: String, name: String, options: [SpecOption]
    ) throws(LeibrixError) -> CatalogSpec {
        try ObjectName.check(name, kind: "catalog")
        var reader = try OptionReader(options, subject: "catalog")
        let type = try takeType(&reader)
        var spec = CatalogSpec(tenant: tenant, name: name, type: type, options: [:])
        for option in known(type) + commonOptions {
            guard let text = try reader.text(option.name) else {
                guard !option.required else { throw missing(option.name, type) }
                continue
            }
            if option.secret { spec.secrets[option.name] = text } else { spec.options[option.name] = text }
        }
        try reader.finish(allowed: (known(type) + commonOptions).map(\.name) + ["type"])
        // As SQLAlchemy, and so pyiceberg, names a SQLite file.
        if [.iceberg, .ducklake].contains(type), let uri = spec.options["uri"], uri.hasPrefix("sqlite:///") {
            spec.options["uri"] = "file:///" + uri.dropFirst("sqlite:".count).drop { $0 == "/" }
        }
        // Hadoop has schemes of its own for S3.
        if let uri = spec.options["uri"], uri.hasPrefix("s3a://") || uri.hasPrefix("s3n://") {
            spec.options["uri"] = "s3" + uri.dropFirst("s3a".count)
        }
        spec.hideDatabaseURI()
        try spec.checkCloudOptions()
        try FileOptions(spec.options).check()
        try spec.check()
        return spec
    }

    private static func takeType(_ reader: inout OptionReader) throws(LeibrixError) -> CatalogType {
        let all = CatalogType.allCases.map(\.rawValue).joined(separator: ", ")
        guard let option = reader.take("type") else {
            throw LeibrixError(.invalidOption, "a catalog needs option \"type\"", hint: "It is one of: \(all).")
        }
        guard case .string(let text) = option.value, let type = CatalogType(rawValue: text.lowercased()) else {
            throw OptionReader.invalid(option, takes: "one of: \(all)")
        }
        return type
    }

    private static func missing(_ option: String, _ type: CatalogType) -> LeibrixError {
        let examples: [CatalogType: String] = [
            .flightsql: "'grpc+tls://host:port'", .trino: "'https://host:port', catalog_name = 'hive'",
            .jdbc: "'jdbc:sqlserver://host:1433;databaseName=shop'",
            .unity: "'https://host', catalog_name = 'main', token = '…'",
        ]
        let example: String =
            type == .glue
            ? "region = 'eu-west-1', credential_chain = true"
            : "uri = \(examples[type] ?? "'file:///path/to/the/tables'")"
        return LeibrixError(
            .invalidOption, "a catalog of type \(type.rawValue) needs option \"\(option)\"",
            hint: "For example: WITH (type = '\(type.rawValue)', \(example)).")
    }

    private func check() throws(LeibrixError) {
        _ = try readCommonOptions()
        if type == .jdbc { _ = try JDBCOptions(self) }
        if let port = options["port"], UInt16(port) == nil {
            throw LeibrixError(.invalidOption, "option \"port\" does not take '\(port)'", hint: "It takes 1 to 65535.")
        }
        if let port = options["flight_port"], UInt16(port) == nil {
            throw LeibrixError(.invalidOption, "option \"flight_port\" does not take '\(port)'", hint: "It takes 1 to 65535, or 0 for none.")
        }
        if let style = options["url_style"], style != "path", style != "vhost" {
            throw LeibrixError(.invalidOption, "option \"url_style\" does not take '\(style)'", hint: "It takes 'path' or 'vhost'.")
        }
        if let word = options["catalog"], word != "none" || type == .iceberg && (isREST || metadataDatabase != nil) {
            throw LeibrixError(
                .invalidOption, "option \"catalog\" does not take '\(word)' here",
                hint: "It takes 'none', where uri is a folder or a bucket. Otherwise give the Iceberg catalog as uri.")
        }
        if let flag = options["use_ssl"], flag != "true", flag != "false" {
            throw LeibrixError(.invalidOption, "option \"use_ssl\" does not take '\(flag)'", hint: "It takes true or false.")
        }
        guard let uri = options["uri"], secrets["uri"] == nil else { return }
        if type == .flightsql {
            guard ["grpc://", "grpc+tcp://", "grpc+tls://"].contains(where: uri.hasPrefix) else {
                throw LeibrixError(
                    .invalidOption, "option \"uri\" does not take '\(uri)'", hint: "It takes grpc+tls://host:port, or grpc://host:port without encryption.")
            }
            return
        }
        if type == .ducklake, !uri.hasPrefix("/"), !uri.hasPrefix("file://") {
            throw LeibrixError(
                .invalidOption, "option \"uri\" does not name a DuckLake's catalog",
                hint: "It takes the absolute path of a DuckDB or SQLite file, or postgresql://user@host/database.")
        }
        if type == .trino, !uri.hasPrefix("https://"), !uri.hasPrefix("http://") || !secrets.isEmpty {
            throw LeibrixError(
                .invalidOption, "option \"uri\" does not take '\(uri)'", hint: "It takes https://host:port, or http://host:port without a password or token.")
        }
        if [.unity, .glue].contains(type), !uri.hasPrefix("https://"), !uri.hasPrefix("http://") {
            throw LeibrixError(
                .invalidOption, "option \"uri\" does not take '\(uri)'",
                hint: "It takes the http(s) address of the service.")
        }
        let schemes = ["file://", "s3://", "http://", "https://", "/", "gs://", "az://", "abfss://", "wasbs://"]
        guard schemes.contains(where: uri.hasPrefix) else {
            throw LeibrixError(
                .invalidOption, "option \"uri\" does not take '\(uri)'",
                hint: "It takes an absolute path, file:///path, s3://bucket/path, or the http(s) address of a REST catalog.")
        }
    }
}
