internal import Avro
package import Base
package import Columnar
package import DuckDBKit
internal import Platform

/// New data files of an unpartitioned table, and the manifests that add them. The caller stores those and commits.
package struct IcebergAppend {
    package let uuid = IcebergTableWriter.uuid()
    private let manifest: Manifest

    /// Writes the query's rows below LOCATION/data. `columns` are the query's, and `ids` their field ids.
    package init(_ query: String, columns: [DataType.Field], ids: [Int], location: String, _ connection: Connection)
        throws(LeibrixError)
    {
        let schema = try TableSchema(columns, ids: ids)
        let files = try IcebergTableWriter(location: location, query: query).copy(connection, schema, .none)
        manifest = Manifest(
            schema: schema, spec: .none, snapshotID: Int64(Random.integer(UInt64.self) >> 2), files: files)
    }

    package var snapshotID: Int64 { manifest.snapshotID }
    package var files: [(path: String, rows: Int, bytes: Int)] {
        manifest.files.map { ($0.path, $0.records, $0.bytes) }
    }
    package var encodedManifest: [UInt8] { manifest.encoded() }

    /// `earlier` are the entries of the parent snapshot's list. Partition summaries are optional, and left out.
    package func manifestList(path: String, length: Int, sequence: Int64, earlier: [JSON]) throws(LeibrixError)
        -> [UInt8]
    {
        let numbers =
            ManifestSchema.list["fields"]?.array?.compactMap { $0["name"]?.string }.dropFirst().dropLast() ?? []
        let records = try earlier.map { (entry) throws(LeibrixError) in
            var out = AvroEncoder()
            out.string(entry["manifest_path"]?.string ?? "")
            for name in numbers {
                guard let number = (entry[name] ?? entry[name.replacing("_files", with: "_data_files")])?.integer else {
                    throw LeibrixError(
                        .notSupported, "the table's manifest list lacks \(name)",
                        hint: "Rewrite its manifests in format version 2.")
                }
                out.long(number)
            }
            out.int(0)
            return out.bytes
        }
        return manifest.list(path: path, length: length, sequence: sequence, earlier: records)
    }

    package static func schema(_ columns: [DataType.Field]) throws(LeibrixError) -> JSON {
        try TableSchema(columns).json
    }
    package static func makeUUID() -> String { IcebergTableWriter.uuid() }
}

extension TableSchema {
    fileprivate init(_ columns: [DataType.Field], ids: [Int]) throws(LeibrixError) {
        fields = zip(try TableSchema(columns).fields, ids).map {
            Field(id: $1, name: $0.name, type: $0.type, icebergType: $0.icebergType)
        }
    }
}
