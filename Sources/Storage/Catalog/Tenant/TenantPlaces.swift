public import Base
internal import Columnar

/// What of the world outside a tenant's catalogs, sources and sinks may name.
public struct TenantPlaces: Sendable, Hashable {
    /// Absolute paths; what lies below them is the tenant's, too.
    public var folders: [String] = []
    /// scheme://bucket, or a folder in one
    public var buckets: [String] = []
    /// HOST for all its ports, or HOST:PORT
    public var hosts: [String] = []
    /// Names of the server's secrets (LEIBRIX_VAR_NAME).
    public var variables: [String] = []
    /// Clouds whose identity the tenant's catalogs may borrow from the server, to read `buckets`.
    public var credentials: [String] = []
    /// JDBC drivers that its catalogs may use, by the word after `jdbc:` in their URLs. The other lists do not restrict a driver.
    public var jdbcDrivers: [String] = []

    public init() {}

    public static let optionNames = ["folders", "buckets", "hosts", "variables", "credentials", "jdbc_drivers"]

    package static var members: [(name: String, path: WritableKeyPath<TenantPlaces, [String]>)] {
        [
            ("folders", \.folders), ("buckets", \.buckets), ("hosts", \.hosts), ("variables", \.variables),
            ("credentials", \.credentials), ("jdbc_drivers", \.jdbcDrivers),
        ]
    }

    /// `path` has neither links nor `..`.
    public func allows(folder path: String) -> Bool { folders.contains { Self.isBelow(path, $0) } }

    public func allows(bucket uri: String) -> Bool {
        !uri.parts(between: "/").contains("..") && buckets.contains { Self.isBelow(uri, $0) }
    }

    public func allows(host: String, port: String?) -> Bool {
        hosts.contains { known in
            guard case .host(let name, let only) = Place.server(known) else { return false }
            return name == host && (only == nil || only == port)
        }
    }

    public static func isBelow(_ path: String, _ folder: String) -> Bool {
        path.utf8.elementsEqual(folder.utf8) || path.utf8.starts(with: (folder.unicodeScalars.last == "/" ? folder : folder + "/").utf8)
    }

    /// Takes the options that a CREATE or ALTER TENANT has of these; a NULL takes all of its kind away.
    mutating func take(from reader: inout OptionReader) throws(LeibrixError) {
        for (name, path) in Self.members {
            guard let option = reader.take(name) else { continue }
            self[keyPath: path] = try Self.list(option).map { (text) throws(LeibrixError) in try Self.checked(text, name, option) }
        }
    }

    /// A list, or a text with commas.
    static func list(_ option: SpecOption) throws(LeibrixError) -> [String] {
        switch option.value {
        case .null: return []
        case .string(let text):
            return text.split(separator: ",").map { part in
                let whole = part.drop { $0 == " " }
                return String(whole.reversed().drop { $0 == " " }.reversed())
            }.filter { !$0.isEmpty }
        case .list(let values):
            let texts = values.compactMap { value -> String? in if case .string(let text) = value { text } else { nil } }
            if texts.count == values.count { return texts }
        default: break
        }
        throw OptionReader.invalid(option, takes: "a list such as ['a', 'b']")
    }

    private static func checked(_ text: String, _ name: String, _ option: SpecOption) throws(LeibrixError) -> String {
        func trimmed(_ text: String) -> String { text.count > 1 && text.hasSuffix("/") ? String(text.dropLast()) : text }
        switch name {
        case "folders":
            let isPlain = !text.contains { "*?[{".contains($0) } && !text.parts(between: "/").contains("..")
            if case .file(let path) = Place(text), path.hasPrefix("/"), isPlain { return trimmed(path) }
            throw OptionReader.invalid(option, takes: "absolute paths without patterns, such as ['/srv/acme']")
        case "buckets":
            if case .bucket(let uri) = Place(text), !uri.hasSuffix("://"), !uri.parts(between: "/").contains("..") { return trimmed(uri) }
            throw OptionReader.invalid(option, takes: "buckets or folders in them, such as ['s3://acme-lake']")
        case "credentials":
            if text == "aws" { return text }
            throw OptionReader.invalid(option, takes: "['aws']")
        case "jdbc_drivers":
            if JDBCOptions.isDriverName(text) { return text.lowercased() }
            throw OptionReader.invalid(option, takes: "the word after jdbc: in URLs, such as ['oracle', 'sqlserver']")
        case "hosts":
            if case .host(let host, let port) = Place.server(text), !host.isEmpty, !text.contains("/"), port.map({ UInt16($0) != nil }) ?? true {
                return text.lowercased()
            }
            throw OptionReader.invalid(option, takes: "hosts with or without a port, such as ['db.example.org:5432']")
        default:
            if !text.isEmpty, text.allSatisfy({ $0.isLetter || $0.isNumber || $0 == "_" }) { return text }
            throw OptionReader.invalid(option, takes: "names, such as ['SHOP_PASSWORD'] for the server's LEIBRIX_VAR_SHOP_PASSWORD")
        }
    }
}

/// Throws `permissionDenied` for a place that is not the tenant's. Asked before anything there is read or written.
public typealias PlaceCheck = @Sendable (Place) throws(LeibrixError) -> Void
