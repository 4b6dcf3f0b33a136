public import Base
internal import CDuckDB
package import Columnar

/// How a relation's rows are spread over workers. Relations of as many shards must have equal keys, NULL too, in shards of the same number.
public struct RelationShards: Sendable {
    public let count: Int
    /// The place of the column whose value decides.
    public let key: Int
    /// Tells whoever dispatches a stage which rows it is to read.
    public let version: String

    public init(count: Int, key: Int, version: String) { (self.count, self.key, self.version) = (count, key, version) }
}

/// What is known of a column's values where they are integers, dates or timestamps, in the type's own unit.
package struct ValueBounds: Sendable, Equatable {
    package static let unknown: ValueBounds = ValueBounds(min: .min, max: .max, hasNulls: true)

    package let min: Int64
    package let max: Int64
    package let hasNulls: Bool

    package init(min: Int64, max: Int64, hasNulls: Bool) { (self.min, self.max, self.hasNulls) = (min, max, hasNulls) }

    /// Of so many rows.
    package init(_ statistics: ColumnStatistics, rows: Int64) {
        hasNulls = statistics.nullCount > 0
        if case .integer(let low)? = statistics.min, case .integer(let high)? = statistics.max,
            let least = Int64(exactly: low), let greatest = Int64(exactly: high)
        {
            (min, max) = (least, greatest)
        } else {
            (min, max) = statistics.nullCount == rows ? (.max, .min) : (.min, .max)
        }
    }

    package func union(_ other: ValueBounds) -> ValueBounds {
        ValueBounds(
            min: Swift.min(min, other.min), max: Swift.max(max, other.max), hasNulls: hasNulls || other.hasNulls)
    }

    fileprivate var native: lbx_value_bounds { lbx_value_bounds(min: min, max: max, has_nulls: hasNulls) }
}

extension RelationSnapshot {
    /// A relation that is read by stages. `rows` is exact, and `distinct` has an estimate for each column, or 0.
    public convenience init(columns: [RelationColumn], rows: Int, distinct: [UInt64], shards: RelationShards) throws(LeibrixError) {
        let statistics = distinct.map { ColumnStatistics(nullCount: ColumnStatistics.nullsUnknown, distinct: $0) }
        try self.init(columns: columns, facts: RelationFacts(rows: rows, columns: statistics, version: 1))
        unsafe lbx_snapshot_set_shards(handle, UInt32(shards.count), UInt32(shards.key), shards.version)
    }

    /// A relation that is spread by the periods of column `shards.key` over `shards.count` workers. `times` has that
    /// column's bounds by period, `bounds` those of each column over all rows.
    package convenience init(
        columns: [RelationColumn], rows: Int, distinct: [UInt64], bounds: [ValueBounds], times: [Int64: ValueBounds],
        shards: RelationShards
    ) throws(LeibrixError) {
        let statistics = zip(distinct, bounds).map {
            ColumnStatistics(nullCount: $1.hasNulls ? ColumnStatistics.nullsUnknown : 0, distinct: $0)
        }
        try self.init(columns: columns, facts: RelationFacts(rows: rows, columns: statistics, version: 1))
        unsafe lbx_snapshot_set_shards(handle, UInt32(shards.count), UInt32(shards.key), shards.version)
        let periods = times.sorted { $0.key < $1.key }
        unsafe lbx_snapshot_set_periods(
            handle, periods.map(\.key), periods.map(\.value.native), periods.count, bounds.map(\.native))
    }

    /// An estimate of each column's distinct values, or 0.
    public var distinct: [UInt64] { columns.indices.map { unsafe lbx_snapshot_distinct(handle, UInt32($0)) } }
}
