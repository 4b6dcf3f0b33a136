internal import Base
internal import Columnar
internal import DuckDBKit

/// A snapshot's list of manifests, read by field id: writers have given its fields different names over the years.
struct IcebergManifestList: Sendable {
    /// Names and ids of version 2 of the specification.
    static let fields: KeyValuePairs<String, Int64> = [
        "manifest_path": 500, "manifest_length": 501, "partition_spec_id": 502, "content": 517, "sequence_number": 515,
        "min_sequence_number": 516, "added_snapshot_id": 503, "added_files_count": 504, "existing_files_count": 505,
        "deleted_files_count": 506, "added_rows_count": 512, "existing_rows_count": 513, "deleted_rows_count": 514,
    ]

    let path: String
    /// A FROM item with those of `fields` that the file has.
    let relation: String
    /// False for a list of version 1, which an upgraded table keeps until its next commit.
    let hasAllFields: Bool

    /// nil for a snapshot that names its manifests itself.
    init?(of snapshot: JSON, _ connection: Connection) throws(LeibrixError) {
        guard let path = snapshot["manifest-list"]?.string.map(SourceAdapters.path) else { return nil }
        guard let header = try IcebergManifestGuard.header(path, connection) else { throw SourceFiles.missing(path) }
        let written = AvroHeader.schema(header)?["fields"]?.array ?? []
        let cells = Self.fields.compactMap { name, id in
            let field = written.first { $0["field-id"]?.integer == id } ?? written.first { $0["name"]?.string == name }
            return field?["name"]?.string.map { "\(sqlIdentifier($0)) AS \(name)" }
        }
        let list = cells.isEmpty ? "*" : cells.joined(separator: ", ")
        self.path = path
        relation = "(SELECT \(list) FROM read_avro(\(SQLText.files([path]))))"
        hasAllFields = cells.count == Self.fields.count
    }
}
