// A new version of a dataset loads beside the old one, which serves until one commit has put the new one in its place.
// After an error, a cancel or a crash the dataset is what it was.
//
//   both versions are whole copies    the new one is a refresh of the same key, and its flip is the commit
//   either has shards, or is spread   the new one is placed and loaded under a key of its own, and the commit gives
//                                     it the name. `VersionSwitch` in Shards drives these steps
package import Base
package import Catalog
internal import ColumnBinding
internal import ControlStore
internal import Platform
package import RemoteCalls

/// A definition that was checked against its source, and the version that it is to replace.
package struct NextVersion: Sendable {
    package let old: DatasetSpec
    package var spec: DatasetSpec
    /// Those of the old version, and those that the source has for the new one.
    let formerColumns: [ColumnDefinition]
    let columns: [ColumnDefinition]
    /// The dataset serves this very definition, with the columns that its source has now. So there is nothing to load.
    package var isUnchanged: Bool = false

    package var needsOwnKey: Bool { old.sharding != nil || spec.sharding != nil }
}

extension DatasetEngine {
    /// Checks a definition for CREATE OR REPLACE, or with `isAlteration` for ALTER DATASET … SET.
    package func nextVersion(
        of key: TenantName, source: [String], options: [SpecOption], isAlteration: Bool,
        in draft: DefinitionDraft? = nil, check: @escaping StopCheck
    ) async throws(LeibrixError) -> NextVersion {
        let record: DatasetRecord = try draft == nil ? requireUnreplaced(key).record : requireRecord(key, in: draft)
        let failure: LeibrixError? = failure(of: key)
        let old: DatasetSpec = record.spec
        var asked = try DatasetSpec.make(tenant: key.tenant, name: old.name, source: source, options: options)
        let catalog: CatalogSpec = try requireCatalog(asked.catalog, in: draft)
        try requireSnapshots(for: asked, catalog)
        asked.dialect = asked.dialect ?? old.dialect
        asked.selection.widensColumns = isAlteration ? old.selection.widensColumns : catalog.type == .files
        asked.dependsOnRowsOnly = isAlteration && old.dependsOnRowsOnly
        let keepsWarning: Bool = old.acceptsFilteredRows == nil && old.source == source
        if catalog.type == .postgres, !keepsWarning { asked.acceptsFilteredRows = asked.acceptsFilteredRows ?? false }
        asked.version = old.version + 1
        let unchecked: DatasetSpec = old.replaced(by: asked, revision: max(nowMicros, old.revision + 1))
        let found = try await loader.call(check: check) { [loader] (call) throws(LeibrixError) in
            try loader.check(unchecked, catalog, call)
        }
        if old.source != source { found.protection.apply(to: &asked, options: options) }
        var spec: DatasetSpec = unchecked
        spec.access = old.replaced(by: asked, revision: spec.revision).access
        spec.adopt(found.schema)
        spec.checkedColumns = try await loader.call(check: check) { [self] (_) throws(LeibrixError) in
            try admitColumns(found.columns, after: record, by: isAlteration ? .alteration(unchecked) : .replacement)
        }
        var next = NextVersion(old: old, spec: spec, formerColumns: record.knownColumns, columns: found.columns.columns)
        // A new version is the remedy for most failures, but not for rows that violate a constraint.
        next.isUnchanged = record.serves(spec) && (failure?.code ?? .constraint) == .constraint
        return next
    }

    /// At the draft's commit the old version stops serving, since the transaction's rights are not meant for its rows.
    package func stage(_ next: NextVersion, in draft: DefinitionDraft) async throws(LeibrixError) {
        let (found, tenant): (DatasetRecord, String) = (try requireRecord(next.old.key, in: draft), next.old.tenant)
        guard found.spec.version == next.old.version else { throw Self.beingReplaced(next.old.key) }
        try await stage(.replace(found, by: next, id: reserveID(tenant: tenant)), of: tenant, in: draft)
    }

    /// Returns when one flip has put the new version in the old one's place.
    package func replaceInPlace(_ next: NextVersion, check: @escaping StopCheck) async throws(LeibrixError) {
        let (key, spec): (TenantName, DatasetSpec) = (next.old.key, next.spec)
        try await ddlPool.run { [self] () throws(LeibrixError) in
            try committing { () throws(LeibrixError) in
                _ = try requireUnreplaced(key)
                state.withLock { $0.datasets[key]?.replacement = spec }
            }
        }
        // The load may have flipped already, so a cancelled statement ends its loader and waits for the outcome.
        let endLoad: StopCheck = { [self] in
            if (try? check()) == nil { state.withLock { $0.datasets[key]?.running }?.interrupt() }
        }
        try await RemoteCall.wait(check: endLoad) { (finish: @escaping RefreshLane.Waiter) in
            request(key, isForced: false) { [self] result in
                let isReplaced = state.withLock { state in
                    state.datasets[key]?.replacement = nil
                    guard state.datasets[key]?.spec.revision == spec.revision else { return false }
                    state.datasets[key]?.schedule = PollSchedule(periodMS: spec.refreshMS, nowMS: steadyMS)
                    return true
                }
                let stop = Self.caught(check)
                finish(isReplaced ? .success(()) : stop.flatMap { result })
            }
        }
    }

    /// Throws `objectInUse` while a new version of it loads.
    func requireUnreplaced(_ key: TenantName) throws(LeibrixError) -> DatasetState {
        _ = try requireWhole(key)
        let dataset: DatasetState = try requireDataset(key)
        guard dataset.replacement == nil, dataset.spec.isNamed,
            otherVersions(of: key).allSatisfy({ $0.spec.binding.standing == .outgoing })
        else { throw Self.beingReplaced(TenantName(key.tenant, dataset.spec.name)) }
        return dataset
    }

    func otherVersions(of key: TenantName) -> [DatasetRecord] {
        guard let id = record(key)?.id else { return [] }
        return unnamedVersions.map(\.record).filter { $0.spec.tenant == key.tenant && $0.id == id }
    }

    /// The incoming and outgoing versions of all datasets, each with whether a statement of this process waits for it.
    package var unnamedVersions: [(record: DatasetRecord, isAwaited: Bool)] {
        state.withLock { state in
            state.datasets.filter { $1.record.spec.binding.standing != .current }
                .map { ($1.record, state.awaitedVersions.contains($0)) }
        }
    }

    /// Stores the new version under a key of its own, for the cluster to place and load. It counts as awaited until
    /// `endWait`.
    package func admitIncoming(_ next: NextVersion, worker: String) async throws(LeibrixError) -> DatasetRecord {
        try await ddlPool.run { [self] () throws(LeibrixError) -> DatasetRecord in
            var spec: DatasetSpec = next.spec
            spec.keepIndexes(on: next.columns)
            spec.binding = DatasetBinding()
            spec.binding.standing = .incoming(worker: worker)
            do throws(LeibrixError) {
                try withNewID { (number) throws(LeibrixError) in
                    endWait(for: spec.key)
                    spec.binding.storageName = "\(spec.name)@\(number)"
                    state.withLock { [key = spec.key] in _ = $0.awaitedVersions.insert(key) }
                    try admit(spec, newID: number, versionOf: requireUnreplaced(next.old.key).record.id)
                }
                for own in [spec] + spec.shards { catchUp(own.key) }
                return try requireDataset(spec.key).record
            } catch {
                endWait(for: spec.key)
                throw error
            }
        }
    }

    /// Leaves it alone if it has become the current version meanwhile.
    package func dropUnnamedVersion(_ key: TenantName) async throws(LeibrixError) {
        try await ddlPool.run { [self] () throws(LeibrixError) in
            try revising { () throws(LeibrixError) in if record(key)?.spec.isNamed == false { try drop(key) } }
        }
    }

    package func endWait(for key: TenantName) { state.withLock { _ = $0.awaitedVersions.remove(key) } }

    /// The commit. The incoming version gets the name, and the grants, policies, comments, indexes and rollups that
    /// the old one has by now.
    package func makeCurrent(_ key: TenantName, as next: NextVersion) async throws(LeibrixError) {
        try await ddlPool.run { [self] () throws(LeibrixError) in
            try revising { () throws(LeibrixError) in
                try committing { () throws(LeibrixError) in
                    let records: [DatasetRecord] = try recordsOfSwitch(to: key, next)
                    try store.commit(records.map { .put(.dataset($0)) })
                    rebind(records.map(\.spec))
                }
            }
            let loadID: Int64 = beginLoad(key)
            noteColumns(of: loadID, next.spec, before: next.formerColumns, after: next.columns)
            endLoad(loadID, phase: .done)
        }
    }

    private func recordsOfSwitch(to key: TenantName, _ next: NextVersion) throws(LeibrixError) -> [DatasetRecord] {
        var (old, new) = (try requireDataset(next.old.key).record, try requireDataset(key).record)
        var before: DatasetSpec = next.old
        before.access = old.spec.access
        guard old.id == new.id, old.spec.isNamed, old.spec.createStatement == before.createStatement,
            old.spec.version == before.version
        else {
            throw LeibrixError(
                .serializationFailure, "dataset \"\(before.name)\" was altered while its new version loaded",
                hint: "Run the statement again.")
        }
        var binding: DatasetBinding = new.spec.binding
        (binding.standing, binding.changes) = (.current, binding.changes + 1)
        new.spec = old.spec.replaced(by: new.spec, revision: new.spec.revision)
            .following(new.spec.checkedColumns)
        new.spec.binding = binding
        new.spec.keepIndexes(on: next.columns)
        old.spec.binding.standing = .outgoing
        old.spec.binding.changes += 1
        let shards: [DatasetRecord] = try new.spec.shards.map { (spec) throws(LeibrixError) in
            var shard: DatasetRecord = try requireDataset(spec.key).record
            shard.spec = spec
            return shard
        }
        return [old, new] + shards
    }
}

extension DatasetRecord {
    /// Whether a load of `next` would make the same dataset of the same rows.
    fileprivate func serves(_ next: DatasetSpec) -> Bool {
        var (own, same): (DatasetSpec, DatasetSpec) = (spec.withImportedKey, next)
        (same.version, same.revision, same.reloadedRevision) = (own.version, own.revision, own.reloadedRevision)
        (same.dependsOnRowsOnly, same.checkedColumns) = (own.dependsOnRowsOnly, own.checkedColumns)
        // These are older than the loaded columns, once the source has got another.
        own.sourceSchema?.columns = same.sourceSchema?.columns ?? []
        // A worker without a copy, or with only shards, knows what the version was checked against.
        let hasCopy: Bool = flippedMicros != nil && !isOutdated
        let served: SourceColumns? = hasCopy ? SourceColumns(columns, origins: origins) : spec.checkedColumns
        return same == own && served?.columns == next.checkedColumns?.columns
            && served?.origins.ids == next.checkedColumns?.origins.ids
            && served?.origins.collations == next.checkedColumns?.origins.collations
            && (hasCopy || !columns.isEmpty) && spec.checkedColumns?.origins.missed.isEmpty != false
    }
}
