package import Base
internal import CDuckDB
internal import Glibc

/// Decides, while a query is planned, whether one of its aggregates is computed per epoch.
package final class AggregateAdmission: Sendable {
    package struct Estimate: Sendable {
        package let dataset: String
        package let rows: Int
        package let epochs: Int
        /// Of a typical slice.
        package let sliceRows: Int
        package let sliceGroups: Int
        package let hasJoins: Bool
        /// If the scan kernels can compute it: the groups that they would return for all rows.
        package let kernelGroups: Int?
    }

    /// For the query of CREATE ROLLUP, whose plan is never run.
    package static let declaration = AggregateAdmission { _ in nil }

    fileprivate let refusal: @Sendable (Estimate) -> String?

    fileprivate let kernels: (any AggregateKernels)?

    package let options: PlannerOptions
    fileprivate let stored: StoredSet?

    /// `refusal` returns why not, or nil. It is called from inside DuckDB.
    package init(
        kernels: (any AggregateKernels)? = nil, options: PlannerOptions = PlannerOptions(), stored: StoredSet? = nil,
        refusal: @escaping @Sendable (Estimate) -> String?
    ) {
        (self.kernels, self.options, self.stored, self.refusal) = (kernels, options, stored, refusal)
    }
}

/// The scan kernels, as a plan calls them on DuckDB's threads. Plans keep a reference.
package protocol AggregateKernels: AnyObject, Sendable {
    /// Takes an `lbx_kernel_request`, and returns an `lbx_kernel_status`.
    func run(_ request: OpaquePointer, dataset: String) -> UInt32
}

extension Connection {
    /// For what is planned from now on; nil turns acceleration off.
    package func setAdmission(_ admission: AggregateAdmission?) {
        self.admission = admission
        setKernels(admission?.kernels)
        setPlannerOptions(admission?.options ?? PlannerOptions())
        unsafe lbx_connection_set_stored_set(handle, admission?.stored?.handle)
        guard let admission else { return unsafe lbx_connection_set_admission(handle, nil, nil, false) }
        let admit: lbx_admit = { context, estimate in
            guard let context = unsafe context, let known = unsafe estimate?.pointee else { return nil }
            let reason = unsafe Unmanaged<AggregateAdmission>.fromOpaque(context).takeUnretainedValue().refusal(
                AggregateAdmission.Estimate(
                    dataset: String(cString: known.dataset), rows: Int(known.rows), epochs: Int(known.epochs),
                    sliceRows: Int(known.slice_rows), sliceGroups: Int(known.slice_groups), hasJoins: known.has_joins,
                    kernelGroups: known.kernel_groups > 0 ? Int(known.kernel_groups) : nil))
            return unsafe reason.flatMap { unsafe strdup($0) }
        }
        let context = unsafe Unmanaged.passUnretained(admission).toOpaque()
        unsafe lbx_connection_set_admission(handle, admit, context, admission === AggregateAdmission.declaration)
    }

    private func setKernels(_ kernels: (any AggregateKernels)?) {
        guard let kernels else { return unsafe lbx_connection_set_kernels(handle, nil) }
        var native: lbx_kernels = unsafe retainedKernels(kernels)
        unsafe lbx_connection_set_kernels(handle, &native)
    }

    /// Binds stored terms, keys first, to a dataset. With a `bucket` the first is the time column, which is grouped by
    /// buckets of that width. Changes the connection's settings.
    package func defineAggregate(
        over dataset: RelationSnapshot, settings: String, terms: [String], bucket: Int64
    ) throws(LeibrixError) -> EpochAggregate {
        revive()
        var made: OpaquePointer?
        let message = unsafe withCStrings([settings] + terms) { texts in
            var definition = unsafe lbx_definition(
                settings: texts[0], terms: texts + 1, term_count: terms.count, bucket: bucket)
            return unsafe lbx_aggregate_define(handle, dataset.handle, &definition, &made)
        }
        guard let made = unsafe made else { throw unsafe .taken(message) }
        return unsafe EpochAggregate(taking: made, boundOn: self)
    }

    /// Runs one step on this thread; nil if it has more than `groupsMax` groups. Changes the connection's settings.
    package func compute(
        _ step: AggregateStep, of aggregate: EpochAggregate, groupsMax: Int
    ) throws(LeibrixError) -> PartialAggregate? {
        defer { extendLifetime((step, aggregate)) }
        revive()
        var coded = unsafe step.coded
        var made: OpaquePointer?
        if let message = unsafe lbx_aggregate_compute(handle, aggregate.handle, &coded, UInt64(groupsMax), &made) {
            throw unsafe .taken(message)
        }
        return unsafe made.map { unsafe PartialAggregate(taking: $0) }
    }
}
