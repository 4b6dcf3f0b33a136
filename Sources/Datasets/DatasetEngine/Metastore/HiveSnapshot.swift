// The files of a Hive-style table: those below the locations of the partitions that its metastore lists. Other folders
// do not count, and the names of folders mean nothing.
internal import Base
internal import Catalog
internal import Columnar
internal import Metastores

struct HiveSnapshot: Sendable {
    let schema: HiveSchema
    /// The values of each file's partition, by the file's mark. A file that two partitions share has two marks.
    private(set) var values: [String: [String?]] = [:]

    /// This changes with the table's columns.
    var definition: String {
        MarkHash.of([schema.columns, schema.partitionKeys].flatMap { $0.flatMap { [$0.name, $0.typeName] } + [""] })
    }

    /// Returns the files as those of this partition.
    mutating func assign(_ files: [SourceFile], to partition: HivePartition) throws(LeibrixError) -> [SourceFile] {
        // Hadoop's writers take "//" for "/" and S3 does not, so such a location may only seem to be empty.
        if files.isEmpty, ObjectStore.withoutScheme(partition.location).contains("//") {
            throw LeibrixError(
                .notSupported,
                "the location \(partition.location) has a doubled slash, and no files under that exact name",
                hint: "Correct the location in the catalog, or drop the partition if it is empty.")
        }
        return files.map { file in
            var member: SourceFile = file
            member.mark += JSON.array(partition.values.map { .optional($0) }).text().bytewise
            values[member.mark] = partition.values
            return member
        }
    }
}

extension HiveSchema.Column {
    /// This is nil for a type that is not read.
    var definition: ColumnDefinition? { type.map { ColumnDefinition(name, $0) } }
}
