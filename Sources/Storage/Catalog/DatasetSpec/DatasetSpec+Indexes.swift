internal import Columnar

extension DatasetSpec {
    /// Of IMPORT, for datasets and mirrors.
    package static let sourceIndexesOption: String = "source_indexes"

    /// Drops the declared indexes whose column is not among `columns`, or has a type there that cannot be indexed.
    package mutating func keepIndexes(on columns: [ColumnDefinition]) {
        indexes = indexes.compactMapValues { name in
            let column =
                columns.first { $0.name == name } ?? columns.first { $0.foldedName == ColumnDefinition.folded(name) }
            return column?.isIndexable == true ? column?.name : nil
        }
    }
}

extension ColumnDefinition {
    /// Whether a dataset can have an index on it: the scan kernels read its values, and equal ones have equal bytes.
    package var isIndexable: Bool {
        switch type.base {
        case .varchar, .blob: type == type.base
        case .boolean, .tinyInt, .smallInt, .integer, .bigInt, .hugeInt, .decimal, .uuid: true
        case .date, .time, .timeNS, .timestamp, .timestampSeconds, .timestampMillis, .timestampNanos, .timestampTZ: true
        default: false
        }
    }
}
