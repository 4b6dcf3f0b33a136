// Catalogs and datasets change in transactions. A statement adds its change to a draft. The commit applies all changes
// to the current records, stores the difference in one commit of the control store, and shows it in one publication.
// A call without a draft is a transaction by itself.
internal import Acceleration
package import Base
package import Catalog
package import ControlStore
internal import Coordination
internal import DuckDBKit
internal import Platform

extension DatasetEngine {
    /// Stores the writes, and may add others of the same transaction. Blocks.
    package typealias Storing = @Sendable ([ControlWrite]) throws(LeibrixError) -> Void

    // MARK: What a transaction sees

    func definitions(of tenant: String, in draft: DefinitionDraft?) -> TenantDefinitions {
        let committed = { self.state.withLock { TenantDefinitions($0, tenant: tenant) } }
        guard let draft else { return committed() }
        let (executors, catalogs) = state.withLock { state in
            (state.executors(of: tenant), state.catalogs.filter { $0.key.tenant == tenant })
        }
        let basis = DefinitionDraft.Basis(relationVersions: executors.map(\.catalog.version), catalogs: catalogs)
        return draft.applied(to: committed, basis)
    }

    package func datasets(tenant: String, in draft: DefinitionDraft?) -> [DatasetRecord] {
        draft?.isEmpty == false ? definitions(of: tenant, in: draft).named : datasets(tenant: tenant)
    }

    package func record(named name: String, tenant: String, in draft: DefinitionDraft?) -> DatasetRecord? {
        guard draft?.isEmpty == false else { return key(named: name, tenant: tenant).flatMap { record($0) } }
        return definitions(of: tenant, in: draft).dataset(named: name)
    }

    /// Throws `undefinedDataset`, also for a shard.
    func requireRecord(_ key: TenantName, in draft: DefinitionDraft?) throws(LeibrixError) -> DatasetRecord {
        guard draft?.isEmpty == false else { return try requireDataset(requireWhole(key).key).record }
        guard let record = definitions(of: key.tenant, in: draft).datasets[key] else { throw undefined(key) }
        return record
    }

    // MARK: Changing

    func stage(_ change: DefinitionChange, of tenant: String, in draft: DefinitionDraft?) async throws(LeibrixError) {
        guard let draft else { return try await commit([change], of: tenant, storing: nil) }
        var result: TenantDefinitions = definitions(of: tenant, in: draft)
        try result.apply(change)
        try draft.append(change, giving: result)
    }

    /// Changes what the epochs do not depend on.
    func alter(
        _ key: TenantName, in draft: DefinitionDraft?,
        _ change: @escaping @Sendable (inout DatasetRecord) throws(LeibrixError) -> Void
    ) async throws(LeibrixError) {
        let found: DatasetRecord = try requireRecord(key, in: draft)
        try await stage(.alter(found) { (own, _) throws(LeibrixError) in try change(&own) }, of: key.tenant, in: draft)
    }

    /// `yielded` are the names of dropped datasets that `storing` gives to tables or views.
    package func commit(
        _ draft: DefinitionDraft, of tenant: String, yielding yielded: [String] = [], storing: Storing?
    ) async throws(LeibrixError) {
        try await commit(draft.changes, of: tenant, yielding: yielded, storing: storing)
    }

    /// After the commit: waits for the rollups and enum types of the datasets that it has changed.
    package func settle(_ draft: DefinitionDraft) async {
        var altered: Set<TenantName> = []
        for change in draft.changes {
            if case .replace(_, let next, _) = change { await renewTypes(for: next) }
            guard case .alter(let found, _) = change, altered.insert(found.spec.key).inserted,
                let now = record(found.spec.key), now.spec.rollups != found.spec.rollups
            else { continue }
            try? await accelerator.catchUp(now.accelerationID)
        }
    }

    private func commit(
        _ changes: [DefinitionChange], of tenant: String, yielding yielded: [String] = [], storing: Storing?
    ) async throws(LeibrixError) {
        try await ddlPool.run { [self] () throws(LeibrixError) in
            var (difference, gone): (DefinitionDifference, [DatasetState]) = (DefinitionDifference(), [])
            try revising { () throws(LeibrixError) in
                try committing { () throws(LeibrixError) in
                    let before: TenantDefinitions = definitions(of: tenant, in: nil)
                    var after: TenantDefinitions = before
                    for change in changes { try after.apply(change) }
                    difference = DefinitionDifference(from: before, to: after)
                    let writes: [ControlWrite] = try writes(for: difference)
                    try withdrawing(yielded.compactMap { before.dataset(named: $0)?.spec }) { () throws(LeibrixError) in
                        if let storing { try storing(writes) } else if !writes.isEmpty { try store.commit(writes) }
                    }
                    guard !writes.isEmpty else { return }
                    let now: Int64 = steadyMS
                    gone = redefine(in: tenant, removing: difference.removed) { difference.apply(to: &$0, nowMS: now) }
                }
            }
            endWork(of: gone)
            if !difference.reconfigured.isEmpty { updateAccelerator() }
            startLoads(after: difference, of: tenant)
        }
    }

    /// The engine has one relation of each name, so these datasets lose theirs first. They get it back if `body` fails.
    private func withdrawing(_ specs: [DatasetSpec], _ body: () throws(LeibrixError) -> Void) throws(LeibrixError) {
        guard !specs.isEmpty else { return try body() }
        var unnamed: [DatasetSpec] = specs
        for place in unnamed.indices { unnamed[place].binding.standing = .outgoing }
        rebind(unnamed)
        do throws(LeibrixError) { try body() } catch {
            if error.sqlState != LeibrixError.unfinishedCommitState { rebind(specs) }
            throw error
        }
    }

    private func writes(for difference: DefinitionDifference) throws(LeibrixError) -> [ControlWrite] {
        var writes: [ControlWrite] = difference.catalogs.map { key, spec in
            spec.map { .put(.catalog($0)) } ?? .delete(.catalog(key))
        }
        // The cluster's store takes one write for a key, so a new dataset overwrites the record of a dropped namesake.
        let reused = Set<TenantName>(difference.created.map(\.spec.key))
        writes += difference.removed.filter { !reused.contains($0) }.map { .delete(.dataset($0)) }
        writes += epochWrites(dropping: difference.removed) + difference.created.map { .put(.dataset($0)) }
        for spec in difference.altered {
            var record: DatasetRecord = try requireDataset(spec.key).record
            record.spec = spec
            writes.append(.put(.dataset(record)))
        }
        return writes
    }

    private func startLoads(after difference: DefinitionDifference, of tenant: String) {
        if difference.replacesCatalog { loader.forget(tenant: tenant) }
        var due: [TenantName] = difference.created.filter { !$0.spec.isShard }.map(\.spec.key)
        due += state.withLock { state in
            state.datasets.filter { $1.failure != nil && difference.catalogs[$1.spec.catalog] != nil }.map(\.key)
        }
        for (old, new) in difference.reconfigured
        where new.retain != nil || new.loadOptions != old.loadOptions
            || failure(of: new.key)?.code == .incompatibleSchema
            // A key that is gone may be what failed the last load.
            || failure(of: new.key) != nil && new.allConstraints.count < old.allConstraints.count
        {
            due += ([new] + new.shards).map(\.key)
        }
        for key in due { request(key, isForced: false, waiter: nil) }
    }

    /// An id for a new dataset. Like a number of a sequence, it stays used if the transaction is rolled back.
    func reserveID(tenant: String) async throws(LeibrixError) -> Int64 {
        try await ddlPool.run { [self] () throws(LeibrixError) -> Int64 in
            var reserved: Int64 = 0
            try withNewID { (id) throws(LeibrixError) in
                try store.commit([.put(.lastDatasetID(id, tenant: tenant))])
                reserved = id
            }
            return reserved
        }
    }
}

extension ControlRecord {
    static func lastDatasetID(_ id: Int64, tenant: String) -> ControlRecord {
        .setting(name: LastDatasetID.setting(tenant: ControlKey.part(tenant)), value: String(id))
    }
}

/// What a transaction's changes come to. The lists of datasets include shards.
private struct DefinitionDifference {
    /// nil for one that is dropped.
    private(set) var catalogs: [TenantName: CatalogSpec?] = [:]
    private(set) var replacesCatalog: Bool = false
    private(set) var removed: [TenantName] = []
    private(set) var created: [DatasetRecord] = []
    private(set) var altered: [DatasetSpec] = []
    /// The datasets in which more than grants and policies has changed.
    private(set) var reconfigured: [(old: DatasetSpec, new: DatasetSpec)] = []

    init() {}

    init(from before: TenantDefinitions, to after: TenantDefinitions) {
        for key in Set(before.catalogs.keys).union(after.catalogs.keys)
        where before.catalogs[key] != after.catalogs[key] {
            catalogs[key] = .some(after.catalogs[key])
            replacesCatalog = replacesCatalog || before.catalogs[key] != nil
        }
        for (key, old) in before.datasets where after.datasets[key]?.id != old.id {
            removed += [key] + old.spec.shards.map(\.key)
        }
        for (key, new) in after.datasets.sorted(by: { $0.value.id < $1.value.id }) {
            guard let old = before.datasets[key], old.id == new.id else {
                created += ([new.spec] + new.spec.shards).map { DatasetRecord(spec: $0, createdMicros: new.id) }
                continue
            }
            if old.spec != new.spec { alter(old.spec, to: new.spec) }
        }
    }

    private mutating func alter(_ old: DatasetSpec, to new: DatasetSpec) {
        var (new, withOldAccess): (DatasetSpec, DatasetSpec) = (new, new)
        if new.access != old.access { new.access.version = old.access.version + 1 }
        altered.append(new)
        withOldAccess.access = old.access
        guard withOldAccess != old else { return }
        altered += new.shards
        reconfigured.append((old, new))
    }

    /// The removed datasets are gone already.
    func apply(to state: inout EngineState, nowMS: Int64) {
        for (key, spec) in catalogs { state.catalogs[key] = spec }
        for record in created { state.add(record, nowMS: nowMS) }
        for spec in altered { state.alter(spec, nowMS: nowMS) }
    }
}
