internal import Base
internal import Catalog
// What pg_catalog asks of the engine. Statements wait for these answers, so none of them copies an epoch.
package import DuckDBKit
internal import Platform

extension DatasetEngine {
    /// The sums over the READY epochs of a tenant's datasets, by name.
    package func readySizes(tenant: String) -> [String: (rows: Int64, bytes: Int64)] {
        shown { state in
            var sizes: [String: (rows: Int64, bytes: Int64)] = [:]
            for (key, dataset) in state.datasets where key.tenant == tenant && dataset.spec.isNamed {
                var size: (rows: Int64, bytes: Int64) = (0, 0)
                func add(_ epoch: EpochRecord) {
                    if epoch.state == .ready { size = (size.rows + epoch.rows, size.bytes + epoch.bytes) }
                }
                for epoch in dataset.epochs.values { add(epoch.record) }
                for epoch in dataset.shardedEpochs { add(epoch) }
                sizes[dataset.spec.name] = size
            }
            return sizes
        }
    }

    /// Whether all publications between two versions of a catalog are known to have changed nothing but datasets' rows.
    package func changedOnlyRows(in catalog: RelationCatalog, from earlier: UInt64, to later: UInt64) -> Bool {
        let versions: ClosedRange<UInt64>? = state.withLock {
            $0.executors.first { $0.catalog === catalog }?.alikeVersions
        }
        return versions.map { $0.contains(earlier) && $0.contains(later) } ?? false
    }

    /// `version` is that of a publication which has changed nothing but a dataset's rows.
    func recordNewRows(in catalog: RelationCatalog, version: UInt64) {
        state.withLock { state in
            guard let place = state.executors.firstIndex(where: { $0.catalog === catalog }) else { return }
            let known: ClosedRange<UInt64> = state.executors[place].alikeVersions
            state.executors[place].alikeVersions =
                (known.upperBound == version - 1 ? known.lowerBound : version - 1)...version
        }
    }
}
