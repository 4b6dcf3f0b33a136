// An instance for a tenant that may not read everything. What metadata and links name is known to DuckDB alone, so DuckDB is made to refuse it: an
// instance for files reads the tenant's folders and buckets and nothing else, which also ends ATTACH;
// one for servers reads no local file, and no format whose metadata names other files.
// Neither can be taken back, nor loads extensions afterwards.
internal import Base
internal import Catalog
internal import DuckDBKit

extension LoaderDatabase {
    static let forFiles = ["httpfs", "azure", "avro", "iceberg", "delta"]
    static let forServers = ["httpfs", "azure", "postgres_scanner", "mysql_scanner"]

    /// Loads those of the `wanted` extensions that such an instance may have, then shuts the instance in.
    static func confine(
        _ database: Database, to directories: [String], isForServers: Bool, wanted: Set<String>,
        extensions folder: String
    ) throws(LeibrixError) {
        let connection = try database.connect()
        let kinds = directories.compactMap { ObjectStore.Kind(uri: $0) }
        // A local table's metadata may name files in a bucket.
        let isRemote = kinds.contains { $0 != .azure } && !wanted.isDisjoint(with: ["iceberg", "delta"])
        let names = (isForServers ? forServers : forFiles).filter {
            (wanted.contains($0) || $0 == "httpfs" && isRemote) && ($0 != "azure" || kinds.contains(.azure))
        }
        for name in names { try connection.loadExtension(path(name, folder)) }
        connection.refuseAddressOptions()
        // Keys are the catalogs' own; those in the home directory of who runs the server are not the tenant's.
        try connection.execute("SET allow_persistent_secrets = false")
        // Nor are those that httpfs has copied from the environment.
        if names.contains("httpfs") {
            for name in ["access_key_id", "secret_access_key", "session_token"] {
                try connection.execute("SET GLOBAL s3_\(name) = ''")
            }
        }
        if isForServers {
            try connection.execute("SET disabled_filesystems = 'LocalFileSystem'")
            // Without a default secret in memory, ATTACH looks for a persistent one, and fails since there are none.
            for type in ["postgres", "mysql"] where names.contains("\(type)_scanner") {
                try connection.execute("CREATE TEMPORARY SECRET IF NOT EXISTS (TYPE \(type))")
            }
        } else {
            let list = directories.flatMap(ObjectStore.spellings).map { sqlString($0.hasSuffix("/") ? $0 : $0 + "/") }
                .joined(separator: ", ")
            try connection.execute("SET allowed_directories = [\(list)]; SET enable_external_access = false")
        }
    }

    /// Whether the tenant's instances are such.
    func isConfined(_ tenant: String) -> Bool { access(tenant)?.directories != nil }
}

extension DatasetEngineConfiguration {
    /// Throws for a catalog that names what its tenant may not.
    func check(_ catalog: CatalogSpec) throws(LeibrixError) {
        try checkCredentials(catalog)
        try checkJDBC(catalog)
        let access = access(catalog.tenant)
        let namesPort = catalog["flight_port"].map { Int($0) != 0 } ?? false
        if catalog.type == .flightsql && access != nil || namesPort && catalog.tenant != TenantRecord.defaultName {
            throw LeibrixError(
                .permissionDenied, "catalog \"\(catalog.name)\" is read by Arrow Flight SQL (flightsql), whose servers may send a reader to any address",
                hint: "Administrators may make it in the tenant \(TenantRecord.defaultName).")
        }
        // A confined instance cannot attach PostgreSQL, and SQLite opens its files past DuckDB's allowed directories.
        guard catalog.type != .ducklake || catalog.tenant == TenantRecord.defaultName else {
            throw LeibrixError(
                .permissionDenied,
                "catalog \"\(catalog.name)\" is a DuckLake, whose reader cannot be kept to a tenant's places",
                hint: "Administrators may make it in the tenant \(TenantRecord.defaultName).")
        }
        guard let access else { return }
        for place in try catalog.places() { try access.check(place) }
    }
}

extension DatasetEngine {
    /// What the tenant's catalogs may reach is something else from now on.
    public func accessChanged(of tenant: String) {
        loader.forget(tenant: tenant)
        loader.interruptWithdrawn(of: tenant)
    }
}
