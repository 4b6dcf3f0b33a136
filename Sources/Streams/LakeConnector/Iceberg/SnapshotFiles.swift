// The data files of an Iceberg snapshot, each with the deletes that apply to it ("Scan Planning" of the specification).
internal import Base
internal import LakeFormats

struct SnapshotFiles {
    /// A live entry of a manifest.
    private struct Entry {
        var file: JSON
        var path: String
        var sequence: Int64
        /// The partition's values and their spec; nil in an unpartitioned spec.
        var partition: JSON?
        var constants: JSON
    }

    private let table: IcebergTable
    private let metadata: IcebergMetadata
    private let columns: [LakeColumn]

    init(_ table: IcebergTable, _ metadata: IcebergMetadata) {
        (self.table, self.metadata, columns) = (table, metadata, table.columns)
    }

    /// With `addedOnly`, the files that the snapshot itself has added.
    func files(of snapshot: JSON, addedOnly: Bool) throws(LeibrixError) -> [LakeFile] {
        guard let list = try IcebergManifestList(of: snapshot, in: metadata, table.storage) else {
            throw table.unreadable("a snapshot names no manifests")
        }
        var (data, deletes) = ([Entry](), [Entry]())
        let adder = addedOnly ? snapshot["snapshot-id"]?.integer : nil
        let manifests: [JSON] = try table.storage.objects("FROM \(list.relation)")
        try IcebergTruncation.check(listOf: snapshot, manifests: manifests.count)
        for manifest in manifests {
            if let adder, let other = manifest["added_snapshot_id"]?.integer, other != adder { continue }
            let found = try entries(of: manifest, addedBy: adder)
            if manifest["content"]?.integer ?? 0 == 0 { data += found } else { deletes += found }
        }
        let stated = snapshot["summary"]?["added-data-files"]?.string.flatMap { Int($0) } ?? 0
        guard !addedOnly || stated == 0 || !data.isEmpty else {
            throw table.unreadable("no manifest has the files that a snapshot says it has added")
        }
        // A delete that names its data file is looked up by that, the others by partition.
        let named = Dictionary(grouping: deletes) { $0.file["referenced_data_file"]?.string }
        let others = Dictionary(grouping: named[nil] ?? [], by: \.partition)
        return try data.map { (entry) throws(LeibrixError) in
            let written = entry.file["file_path"]?.string ?? ""
            let own = entry.partition == .none ? [] : others[entry.partition] ?? []
            let applying = try ((named[written] ?? []) + own + (others[JSON?.none] ?? [])).map {
                (delete) throws(LeibrixError) in try effect(of: delete, on: entry, written: written)
            }
            return LakeFile(path: entry.path, constants: entry.constants, deletes: applying.compactMap(\.self))
        }
    }

    /// An entry's status is 0 for existing, 1 for added and 2 for deleted.
    private func entries(of manifest: JSON, addedBy adder: Int64?) throws(LeibrixError) -> [Entry] {
        let fields = table.partitionFields(ofSpec: manifest["partition_spec_id"])
        let isPartitioned = fields.contains { $0["transform"] != "void" }
        // By their place in the partition structure, since Avro may spell their names otherwise.
        let identities = fields.map { field in
            columns.first {
                field["transform"] == "identity" && $0.fieldID.map(Int64.init) == field["source-id"]?.integer
            }?
            .name
        }
        let wanted = [
            "content", "file_path", "file_format", "equality_ids", "referenced_data_file", "content_offset",
            fields.isEmpty ? "" : "partition",
        ]
        let location: String = metadata.location(manifest["manifest_path"]?.string ?? "")
        let path: String = try table.storage.scanList([location])
        let rows = try table.storage.objects(
            """
            SELECT COLUMNS('^(status|snapshot_id|sequence_number|\(wanted.joined(separator: "|")))$')
            FROM (SELECT * EXCLUDE (data_file), unnest(data_file) FROM read_avro(\(path))) WHERE status <> 2
            """)
        try IcebergTruncation.check(
            manifest: location, liveFiles: rows.count, stated: IcebergTruncation.stated(by: manifest), table.storage)
        return rows.filter { row in
            guard let adder else { return true }
            return row["status"] == 1 && row["snapshot_id"]?.integer ?? adder == adder
        }.map { row in
            let values = row["partition"]?.members?.map(\.value) ?? []
            return Entry(
                file: row, path: metadata.location(row["file_path"]?.string ?? ""),
                sequence: row["sequence_number"]?.integer ?? manifest["sequence_number"]?.integer ?? 0,
                partition: isPartitioned ? .array([manifest["partition_spec_id"] ?? 0] + values) : .none,
                constants: .object(zip(identities, values).compactMap { name, value in name.map { .init($0, value) } }))
        }
    }

    /// nil where the delete is too old for the file. Its `content` is 1 for positions and 2 for values.
    private func effect(of delete: Entry, on data: Entry, written: String) throws(LeibrixError) -> LakeDelete? {
        let isEquality = delete.file["content"] == 2
        guard isEquality ? delete.sequence > data.sequence : delete.sequence >= data.sequence else { return nil }
        if let offset = delete.file["content_offset"]?.integer {
            return .vector(.file(delete.path, offset: Int(offset)))
        }
        guard delete.file["file_format"]?.string?.uppercased() == "PARQUET" else {
            throw table.unreadable("the delete file \(delete.path) is not Parquet")
        }
        guard isEquality else { return .positions(delete.path, dataPath: written) }
        return .equality(delete.path, fieldIDs: delete.file["equality_ids"]?.array?.compactMap(\.integer) ?? [])
    }
}
