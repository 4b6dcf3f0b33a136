// on_schema_change = 'follow': a migration at the source makes a new version with the same definition.
package import Base
package import Catalog
internal import ColumnBinding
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

/// What brings a dataset its columns.
enum ColumnCause: Equatable {
    /// A load of the version that it has.
    case load
    /// A new version of the same definition.
    case migration
    /// ALTER DATASET, with the definition that it gives.
    case alteration(DatasetSpec)
    /// CREATE OR REPLACE.
    case replacement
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
        let found = try loader.check(whole.spec.withoutKeys, requireCatalog(whole.spec.catalog), call)
        let columns: SourceColumns = try admitColumns(found.columns, after: record, by: .migration)
        var spec: DatasetSpec = whole.spec
        spec.advance(revision: max(nowMicros, spec.revision + 1), schema: found.schema, columns: columns)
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

    /// Every set of columns that a dataset gets passes here: those of a load, of ALTER DATASET and of a new version.
    /// Returns them with their ids. Throws `incompatibleSchema` if something that knows columns by their names would
    /// change its meaning, unless it is the administrator's CREATE OR REPLACE. Blocks.
    func admitColumns(_ after: SourceColumns, after record: DatasetRecord, by cause: ColumnCause)
        throws(LeibrixError) -> SourceColumns
    {
        let spec: DatasetSpec = record.spec.wholeKey.flatMap { self.record($0)?.spec } ?? record.spec
        var known: DatasetRecord = record
        known.spec.checkedColumns = spec.checkedColumns
        guard let before = known.acceptedColumns else { return after }
        let hasCopy: Bool = !record.columns.isEmpty && !record.isOutdated
        var migration = SourceMigration(before: before, after: after, of: spec, in: catalog(spec.catalog)?.type)
        migration.knowsAllColumns = hasCopy || before.isComplete
        let result: SourceColumns = migration.result
        guard cause != .replacement else { return result }
        if hasCopy { try migration.refuseNewColumns(grantedBy: spec.grantUses) }
        guard migration.mayChangeMeaning else { return result }
        // Rights are rewritten only by the commit of a new version.
        let next: DatasetSpec = cause == .load ? spec : spec.following(result)
        var others: [ColumnUse] = try observer.withLock { $0 }?.columnUses(of: next) ?? []
        let gone: Set<String> = cause == .load ? [] : result.dropped.union(result.renames.keys)
        let own: ColumnUse = if case .alteration(let altered) = cause { altered.ownUse } else { next.ownUse }
        others += datasets(tenant: spec.tenant).flatMap { $0.spec.foreignKeyUses(of: spec) }
        try migration.requireSafe(for: next.policyUses(apartFrom: gone) + next.grantUses + [own] + others)
        return result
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
        self = following(columns)
        adopt(schema)
    }

    /// For a look at the source: a key may have a name that the next version renames.
    var withoutKeys: DatasetSpec {
        var spec: DatasetSpec = self
        spec.constraints = []
        return spec
    }

    /// Its foreign keys on a declared key of `other`. They are in another record than that key.
    fileprivate func foreignKeyUses(of other: DatasetSpec) -> [ColumnUse] {
        guard name != other.name, other.constraints.contains(where: \.isPrimary) else { return [] }
        return constraints.filter { $0.referencedTable == [other.qualifiedName.schema, other.qualifiedName.name] }.map {
            ColumnUse("foreign key \($0.name) of \(qualifiedName)", .option, columns: $0.referencedColumns)
        }
    }

    /// As far as they concern another dataset, which they read in subqueries.
    package func policyUses(reading dataset: DatasetName) -> [ColumnUse] {
        validConditions.map { name, condition in
            ColumnUse("policy \(name) on \(qualifiedName)", condition, reading: dataset)
        }
    }

    package var policyUses: [ColumnUse] { policyUses(apartFrom: []) }

    /// An invalid policy reads nothing.
    private var validConditions: [(key: String, value: TablePolicy.Condition)] {
        access.conditions.filter { $0.value.lostColumn == nil }.sorted { $0.key < $1.key }
    }

    /// A name in `gone` does not count where a relation that the policy reads has it.
    fileprivate func policyUses(apartFrom gone: Set<String>) -> [ColumnUse] {
        validConditions.map { name, condition in
            var use = ColumnUse("policy \(name) on \(qualifiedName)", .condition, sql: condition.text)
            let others: [String] = condition.dependencies.flatMap { $0.columns ?? [] }.map(\.name)
            use.exclude(gone.intersection(others.map(ColumnDefinition.folded)))
            return use
        }
    }

    fileprivate var grantUses: [ColumnUse] {
        access.explicitGrants.compactMap { grant in
            grant.columns.names.map { ColumnUse("the grant to \(grant.grantee)", .grant, columns: $0) }
        }
    }

    fileprivate var ownUse: ColumnUse {
        var names: [String] = selection.columns + dimensions.map(\.column) + constraints.flatMap(\.columns)
        names += [timeColumn, sharding?.column].compactMap(\.self)
        var use = ColumnUse("the dataset's definition", .option, columns: names, strings: dimensions.flatMap(\.values))
        for condition in [selection.filter ?? ""] + quality.checks.map(\.condition) {
            use.include(ColumnUse("", .option, sql: condition))
        }
        return use
    }
}
