internal import Base
internal import Catalog
internal import DuckDBKit
internal import Platform

/// Datasets whose committed rows an instance has rejected. No refresh succeeds while statements cannot read them.
struct FailedPublications {
    let engine: DatasetEngine

    /// `tenant` is nil for an instance that has the datasets of all.
    func note(_ changes: [RelationChange], tenant: String?) {
        var names: Set<String> = []
        for case .put(let schema, let name, _) in changes { names.insert(DatasetName(schema: schema, name: name).key) }
        engine.state.withLock { [names] state in
            for (key, dataset) in state.datasets
            where names.contains(dataset.spec.name) && (tenant == nil || tenant == key.tenant) {
                state.datasets[key]?.isUnpublished = true
            }
        }
    }

    /// Publishes the dataset again if it is one of them.
    func retry(_ key: TenantName) -> Result<Void, LeibrixError> {
        guard engine.state.withLock({ $0.datasets[key]?.isUnpublished == true }) else { return .success(()) }
        return engine.publishing.withLock { _ in
            let (dataset, executors) = engine.state.withLock { ($0.datasets[key], $0.executors(of: key.tenant)) }
            return DatasetEngine.caught { () throws(LeibrixError) in
                if let spec = dataset?.spec, spec.isNamed, let snapshot = dataset?.published {
                    for executor in executors { try executor.catalog.publish([.put(dataset: spec.name, snapshot)]) }
                }
                engine.state.withLock { $0.datasets[key]?.isUnpublished = false }
            }
        }
    }
}
