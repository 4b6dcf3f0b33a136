// A place outside of the server that an option names: a file or folder, a bucket, or a host.
//
// Texts are read scalar by scalar, as whoever opens the place does. As a Character, a slash or @ with an accent behind it would be none.
public import Base

public enum Place: Sendable, Hashable {
    /// As it was written: links, `..` and patterns are whoever's who knows the disk.
    case file(String)
    /// scheme://bucket/rest
    case bucket(String)
    case host(String, port: String?)

    /// Schemes of object stores; other URLs are hosts'.
    static let stores: Set<String> = [
        "s3", "s3a", "s3n", "gs", "gcs", "r2", "az", "azure", "abfs", "abfss", "wasb", "wasbs", "hf",
    ]

    /// What a path or URL names. Text without a scheme is a path.
    public init(_ text: String) {
        guard let (scheme, rest) = Self.scheme(of: text) else {
            self = .file(text.lowercased().utf8.starts(with: "file:".utf8) ? String(text.unicodeScalars.dropFirst(5)) : text)
            return
        }
        if scheme == "file" {
            // file://localhost/path is /path
            self = .file(String(rest[(rest.firstIndex(of: "/") ?? rest.startIndex)...]))
        } else if Self.stores.contains(scheme) {
            self = .bucket(scheme + "://" + String(rest))
        } else {
            self = Self.server(Self.authority(rest))
        }
    }

    /// HOST, HOST:PORT or [ADDRESS]:PORT, with or without USER:PASSWORD@ in front.
    public static func server(_ text: String) -> Place {
        let scalars = text.unicodeScalars[...]
        let address = scalars.lastIndex(of: "@").map { scalars[$0...].dropFirst() } ?? scalars
        if address.first == "[", let close = address.firstIndex(of: "]") {
            let rest = address[close...].dropFirst()
            return .host(String(address[..<close].dropFirst()).lowercased(), port: rest.first == ":" ? String(rest.dropFirst()) : nil)
        }
        guard let colon = address.lastIndex(of: ":"), address.firstIndex(of: ":") == colon else { return .host(String(address).lowercased(), port: nil) }
        return .host(String(address[..<colon]).lowercased(), port: String(address[colon...].dropFirst()))
    }

    public static func isURL(_ text: String) -> Bool { scheme(of: text) != nil }

    /// Whether a text names a place without a folder to begin at: a URL, or an absolute path.
    public static func isWhole(_ text: String) -> Bool { isURL(text) || text.utf8.starts(with: "/".utf8) || text.utf8.starts(with: "file:".utf8) }

    private typealias Scalars = Substring.UnicodeScalarView

    /// In lower case, and what stands behind its ://.
    private static func scheme(of text: String) -> (String, Scalars)? {
        let scalars = text.unicodeScalars[...]
        return scalars.firstRange(of: "://".unicodeScalars).map { (String(scalars[..<$0.lowerBound]).lowercased(), scalars[$0.upperBound...]) }
    }

    private static func authority(_ rest: Scalars) -> String { String(rest.prefix { !"/?#".unicodeScalars.contains($0) }) }

    /// Hosts between commas; a path is a socket's folder.
    fileprivate static func hosts(_ list: String, port: String?) -> [Place] {
        list.parts(between: ",").map { $0.unicodeScalars.first == "/" ? .file($0) : .host($0.lowercased(), port: port) }
    }
}

extension Place {
    /// The servers that a connection text of MySQL names: a URL, or words such as host=… port=…. nil where it leaves the choice to the
    /// machine's own settings, or to a file of them.
    public static func servers(in connection: String) -> [Place]? {
        if let (_, rest) = scheme(of: connection) {
            let hosts = authority(rest).parts(between: ",").map(server)
            var found = hosts.filter { $0 != .host("", port: nil) }
            guard let question = rest.firstIndex(of: "?") else { return found.isEmpty ? nil : found }
            for pair in rest[rest.index(after: question)...].split(separator: "&") {
                let parts = pair.split(separator: "=", maxSplits: 1).map {
                    PercentEncoding.lenientlyDecoded(String($0))
                }
                guard parts.count == 2, let named = redirected(parts[0], parts[1]) else { return nil }
                found += named
            }
            return found.isEmpty ? nil : found
        }
        guard let words = words(connection) else { return nil }
        let port = words.last { $0.name == "port" }?.value
        var found: [Place] = []
        for word in words {
            guard let named = redirected(word.name, word.value) else { return nil }
            found += named.map { if case .host(let host, nil) = $0 { .host(host, port: port) } else { $0 } }
        }
        return found.isEmpty ? nil : found
    }

    /// Hosts that a parameter names; nil for one that names a file with more of them.
    private static func redirected(_ name: String, _ value: String) -> [Place]? {
        switch name.lowercased().parts(between: "-").joined(separator: "_") {
        case "host", "hostaddr", "server": hosts(value, port: nil)
        case "socket", "unix_socket": [.file(value)]
        case "ssl_ca", "ssl_capath", "ssl_cert", "ssl_crl", "ssl_crlpath", "ssl_key": [.file(value)]
        case "service", "servicefile": nil
        default: []
        }
    }

    /// name = value, values in single or double quotes with a backslash before what is meant as it is. nil where it is not that.
    private static func words(_ text: String) -> [(name: String, value: String)]? {
        var found: [(name: String, value: String)] = []
        var rest = text.unicodeScalars[...]
        func isBlank(_ scalar: Unicode.Scalar) -> Bool { scalar.isASCII && scalar.properties.isWhitespace }
        func skip() { rest = rest.drop(while: isBlank) }
        while true {
            skip()
            guard !rest.isEmpty else { return found }
            guard let sign = rest.firstIndex(of: "=") else { return nil }
            let name = String(rest[..<sign].filter { !isBlank($0) })
            rest = rest[rest.index(after: sign)...]
            skip()
            var quote = rest.first.flatMap { "'\"".unicodeScalars.contains($0) ? $0 : nil }
            if quote != nil { rest = rest.dropFirst() }
            var value = ""
            while let next = rest.first, quote == nil ? !isBlank(next) : next != quote {
                rest = rest.dropFirst()
                value.unicodeScalars.append(next == "\\" ? rest.popFirst() ?? next : next)
            }
            if quote != nil {
                guard rest.popFirst() != nil else { return nil }
                quote = nil
            }
            found.append((name, value))
        }
    }
}

extension CatalogSpec {
    /// The places that a catalog's options name. Throws `invalidOption` for a server that is left to the machine's own settings.
    public func places() throws(LeibrixError) -> [Place] {
        switch type {
        case .iceberg, .delta, .parquet, .files, .ducklake, .unity, .glue:
            var found = ["uri", "oauth2_server_uri", "data_path"].compactMap { options[$0].map { Place($0) } }
            if type == .glue, options["uri"] == nil { found.append(Place(glueAddress)) }
            if let metadataDatabase {
                found += try CatalogSpec(
                    tenant: tenant, name: name, type: .postgres, options: ["uri": metadataDatabase]
                ).places()
            }
            // A REST catalog's warehouse is a name of its own.
            if let warehouse = self["warehouse"], Place.isWhole(warehouse) { found.append(Place(warehouse)) }
            if let endpoint = self["endpoint"] { found.append(Place.isURL(endpoint) ? Place(endpoint) : .server(endpoint)) }
            return found
        case .flightsql, .trino: return self["uri"].map { [Place($0)] } ?? []
        // Only its driver understands a JDBC URL, so a tenant is granted the driver instead.
        case .jdbc: return []
        case .postgres, .mysql, .starrocks:
            if let uri = self["uri"] {
                let places = type == .postgres ? PostgresParameters(uri)?.places : Place.servers(in: uri)
                if let places { return places }
            } else if let host = self["host"], !host.isEmpty {
                if type != .postgres { return Place.hosts(host, port: self["port"]) }
                if let places = PostgresParameters(host: host, port: self["port"]).places { return places }
            }
            throw LeibrixError(.invalidOption, "catalog \"\(name)\" does not say which server it reads", hint: "Give host, or a uri with one.")
        }
    }
}
