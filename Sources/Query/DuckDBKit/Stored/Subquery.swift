internal import CDuckDB

/// A part of a statement's plan whose rows could be stored (AccelerationPlanner/stored/description.hpp).
package struct Subquery: Sendable {
    /// Equal digests mean equal rows, values or conditions. Those of columns and conditions hold for one key.
    package typealias Digest = UInt128

    /// One that can also be applied above the stored rows.
    package struct Condition: Sendable {
        /// nil if it must stand above them: it is a row policy, or reads the clock.
        package var digest: Digest?
        package var columns: [Digest]
        /// It compares a column with constants, which the kernels do at almost no cost.
        package var isComparison: Bool
        /// That column is a date or a time.
        package var isOfTime: Bool

        package init(digest: Digest?, columns: [Digest], isComparison: Bool = false, isOfTime: Bool = false) {
            (self.digest, self.columns, self.isComparison, self.isOfTime) = (digest, columns, isComparison, isOfTime)
        }
    }

    package var key: Digest
    /// The index of the nearest subquery around it.
    package var parent: Int?
    /// Its estimated part of the statement's work.
    package var share: Double = 1
    /// The plan reads stored rows in its place.
    package var isServed: Bool = false
    /// Stored rows have all that the statement needs of it, however old they are.
    package var fits: Bool = false
    /// It must not be built from this statement, which only asks for the columns that its row policies read.
    package var onlyAddsColumns: Bool = false
    /// What the statement reads of it.
    package var columns: [Digest] = []
    package var conditions: [Condition] = []
    /// The names of its datasets and tables, by their ids.
    package var inputs: [String: String] = [:]
    /// The sizes of those that are tables.
    package var tableBytes: [String: Int] = [:]

    package init(key: Digest) { self.key = key }
}

extension UInt128 {
    init(digest: lbx_digest) { self = UInt128(digest.high) << 64 | UInt128(digest.low) }

    var digest: lbx_digest { lbx_digest(low: UInt64(truncatingIfNeeded: self), high: UInt64(self >> 64)) }
}

extension QueryFacts {
    /// The outer ones first. Empty unless the plan was made with a `StoredSet`.
    package var subqueries: [Subquery] {
        guard let native else { return [] }
        defer { extendLifetime(native) }
        let count = unsafe lbx_facts_subquery_count(native.handle)
        var known: [String: Int] = [:]
        for table in count == 0 ? [] : tables {
            known[table.accelerationID] = table.unpackedBytes
        }
        return (0..<count).map { index in
            var subquery = unsafe Subquery(native.handle, index: index)
            subquery.tableBytes = known.filter { subquery.inputs[$0.key] != nil }
            return subquery
        }
    }

    package var readsStoredSubquery: Bool { rewrites.contains(Rewrite(name: "stored subquery", obstacle: nil)) }
}

extension Subquery {
    fileprivate init(_ facts: OpaquePointer, index: Int) {
        func digests(_ start: UnsafePointer<lbx_digest>?, _ count: Int) -> [Digest] {
            unsafe Array(UnsafeBufferPointer(start: start, count: count)).map { Digest(digest: $0) }
        }
        let view = unsafe lbx_facts_subquery(facts, index)
        unsafe self.init(key: Digest(digest: view.key))
        parent = unsafe view.parent < 0 ? nil : Int(view.parent)
        (share, isServed) = unsafe (view.share, view.is_served)
        fits = unsafe lbx_facts_subquery_fits(facts, index)
        onlyAddsColumns = unsafe view.only_adds_columns
        columns = unsafe digests(view.columns, view.column_count)
        let (conditionCount, inputCount) = unsafe (view.condition_count, view.input_count)
        for number in 0..<conditionCount {
            let own = unsafe lbx_facts_subquery_condition(facts, index, number)
            let condition = unsafe Condition(
                digest: own.may_stay ? Digest(digest: own.digest) : nil,
                columns: digests(own.columns, own.column_count), isComparison: own.is_comparison,
                isOfTime: own.is_of_time)
            conditions.append(condition)
        }
        for number in 0..<inputCount {
            let input = unsafe lbx_facts_subquery_input(facts, index, number)
            let (id, name) = unsafe (String(cString: input.id), String(cString: input.name))
            inputs[id] = name
        }
    }
}
