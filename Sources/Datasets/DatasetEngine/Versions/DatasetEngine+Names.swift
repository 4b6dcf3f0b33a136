// SQL's names and the keys that all else uses. On one server they are equal. In a cluster a key stays through a rename,
// and a version with another layout has a key of its own. The engine's calls take keys, unless they say otherwise.
package import Base
package import Catalog
internal import ControlStore
internal import DuckDBKit
internal import Platform

extension EngineState {
    /// The key of the version that has a name now.
    func key(named name: TenantName) -> TenantName? {
        if datasets[name]?.isNamed(name.name) == true { return name }
        return datasets.first { $0.key.tenant == name.tenant && $0.value.isNamed(name.name) }?.key
    }

    /// What system tables call a key: `sales`, a shard `sales#0`, and one of a version that loads `sales@3#0`.
    func label(_ key: TenantName) -> String {
        let whole: TenantName = datasets[key]?.spec.wholeKey ?? key
        return (datasets[whole]?.spec.label ?? whole.name) + key.name.dropFirst(whole.name.count)
    }

    func executors(of tenant: String) -> [Executor] { executors.filter { $0.tenant ?? tenant == tenant } }

    /// What statements can read of these datasets, by name.
    fileprivate func relations(_ keys: [TenantName]) -> [TenantName: RelationSnapshot] {
        var relations: [TenantName: RelationSnapshot] = [:]
        for case let dataset? in keys.map({ datasets[$0] }) where dataset.spec.isNamed {
            relations[TenantName(dataset.spec.tenant, dataset.spec.name)] = dataset.published
        }
        return relations
    }
}

extension DatasetState {
    fileprivate func isNamed(_ name: String) -> Bool { record.spec.name == name && record.spec.isNamed }
}

extension DatasetEngine {
    /// The key of the dataset that statements know by this name.
    package func key(named name: String, tenant: String) -> TenantName? {
        state.withLock { $0.key(named: TenantName(tenant, name)) }
    }

    /// Throws `undefinedDataset`.
    package func requireKey(named name: String, tenant: String) throws(LeibrixError) -> TenantName {
        guard let key = key(named: name, tenant: tenant) else { throw undefined(TenantName(tenant, name)) }
        return key
    }

    /// Shows a version's rows under its name, if it has one, or takes them away. `publishing` is held.
    func announce(_ snapshot: RelationSnapshot?, of spec: DatasetSpec?) {
        guard let spec, spec.isNamed else { return }
        let change: RelationChange = snapshot.map { .put(dataset: spec.name, $0) } ?? .drop(dataset: spec.name)
        for executor in state.withLock({ $0.executors(of: spec.tenant) }) { publish([change], to: executor) }
    }

    /// Gives datasets other names or standings, as one publication: no statement finds a name missing in between.
    func rebind(_ specs: [DatasetSpec]) {
        let keys: [TenantName] = specs.map(\.key)
        var held: [[TenantName: RelationSnapshot]] = []
        publishing.withLock { _ in
            // The stages of a sharded dataset find its rows by the name in its snapshot.
            var renamed: [TenantName: RelationSnapshot] = [:]
            for spec in specs {
                guard let dataset = state.withLock({ $0.datasets[spec.key] }), dataset.spec.name != spec.name,
                    dataset.published != nil
                else { continue }
                renamed[spec.key] = try? dataset.makeShardedSnapshot?(spec.name)
            }
            held = state.withLock { [renamed] state in
                let before: [TenantName: RelationSnapshot] = state.relations(keys)
                for spec in specs {
                    if spec.isSharded, state.datasets[spec.key]?.spec.name != spec.name {
                        state.datasets[spec.key]?.published = renamed[spec.key]
                    }
                    state.datasets[spec.key]?.record.spec = spec
                }
                return [before, state.relations(keys)]
            }
            let (before, after) = (held[0], held[1])
            for tenant in Set(keys.map(\.tenant)) {
                var changes: [RelationChange] = before.keys.filter { $0.tenant == tenant && after[$0] == nil }
                    .map { .drop(dataset: $0.name) }
                changes += after.filter { $0.key.tenant == tenant }.map { .put(dataset: $0.key.name, $0.value) }
                for executor in state.withLock({ $0.executors(of: tenant) }) { publish(changes, to: executor) }
            }
        }
        withExtendedLifetime(held) { updateAccelerator() }
    }

    /// A rename in a cluster. The key stays, and so do all copies. Throws `duplicateRelation` and `objectInUse`.
    package func rebind(_ key: TenantName, to name: String) async throws(LeibrixError) {
        try await ddlPool.run { [self] () throws(LeibrixError) in
            try revising { () throws(LeibrixError) in
                try committing { () throws(LeibrixError) in
                    var record: DatasetRecord = try requireUnreplaced(key).record
                    guard self.key(named: name, tenant: key.tenant) == nil else { throw Self.duplicate(name) }
                    (record.spec.binding.storageName, record.spec.name) = (key.name, name)
                    record.spec.binding.changes += 1
                    try store.commit([.put(.dataset(record))])
                    rebind([record.spec])
                }
            }
        }
    }
}
