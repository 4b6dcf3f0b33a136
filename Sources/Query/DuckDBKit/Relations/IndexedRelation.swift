// The Swift side of lbx_scan.h's `lbx_live_indexes`.
package import Base
internal import CDuckDB
package import Columnar

/// The only values that a column has in the rows which a scan wants. None is NULL.
package struct KeyValues {
    /// An index is asked for at most so many keys, and gives at most so many rows.
    package static let rowsMax: Int = Int(LBX_INDEX_ROWS_MAX)

    package let type: DataType
    package let values: [Value]
}

/// A live relation whose scans may find their rows by an index. Derived values count as columns after the shown ones.
package protocol IndexedRelation: LiveRelation {
    /// DuckDB's SQL for each derived value; empty for one that cannot be looked up.
    var derivedSQL: [String] { get }
    /// Whether the columns include all of a unique index.
    func hasUniqueIndex(within columns: Set<Int>) -> Bool
    /// Whether they include a key that is neither NULL nor repeated in any row which the token sees.
    func hasKey(within columns: Set<Int>, token: UInt64) -> Bool
    /// As `snapshot(token:)`, but rows without these values may be hidden. nil if no index helps.
    func snapshot(token: UInt64, keys: [Int: KeyValues]) throws(LeibrixError) -> RelationSnapshot?
}

extension LiveSource {
    /// Sets the callbacks, which get the context of `fill`.
    static func fillIndexCallbacks(_ indexes: inout lbx_live_indexes) {
        unsafe indexes.has_unique = { context, columns, count in
            let places: [Int] = unsafe UnsafeBufferPointer(start: columns, count: count).map { Int($0) }
            return unsafe LiveSource.indexedRelation(context)?.hasUniqueIndex(within: Set(places)) ?? false
        }
        unsafe indexes.has_key = { context, token, columns, count in
            let places: [Int] = unsafe UnsafeBufferPointer(start: columns, count: count).map { Int($0) }
            return unsafe LiveSource.indexedRelation(context)?.hasKey(within: Set(places), token: token) ?? false
        }
        unsafe indexes.find = { context, token, keys, count in
            var known: [Int: KeyValues] = [:]
            for place in 0..<count { unsafe known[Int(keys![place].column)] = KeyValues(keys![place].values) }
            // The ordinary scan that follows reports whatever is wrong with the relation.
            guard let found = try? unsafe LiveSource.indexedRelation(context)?.snapshot(token: token, keys: known)
            else { return nil }
            return unsafe withExtendedLifetime(found) { unsafe lbx_snapshot_share(found.handle) }
        }
    }

    private static func indexedRelation(_ context: UnsafeMutableRawPointer?) -> (any IndexedRelation)? {
        unsafe Unmanaged<LiveSource>.fromOpaque(context!).takeUnretainedValue().indexed
    }
}

extension KeyValues {
    fileprivate init(_ chunk: duckdb_data_chunk) {
        type = unsafe LogicalType(taking: duckdb_vector_get_column_type(duckdb_data_chunk_get_vector(chunk, 0)))
            .dataType
        let batch: Batch = unsafe DataChunk.batch(over: chunk, [DataType.Field("key", type)], owner: nil)
        values = (0..<batch.rowCount).map { batch.value(row: $0, column: 0) }
    }
}
