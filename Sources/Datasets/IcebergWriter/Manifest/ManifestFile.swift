internal import Avro
package import Base
package import Columnar

/// An entry of a manifest list.
package struct ManifestFile {
    /// The range of one partition field in the manifest's files.
    struct Summary {
        var hasNull: Bool
        var hasNaN: Bool?
        var lower: [UInt8]?
        var upper: [UInt8]?
    }

    package var path: String
    package var length: Int
    package var specID: Int
    package var isDeletes: Bool
    /// Of the commit that wrote the manifest.
    package var sequence: Int64
    package var minSequence: Int64
    package var snapshotID: Int64
    /// Added, existing and deleted.
    var fileCounts: [Int]
    var rowCounts: [Int]
    var partitions: [Summary]?

    package var liveFileCount: Int { fileCounts[0] + fileCounts[1] }

    /// The bytes of a snapshot's manifest list.
    package static func list(_ manifests: [ManifestFile], snapshotID: Int64, parentID: Int64?, sequence: Int64)
        -> [UInt8]
    {
        AvroFile.bytes(
            schema: ManifestSchema.list,
            metadata: [
                ("snapshot-id", String(snapshotID)), ("parent-snapshot-id", parentID.map { String($0) } ?? "null"),
                ("sequence-number", String(sequence)), ("format-version", "2"),
            ],
            records: manifests.map(\.encoded))
    }

    private var encoded: [UInt8] {
        var out = AvroEncoder()
        out.string(path)
        for number in [length, specID, isDeletes ? 1 : 0] { out.int(number) }
        for number in [sequence, minSequence, snapshotID] { out.long(number) }
        for count in fileCounts + rowCounts { out.int(count) }
        out.optional(partitions) { out, summaries in
            out.array(summaries) { out, summary in
                out.boolean(summary.hasNull)
                out.optional(summary.hasNaN) { $0.boolean($1) }
                for bound in [summary.lower, summary.upper] { out.optional(bound) { $0.blob($1) } }
            }
        }
        return out.bytes
    }
}

extension ManifestFile {
    /// Reads any writer's entry. Throws `notSupported` where it lacks what format version 2 requires.
    package init(record: Value) throws(LeibrixError) {
        func number(_ name: String) throws(LeibrixError) -> Int64 {
            let older = name.replacing("_files", with: "_data_files")
            guard let number = record[field: name].avroInteger ?? record[field: older].avroInteger else {
                throw LeibrixError(
                    .notSupported, "the table's manifest list lacks \(name)",
                    hint: "Rewrite its manifests in format version 2.")
            }
            return number
        }
        path = record[field: "manifest_path"].avroString ?? ""
        length = Int(try number("manifest_length"))
        specID = Int(try number("partition_spec_id"))
        isDeletes = try number("content") != 0
        sequence = try number("sequence_number")
        minSequence = try number("min_sequence_number")
        snapshotID = try number("added_snapshot_id")
        (fileCounts, rowCounts) = ([], [])
        for status in ["added", "existing", "deleted"] {
            fileCounts.append(Int(try number(status + "_files_count")))
            rowCounts.append(Int(try number(status + "_rows_count")))
        }
        partitions = record[field: "partitions"].avroItems?.map { item in
            let nan = item[field: "contains_nan"]
            return Summary(
                hasNull: item[field: "contains_null"] != .boolean(false),
                hasNaN: nan.isNull ? nil : nan == .boolean(true),
                lower: item[field: "lower_bound"].avroBytes, upper: item[field: "upper_bound"].avroBytes)
        }
    }
}
