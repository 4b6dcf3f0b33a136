// Builds the indexes that a source has advised as soon as the rows are served, so that the first page finds them.
internal import Columnar
internal import DuckDBKit
internal import ScanKernels
internal import Scheduling

struct SourceIndexBuilder {
    private final class Kernels: AggregateKernels {
        private let cache: KernelCache
        init(_ cache: KernelCache) { self.cache = cache }
        func run(_ request: OpaquePointer, dataset: String) -> UInt32 { unsafe cache.run(request) }
    }

    /// What the last complete run was for. A table's open row group is left to its statements in between.
    private var built: (columns: [String], epochs: Set<UInt64>) = ([], [])

    /// `epochs` name the snapshot's cells. `isCurrent` is false once the dataset has changed.
    mutating func run(
        _ columns: [String], of snapshot: RelationSnapshot, epochs: Set<UInt64>, _ cache: KernelCache,
        _ job: BackgroundJob, isCurrent: () -> Bool
    ) {
        guard built != (columns, epochs), snapshot.rowCount >= AccelerationLimits.freeRows else { return }
        // Times are compared by ranges, which these indexes do not serve.
        let times: [DataType] = [.timestamp, .timestampTZ, .timestampNanos, .timestampMillis, .timestampSeconds]
        for (place, column) in snapshot.columns.enumerated()
        where columns.contains(column.name) && !times.contains(column.type) {
            snapshot.buildIndex(on: place, by: Kernels(cache)) {
                // A pause would keep retired epochs mapped for longer.
                if isCurrent() { job.giveWay() }
                return isCurrent() && !job.isStopped
            }
        }
        if isCurrent(), !job.isStopped { built = (columns, epochs) }
    }
}
