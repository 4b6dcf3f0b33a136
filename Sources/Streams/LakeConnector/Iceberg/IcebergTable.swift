// The main branch of an Iceberg table, as sources and sinks read it. A sink's epoch is in its snapshots' summaries.
internal import Base
internal import Columnar
internal import IcebergWriter
internal import LakeFormats

/// Where a table's current metadata is, and how it is replaced atomically.
protocol IcebergCatalog: AnyObject {
    var writeObstacle: String? { get }
    var readNotice: String? { get }
    func load() throws(LeibrixError) -> IcebergMetadata?
    func create(for writer: LakeWriter, properties: JSON) throws(LeibrixError)
    /// Makes the snapshot current; false where its parent no longer is.
    func commit(_ snapshot: JSON, onto metadata: JSON, by writer: LakeWriter) throws(LeibrixError) -> Bool
    /// false where the table has changed since `metadata`.
    func remove(snapshots ids: Set<Int64>, from metadata: JSON, by writer: LakeWriter) throws(LeibrixError) -> Bool
    /// Makes the schema current; false where the table has changed since `metadata`.
    func commit(_ update: SchemaUpdate, onto metadata: JSON, by writer: LakeWriter) throws(LeibrixError) -> Bool
}

final class IcebergTable: LakeTable {
    static let noSnapshot: Int64 = -1
    private static let types: [String: DataType] = [
        "boolean": .boolean, "int": .integer, "long": .bigInt, "float": .real, "double": .double, "string": .varchar,
        "binary": .blob,
        "date": .date, "time": .time, "timestamp": .timestamp, "timestamptz": .timestampTZ, "uuid": .uuid,
    ]

    let storage: LakeStorage
    let catalog: any IcebergCatalog
    let manifests: ManifestCache
    private var document: IcebergMetadata?
    /// The current snapshot and its ancestors, newest first.
    private(set) var history: [JSON] = []

    init(_ catalog: any IcebergCatalog, _ storage: LakeStorage) {
        (self.catalog, self.storage, manifests) = (catalog, storage, ManifestCache(storage))
    }

    var metadata: JSON { document?.json ?? .null }
    var location: String { metadata["location"]?.string ?? "" }
    var identity: String { metadata["table-uuid"]?.string ?? "" }
    var version: Int64 { metadata["current-snapshot-id"]?.integer ?? Self.noSnapshot }

    var isMaintained: Bool { metadata["properties"]?[Self.maintenanceProperty] == "true" }
    var readNotice: String? { catalog.readNotice }

    var columns: [LakeColumn] {
        let schemas = metadata["schemas"]?.array ?? []
        let schema = schemas.first { $0["schema-id"] == metadata["current-schema-id"] } ?? metadata["schema"]
        let everyField = schemas.flatMap { $0["fields"]?.array ?? [] }
        let mapping = metadata["properties"]?["schema.name-mapping.default"]?.string.flatMap {
            (try? JSON.parse($0))?.array
        }
        return (schema?["fields"]?.array ?? []).map { field in
            let mapped = mapping.map {
                $0.first { $0["field-id"] == field["id"] }?["names"]?.array?.compactMap(\.string) ?? []
            }
            return LakeColumn(
                name: field["name"]?.string ?? "", type: LakeColumn.type(field["type"], names: Self.types),
                isRequired: field["required"]?.bool == true, fieldID: field["id"]?.integer.map(Int.init),
                mappedNames: mapped,
                wasRenamed: everyField.contains { $0["id"] == field["id"] && $0["name"] != field["name"] },
                initialDefault: field["initial-default"])
        }
    }

    var writeObstacle: String? {
        guard metadata["format-version"]?.integer == 2 else { return "it is not in format version 2" }
        if IcebergMetadata.isRelative(location) { return "its paths are relative" }
        return document?.isRepaired == true ? "its snapshot ids are written as real numbers" : catalog.writeObstacle
    }

    func partitionFields(ofSpec id: JSON?) -> [JSON] {
        let spec = metadata["partition-specs"]?.array?.first { $0["spec-id"] == id }
        return (spec?["fields"] ?? metadata["partition-spec"])?.array ?? []
    }

    func partitionSpec(for schema: TableSchema) -> PartitionSpec? {
        let (id, fields) = (
            Int(metadata["default-spec-id"]?.integer ?? 0), partitionFields(ofSpec: metadata["default-spec-id"])
        )
        guard let only = fields.first else { return PartitionSpec(nil, id: id) }
        guard fields.count == 1, let transform = only["transform"]?.string.flatMap(PartitionSpec.Transform.init),
            let source = schema.fields.first(where: { Int64($0.id) == only["source-id"]?.integer }),
            transform.applies(to: source.type)
        else { return nil }
        var field = PartitionSpec.Field(transform, of: source)
        field.name = only["name"]?.string ?? field.name
        field.id = only["field-id"]?.integer.map(Int.init) ?? field.id
        return PartitionSpec(field, id: id)
    }

    func refresh() throws(LeibrixError) -> Bool {
        guard let loaded = try catalog.load() else { return false }
        (document, history) = (loaded, [])
        var snapshots = Dictionary(loaded.snapshots.map { ($0["snapshot-id"]?.integer, $0) }) { $1 }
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

    func create(for writer: LakeWriter) throws(LeibrixError) {
        try catalog.create(for: writer, properties: [Self.maintenanceProperty: "true"])
    }

    private func files(of snapshot: JSON, addedOnly: Bool) throws(LeibrixError) -> [LakeFile] {
        guard let document else { return [] }
        return try SnapshotFiles(self, document).files(of: snapshot, addedOnly: addedOnly)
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

    static func writer(of snapshot: JSON) -> String? { snapshot["summary"]?["leibrix.sink"]?.string }

    private static func epoch(of snapshot: JSON?) -> Int64? {
        snapshot?["summary"]?["leibrix.epoch"]?.string.flatMap { Int64($0) }
    }

    func epoch(of writer: String) -> Int64? {
        if let last = history.first(where: { Self.writer(of: $0) == writer }) { return Self.epoch(of: last) }
        // Another sink has expired its own snapshots between that one and the history.
        let oldest = history.last?["sequence-number"]?.integer ?? 0
        return (metadata["snapshots"]?.array ?? [])
            .filter { Self.writer(of: $0) == writer && $0["sequence-number"]?.integer ?? 0 < oldest }
            .compactMap { Self.epoch(of: $0) }.max()
    }

    func hasLost(epoch: Int64, of writer: String) -> Bool {
        if let found = Self.epoch(of: history.first { Self.writer(of: $0) == writer }) { return found < epoch }
        return history.last.map { Self.parent($0) == Self.noSnapshot } ?? true
    }
}
