// The Swift side of lbx_reruns.h.
internal import CDuckDB

/// What SQL determines of a query's answer.
package struct Certainty: Sendable, Equatable {
    package enum Column: Sendable, Equatable {
        case exact
        /// Floats that depend on the order of additions. Besides a relative error they may be off by `slack`.
        case rounded(slack: Double)
        case open
    }

    /// Empty if not even the number of rows is determined.
    package var columns: [Column]
    /// The columns that are the first keys of its order. Only the last can be rounded.
    package var order: [Int]
    /// With so many rows or more, a LIMIT may have cut through rows that tie.
    package var limit: Int?
    /// Likewise at the start.
    package var hasOffset: Bool

    package init(columns: [Column], order: [Int] = [], limit: Int? = nil, hasOffset: Bool = false) {
        (self.columns, self.order, self.limit, self.hasOffset) = (columns, order, limit, hasOffset)
    }
}

/// The rows that a statement saw of its tables. They outlive its transaction, and hold no lock.
@safe
package final class PinnedTables: @unchecked Sendable {
    fileprivate let handle: OpaquePointer

    fileprivate init(taking handle: OpaquePointer) { unsafe self.handle = unsafe handle }

    deinit { unsafe lbx_table_rows_release(handle) }
}

private final class PauseCallback {
    let pause: () -> Void

    init(_ pause: @escaping () -> Void) { self.pause = pause }
}

package enum CPUClock {
    package static func threadNanos() -> Int { Int(lbx_thread_cpu_nanos()) }
    /// Of all reruns in this process.
    package static func rerunNanos() -> Int { Int(lbx_all_reruns_cpu_nanos()) }
}

extension Connection {
    /// The CPU time of its tasks on all threads since the last call. The first call starts the count.
    package func takeTaskNanos() -> Int { unsafe Int(lbx_connection_take_task_nanos(handle)) }

    /// Whether half of the instance's working memory is in use, not counting caches. Any thread.
    package var isMemoryShort: Bool { unsafe lbx_connection_is_memory_short(handle) }

    /// At the scan token. nil if a table cannot be read.
    package func pinTables(of facts: QueryFacts) -> PinnedTables? {
        guard let own = facts.native else { return nil }
        defer { extendLifetime(own) }
        guard let pinned = unsafe lbx_table_rows_pin(handle, own.handle) else { return nil }
        return unsafe PinnedTables(taking: pinned)
    }

    /// From now on it reads these rows of tables, and scans serially. The calling thread must call `endRerun` later on.
    package func beginRerun(over tables: PinnedTables) {
        withExtendedLifetime(tables) { unsafe lbx_rerun_begin(handle, tables.handle) }
    }

    /// The same, but it reads what `original` reads, which must hold its snapshot. `facts` are of that one's statement.
    package func beginRerun(beside original: Connection, _ facts: QueryFacts) {
        defer { extendLifetime(facts) }
        unsafe lbx_rerun_begin_beside(handle, original.handle, facts.dependencies.handle)
    }

    /// While this is set, its tasks go to workers with the calling thread's low priority. No query may be active.
    package func giveWay(_ givesWay: Bool) { unsafe lbx_connection_give_way(handle, givesWay) }

    package func endRerun() { unsafe lbx_rerun_end(handle) }

    /// Within a rerun: while `body` runs, this thread calls `pause` before each of DuckDB's tasks. It may block there.
    package func pausing<Result: ~Copyable, Failure>(
        in pause: @escaping () -> Void, _ body: () throws(Failure) -> Result
    )
        throws(Failure) -> Result
    {
        let box = PauseCallback(pause)
        let call: @convention(c) (UnsafeMutableRawPointer?) -> Void = { box in
            unsafe Unmanaged<PauseCallback>.fromOpaque(box.unsafelyUnwrapped).takeUnretainedValue().pause()
        }
        unsafe lbx_rerun_set_pause(handle, call, Unmanaged.passUnretained(box).toOpaque())
        defer { withExtendedLifetime(box) { unsafe lbx_rerun_set_pause(handle, nil, nil) } }
        return try body()
    }

    /// Since `beginRerun`. Any thread.
    package var rerunCPUNanos: Int { unsafe Int(lbx_rerun_cpu_nanos(handle)) }

    /// While this is on, plans do without the join indexes that would take much longer to build than the plain plan.
    package func deferJoinIndexes(_ defers: Bool) { unsafe lbx_connection_defer_join_indexes(handle, defers) }

    /// Likewise for the ids and indexes of the scan kernels. Returns whether they have done without any since the last call.
    @discardableResult
    package func deferKernelBuilds(_ defers: Bool) -> Bool { unsafe lbx_connection_defer_kernel_builds(handle, defers) }

    /// Of the last plan since `beginRerun`.
    package var certainty: Certainty {
        let view = unsafe lbx_rerun_certainty(handle)
        let columns = unsafe Array(UnsafeBufferPointer(start: view.columns, count: view.column_count))
        let order = unsafe Array(UnsafeBufferPointer(start: view.order, count: view.order_count))
        let (limit, hasOffset) = unsafe (Int(view.limit), view.has_offset)
        return Certainty(
            columns: columns.map { $0.is_open ? .open : $0.is_rounded ? .rounded(slack: $0.slack) : .exact },
            order: order.map { Int($0) }, limit: limit == 0 ? nil : max(limit, 0), hasOffset: hasOffset)
    }
}
