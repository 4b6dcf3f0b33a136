// What the server keeps of a suspended tenant, in DATA/suspended/TENANT. The file is written after the tenant's process
// has closed everything, and is removed before the next one starts. So while it exists it is true; a tenant without one
// is simply started, and asks its sources.
//
//   16 bytes   the length of the header, in decimal digits with leading zeros
//   header     JSON: `summary`, and the offset and length of each system table after the header
//   tables     JSON: the names of a table's columns, and its rows
//
// Rows stay in the file, so that a suspended tenant costs next to no memory.
internal import Backups
package import Base
package import Catalog
package import Columnar
internal import Platform

package struct Suspension: Sendable {
    package struct Summary: Sendable {
        package var datasets: Int = 0
        /// What the server's start must not take for orphans.
        package var segmentFolders: [String] = []
        /// See `DatasetResume`.
        package var confirmedMicros: [Int64: Int64] = [:]
        /// By role, something that it owns or has privileges for. nil if only the process can tell.
        package var roleObjects: [String: String]?
        /// The `Archiving.uploadIdentity` of the log archive that has all its commits.
        package var archive: String?
        package var cpuMS: Int = 0
        /// On a worker: its `Holdings`, and the datasets that were assigned to it.
        package var holdings: JSON = .null
        package var assigned: Set<String> = []

        package init() {}
    }

    private static let lengthBytes: Int = 16

    package var summary: Summary
    /// nil while they are only in the file.
    private var content: [UInt8]?
    private var contentOffset: Int = 0
    private var ranges: [String: Range<Int>] = [:]
    private let path: String

    package static func folder(in directory: String) -> String { directory + "/suspended" }

    package static func path(of tenant: String, in directory: String) -> String {
        folder(in: directory) + "/" + DataLayout.hexadecimal(tenant)
    }

    /// From what `ServerParts.describeForSuspension` has returned.
    package init(answer: JSON, path: String) {
        (summary, self.path) = (Summary(json: answer["summary"] ?? .null), path)
        var content: [UInt8] = []
        for table in answer["tables"]?.members ?? [] {
            let start: Int = content.count
            content += table.value.text().utf8
            ranges[table.name] = start..<content.count
        }
        self.content = content
    }

    /// Reads the header. nil for a file that is missing or damaged.
    package init?(path: String) {
        guard let digits = try? File(path, .read).read(Self.lengthBytes, at: 0),
            let length = Int(String(decoding: digits, as: UTF8.self)), let size = Files.status(path)?.size,
            (0...size).contains(length), let bytes = try? File(path, .read).read(length, at: Self.lengthBytes),
            let header = try? JSON.parse(utf8: bytes), let summary = header["summary"]
        else { return nil }
        (self.summary, self.path, contentOffset) = (Summary(json: summary), path, Self.lengthBytes + length)
        for table in header["tables"]?.members ?? [] {
            let bounds: [Int] = (table.value.array ?? []).compactMap { $0.integer.map { Int($0) } }
            guard bounds.count == 2, 0 <= bounds[0], bounds[0] <= bounds[1], bounds[1] <= size - contentOffset else {
                return nil
            }
            ranges[table.name] = bounds[0]..<bounds[1]
        }
    }

    /// Makes it durable, and frees its rows.
    package mutating func write() throws(LeibrixError) {
        let tables: [JSON.Member] = ranges.map {
            JSON.Member($0, [.integer(Int64($1.lowerBound)), .integer(Int64($1.upperBound))])
        }
        let header: [UInt8] = Array((["summary": summary.json, "tables": .object(tables)] as JSON).text().utf8)
        let length = String(header.count)
        let digits: String = String(repeating: "0", count: Self.lengthBytes - length.count) + length
        try Files.replace(path, with: Array(digits.utf8) + header + (content ?? []))
        (content, contentOffset) = (nil, Self.lengthBytes + header.count)
    }

    /// The same with its rows in memory, for the time between `remove` and the start of the process.
    package var loaded: Suspension {
        var copy: Suspension = self
        let count: Int = ranges.values.map(\.upperBound).max() ?? 0
        copy.content = content ?? (try? File(path, .read).read(count, at: contentOffset))
        return copy
    }

    /// Durably: a tenant that has run since must not look suspended after a crash.
    package func remove() throws(LeibrixError) {
        guard Files.exists(path) else { return }
        try Files.remove(path)
        try Files.syncDirectory(of: path)
    }

    /// nil if the file has been removed or replaced meanwhile. Columns that a later release has added are NULL.
    package func rows(of table: SystemTable) -> [[Value]]? {
        guard let range = ranges[table.name] else { return [] }
        let bytes: [UInt8]? =
            content.map { Array($0.dropFirst(range.lowerBound).prefix(range.count)) }
            ?? (try? File(path, .read).read(range.count, at: contentOffset + range.lowerBound))
        return bytes.flatMap { try? JSON.parse(utf8: $0) }.flatMap(table.rows(stored:))
    }
}

extension Suspension.Summary {
    package var json: JSON {
        let roles: JSON? = roleObjects.map { .object($0.map { JSON.Member($0, .string($1)) }) }
        return [
            "datasets": .integer(Int64(datasets)), "confirmed": Self.json(confirmed: confirmedMicros),
            "roles": roles ?? .null, "archive": .optional(archive), "cpu_ms": .integer(Int64(cpuMS)),
            "folders": .array(segmentFolders.map { .string($0) }), "holdings": holdings,
            "assigned": .array(assigned.map { .string($0) }),
        ]
    }

    init(json: JSON) {
        (datasets, cpuMS) = (Int(json["datasets"]?.integer ?? 0), Int(json["cpu_ms"]?.integer ?? 0))
        confirmedMicros = Self.confirmed(json["confirmed"])
        roleObjects = json["roles"]?.members.map { members in
            Dictionary(members.map { ($0.name, $0.value.string ?? "") }) { $1 }
        }
        (archive, holdings) = (json["archive"]?.string, json["holdings"] ?? .null)
        segmentFolders = (json["folders"]?.array ?? []).compactMap(\.string)
        assigned = Set((json["assigned"]?.array ?? []).compactMap(\.string))
    }

    static func json(confirmed: [Int64: Int64]) -> JSON {
        .object(confirmed.map { JSON.Member(String($0), .integer($1)) })
    }

    static func confirmed(_ json: JSON?) -> [Int64: Int64] {
        var micros: [Int64: Int64] = [:]
        for member in json?.members ?? [] { if let id = Int64(member.name) { micros[id] = member.value.integer } }
        return micros
    }
}
