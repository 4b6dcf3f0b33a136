internal import CDuckDB

/// Which rows of a subquery to store.
package struct Extraction: Sendable, Equatable {
    package var key: Subquery.Digest
    /// Those that are applied. The statement's others are left out.
    package var conditions: [Subquery.Digest]
    package var columns: [Subquery.Digest]
    /// The first column is a time, by which the rows are sorted.
    package var isSorted: Bool

    package init(key: Subquery.Digest, conditions: [Subquery.Digest], columns: [Subquery.Digest], isSorted: Bool) {
        (self.key, self.conditions, self.columns, self.isSorted) = (key, conditions, columns, isSorted)
    }
}

/// The stored subqueries of one instance, which plans read in the place of their own. No name finds them. Any thread.
@safe
package final class StoredSet: @unchecked Sendable {
    let handle: OpaquePointer = unsafe lbx_stored_set_make()

    package init() {}

    deinit { unsafe lbx_stored_set_release(handle) }

    /// `rows` are those of the plan with these facts. False if they do not have its types.
    package func put(_ rows: RelationSnapshot, extractedBy facts: QueryFacts) -> Bool {
        guard let native = facts.native else { return false }
        defer { extendLifetime((native, rows)) }
        return unsafe lbx_stored_set_put(handle, native.handle, rows.handle)
    }

    package func remove(_ key: Subquery.Digest) { unsafe lbx_stored_set_remove(handle, key.digest) }

    /// False once a dataset that it was built from has retired those rows.
    package func isCurrent(_ key: Subquery.Digest) -> Bool { unsafe lbx_stored_set_is_current(handle, key.digest) }
}

extension Connection {
    /// From now on a query is planned as this subquery of it alone, if it has that: see `QueryFacts.isExtracted`.
    package func extract(_ extraction: Extraction) {
        let (conditions, columns) = (extraction.conditions.map(\.digest), extraction.columns.map(\.digest))
        unsafe conditions.withUnsafeBufferPointer { conditions in
            unsafe columns.withUnsafeBufferPointer { columns in
                var coded = unsafe lbx_extraction(
                    key: extraction.key.digest, conditions: conditions.baseAddress, condition_count: conditions.count,
                    columns: columns.baseAddress, column_count: columns.count, is_sorted: extraction.isSorted)
                unsafe lbx_connection_extract(handle, &coded)
            }
        }
    }

    /// Whether a cast has read the clock since the last facts were taken.
    package var hasReadClock: Bool { unsafe lbx_connection_has_read_clock(handle) }

    /// As `beginRerun`, for work that reads no table.
    package func beginBackgroundWork() { unsafe lbx_rerun_begin(handle, nil) }
}

extension QueryFacts {
    package var isExtracted: Bool {
        guard let native else { return false }
        defer { extendLifetime(native) }
        return unsafe lbx_facts_is_extracted(native.handle)
    }
}
