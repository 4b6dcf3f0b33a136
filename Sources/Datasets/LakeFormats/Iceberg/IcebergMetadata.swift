// A table's metadata.json, with what old or careless writers leave in it put right:
//
//   version 1          may have one `schema` and one `partition-spec`, and no UUID
//   snapshot ids       may be real numbers, after a tool that reads JSON numbers as doubles
//   relative paths     were relative to the writer's working directory, which is not known
package import Base
internal import Catalog

package struct IcebergMetadata: Sendable {
    private static let idNames: Set = ["snapshot-id", "parent-snapshot-id", "current-snapshot-id"]

    package private(set) var json: JSON
    /// Whether `json` differs from the file.
    package private(set) var isRepaired = false
    /// The folder in which a table with relative paths was found; nil for other tables.
    package let movedFolder: String?

    /// `path` is the metadata file's, where it was read from one.
    package init(_ written: JSON, path: String? = nil) throws(LeibrixError) {
        if let version = written["format-version"]?.integer, version > 3 {
            throw LeibrixError(
                .notSupported, "the Iceberg table has format version \(version)",
                hint: "Versions 1 to 3 are read. Write a copy in one of them, or read it through Trino.")
        }
        json = written
        let parts = path?.split(separator: "/", omittingEmptySubsequences: false) ?? []
        let isMoved = written["location"]?.string.map(Self.isRelative) == true && parts.dropLast().last == "metadata"
        movedFolder = isMoved ? parts.dropLast(2).joined(separator: "/") : nil
        if written["format-version"]?.integer == 1 { completeVersion1() }
        try restoreSnapshotIDs()
    }

    package var snapshots: [JSON] { json["snapshots"]?.array ?? [] }

    /// "wh/t", "file:wh/t" or "file://wh/t".
    package static func isRelative(_ path: String) -> Bool {
        if path.hasPrefix("file://") { return !path.hasPrefix("file:///") && !path.hasPrefix("file://localhost/") }
        return !Place.isURL(path) && !path.hasPrefix("/") && !path.hasPrefix("file:/")
    }

    /// Where a file is that the metadata or a manifest names.
    package func location(_ written: String) -> String {
        guard let movedFolder, let table = json["location"]?.string, Self.isRelative(written) else { return written }
        func parts(_ path: String) -> [Substring] {
            path.dropFirst(path.hasPrefix("file:") ? "file:".count : 0).split(separator: "/").filter { $0 != "." }
        }
        let (own, prefix) = (parts(written), parts(table))
        guard own.starts(with: prefix) else { return written }
        return movedFolder + "/" + own.dropFirst(prefix.count).joined(separator: "/")
    }

    /// "00005-uuid.metadata.json" and "v5.metadata.json" are version 5.
    package static func version(ofFile name: String) -> Int? {
        UInt32(name.drop { $0 == "v" }.prefix { $0.isASCII && $0.isNumber }).map(Int.init)
    }

    private mutating func completeVersion1() {
        let schema = json["schema"] ?? .null
        let schemaID = json["current-schema-id"] ?? schema["schema-id"] ?? 0
        // Partition fields without ids are numbered from 1000.
        func numbered(_ fields: JSON?) -> JSON {
            .array(
                (fields?.array ?? []).enumerated().map { place, field in
                    field["field-id"] == .none ? field.merging(["field-id": .integer(1_000 + Int64(place))]) : field
                })
        }
        let specs = json["partition-specs"]?.array ?? [["spec-id": 0, "fields": json["partition-spec"] ?? []]]
        let completed = snapshots.map { snapshot in
            snapshot["summary"] == .none ? snapshot.merging(["summary": ["operation": "overwrite"]]) : snapshot
        }
        let wanted: JSON = [
            "table-uuid": json["table-uuid"] ?? "00000000-0000-0000-0000-000000000000",
            "schemas": json["schemas"] ?? [schema.merging(["schema-id": schemaID])], "current-schema-id": schemaID,
            "partition-specs": .array(specs.map { $0.merging(["fields": numbered($0["fields"])]) }),
            "default-spec-id": json["default-spec-id"] ?? 0,
            "snapshots": .array(completed.map { $0["schema-id"] == .none ? $0.merging(["schema-id": schemaID]) : $0 }),
        ]
        let lacksSpecIDs = specs.contains { ($0["fields"]?.array ?? []).contains { $0["field-id"] == .none } }
        let changed = (wanted.members ?? []).filter {
            $0.name == "partition-specs" ? json[$0.name] == .none || lacksSpecIDs : json[$0.name] != $0.value
        }
        guard !changed.isEmpty else { return }
        (json, isRepaired) = (json.merging(.object(changed)), true)
    }

    /// A double has lost an id's last digits. The name of the snapshot's manifest list, snap-ID-…, usually has them.
    private mutating func restoreSnapshotIDs() throws(LeibrixError) {
        func isReal(_ id: JSON?) -> Bool { if case .number? = id { true } else { false } }
        guard isReal(json["current-snapshot-id"]) || snapshots.contains(where: { isReal($0["snapshot-id"]) }) else {
            return
        }
        var ids: [Double: Int64] = [:]
        for snapshot in snapshots {
            guard let id = snapshot["snapshot-id"], let rounded = id.double else { continue }
            let name = snapshot["manifest-list"]?.string?.split(separator: "/").last ?? ""
            let named = name.split(separator: "-").lazy.compactMap { Int64($0) }.first { Double($0) == rounded }
            guard ids.updateValue(named ?? id.integer ?? Self.substitute(rounded), forKey: rounded) == nil else {
                throw LeibrixError(
                    .sourceCorrupt, "two snapshots have the id \(rounded), which is written as a real number",
                    hint: "Restore the metadata file as its writer left it.")
            }
        }
        func restored(_ value: JSON, name: String) -> JSON {
            switch value {
            case .object(let members): .object(members.map { JSON.Member($0.name, restored($0.value, name: $0.name)) })
            case .array(let items): .array(items.map { restored($0, name: "") })
            case .number(let id) where Self.idNames.contains(name):
                .integer(ids[id] ?? Int64(exactly: id) ?? Self.substitute(id))
            case .integer(let id) where Self.idNames.contains(name): .integer(ids[Double(id)] ?? id)
            default: value
            }
        }
        (json, isRepaired) = (restored(json, name: ""), true)
    }

    /// For a number beyond 64 bits: an id that no other such number gets.
    private static func substitute(_ id: Double) -> Int64 { Int64(id.magnitude.bitPattern) }
}
