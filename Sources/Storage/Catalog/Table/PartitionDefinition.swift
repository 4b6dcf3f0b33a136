// Partitions. All rows are the partitioned table's own: one set of row groups, one index a key, whatever the number of partitions. A partition is a name for
// those of its bound, which the zone maps find, so that moving a row from one to another is an UPDATE like any other and a key is unique over all of them.
public import Columnar

/// PARTITION BY: how the rows of a table, or those of a partition, are divided.
public struct Partitioning: Sendable, Hashable {
    public enum Strategy: String, Sendable, Hashable { case range, list, hash }

    /// A value of a row that tells its partition.
    public struct Key: Sendable, Hashable {
        public var sql: String
        public var type: DataType

        public init(sql: String, type: DataType) { (self.sql, self.type) = (sql, type) }
    }

    public var strategy: Strategy
    /// Attribute numbers; 0 stands for the next of `expressions`.
    public var columns: [Int16]
    public var expressions: [Key] = []

    public init(_ strategy: Strategy, columns: [Int16]) {
        self.strategy = strategy
        self.columns = columns
    }

    /// `quoted` writes the name of a column.
    public func keys(of table: TableDefinition, quoted: (String) -> String) -> [Key] {
        var expressions = expressions[...]
        return columns.compactMap { number in
            number == 0 ? expressions.popFirst() : table.position(ofAttribute: number).map { Key(sql: quoted(table.columns[$0].name), type: table.columns[$0].type) }
        }
    }
}

public struct PartitionDefinition: Sendable, Hashable {
    /// Values are SQL constants, as they are shown; a range's may be MINVALUE and MAXVALUE.
    public enum Bound: Sendable, Hashable {
        /// The first included, the last not.
        case range(from: [String], to: [String])
        case list([String])
        case hash(modulus: Int64, remainder: Int64)
        /// DEFAULT: what no other partition has.
        case rest
    }

    /// The table that has the rows.
    public var table: TableID
    /// What is divided: the table, or a partition of it.
    public var parent: TableID
    public var bound: Bound
    public var partitioning: Partitioning?

    public init(table: TableID, parent: TableID, bound: Bound, partitioning: Partitioning? = nil) {
        self.table = table
        self.parent = parent
        self.bound = bound
        self.partitioning = partitioning
    }
}

extension PartitionDefinition.Bound {
    /// As PostgreSQL shows it.
    public var shown: String {
        switch self {
        case .range(let from, let to): "FOR VALUES FROM (\(from.joined(separator: ", "))) TO (\(to.joined(separator: ", ")))"
        case .list(let values): "FOR VALUES IN (\(values.joined(separator: ", ")))"
        case .hash(let modulus, let remainder): "FOR VALUES WITH (modulus \(modulus), remainder \(remainder))"
        case .rest: "DEFAULT"
        }
    }
}

extension TableCatalog {
    /// Partitions of a table or of a partition, in the order in which they were made. O(views).
    public func partitions(of parent: TableID) -> [ViewDefinition] { views.filter { $0.partition?.parent == parent } }

    /// How the rows of a table or a partition are divided.
    public func partitioning(of id: TableID) -> Partitioning? { table(id)?.partitioning ?? view(id)?.partition?.partitioning }
}
