internal import CDuckDB
package import Columnar

/// Inclusive bounds of a time column, in its own unit. `Int64.min` and `.max` mean no bound. It never holds NULL.
package struct TickRange: Sendable, Hashable {
    package var low: Int64
    package var high: Int64

    package init(low: Int64, high: Int64) { (self.low, self.high) = (low, high) }
}

/// Who provides a part of an aggregate's input.
package enum AggregateStep: Sendable {
    /// With what it was computed from. The union of several slices names no rows.
    case cached(PartialAggregate, rows: Range<Int>?, TickRange?)
    case scan(rows: Range<Int>, TickRange?)
    /// A scan of whole row groups by the scan kernels.
    case kernel(rows: Range<Int>, TickRange?)
    /// The snapshot's columns are named by their terms' signatures.
    case rollup(RelationSnapshot, rows: Range<Int>, TickRange?)

    var coded: lbx_step {
        var step = unsafe lbx_step()
        if case .rollup(let snapshot, _, _) = self { unsafe step.rollup = unsafe snapshot.handle }
        if case .kernel = self { unsafe step.is_kernel = true }
        if case .cached(let partial, _, _) = self { unsafe step.cached = unsafe partial.handle }
        switch self {
        case .cached(_, nil, _): break
        case .cached(_, let rows?, let range), .scan(let rows, let range), .kernel(let rows, let range),
            .rollup(_, let rows, let range):
            unsafe step.first_row = UInt64(rows.lowerBound)
            unsafe step.rows = UInt64(rows.count)
            unsafe step.range = lbx_time_range(is_set: range != nil, low: range?.low ?? .min, high: range?.high ?? .max)
        }
        return unsafe step
    }
}

/// The result of a step: groups with typed sums, counts, extremes and bitmaps. Immutable.
@safe
package final class PartialAggregate: @unchecked Sendable {
    fileprivate let handle: OpaquePointer
    package let bytes: Int

    init(taking handle: OpaquePointer) {
        unsafe self.handle = unsafe handle
        bytes = unsafe Int(lbx_partial_bytes(handle))
    }

    deinit { unsafe lbx_partial_release(handle) }

    /// Keys, then measures.
    package var batch: Batch {
        let chunk: duckdb_data_chunk = unsafe lbx_partial_rows(handle)
        let fields = unsafe (0..<duckdb_data_chunk_get_column_count(chunk)).map { index in
            let vector = unsafe duckdb_data_chunk_get_vector(chunk, index)
            return unsafe DataType.Field("", LogicalType(taking: duckdb_vector_get_column_type(vector)).dataType)
        }
        return unsafe DataChunk.batch(over: chunk, fields, owner: self)
    }
}
