internal import Base
internal import Catalog
internal import Platform

/// What `leibrix up` was pointed at, as the options of a catalog.
struct SourceLocation: Sendable {
    private static let servers: [String: CatalogType] = [
        "postgres": .postgres, "postgresql": .postgres, "mysql": .mysql, "mariadb": .mysql, "starrocks": .starrocks,
        "doris": .starrocks, "grpc": .flightsql, "grpc+tcp": .flightsql, "grpc+tls": .flightsql,
    ]

    private(set) var options: [String: String]
    /// A MySQL URI names one database, and the server lists them all.
    private(set) var namespace: String?
    /// Without a login or parameters: safe to print, and the same after a password has changed.
    let identity: String

    /// `given` are NAME=VALUE, and win over what is recognised. Throws `configuration`.
    init(_ text: String, given: [String], environment: [String: String]) throws(LeibrixError) {
        let isDuckLake = text.hasPrefix("ducklake:") || text.hasSuffix(".ducklake")
        let text = String(text.trimmingPrefix("ducklake:"))
        let scheme = text.firstRange(of: "://").map { text[..<$0.lowerBound].lowercased() } ?? "file"
        let rest = text.firstRange(of: "://").map { String(text[$0.upperBound...]) } ?? text
        var (type, uri) = (Self.servers[scheme] ?? .files, text)
        if scheme == "file" || scheme == "sqlite" {
            uri = Files.resolved(rest) ?? Files.absolute(rest)
            let isDatabase = [".db", ".sqlite", ".sqlite3"].contains(where: uri.hasSuffix)
            if isDatabase, Files.status(uri)?.isDirectory != true { type = .iceberg }
            identity = uri
        } else {
            let address = (["abfss", "wasbs"].contains(scheme) ? rest : rest.parts(between: "@").last ?? "").prefix {
                $0 != "?"
            }
            let path = address.split(separator: "/")
            identity = "\(scheme)://" + path.joined(separator: "/")
            let isFile = path.count > 1 && path.last?.contains(".") == true
            if scheme.hasPrefix("http"), !isFile { type = .iceberg }
            if type == .mysql || type == .starrocks {
                (uri, namespace) = (
                    "mysql://" + rest, path.dropFirst().first.map { PercentEncoding.lenientlyDecoded(String($0)) }
                )
            }
        }
        options = ["type": (isDuckLake ? .ducklake : type).rawValue, "uri": uri]
        if ["unity", "glue"].contains(scheme) || scheme.hasPrefix("http") && identity.hasSuffix("/unity-catalog") {
            try useMetastore(scheme: scheme, rest, given: given, environment)
        }
        if ["s3", "s3a", "s3n", "glue"].contains(scheme) {
            options["endpoint"] = environment["AWS_ENDPOINT_URL_S3"] ?? environment["AWS_ENDPOINT_URL"]
        }
        for pair in given {
            guard let sign = pair.firstIndex(of: "=") else {
                throw LeibrixError(
                    .configuration, "--with takes NAME=VALUE", hint: "For example --with region=eu-west-1.")
            }
            options[pair[..<sign].lowercased()] = String(pair[sign...].dropFirst())
        }
    }

    /// Reads glue://REGION/DATABASE, unity://HOST/CATALOG/SCHEMA, or the address of Unity Catalog's API.
    private mutating func useMetastore(scheme: String, _ rest: String, given: [String], _ environment: [String: String])
        throws(LeibrixError)
    {
        guard !scheme.hasPrefix("http") else {
            options["type"] = CatalogType.unity.rawValue
            return
        }
        let path: [String] = rest.parts(between: "/").map(PercentEncoding.lenientlyDecoded)
        let depth: Int = scheme == "glue" ? 1 : 2
        guard (1...depth + 1).contains(path.count), !rest.hasPrefix("/") else {
            throw LeibrixError(
                .configuration, "the URI names no catalog",
                hint: "Write glue://region[/database] or unity://host[/catalog[/schema]].")
        }
        func isGiven(_ name: String) -> Bool { given.contains { $0.lowercased().hasPrefix(name + "=") } }
        (options, namespace) = (["type": scheme], path.dropFirst(depth).first)
        if scheme == "glue" {
            options["region"] = path[0]
            options["uri"] = environment["AWS_ENDPOINT_URL_GLUE"] ?? environment["AWS_ENDPOINT_URL"]
            options["credential_chain"] = String(!isGiven("key"))
            return
        }
        (options["uri"], options["catalog_name"]) = ("https://" + path[0], path.dropFirst().first)
        // The environment's token is for one workspace, and goes to no other host.
        let workspace: String? = environment["DATABRICKS_HOST"]?.parts(between: "/").first { $0 != "https:" }
        if workspace == path[0], !isGiven("uri") { options["token"] = environment["DATABRICKS_TOKEN"] }
    }

    /// Of a server's URI after its scheme. The login has a user and perhaps a password, a parameter a name and a value.
    private static func parts(of rest: Substring) -> (authority: Substring, login: [String]?, parameters: [[String]]) {
        let parts = rest.split(separator: "?", maxSplits: 1, omittingEmptySubsequences: false)
        let authority = parts[0].prefix { $0 != "/" }
        let login = authority.lastIndex(of: "@").map {
            authority[..<$0].split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
                .map { PercentEncoding.lenientlyDecoded(String($0)) }
        }
        let parameters = parts.dropFirst().flatMap { $0.split(separator: "&") }.map { pair in
            pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map {
                PercentEncoding.lenientlyDecoded(String($0))
            }
        }
        return (authority, login, parameters)
    }

    /// Of a PostgreSQL URI, after `prepareForMirrors`.
    var login: (user: String?, password: String?) {
        guard let uri = options["uri"], let scheme = uri.firstRange(of: "://") else { return (nil, nil) }
        let (_, login, parameters) = Self.parts(of: uri[scheme.upperBound...])
        func value(_ name: String, _ place: Int) -> String? {
            let found: String? = parameters.last { $0[0] == name }?.dropFirst().first ?? login?.dropFirst(place).first
            return found == "" ? nil : found
        }
        return (value("user", 0), value("password", 1))
    }

    /// Puts the login where mirrors look for it: they read no environment, and no URI of MySQL. Throws `configuration`.
    mutating func prepareForMirrors(_ environment: [String: String]) throws(LeibrixError) {
        guard let uri = options["uri"], let scheme = uri.firstRange(of: "://"),
            ["postgres", "mysql"].contains(options["type"])
        else {
            throw LeibrixError(
                .configuration, "--live follows a PostgreSQL, MySQL or MariaDB database",
                hint: "Give a postgresql:// or mysql:// URI, or leave --live out.")
        }
        let (authority, login, parameters) = Self.parts(of: uri[scheme.upperBound...])
        if options["type"] == "postgres" {
            let hasPassword = login?.count == 2 || parameters.contains { $0[0] == "password" }
            guard !hasPassword, let password = options.removeValue(forKey: "password") ?? environment["PGPASSWORD"]
            else { return }
            options["uri"] = uri + (uri.contains("?") ? "&" : "?") + "password=" + PercentEncoding.encoded(password)
            return
        }
        guard case .host(let host, let port) = Place.server(String(authority)), !host.isEmpty else {
            throw LeibrixError(.configuration, "the URI names no host", hint: "Write mysql://user@host/database.")
        }
        var found = ["host": host]
        (found["port"], found["database"]) = (port, namespace)
        (found["user"], found["password"]) = (login?.first, login?.dropFirst().first ?? environment["MYSQL_PWD"])
        for parameter in parameters {
            guard parameter.count == 2, ["ssl-mode", "ssl_mode", "sslmode"].contains(parameter[0].lowercased()) else {
                throw LeibrixError(
                    .configuration, "--live does not take the URI parameter \"\(parameter[0])\"",
                    hint: "It takes ssl-mode only.")
            }
            found["sslmode"] = parameter[1]
        }
        options["uri"] = nil
        options.merge(found) { given, _ in given }
    }

    /// What follows WITH or SET. An empty option of files is one to remove, which only an existing catalog needs.
    func optionList(isAlteration: Bool) -> String {
        let items = options.compactMap { name, value -> String? in
            guard value.isEmpty, FileOptions.names.contains(name) else {
                return "\(sqlIdentifier(name)) = \(sqlString(value))"
            }
            return isAlteration ? "\(sqlIdentifier(name)) = NULL" : nil
        }
        return "(" + items.sorted().joined(separator: ", ") + ")"
    }

    /// One for each source, and outside of it.
    func defaultDataDirectory(_ environment: [String: String]) -> String {
        let home = environment["XDG_DATA_HOME"] ?? (environment["HOME"] ?? ".") + "/.local/share"
        let name = identity.split { !$0.isASCII || !$0.isLetter && !$0.isNumber }.joined(separator: "-").suffix(60)
        let catalog: String? =
            options["type"] == "unity" ? options["catalog_name"] : options["warehouse"] ?? options["catalog_id"]
        let hash = (identity + (catalog ?? "")).utf8.reduce(UInt32(0)) { $0 &* 31 &+ UInt32($1) }
        return "\(home)/leibrix/\(name)-\(String(hash, radix: 16))"
    }
}
