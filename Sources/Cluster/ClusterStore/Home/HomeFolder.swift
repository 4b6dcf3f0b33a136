// A tenant's copies in a worker's data directory. T is the tenant's name in hexadecimal.
//
//   homes/T/ID/        tables, streams and databases, laid out as a single server has them
//   homes/T/ID.json    the last record that the worker knew for this copy. Without it the copy is blank; if it does not name the copy, incomplete
//   homes/T/trash/     a copy while it is deleted
public import Base
internal import Coordination
internal import Platform

public struct HomeFolder: Sendable {
    public let tenant: String
    private let directory: String

    public init(_ tenant: String, in directory: String) {
        self.tenant = tenant
        self.directory = directory
    }

    /// Those that a data directory has.
    public static func all(in directory: String) throws(LeibrixError) -> [HomeFolder] {
        guard Files.exists(directory + "/homes") else { return [] }
        return try Files.list(directory + "/homes").compactMap { entry in
            let digits = entry.name.compactMap(\.hexDigitValue)
            let bytes = stride(from: 1, to: digits.count, by: 2).map { UInt8(digits[$0 - 1] * 16 + digits[$0]) }
            return hexadecimal(bytes) == entry.name ? HomeFolder(String(decoding: bytes, as: UTF8.self), in: directory) : nil
        }
    }

    public static func makeID() -> String { hexadecimal(Random.bytes(8)) }
    private static func hexadecimal(_ bytes: some Sequence<UInt8>) -> String { bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined() }

    /// Below the data directory.
    public func relativePath(_ id: String) -> String { "homes/\(Self.hexadecimal(tenant.utf8))/\(id)" }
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
        try read().copies.filter { $0.value.primary?.id == $0.key }.keys.max { markedNanos($0) < markedNanos($1) }
    }

    /// The whole copy that was in use last.
    public func newestCopy() throws(LeibrixError) -> String? { newest(of: try read().copies) }

    func newest(of copies: [String: HomeRecord]) -> String? {
        copies.filter { $0.value.names($0.key) }.keys.max { markedNanos($0) < markedNanos($1) }
    }

    /// A new, empty copy.
    func create(_ record: HomeRecord?) throws(LeibrixError) -> String {
        let id = Self.makeID()
        try Files.createDirectory(path(""))
        if let record { try mark(id, record) }
        try Files.createDirectory(path(id))
        for made in [path(id), directory + "/homes/.", directory + "/."] { try Files.syncDirectory(of: made) }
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

    /// A copy from a backup lacks the commits since, so it gets an id that no record names: it is served when an operator says so.
    public func setRestoredCopyApart() throws(LeibrixError) {
        guard let restored = try read().blank else { return }
        let id = Self.makeID()
        try mark(id, HomeRecord(origin: id, primary: nil, standby: HomeRecord.Copy(worker: "", id: id)))
        try Files.rename(path(restored), to: path(id))
    }
}
