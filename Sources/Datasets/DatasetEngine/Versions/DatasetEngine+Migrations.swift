// on_schema_change = 'follow': a migration at the source makes a new version with the same definition.
package import Base
package import Catalog
internal import Platform
package import RemoteCalls

/// What the rest of a server has to do with a dataset's new columns.
package protocol VersionObserver: Sendable {
    /// False where another process follows the tenant's sources, and this one hears of its new versions.
    func followsSources(of tenant: String) -> Bool
    /// Those of policies, pages, views, functions and streams. Blocks.
    func columnUses(of spec: DatasetSpec) throws(LeibrixError) -> [ColumnUse]
    /// Brings the enum types that were imported with the dataset up to date.
    func renewTypes(of spec: DatasetSpec, formerColumns: [ColumnDefinition]) async
}

extension DatasetEngine {
    /// The longest that a load waits for `renewTypes`, which may wait for locks.
    private static let typesWaitMS: Int = 30_000

    package func setObserver(_ new: any VersionObserver) { observer.withLock { $0 = new } }

    /// Nothing is followed before the server has said what reads its datasets.
    package func followsSources(of tenant: String) -> Bool {
        observer.withLock { $0 }?.followsSources(of: tenant) ?? false
    }

    /// The version that follows a migration, for a dataset whose shards have met one.
    package func migratedVersion(of key: TenantName, check: @escaping StopCheck) async throws(LeibrixError)
        -> NextVersion
    {
        _ = try requireUnreplaced(key)
        return try await loader.call(check: check) { [self] (call) throws(LeibrixError) in
            try migratedVersion(of: key, call)
        }
    }

    /// The same for a dataset or a shard. Throws why it must not follow. Blocks.
    func migratedVersion(of key: TenantName, _ call: LoaderCall) throws(LeibrixError) -> NextVersion {
        let record: DatasetRecord = try requireDataset(key).record
        let whole: DatasetRecord = try requireDataset(record.spec.wholeKey ?? key).record
        let found = try loader.check(whole.spec, requireCatalog(whole.spec.catalog), call)
        try requireSafeColumns(found.columns, after: record)
        var spec: DatasetSpec = whole.spec
        spec.advance(revision: max(nowMicros, spec.revision + 1), schema: found.schema, columns: found.columns)
        return NextVersion(
            old: whole.spec, spec: spec, formerColumns: whole.knownColumns, columns: found.columns.columns)
    }

    package func renewTypes(for next: NextVersion) async {
        await observer.withLock { $0 }?.renewTypes(of: next.spec, formerColumns: next.formerColumns)
    }

    /// Before the rows that have a new label are served. Blocks.
    func awaitTypes(for next: NextVersion) {
        let done = Doorbell()
        Task {
            await renewTypes(for: next)
            done.ring()
        }
        done.wait(milliseconds: Self.typesWaitMS)
    }

    /// Throws `incompatibleSchema` if a dataset that follows its source must not get these columns. `record` has
    /// those of this copy; one without any is held to those that its version was checked against. Blocks.
    func requireSafeColumns(_ after: SourceColumns, after record: DatasetRecord) throws(LeibrixError) {
        let spec: DatasetSpec = record.spec.wholeKey.flatMap { self.record($0)?.spec } ?? record.spec
        var own = SourceColumns(record.columns, origins: record.origins)
        if own.origins.ids.isEmpty, let checked = spec.checkedColumns { own.origins = checked.origins }
        guard spec.onSchemaChange == .follow, let before = own.columns.isEmpty ? spec.checkedColumns : own,
            before != after
        else { return }
        let grants: [ColumnUse] = spec.access.grants.compactMap { grant in
            grant.columns.names.map { ColumnUse("the grant to \(grant.grantee)", columns: $0) }
        }
        var migration = SourceMigration(before: before, after: after)
        migration.renamesInPlace = catalog(spec.catalog)?.type == .mysql
        if !own.columns.isEmpty { migration.grants = grants }
        let ownPolicies: [ColumnUse] = spec.policyUses
        let others: [ColumnUse] = try observer.withLock { $0 }?.columnUses(of: spec) ?? []
        try migration.requireSafe(for: ownPolicies + grants + [spec.ownUse] + others, of: spec)
    }

    /// For leibrix.loads and the log.
    func noteColumns(of loadID: Int64, _ spec: DatasetSpec, before: [ColumnDefinition], after: [ColumnDefinition]) {
        guard !before.isEmpty, before != after else { return }
        let (old, new) = (SourceMigration.text(before), SourceMigration.text(after))
        updateLoad(loadID) { ($0.columnsBefore, $0.columnsAfter, $0.version) = (old, new, spec.version) }
        Log.info(
            "dataset.columns", .text("tenant", spec.tenant), .text("dataset", spec.name),
            .number("version", spec.version), .text("before", old), .text("after", new))
    }
}

extension DatasetSpec {
    /// The next version of the same definition.
    mutating func advance(revision: Int64, schema: SourceSchema?, columns: SourceColumns?) {
        (self.revision, reloadedRevision, checkedColumns) = (revision, nil, columns)
        version += 1
        adopt(schema)
    }

    package var policyUses: [ColumnUse] {
        access.conditions.sorted { $0.key < $1.key }.map {
            ColumnUse("policy \($0) on \(qualifiedName)", sql: $1.text)
        }
    }

    fileprivate var ownUse: ColumnUse {
        var names: [String] = selection.columns + dimensions.map(\.column) + constraints.flatMap(\.columns)
        names += [timeColumn, sharding?.column].compactMap(\.self)
        var use = ColumnUse("the dataset's definition", columns: names, strings: dimensions.flatMap(\.values))
        use.include(ColumnUse("", sql: selection.filter ?? ""))
        return use
    }
}
