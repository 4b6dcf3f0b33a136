package import Columnar

/// The columns of a Hive-style table. Its files may lack some of them, and have others.
package struct HiveSchema: Sendable, Equatable {
    package struct Column: Sendable, Equatable {
        package let name: String
        /// The type as Hive spells it, such as `array<struct<id:int>>`.
        package let typeName: String

        /// This is nil for a type that is not read.
        package var type: DataType? { HiveType.parse(typeName) }
    }

    package let columns: [Column]
    package let partitionKeys: [Column]
}

/// The files below a folder, whose name need not tell the partition's values.
package struct HivePartition: Sendable, Equatable {
    /// There is one for each partition key.
    package let values: [String?]
    package let location: String
}
