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
        /// A dataset was refreshed, and tables may have changed too.
        case otherEpochs
        /// Only tables have changed.
        case otherRows
        /// One was dropped or has another definition.
        case redefined
    }

    let handle: OpaquePointer = unsafe lbx_stored_set_make { context, token in
        let source = unsafe Unmanaged<LiveSource>.fromOpaque(context.unsafelyUnwrapped).takeUnretainedValue()
        return (source.relation as? any AcceleratedRelation)?.contentVersion(token: token) ?? 0
    }

    /// Called on the thread of a statement that finds stored rows outdated. It is set before the first statement.
    package var patchHandler: @Sendable (Subquery.Digest, PatchRequest) -> Void = { _, _ in }

    package init() {
        let snapshot: lbx_table_version = { context, token in
            let source = unsafe Unmanaged<LiveSource>.fromOpaque(context.unsafelyUnwrapped).takeUnretainedValue()
            return (source.relation as? any AcceleratedRelation)?.snapshotVersion(token: token) ?? 0
        }
        let handler: lbx_patch_handler = { context, key, request, token in
            let set = unsafe Unmanaged<StoredSet>.fromOpaque(context.unsafelyUnwrapped).takeUnretainedValue()
            unsafe set.patchHandler(Subquery.Digest(digest: key), PatchRequest(handle: request, token: token))
        }
        // A connection that plans with it holds it, through its admission.
        unsafe lbx_stored_set_handle_patches(handle, snapshot, handler, Unmanaged.passUnretained(self).toOpaque())
    }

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
        func pin(_ token: UInt64) -> Bool {
            setScanToken(token)
            defer { setScanToken(0) }
            return unsafe lbx_extracted_pin_tables(handle, native.handle)
        }
        // Datasets need no token, but samples and patches start from their pinned rows too.
        return facts.tables.first?.withSnapshotToken(pin) ?? pin(0)
    }

    /// From now on plans may read stored subqueries whose inputs have changed, if they were current at that time of the
    /// monotonic clock or later. With nil they may not.
    package func acceptStale(since oldest: UInt64?) {
        unsafe lbx_connection_accept_stale(handle, oldest.map { max($0, 1) } ?? 0)
    }

    /// Lets go of the stored rows that its plans have chosen, once no statement reads them.
    package func releaseStoredRows() { unsafe lbx_connection_release_stored(handle) }

    /// Until the next `setAdmission`, its plans read none.
    package func skipStoredSubqueries() { unsafe lbx_connection_set_stored_set(handle, nil) }

    /// Whether a bind would now read the same stored subqueries as the one with these facts, at the scan token, and
    /// conclude the same from the keys and rows of tables. Its plan must not run otherwise.
    package func storedChoicesHold(of facts: QueryFacts) -> Bool {
        guard let native = facts.native else { return true }
        defer { extendLifetime(native) }
        return unsafe lbx_facts_stored_choices_hold(handle, native.handle)
    }
}

extension QueryFacts {
    package var isExtracted: Bool {
        guard let native else { return false }
        defer { extendLifetime(native) }
        return unsafe lbx_facts_is_extracted(native.handle)
    }

    /// Of a plan that was made of one subquery alone, for people to read.
    package var extractedSQL: String? {
        guard let native, isExtracted else { return nil }
        defer { extendLifetime(native) }
        return unsafe String(cString: lbx_extracted_sql(native.handle))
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
