/// A Parquet file of a table, with what a manifest says of it.
package struct DataFile {
    package var path: String
    /// Hours, days, months or years since 1970, in a partitioned table.
    package var partition: Int?
    package var records: Int
    package var bytes: Int
    /// By field id, ascending.
    package var columns: [ColumnMetrics] = []
    /// Set for a file of equality deletes: the fields by which it deletes rows of earlier commits.
    package var equalityIDs: [Int] = []

    package init(path: String, partition: Int?, records: Int, bytes: Int) {
        (self.path, self.partition, self.records, self.bytes) = (path, partition, records, bytes)
    }

    package var isDeletes: Bool { !equalityIDs.isEmpty }

    package struct ColumnMetrics {
        package var fieldID: Int
        var bytes: Int?
        var values: Int?
        package var nulls: Int?
        /// In Iceberg's single-value serialization.
        package var lower: [UInt8]?
        package var upper: [UInt8]?
    }
}
