// The Swift side of lbx_patches.h.
package import Base
internal import CDuckDB
package import Columnar

/// A statement's wish for stored rows at its own snapshot. It is valid during the call that hands it over.
@safe
package struct PatchRequest {
    let handle: OpaquePointer?
    /// 0 while the statement is only described.
    let token: UInt64

    init(handle: OpaquePointer?, token: UInt64) {
        unsafe self.handle = unsafe handle
        self.token = token
    }
}

/// Holds the inputs from which the latest rows of one build were computed. Any thread, and one patch at a time.
@safe
package final class Patcher: @unchecked Sendable {
    let handle: OpaquePointer
    /// It plans the build's statement for patches, and runs them.
    package let connection: Connection
    /// Any one, to take snapshots of all.
    private let table: (any AcceleratedRelation)?

    /// After `builder` has pinned the inputs with these ids, for the plan with these facts.
    package init(following facts: QueryFacts, inputs: [String], builtOn builder: Connection) throws(LeibrixError) {
        guard let native = facts.native, facts.isExtracted else {
            throw LeibrixError(.internal, "only the rows of a subquery can be patched")
        }
        defer { extendLifetime(native) }
        connection = try builder.database.connect()
        table = facts.tables.first { inputs.contains($0.accelerationID) }
        unsafe handle = unsafe lbx_patcher_make(builder.handle, native.handle, connection.handle)
    }

    deinit { unsafe lbx_patcher_release(handle) }

    /// In `body` the plan reads about that share of its inputs, and it is told how much. nil if there is no such sample.
    package func withSample<Result>(share: Double, for builder: Connection, _ body: (Double) -> Result?) -> Result? {
        let taken: Double = unsafe lbx_patcher_begin_sample(handle, builder.handle, share)
        defer {
            unsafe lbx_patcher_end_sample(handle)
            extendLifetime(builder)
        }
        return taken > 0 ? body(taken) : nil
    }

    /// Prepares a patch to what the request's statement sees, or else to what is committed and published now. It reads at
    /// most `shareMax` of the inputs' rows. nil if the tables can no longer be read.
    package func withPatch<Result>(
        for request: PatchRequest?, shareMax: Double, waitNanos: Int, _ body: (Patch) -> Result
    ) -> Result? {
        var begun: OpaquePointer?
        func begin(_ token: UInt64) -> Bool {
            unsafe begun = unsafe lbx_patch_begin(handle, request?.handle, token, shareMax, UInt64(max(waitNanos, 0)))
            return true
        }
        let token: UInt64 = request?.token ?? 0
        _ = if token == 0, let table { table.withSnapshotToken(begin) } else { begin(token) }
        guard let patch = unsafe begun else { return nil }
        defer { unsafe lbx_patch_end(patch) }
        return unsafe body(Patch(patch))
    }
}

/// It is valid inside `Patcher.withPatch`. Row groups are counted as in the stored rows.
@safe
package struct Patch {
    /// See lbx_patch_status.
    package enum Status: Equatable {
        case ready, empty, skipped
        case noKey(relation: String)
        case tooLarge, failed
    }

    package let status: Status
    /// Otherwise its rows serve only the statement that has asked for them.
    package let isForward: Bool
    package let keys: Int
    private let handle: OpaquePointer

    fileprivate init(_ handle: OpaquePointer) {
        unsafe self.handle = unsafe handle
        let view: lbx_patch_view = unsafe lbx_patch_read(handle)
        let relation: String = unsafe String(cString: view.relation)
        let statuses: [Status] = [.ready, .empty, .skipped, .noKey(relation: relation), .tooLarge, .failed]
        (status, isForward, keys) = unsafe (statuses[Int(view.status.rawValue)], view.is_forward, Int(view.keys))
    }

    /// Which of a group's rows stay; nil if it loses none.
    package func remaining(inGroup group: Int, rows: Int) -> RowBitmap? {
        unsafe lbx_patch_remaining(handle, group).map { unsafe RowBitmap(copying: $0, rows: rows) }
    }

    package func readRemaining(
        inGroup group: Int, rows: Int, _ columns: [DataType.Field], _ consume: (Batch) throws(LeibrixError) -> Void
    ) throws(LeibrixError) {
        for first in stride(from: 0, to: rows, by: Int(duckdb_vector_size())) {
            guard let chunk = unsafe lbx_patch_remaining_rows(handle, group, first) else {
                throw LeibrixError(.internal, "stored rows could not be read")
            }
            unsafe try consume(DataChunk(taking: chunk).batch(columns))
        }
    }

    /// `rows` is nil for an empty patch. False unless the `computed` ones among them are those of the dirty keys.
    package func commit(_ rows: RelationSnapshot?, computed: Int, currentAt: UInt64?) -> Bool {
        defer { extendLifetime(rows) }
        return unsafe lbx_patch_commit(handle, rows?.handle, UInt64(computed), currentAt ?? 0)
    }
}

/// A bit for each row of a row group, as `RowGroup` takes it.
@safe
package final class RowBitmap: @unchecked Sendable {
    private let words: UnsafeMutableBufferPointer<UInt64>
    /// Of the bits that are set.
    package let count: Int

    fileprivate init(copying bits: UnsafePointer<UInt64>, rows: Int) {
        unsafe words = .allocate(capacity: (rows + 63) / 64)
        _ = unsafe words.initialize(fromContentsOf: UnsafeBufferPointer(start: bits, count: words.count))
        count = unsafe words.reduce(0) { $0 + $1.nonzeroBitCount }
    }

    deinit { unsafe words.deallocate() }

    package var pointer: UnsafePointer<UInt64>? { unsafe UnsafePointer(words.baseAddress) }
}
