internal import CDuckDB
internal import Glibc

/// The part of a query's aggregate that depends on one dataset alone. Its results over disjoint rows can be merged.
@safe
package final class EpochAggregate: @unchecked Sendable {
    /// An expression over the dataset's columns, and what the aggregate does with it.
    package struct Term: Sendable {
        package enum Role: UInt32, Sendable {
            case key, filter, count, sum, min, max, bitmap, column
            /// These have no results that could be merged: the scan kernels compute them over all rows at once.
            case distinct, statistic
        }

        package let role: Role
        /// Equal signatures mean equal values, in slices with an equal `lookupVersion`.
        package let signature: String
        /// A key or filter can also be computed from these terms, and from time buckets that divide `grain`.
        package let columns: [Int]
        /// In the time column's unit; 0 if it does not use buckets.
        package let grain: Int64
        /// Its columns have too many values to group by them instead.
        package let isOpaque: Bool
        /// It is a filter that the bounds of row groups decide, so it is dropped for the rows where they prove it.
        package var isBounded: Bool = false

        package var isMeasure: Bool { role != .key && role != .filter && role != .column }
    }

    /// A few row groups of one epoch: the unit of work and of caching.
    package struct Slice: Sendable {
        package let epoch: UInt64
        package let rows: Range<Int>
        /// nil if all are NULL.
        package let times: ClosedRange<Int64>?
        package let hasNullTimes: Bool
        /// No row passes the filters on other columns.
        package let isPruned: Bool
        /// Statistics answer it, if the time range covers it.
        package let isInStatistics: Bool
        package let isEvicted: Bool
        /// Its epoch does not identify its rows, so nothing of it is cached.
        package let isTransient: Bool
        /// Of the rows of dimensions that its keys may find.
        package var lookupVersion: UInt64 = 0
        /// All of its rows in the query's time range pass the bounded filters.
        package var isProven: Bool = true
        /// Of the rows that may not; nil if there are none, or all of those have no time.
        package var unprovenTimes: ClosedRange<Int64>?
    }

    package let dataset: String
    /// With its schema.
    package let relation: String
    /// If it reads a table.
    package let table: (any AcceleratedRelation)?
    /// The time zone and dialect in which the terms were bound.
    package let settings: String
    package let terms: [Term]
    /// The index of the time column's term.
    package let timeTerm: Int?
    /// In the time column's unit; 0 for a plain number.
    package let ticksPerDay: Int64
    package let range: TickRange?
    package let slices: [Slice]
    package let hasJoins: Bool
    /// The scan kernels can compute it. They count the members of a bitmap, over all rows at once.
    package let hasKernel: Bool
    /// Estimated, in a typical slice.
    package let sliceGroups: Int
    let handle: OpaquePointer
    /// Bound expressions may point to it.
    private let connection: Connection

    init(taking handle: OpaquePointer, boundOn connection: Connection) {
        unsafe self.handle = unsafe handle
        self.connection = connection
        let view = unsafe lbx_aggregate_read(handle)
        dataset = unsafe String(cString: view.dataset)
        relation = unsafe String(cString: view.relation)
        table = unsafe view.table.flatMap { unsafe acceleratedRelation(ofContext: $0) }
        settings = unsafe String(cString: view.settings)
        timeTerm = unsafe view.time_term < 0 ? nil : Int(view.time_term)
        ticksPerDay = unsafe view.day
        hasJoins = unsafe view.has_joins
        (hasKernel, sliceGroups) = unsafe (view.has_kernel, Int(view.slice_groups))
        range = unsafe view.range.is_set ? TickRange(low: view.range.low, high: view.range.high) : nil
        var terms: [Term] = unsafe (0..<view.term_count).map { index in
            let term = unsafe lbx_aggregate_term(handle, index)
            return unsafe Term(
                role: Term.Role(rawValue: term.role.rawValue) ?? .column, signature: String(cString: term.signature),
                columns: UnsafeBufferPointer(start: term.columns, count: term.column_count).map { Int($0) },
                grain: term.grain, isOpaque: term.is_opaque)
        }
        var slices: [Slice] = unsafe UnsafeBufferPointer(start: view.slices, count: view.slice_count).map { slice in
            Slice(
                epoch: slice.epoch, rows: Int(slice.first_row)..<Int(slice.first_row + slice.rows),
                times: slice.time_min <= slice.time_max ? slice.time_min...slice.time_max : nil,
                hasNullTimes: slice.has_null_times, isPruned: slice.is_pruned, isInStatistics: slice.is_in_statistics,
                isEvicted: slice.is_absent, isTransient: slice.is_transient, lookupVersion: slice.lookup_version)
        }
        if terms.contains(where: { $0.role == .filter && $0.isOpaque }) {
            unsafe Self.readBounds(handle, &terms, &slices)
        }
        (self.terms, self.slices) = (terms, slices)
    }

    private static func readBounds(_ handle: OpaquePointer, _ terms: inout [Term], _ slices: inout [Slice]) {
        var isBounded = [Bool](repeating: false, count: terms.count)
        var unproven = [lbx_unproven_rows](repeating: lbx_unproven_rows(), count: slices.count)
        guard unsafe lbx_aggregate_read_bounds(handle, &isBounded, &unproven) else { return }
        for index in terms.indices { terms[index].isBounded = isBounded[index] }
        for (index, rows) in unproven.enumerated() where rows.exist {
            slices[index].isProven = false
            slices[index].unprovenTimes = rows.time_min <= rows.time_max ? rows.time_min...rows.time_max : nil
        }
    }

    deinit { unsafe lbx_aggregate_release(handle) }

    /// The plan merges nothing above it, so the kernels must compute all its rows together.
    package var isFinal: Bool { unsafe lbx_aggregate_read(handle).is_final }

    /// A term's expression for people, without its constants.
    package func label(ofTerm index: Int) -> String {
        unsafe Self.text(taking: lbx_aggregate_label(handle, index)) ?? ""
    }

    /// A term for `Connection.defineAggregate`; nil if it cannot be bound on another connection.
    package func stored(term index: Int) -> String? { unsafe Self.text(taking: lbx_aggregate_store(handle, index)) }

    private static func text(taking pointer: UnsafeMutablePointer<CChar>?) -> String? {
        defer { unsafe free(pointer) }
        return unsafe pointer.map { unsafe String(cString: $0) }
    }

    /// Sets the steps of the plan's next run, which retains so many bytes of what it computes from the dataset.
    /// The steps at the indexes `merging` also leave one result together. Unless `wantsSteps`, those of the kernels
    /// are computed together and leave none.
    package func assign(_ steps: [AggregateStep], merging: [Int], retaining bytes: Int, wantsSteps: Bool) {
        var coded = unsafe steps.map { unsafe $0.coded }
        for index in merging { unsafe coded[index].is_merged = true }
        withExtendedLifetime(steps) {
            unsafe lbx_aggregate_assign(handle, coded, steps.count, UInt64(bytes), wantsSteps)
        }
    }

    /// Ends the assignment. For each of its steps, and then for the merged ones: the complete result, if retained.
    package func collect(steps count: Int) -> [PartialAggregate?] {
        var results = unsafe [OpaquePointer?](repeating: nil, count: count + 1)
        unsafe lbx_aggregate_collect(handle, &results, count + 1)
        return unsafe results.map { unsafe $0.map { unsafe PartialAggregate(taking: $0) } }
    }
}
