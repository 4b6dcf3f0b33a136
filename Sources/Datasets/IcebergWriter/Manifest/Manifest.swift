internal import Base
internal import Columnar

/// Data files or delete files, never both, of one partition spec.
package struct Manifest {
    var schema: TableSchema
    var spec: PartitionSpec
    var entries: [ManifestEntry]

    package init(schema: TableSchema, spec: PartitionSpec, entries: [ManifestEntry]) {
        (self.schema, self.spec, self.entries) = (schema, spec, entries)
    }

    var rows: Int { entries.reduce(0) { $0 + $1.file.records } }
    var bytes: Int { entries.reduce(0) { $0 + $1.file.bytes } }
    private var isDeletes: Bool { entries.first?.file.isDeletes == true }

    package func encoded() -> [UInt8] {
        AvroFile.bytes(
            schema: ManifestSchema.entry(partition: ManifestSchema.partition(spec)),
            metadata: [
                ("schema", schema.json.text()), ("schema-id", "0"), ("partition-spec", spec.fields.text()),
                ("partition-spec-id", String(spec.id)), ("format-version", "2"),
                ("content", isDeletes ? "deletes" : "data"),
            ],
            records: entries.map { $0.encoded(isPartitioned: spec.field != nil) })
    }

    /// What a manifest list says of it.
    package func described(path: String, length: Int, snapshotID: Int64, sequence: Int64) -> ManifestFile {
        let groups = [ManifestEntry.Status.added, .existing, .deleted].map { status in
            entries.filter { $0.status == status }
        }
        let values = entries.compactMap(\.file.partition)
        let bounds = [values.min(), values.max()].map {
            $0.flatMap { BoundValue.bytes(String($0), .integer, isUpper: false) }
        }
        let summary = ManifestFile.Summary(
            hasNull: values.count < entries.count, hasNaN: false, lower: bounds[0], upper: bounds[1])
        return ManifestFile(
            path: path, length: length, specID: spec.id, isDeletes: isDeletes, sequence: sequence,
            minSequence: groups[1].map(\.sequence).min() ?? sequence, snapshotID: snapshotID,
            fileCounts: groups.map(\.count), rowCounts: groups.map { $0.reduce(0) { $0 + $1.file.records } },
            partitions: spec.field == nil ? [] : [summary])
    }
}
