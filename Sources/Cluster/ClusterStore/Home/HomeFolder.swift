// A home's copies in a worker's data directory. T is the tenant's name in hexadecimal.
//
//   homes/T/ID/        tables, streams and databases, laid out as a single server has them
//   homes/T/ID.json    the last record that the worker knew for this copy. Without it the copy is blank; if it does not name the copy, incomplete
//   homes/T/trash/     a copy while it is deleted
//   parts/T/PART/…     the same for a database or a stream task with a home of its own
public import Base
public import Coordination
internal import Platform

public struct HomeFolder: Sendable {
    public let home: HomeID
    private let directory: String

    public init(_ tenant: String, in directory: String) { self.init(HomeID(tenant), in: directory) }

    public init(_ home: HomeID, in directory: String) {
        self.home = home
        self.directory = directory
    }

    public var tenant: String { home.tenant }

    /// Those that a data directory has: of tenants, then of parts.
    public static func all(in directory: String) throws(LeibrixError) -> [HomeFolder] {
        func names(_ folder: String) throws(LeibrixError) -> [String] {
            Files.exists("\(directory)/\(folder)") ? try Files.list("\(directory)/\(folder)").map(\.name) : []
        }
        var homes = try names("homes").compactMap(Hexadecimal.decode).map { HomeID($0) }
        for name in try names("parts") {
            guard let tenant = Hexadecimal.decode(name) else { continue }
            homes += try names("parts/" + name).compactMap { HomePart($0) }.map { HomeID(tenant, $0) }
        }
        return homes.map { HomeFolder($0, in: directory) }
    }

    public static func makeID() -> String { Hexadecimal.encode(Random.bytes(8)) }

    /// Below the data directory.
    public func relativePath(_ id: String) -> String {
        let tenant = Hexadecimal.encode(tenant.utf8)
        return home.part.map { "parts/\(tenant)/\($0.text)/\(id)" } ?? "homes/\(tenant)/\(id)"
    }

    func path(_ id: String) -> String { directory + "/" + relativePath(id) }

    func read() throws(LeibrixError) -> (copies: [String: HomeRecord], blank: String?) {
        var (copies, blank) = ([String: HomeRecord](), String?.none)
        guard Files.exists(path("")) else { return (copies, blank) }
        for entry in try Files.list(path("")) where entry.isDirectory && entry.name != "trash" {
            let marker = path(entry.name) + ".json"
            if Files.exists(marker) { copies[entry.name] = HomeRecord(String(decoding: try Files.read(marker), as: UTF8.self)) } else { blank = entry.name }
        }
        return (copies, blank)
    }

    /// The copy that this worker served last, if it still has one.
    public func lastPrimary() throws(LeibrixError) -> String? {
        try read().copies.filter { $0.value.primary?.id == $0.key && !$0.value.isAbandoned }.keys
            .max { markedNanos($0) < markedNanos($1) }
    }

    /// The whole copy that was in use last.
    public func newestCopy() throws(LeibrixError) -> String? { newest(of: try read().copies) }

    public func marks() throws(LeibrixError) -> [CopyMark] { CopyMark.all(of: try read().copies) }

    func newest(of copies: [String: HomeRecord]) -> String? {
        func rank(_ id: String) -> (Int, Int64) { (copies[id]?.isAbandoned == true ? 0 : 1, markedNanos(id)) }
        return copies.filter { $0.value.names($0.key) }.keys.max { rank($0) < rank($1) }
    }

    /// A new, empty copy.
    func create(_ record: HomeRecord?) throws(LeibrixError) -> String {
        let id = Self.makeID()
        try Files.createDirectory(path(""))
        if let record { try mark(id, record) }
        try Files.createDirectory(path(id))
        var parent = directory
        for name in relativePath(id).split(separator: "/") {
            parent += "/" + name
            try Files.syncDirectory(of: parent)
        }
        return id
    }

    func mark(_ id: String, _ record: HomeRecord) throws(LeibrixError) { try Files.replace(path(id) + ".json", with: Array(record.text.utf8)) }
    func markedNanos(_ id: String) -> Int64 { Files.status(path(id) + ".json")?.modifiedNanos ?? 0 }

    func delete(_ id: String) throws(LeibrixError) {
        try Files.removeTree(path("trash"))
        if Files.exists(path(id)) { try Files.rename(path(id), to: path("trash")) }
        try Files.remove(path(id) + ".json")
        try Files.removeTree(path("trash"))
    }

    /// For a dropped part.
    func deleteAll() throws(LeibrixError) { try Files.removeTree(String(path("").dropLast())) }

    /// A copy from a backup lacks the commits since, so it gets an id that no record names: it is served when an operator says so.
    public func setRestoredCopyApart() throws(LeibrixError) {
        guard let restored = try read().blank else { return }
        let id = Self.makeID()
        try mark(id, HomeRecord(origin: id, primary: nil, standby: HomeRecord.Copy(worker: "", id: id)))
        try Files.rename(path(restored), to: path(id))
    }
}
