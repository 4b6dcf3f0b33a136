internal import Avro
package import Base
package import Columnar

/// A file, and what a snapshot did to it.
package struct ManifestEntry {
    package enum Status: Int { case existing, added, deleted }

    package var status: Status
    /// The snapshot that added the file, or that deleted it.
    package var snapshotID: Int64
    /// Of the commit that added it.
    package var sequence: Int64
    package var file: DataFile

    package init(_ status: Status, snapshotID: Int64, sequence: Int64, file: DataFile) {
        (self.status, self.snapshotID, self.sequence, self.file) = (status, snapshotID, sequence, file)
    }

    /// Reads an entry that this writer wrote. What is null is inherited from the manifest list.
    package init(record: Value, in manifest: ManifestFile) throws(LeibrixError) {
        let data = record[field: "data_file"]
        guard let status = record[field: "status"].avroCount.flatMap(Status.init),
            let path = data[field: "file_path"].avroString,
            let records = data[field: "record_count"].avroCount, let bytes = data[field: "file_size_in_bytes"].avroCount
        else { throw LeibrixError(.sourceCorrupt, "an entry of \(manifest.path) cannot be read") }
        var file = DataFile(path: path, partition: nil, records: records, bytes: bytes)
        if case .structure(let fields) = data[field: "partition"] { file.partition = fields.first?.value.avroCount }
        file.equalityIDs = data[field: "equality_ids"].avroItems?.compactMap(\.avroCount) ?? []
        let metrics = ["column_sizes", "value_counts", "null_value_counts", "lower_bounds", "upper_bounds"].map {
            data[field: $0].avroMetrics
        }
        file.columns = Set(metrics.flatMap(\.keys)).sorted().map { id in
            DataFile.ColumnMetrics(
                fieldID: id, bytes: metrics[0][id]?.avroCount, values: metrics[1][id]?.avroCount,
                nulls: metrics[2][id]?.avroCount, lower: metrics[3][id]?.avroBytes, upper: metrics[4][id]?.avroBytes)
        }
        self.init(
            status, snapshotID: record[field: "snapshot_id"].avroInteger ?? manifest.snapshotID,
            sequence: record[field: "sequence_number"].avroInteger ?? manifest.sequence, file: file)
    }

    func encoded(isPartitioned: Bool) -> [UInt8] {
        var out = AvroEncoder()
        out.int(status.rawValue)
        out.optional(snapshotID) { $0.long($1) }
        // The data's sequence number, then the file's. An added file inherits both from the manifest list.
        for _ in 0..<2 { out.optional(status == .added ? nil : sequence) { $0.long($1) } }
        out.int(file.isDeletes ? 2 : 0)
        out.string(file.path)
        out.string("PARQUET")
        if isPartitioned { out.optional(file.partition) { $0.int($1) } }
        out.int(file.records)
        out.int(file.bytes)
        for path in [\DataFile.ColumnMetrics.bytes, \.values, \.nulls] { metric(path, &out) { $0.int($1) } }
        for path in [\DataFile.ColumnMetrics.lower, \.upper] { metric(path, &out) { $0.blob($1) } }
        out.optional(file.isDeletes ? file.equalityIDs : nil) { out, ids in out.array(ids) { $0.int($1) } }
        out.optional(file.isDeletes ? nil : 0) { $0.int($1) }
        return out.bytes
    }

    private func metric<T>(
        _ path: KeyPath<DataFile.ColumnMetrics, T?>, _ out: inout AvroEncoder, _ write: (inout AvroEncoder, T) -> Void
    ) {
        let known = file.columns.compactMap { column in column[keyPath: path].map { (column.fieldID, $0) } }
        out.optional(known.isEmpty ? nil : known) { out, known in
            out.array(known) { out, pair in
                out.int(pair.0)
                write(&out, pair.1)
            }
        }
    }
}
