internal import Base
internal import IcebergWriter
internal import LakeFormats

/// A table without a catalog: version N is metadata/vN.metadata.json, which only one writer can create. Files with
/// other names, N-UUID.metadata.json, are a catalog's.
final class FolderCatalog: IcebergCatalog {
    private static let deletesOldMetadata = "write.metadata.delete-after-commit.enabled"
    private static let metadataKept = "write.metadata.previous-versions-max"

    private let location: String
    private let storage: LakeStorage
    private var owner: ManagingCatalog
    private var current: (name: String, bytes: [UInt8], metadata: IcebergMetadata)?
    private var isManaged = false
    /// Metadata files that this sink has written since it started, and that are still in the log.
    private var written: Set<String> = []
    /// Versions up to this one have been looked at by `removeUnlogged`.
    private var sweptVersion = 0

    init(_ location: String, _ storage: LakeStorage, _ owner: ManagingCatalog) {
        (self.location, self.storage, self.owner) = (location, storage, owner)
    }

    private var folder: String { location + "/metadata" }

    /// Also where a catalog has registered our table and committed to it: it would not see later commits of ours, and
    /// would remove their files as orphans.
    var writeObstacle: String? { isManaged ? "it belongs to a catalog, which has written metadata of its own" : nil }

    var readNotice: String? {
        isManaged && !owner.isKnown ? "the table's catalog is not asked, so a commit that failed may be read" : nil
    }

    private static func number(_ name: String) -> Int { IcebergMetadata.version(ofFile: name) ?? 0 }

    func load() throws(LeibrixError) -> IcebergMetadata? {
        guard let name = try currentName(), let bytes = try storage.read(folder + "/" + name) else {
            current = nil
            return nil
        }
        if bytes != current?.bytes || name != current?.name {
            current = (name, bytes, try IcebergMetadata(try JSON.parse(utf8: bytes), path: folder + "/" + name))
        }
        return current?.metadata
    }

    private func metadataNames() throws(LeibrixError) -> [String] {
        try storage.names(in: folder, containing: ".metadata.json").filter { $0.hasSuffix(".metadata.json") }
    }

    private func currentName() throws(LeibrixError) -> String? {
        let names = try metadataNames()
        isManaged = names.contains { !$0.hasPrefix("v") }
        if isManaged {
            let committed = try owner.currentName(in: folder, storage)
            if owner.isKnown { return committed }
            guard !owner.isRequired else {
                throw LeibrixError(
                    .streamConnector,
                    "\(location) belongs to a catalog, and only that knows which commits have succeeded",
                    hint:
                        "Give uri and table of a REST catalog, or catalog = '/path/catalog.db'. catalog = 'none' reads the newest metadata."
                )
            }
        }
        return names.map { (Self.number($0), $0) }.max { $0 < $1 }?.1
    }

    func create(for writer: LakeWriter, properties: JSON) throws(LeibrixError) {
        try storage.createFolder(folder)
        let kept: JSON = [
            Self.deletesOldMetadata: "true", Self.metadataKept: .string("\(LakeLimits.metadataFilesKept)"),
        ]
        let metadata: JSON = [
            "format-version": 2, "table-uuid": .string(IcebergTableWriter.uuid()), "location": .string(location),
            "last-sequence-number": 0, "last-updated-ms": .nowMS,
            "last-column-id": .integer(Int64(writer.schema.fields.count)),
            "schemas": [writer.schema.json], "current-schema-id": 0,
            "partition-specs": [writer.spec.json], "default-spec-id": 0,
            "last-partition-id": .integer(Int64(writer.spec.lastFieldID)),
            "sort-orders": [["order-id": 0, "fields": []]], "default-sort-order-id": 0,
            "properties": properties.merging(kept), "snapshots": [],
        ]
        _ = try write(metadata)
    }

    func commit(_ snapshot: JSON, onto metadata: JSON, by writer: LakeWriter) throws(LeibrixError) -> Bool {
        let (id, time) = (snapshot["snapshot-id"] ?? .null, snapshot["timestamp-ms"] ?? .null)
        let refs = metadata["refs"] ?? [:]
        func appending(_ item: JSON, to name: String) -> JSON { .array((metadata[name]?.array ?? []) + [item]) }
        let changes: JSON = [
            "last-sequence-number": snapshot["sequence-number"] ?? .null, "current-snapshot-id": id,
            "last-updated-ms": time,
            "refs": refs.merging(["main": (refs["main"] ?? [:]).merging(["snapshot-id": id, "type": "branch"])]),
            "snapshots": appending(snapshot, to: "snapshots"),
            "snapshot-log": appending(["timestamp-ms": time, "snapshot-id": id], to: "snapshot-log"),
        ]
        return try advance(metadata, changes, by: writer)
    }

    func commit(_ update: SchemaUpdate, onto metadata: JSON, by writer: LakeWriter) throws(LeibrixError) -> Bool {
        var changes: JSON = ["properties": (metadata["properties"] ?? [:]).merging(update.properties)]
        if let schema = update.schema {
            changes = changes.merging([
                "schemas": .array((metadata["schemas"]?.array ?? []) + [schema]),
                "current-schema-id": schema["schema-id"] ?? .null, "last-column-id": .integer(update.lastColumnID),
            ])
        }
        return try advance(metadata, changes, by: writer)
    }

    func remove(snapshots ids: Set<Int64>, from metadata: JSON, by writer: LakeWriter) throws(LeibrixError) -> Bool {
        try removeUnlogged(metadata, by: writer)
        func isKept(_ item: JSON) -> Bool { !ids.contains(item["snapshot-id"]?.integer ?? 0) }
        // The log must have no gaps, or a query as of a time would find the wrong snapshot.
        let log = (metadata["snapshot-log"]?.array ?? []).reversed().prefix(while: isKept).reversed()
        var changes: JSON = ["snapshot-log": .array(Array(log))]
        for name in ["snapshots", "statistics", "partition-statistics"] {
            if let items = metadata[name]?.array { changes = changes.merging([name: .array(items.filter(isKept))]) }
        }
        return try advance(metadata, changes, by: writer)
    }

    /// Deletes some of the sink's metadata files from before the log: those of its time without expiry.
    private func removeUnlogged(_ metadata: JSON, by writer: LakeWriter) throws(LeibrixError) {
        guard let oldest = metadata["metadata-log"]?.array?.first?["metadata-file"]?.string else { return }
        let end = min(
            Self.number(String(oldest.fileName)), Self.number(current?.name ?? "") - LakeLimits.metadataFilesKept)
        let versions = try metadataNames().filter { $0.hasPrefix("v") }.map(Self.number)
        for version in versions.filter({ $0 > sweptVersion && $0 < end }).sorted().prefix(
            LakeLimits.sweptMetadataFilesMax)
        {
            let path = "\(folder)/v\(version).metadata.json"
            if let bytes = try storage.read(path), let old = try? JSON.parse(utf8: bytes),
                let last = old["snapshots"]?.array?.last, IcebergTable.writer(of: last) == writer.identity,
                last["timestamp-ms"] == old["last-updated-ms"]
            {
                try storage.remove(path)
            }
            sweptVersion = version
        }
    }

    /// Writes the next version, with this one in its log, and deletes what drops out of the log where that is wanted.
    private func advance(_ metadata: JSON, _ changes: JSON, by writer: LakeWriter) throws(LeibrixError) -> Bool {
        let properties = metadata["properties"]
        let previous: JSON = [
            "timestamp-ms": metadata["last-updated-ms"] ?? .nowMS,
            "metadata-file": .string("\(folder)/\(current?.name ?? "")"),
        ]
        let log = (metadata["metadata-log"]?.array ?? []) + [previous]
        let kept = max(properties?[Self.metadataKept]?.string.flatMap { Int($0) } ?? LakeLimits.metadataFilesKept, 1)
        let next = metadata.merging(["metadata-log": .array(Array(log.suffix(kept))), "last-updated-ms": .nowMS])
            .merging(changes)
        guard try write(next) else { return false }
        let isAsked = properties?[Self.deletesOldMetadata]?.string?.lowercased()
        for path in log.dropLast(kept).compactMap({ $0["metadata-file"]?.string }) where path.hasPrefix(folder + "/v") {
            let isOwn = written.remove(path) != nil
            // The commit has happened, whatever becomes of this file.
            if isAsked == "true" || isOwn && writer.retention != nil { try? storage.remove(path) }
        }
        return true
    }

    private func write(_ metadata: JSON) throws(LeibrixError) -> Bool {
        let next = Self.number(current?.name ?? "") + 1
        let (name, bytes) = ("v\(next).metadata.json", Array(metadata.text().utf8))
        guard try storage.commit("\(folder)/\(name)", bytes, toTable: location) else { return false }
        current = (name, bytes, try IcebergMetadata(metadata))
        written.insert("\(folder)/\(name)")
        try storage.write(folder + "/version-hint.text", Array("\(next)".utf8), replacing: true)
        return true
    }
}
