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
        let scheme = text.firstRange(of: "://").map { text[..<$0.lowerBound].lowercased() } ?? "file"
        let rest = text.firstRange(of: "://").map { String(text[$0.upperBound...]) } ?? text
        var (type, uri) = (Self.servers[scheme] ?? .files, text)
        if scheme == "file" || scheme == "sqlite" {
            uri = Files.resolved(rest) ?? Files.absolute(rest)
            let isDatabase = [".db", ".sqlite", ".sqlite3"].contains(where: uri.hasSuffix)
            if isDatabase, Files.status(uri)?.isDirectory != true { type = .iceberg }
            identity = uri
        } else {
            let address = (scheme == "abfss" ? rest : rest.parts(between: "@").last ?? "").prefix { $0 != "?" }
            let path = address.split(separator: "/")
            identity = "\(scheme)://" + path.joined(separator: "/")
            let isFile = path.count > 1 && path.last?.contains(".") == true
            if scheme.hasPrefix("http"), !isFile { type = .iceberg }
            if type == .mysql || type == .starrocks {
                (uri, namespace) = ("mysql://" + rest, path.dropFirst().first.map { Place.unescaped(String($0)) })
            }
        }
        options = ["type": type.rawValue, "uri": uri]
        if scheme == "s3" {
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

    /// What follows WITH or SET.
    var optionList: String {
        "(" + options.map { "\(sqlIdentifier($0)) = \(sqlString($1))" }.sorted().joined(separator: ", ") + ")"
    }

    /// One for each source, and outside of it.
    func defaultDataDirectory(_ environment: [String: String]) -> String {
        let home = environment["XDG_DATA_HOME"] ?? (environment["HOME"] ?? ".") + "/.local/share"
        let name = identity.split { !$0.isASCII || !$0.isLetter && !$0.isNumber }.joined(separator: "-").suffix(60)
        let hash = (identity + (options["warehouse"] ?? "")).utf8.reduce(UInt32(0)) { $0 &* 31 &+ UInt32($1) }
        return "\(home)/leibrix/\(name)-\(String(hash, radix: 16))"
    }
}
