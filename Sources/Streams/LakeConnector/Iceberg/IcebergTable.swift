// The main branch of an Iceberg table. A sink's commit is a fast append: one new manifest, and a manifest list that
// also names all of the parent's. The sink's epoch is in the snapshot's summary.
internal import Base
internal import Columnar
internal import IcebergWriter

/// Where a table's current metadata is, and how it is replaced atomically.
protocol IcebergCatalog: AnyObject {
    var writeObstacle: String? { get }
    func load() throws(LeibrixError) -> JSON?
    func create(schema: JSON) throws(LeibrixError)
    /// Makes the snapshot current; false where its parent no longer is.
    func commit(_ snapshot: JSON, onto metadata: JSON) throws(LeibrixError) -> Bool
}

final class IcebergTable: LakeTable {
    private static let noSnapshot: Int64 = -1
    private static let types: [String: DataType] = [
        "boolean": .boolean, "int": .integer, "long": .bigInt, "float": .real, "double": .double, "string": .varchar,
        "binary": .blob,
        "date": .date, "time": .time, "timestamp": .timestamp, "timestamptz": .timestampTZ, "uuid": .uuid,
    ]

    let storage: LakeStorage
    private let catalog: any IcebergCatalog
    private var metadata = JSON.null
    /// The current snapshot and its ancestors, newest first.
    private var history: [JSON] = []

    init(_ catalog: any IcebergCatalog, _ storage: LakeStorage) { (self.catalog, self.storage) = (catalog, storage) }

    var location: String { metadata["location"]?.string ?? "" }
    var identity: String { metadata["table-uuid"]?.string ?? "" }
    var version: Int64 { metadata["current-snapshot-id"]?.integer ?? Self.noSnapshot }

    var columns: [LakeColumn] {
        let schema =
            metadata["schemas"]?.array?.first { $0["schema-id"] == metadata["current-schema-id"] } ?? metadata["schema"]
        return (schema?["fields"]?.array ?? []).map {
            LakeColumn(
                name: $0["name"]?.string ?? "", type: LakeColumn.type($0["type"], names: Self.types),
                isRequired: $0["required"]?.bool == true, fieldID: $0["id"]?.integer.map(Int.init))
        }
    }

    var writeObstacle: String? {
        if metadata["format-version"]?.integer != 2 { return "it is not in format version 2" }
        let isPartitioned = metadata["partition-specs"]?.array?.contains { $0["fields"]?.array?.isEmpty == false }
        return isPartitioned == true || metadata["default-spec-id"]?.integer != 0
            ? "it is partitioned" : catalog.writeObstacle
    }

    func refresh() throws(LeibrixError) -> Bool {
        guard let loaded = try catalog.load() else { return false }
        (metadata, history) = (loaded, [])
        var snapshots = Dictionary((loaded["snapshots"]?.array ?? []).map { ($0["snapshot-id"]?.integer, $0) }) { $1 }
        while let next = snapshots.removeValue(forKey: history.last.map(Self.parent) ?? version) {
            history.append(next)
        }
        guard !history.isEmpty || version == Self.noSnapshot else {
            throw LeibrixError(.sourceCorrupt, "\(location) lacks its current snapshot")
        }
        return true
    }

    /// nil where the parent has expired and is no longer named.
    private static func parent(_ snapshot: JSON) -> Int64? {
        snapshot["parent-snapshot-id"]?.integer ?? (snapshot["sequence-number"]?.integer ?? 0 <= 1 ? noSnapshot : nil)
    }

    func create(_ columns: [DataType.Field]) throws(LeibrixError) {
        try catalog.create(schema: try IcebergAppend.schema(columns))
    }

    private func avro(_ path: JSON?, _ list: String) throws(LeibrixError) -> [JSON] {
        try storage.objects("SELECT \(list) FROM read_avro(\(sqlString(try storage.resolve(path?.string ?? ""))))")
    }

    private func manifests(_ snapshot: JSON) throws(LeibrixError) -> [JSON] {
        try avro(snapshot["manifest-list"], "* EXCLUDE (partitions)")
    }

    /// An entry's status is 0 for existing, 1 for added and 2 for deleted.
    private func files(of snapshot: JSON, addedOnly: Bool) throws(LeibrixError) -> [LakeFile] {
        var files: [LakeFile] = []
        for manifest in try manifests(snapshot)
        where !addedOnly || manifest["added_snapshot_id"] == snapshot["snapshot-id"] {
            for entry in try avro(manifest["manifest_path"], "status, data_file.file_path")
            where addedOnly ? entry["status"] == 1 : entry["status"] != 2 {
                guard manifest["content"]?.integer ?? 0 == 0 else { throw unreadable("it has delete files") }
                files.append(LakeFile(path: entry["file_path"]?.string ?? ""))
            }
        }
        return files
    }

    func files(at version: Int64) throws(LeibrixError) -> [LakeFile] {
        if version == Self.noSnapshot { return [] }
        guard let snapshot = history.first(where: { $0["snapshot-id"]?.integer == version }) else {
            throw unreadable("snapshot \(version) has expired or was rolled back")
        }
        return try files(of: snapshot, addedOnly: false)
    }

    func commit(after version: Int64) throws(LeibrixError) -> (version: Int64, files: [LakeFile]?) {
        guard let snapshot = history.first(where: { Self.parent($0) == version }),
            let id = snapshot["snapshot-id"]?.integer
        else {
            throw unreadable("the commit after snapshot \(version) has expired or was rolled back")
        }
        switch snapshot["summary"]?["operation"]?.string {
        case "append": return (id, try files(of: snapshot, addedOnly: true))
        case "replace": return (id, [])
        default: return (id, nil)
        }
    }

    func epoch(of writer: String) -> Int64? {
        history.first { $0["summary"]?["leibrix.sink"]?.string == writer }?["summary"]?["leibrix.epoch"]?.string.flatMap
        { Int64($0) }
    }

    func append(_ data: IcebergAppend, writer: String, epoch: Int64) throws(LeibrixError) -> Bool {
        let sequence = (metadata["last-sequence-number"]?.integer ?? 0) &+ 1
        let (folder, manifest) = (try storage.resolve(location) + "/metadata", data.encodedManifest)
        let manifestPath = "\(folder)/\(data.uuid)-m0.avro"
        let listPath = "\(folder)/snap-\(data.snapshotID)-0-\(IcebergAppend.makeUUID()).avro"
        let list = try data.manifestList(
            path: manifestPath, length: manifest.count, sequence: sequence,
            earlier: try history.first.map(manifests) ?? [])
        try storage.write(manifestPath, manifest, replacing: true)
        try storage.write(listPath, list, replacing: true)
        var snapshot: JSON = [
            "snapshot-id": .integer(data.snapshotID), "sequence-number": .integer(sequence), "timestamp-ms": .nowMS,
            "manifest-list": .string(listPath), "schema-id": metadata["current-schema-id"] ?? 0,
            "summary": totals(data).merging([
                "operation": "append", "leibrix.sink": .string(writer), "leibrix.epoch": .string("\(epoch)"),
            ]),
        ]
        if !history.isEmpty { snapshot = snapshot.merging(["parent-snapshot-id": .integer(version)]) }
        return try catalog.commit(snapshot, onto: metadata)
    }

    private func totals(_ data: IcebergAppend) -> JSON {
        let added: KeyValuePairs = [
            "data-files": data.files.count, "records": data.files.reduce(0) { $0 + $1.rows },
            "files-size": data.files.reduce(0) { $0 + $1.bytes },
            "delete-files": 0, "position-deletes": 0, "equality-deletes": 0,
        ]
        var members: [JSON.Member] = []
        for (name, count) in added {
            if count > 0 { members.append(.init("added-" + name, .string("\(count)"))) }
            let before = history.isEmpty ? 0 : history[0]["summary"]?["total-" + name]?.string.flatMap { Int($0) }
            if let before { members.append(.init("total-" + name, .string("\(before &+ count)"))) }
        }
        return .object(members)
    }
}

extension JSON {
    /// This object with the members of another.
    func merging(_ other: JSON) -> JSON {
        .object((members ?? []).filter { other[$0.name] == .none } + (other.members ?? []))
    }
}
