// What workers compare and exchange of their copies of a dataset.
internal import Base
package import Catalog
internal import Platform

extension DatasetEngine {
    /// A tenant's datasets. Two workers have the same version of one only if they give the same answers from it.
    package func versions(tenant: String) -> [(spec: DatasetSpec, version: String)] {
        let all = shown { $0.datasets.values.filter { $0.spec.tenant == tenant && $0.spec.isNamed } }
        return all.map { dataset in
            let (spec, record) = (dataset.spec, dataset.record)
            let epochs =
                dataset.epochs.values.filter { $0.machine.state == .ready }.map(\.record) + dataset.shardedEpochs
            // Retention removes rows without a change of the source's mark.
            let rows: Int64 = epochs.reduce(0) { $0 + $1.rows }
            let definition: JSON = [
                .string(spec.name), .integer(record.createdMicros), .integer(spec.revision),
                .integer(spec.access.version), .optional(spec.dialect?.rawValue), .bool(spec.tail != nil),
                .bool(spec.fallback), .optional(spec.onLimit?.rawValue),
            ]
            let content: JSON = dataset.published == nil ? .null : [.optional(record.sourceMark), .integer(rows)]
            return (spec, JSON.array([definition, content]).text())
        }
    }

    /// Changes definitions and the catalogs' versions as one publication. Otherwise `versions` could show a REVOKE that
    /// sessions, which cache grants by those versions, do not apply yet.
    func redefine(in tenant: String, _ change: (inout EngineState) -> Void) {
        _ = redefine(in: tenant, removing: [], change)
    }

    /// Waits for a publication that is under way: a statement may see its snapshot before the catalog's version grows.
    package func awaitPublication() { publishing.withLock { _ in } }

    /// The accelerator's id of each dataset and shard that is served here. It is the same at all workers.
    package var accelerationIDs: [(dataset: TenantName, id: String)] {
        state.withLock {
            $0.datasets.values.filter { $0.published != nil }.map { ($0.spec.key, $0.record.accelerationID) }
        }
    }
}
