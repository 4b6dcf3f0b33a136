package import Base

/// A snapshot's list of manifests, read by field id: writers have given its fields different names over the years.
package struct IcebergManifestList: Sendable {
    /// Names and ids of version 2 of the specification.
    package static let fields: KeyValuePairs<String, Int64> = [
        "manifest_path": 500, "manifest_length": 501, "partition_spec_id": 502, "content": 517, "sequence_number": 515,
        "min_sequence_number": 516, "added_snapshot_id": 503, "added_files_count": 504, "existing_files_count": 505,
        "deleted_files_count": 506, "added_rows_count": 512, "existing_rows_count": 513, "deleted_rows_count": 514,
    ]

    /// nil for a snapshot of version 1 that names its manifests itself.
    package let path: String?
    /// A FROM item with those of `fields` that the list has.
    package private(set) var relation: String
    /// Whether `relation` names other files than the one at `path` does.
    package private(set) var isRewritten = false
    private var absentFields: [String] = []
    /// False for a list of version 1, which an upgraded table keeps until its next commit.
    package let hasAllFields: Bool

    /// nil for a snapshot without manifests.
    package init?(of snapshot: JSON, in metadata: IcebergMetadata, _ files: any LakeFiles) throws(LeibrixError) {
        path = snapshot["manifest-list"]?.string.map(metadata.location)
        guard let path else {
            guard let manifests = snapshot["manifests"]?.array?.compactMap(\.string) else { return nil }
            (relation, hasAllFields) = (try Self.relation(listing: manifests, of: snapshot, in: metadata, files), true)
            return
        }
        let written = try AvroHeader(of: path, files)["avro.schema"]?["fields"]?.array ?? []
        let cells = Self.fields.compactMap { name, id in
            let field = written.first { $0["field-id"]?.integer == id } ?? written.first { $0["name"]?.string == name }
            return field?["name"]?.string.map { "\(sqlIdentifier($0)) AS \(name)" }
        }
        let list = cells.isEmpty ? "*" : cells.joined(separator: ", ")
        relation = "(SELECT \(list) FROM read_avro(\(try files.scanList([path]))))"
        hasAllFields = cells.count == Self.fields.count
        absentFields = Self.fields.map { $0.key }.filter { name in !cells.contains { $0.hasSuffix(" AS \(name)") } }
    }

    /// A FROM item with all `fields`. What version 1 lacks gets the specification's default.
    package var completeRelation: String {
        let defaults = absentFields.map { ", \($0.hasSuffix("_count") ? "NULL" : "0")::\(Self.type(of: $0)) AS \($0)" }
        return defaults.isEmpty ? relation : "(SELECT *\(defaults.joined()) FROM \(relation))"
    }

    /// Names copies of the manifests, by their paths.
    package mutating func use(copies: [String: String]) {
        let pairs = JSON.array(
            copies.sorted { $0.key < $1.key }.map { ["path": .string($0.key), "copy": .string($0.value)] })
        let cells = Self.fields.map { name, _ in name == "manifest_path" ? "c.copy AS manifest_path" : "l.\(name)" }
        let structure = sqlString(#"[{"path": "VARCHAR", "copy": "VARCHAR"}]"#)
        relation = """
            (SELECT \(cells.joined(separator: ", ")) FROM \(completeRelation) l
            JOIN (SELECT unnest(from_json(\(sqlString(pairs.text())), \(structure)), recursive := true)) c
            ON c.path = l.manifest_path)
            """
        (isRewritten, absentFields) = (true, [])
    }

    private static func type(of field: String) -> String {
        let isInt = ["partition_spec_id", "content"].contains(field) || field.hasSuffix("_files_count")
        return field == "manifest_path" ? "VARCHAR" : isInt ? "INTEGER" : "BIGINT"
    }

    /// What a list would say of these manifests. Their counts are not known, and all pass for the snapshot's own.
    private static func relation(
        listing manifests: [String], of snapshot: JSON, in metadata: IcebergMetadata, _ files: any LakeFiles
    )
        throws(LeibrixError) -> String
    {
        let rows = try manifests.map { (path) throws(LeibrixError) -> JSON in
            let header = try AvroHeader(of: metadata.location(path), files)
            return [
                "manifest_path": .string(path), "manifest_length": .integer(header.fileBytes),
                "partition_spec_id": header["partition-spec-id"] ?? 0, "content": 0, "sequence_number": 0,
                "min_sequence_number": 0, "added_snapshot_id": snapshot["snapshot-id"] ?? 0,
            ]
        }
        let types = fields.map { name, _ in JSON.Member(name, .string(type(of: name))) }
        let structure = JSON.array([.object(types)]).text()
        return
            "(SELECT unnest(from_json(\(sqlString(JSON.array(rows).text())), \(sqlString(structure))), recursive := true))"
    }
}
