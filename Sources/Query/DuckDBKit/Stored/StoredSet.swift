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
    /// How the inputs of a stored subquery compare with what is published and committed.
    package enum Inputs: Sendable {
        case current
        /// Only the dataset has changed by whose epochs its rows are kept in parts.
        case otherEpochs
        case otherRows
        /// One was dropped or has another definition.
        case redefined
    }

    let handle: OpaquePointer = unsafe lbx_stored_set_make { context, token in
        let source = unsafe Unmanaged<LiveSource>.fromOpaque(context.unsafelyUnwrapped).takeUnretainedValue()
        return (source.relation as? any AcceleratedRelation)?.contentVersion(token: token) ?? 0
    }

    package init() {}

    deinit { unsafe lbx_stored_set_release(handle) }

    /// `rows` are those of the plan with these facts, which was bound after `currentAt` by the monotonic clock. False if
    /// they do not have its types.
    package func put(_ rows: RelationSnapshot, extractedBy facts: QueryFacts, currentAt: UInt64) -> Bool {
        guard let native = facts.native else { return false }
        defer { extendLifetime((native, rows)) }
        return unsafe lbx_stored_set_put(handle, native.handle, rows.handle, currentAt)
    }

    package func remove(_ key: Subquery.Digest) { unsafe lbx_stored_set_remove(handle, key.digest) }

    /// If its inputs are current, so they were at `now`, from which its age is counted later.
    package func check(_ key: Subquery.Digest, at now: UInt64) -> Inputs {
        let states: [Inputs] = [.current, .otherEpochs, .otherRows, .redefined]
        return unsafe states[Int(lbx_stored_set_check(handle, key.digest, now).rawValue)]
    }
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

    /// As `beginRerun`. It reads no tables but those of `pinInputs`.
    package func beginBackgroundWork() { unsafe lbx_rerun_begin(handle, nil) }

    /// From now on the extracted plan with these facts reads its tables as they are committed now, all at one snapshot.
    /// False if it cannot.
    package func pinInputs(of facts: QueryFacts) -> Bool {
        guard let native = facts.native, facts.isExtracted else { return false }
        defer { extendLifetime(native) }
        return facts.tables.first?.withSnapshotToken { token in
            setScanToken(token)
            defer { setScanToken(0) }
            return unsafe lbx_extracted_pin_tables(handle, native.handle)
        } ?? true
    }

    /// From now on plans may read stored subqueries whose inputs have changed, if they were current at that time of the
    /// monotonic clock or later. With nil they may not.
    package func acceptStale(since oldest: UInt64?) {
        unsafe lbx_connection_accept_stale(handle, oldest.map { max($0, 1) } ?? 0)
    }

    /// Whether a bind would now read the same stored subqueries as the one with these facts, at the scan token. Its plan
    /// must not run otherwise.
    package func storedChoicesHold(of facts: QueryFacts) -> Bool {
        guard let native = facts.native else { return true }
        defer { extendLifetime(native) }
        return unsafe lbx_facts_stored_choices_hold(handle, native.handle)
    }
}

/// What a plan that was made of one subquery alone gives.
package struct ExtractedPlan: Sendable {
    /// The rows that come from some epochs of one dataset.
    package struct Part: Sendable {
        package let id: UInt64
        /// The subquery that is stored has it already, so the plan gives no rows for it.
        package let isKept: Bool
    }

    /// For people to read.
    package let sql: String
    /// If there are any, the plan's last column has the index of each row's part, in ascending order.
    package let parts: [Part]
}

extension QueryFacts {
    package var isExtracted: Bool {
        guard let native else { return false }
        defer { extendLifetime(native) }
        return unsafe lbx_facts_is_extracted(native.handle)
    }

    package var extracted: ExtractedPlan? {
        guard let native, isExtracted else { return nil }
        defer { extendLifetime(native) }
        let count = unsafe lbx_extracted_part_count(native.handle)
        let parts = (0..<count).map { unsafe lbx_extracted_part(native.handle, $0) }
        return unsafe ExtractedPlan(
            sql: String(cString: lbx_extracted_sql(native.handle)),
            parts: parts.map { ExtractedPlan.Part(id: $0.id, isKept: $0.is_kept) })
    }

    /// When the oldest stored subquery that the plan reads was last known to be current; nil if all of them are current.
    package var staleSince: UInt64? {
        guard let native else { return nil }
        defer { extendLifetime(native) }
        let since = unsafe lbx_facts_stale_since(native.handle)
        return since == 0 ? nil : since
    }

    /// Those among its relations.
    var tables: [any AcceleratedRelation] {
        guard let native else { return [] }
        defer { extendLifetime(native) }
        return relations.indices.compactMap { index in
            let context = unsafe lbx_facts_retain_live(native.handle, index) { context in
                _ = unsafe Unmanaged<LiveSource>.fromOpaque(context.unsafelyUnwrapped).retain()
            }
            guard let context = unsafe context else { return nil }
            let source = unsafe Unmanaged<LiveSource>.fromOpaque(context).takeRetainedValue()
            return source.relation as? any AcceleratedRelation
        }
    }
}
