public import Base
internal import CDuckDB
internal import Columnar

/// How a relation's rows are spread over workers. Relations of as many shards must have equal keys, NULL too, in shards of the same number.
public struct RelationShards: Sendable {
    public let count: Int
    /// The place of the column whose value decides.
    public let key: Int
    /// Tells whoever dispatches a stage which rows it is to read.
    public let version: String

    public init(count: Int, key: Int, version: String) { (self.count, self.key, self.version) = (count, key, version) }
}

extension RelationSnapshot {
    /// A relation that is read by stages. `rows` is exact; `distinct` has an estimate for each column, or 0.
    public convenience init(columns: [RelationColumn], rows: Int, distinct: [UInt64], shards: RelationShards) throws(LeibrixError) {
        let statistics = distinct.map { ColumnStatistics(nullCount: ColumnStatistics.nullsUnknown, distinct: $0) }
        try self.init(columns: columns, facts: RelationFacts(rows: rows, columns: statistics, version: 1))
        unsafe lbx_snapshot_set_shards(handle, UInt32(shards.count), UInt32(shards.key), shards.version)
    }

    /// An estimate of each column's distinct values, or 0.
    public var distinct: [UInt64] { columns.indices.map { unsafe lbx_snapshot_distinct(handle, UInt32($0)) } }
}
