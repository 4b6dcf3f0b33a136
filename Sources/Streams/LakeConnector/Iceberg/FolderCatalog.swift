internal import Base
internal import IcebergWriter

/// A table without a catalog: version N is metadata/vN.metadata.json, which only one writer can create.
final class FolderCatalog: IcebergCatalog {
    private let location: String
    private let storage: LakeStorage
    private var current: (name: String, bytes: [UInt8], metadata: JSON)?

    init(_ location: String, _ storage: LakeStorage) { (self.location, self.storage) = (location, storage) }

    private var folder: String { location + "/metadata" }

    /// Catalogs name their files N-UUID.metadata.json, and would not see a commit that bypasses them.
    var writeObstacle: String? { current?.name.hasPrefix("v") == false ? "it belongs to a catalog" : nil }

    private static func number(_ name: String) -> Int {
        Int(UInt32(name.drop { $0 == "v" }.prefix(while: \.isNumber)) ?? 0)
    }

    func load() throws(LeibrixError) -> JSON? {
        let names = try storage.names(in: folder, matching: "*.metadata.json")
        guard let name = names.max(by: { Self.number($0) < Self.number($1) }),
            let bytes = try storage.read(folder + "/" + name)
        else {
            current = nil
            return .none
        }
        if bytes != current?.bytes || name != current?.name { current = (name, bytes, try JSON.parse(utf8: bytes)) }
        return current?.metadata
    }

    func create(schema: JSON) throws(LeibrixError) {
        try storage.createFolder(folder)
        _ = try write([
            "format-version": 2, "table-uuid": .string(IcebergAppend.makeUUID()), "location": .string(location),
            "last-sequence-number": 0, "last-updated-ms": .nowMS,
            "last-column-id": schema["fields"]?.array?.last?["id"] ?? 0,
            "schemas": [schema], "current-schema-id": 0, "partition-specs": [["spec-id": 0, "fields": []]],
            "default-spec-id": 0,
            "last-partition-id": 999, "sort-orders": [["order-id": 0, "fields": []]], "default-sort-order-id": 0,
            "properties": [:], "snapshots": [],
        ])
    }

    func commit(_ snapshot: JSON, onto metadata: JSON) throws(LeibrixError) -> Bool {
        let (id, time) = (snapshot["snapshot-id"] ?? .null, snapshot["timestamp-ms"] ?? .null)
        let refs = metadata["refs"] ?? [:]
        func appending(_ item: JSON, to name: String) -> JSON { .array((metadata[name]?.array ?? []) + [item]) }
        let changes: JSON = [
            "last-sequence-number": snapshot["sequence-number"] ?? .null, "last-updated-ms": time,
            "current-snapshot-id": id,
            "refs": refs.merging(["main": (refs["main"] ?? [:]).merging(["snapshot-id": id, "type": "branch"])]),
            "snapshots": appending(snapshot, to: "snapshots"),
            "snapshot-log": appending(["timestamp-ms": time, "snapshot-id": id], to: "snapshot-log"),
        ]
        return try write(metadata.merging(changes))
    }

    private func write(_ metadata: JSON) throws(LeibrixError) -> Bool {
        let next = Self.number(current?.name ?? "") + 1
        guard try storage.write("\(folder)/v\(next).metadata.json", Array(metadata.text().utf8)) else { return false }
        try storage.write(folder + "/version-hint.text", Array("\(next)".utf8), replacing: true)
        return true
    }
}
