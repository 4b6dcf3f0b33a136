internal import Base
internal import Catalog
internal import Platform

extension RefreshRun {
    /// After a load has failed: the run that loads the next version instead, if the failure asks for one and this is
    /// the copy to make it. Throws why the dataset must not follow.
    func following(_ error: LeibrixError) throws(LeibrixError) -> RefreshRun? {
        guard error.asksForNewVersion, replacement == nil else { return nil }
        // Of a shard only the verdict is needed: its dataset's version is replaced as a whole.
        let next: NextVersion = try engine.migratedVersion(of: key, LoaderCall())
        guard !next.needsOwnKey, next.old.isNamed, engine.followsSources(of: key.tenant) else { return nil }
        engine.awaitTypes(for: next)
        var run: RefreshRun = self
        (run.replacement, run.migratedVersion) = (next.spec, next.old.version)
        return run
    }

    /// When a plan is known: gives its columns their ids. `loading` is the record that the loader was given.
    func admitColumns(of plan: inout LoadOutline, loading: DatasetRecord) throws(LeibrixError) {
        let record: DatasetRecord = try migratedVersion == nil ? loading : unpinnedDataset().record
        let found = SourceColumns(plan.columns, origins: plan.origins ?? record.origins)
        let cause: ColumnCause = migratedVersion == nil ? .load : .migration
        let origins: ColumnOrigins = try engine.admitColumns(found, after: record, by: cause).origins
        // All shards are read by the ids of their dataset's version.
        if let checked = record.spec.wholeKey.flatMap({ engine.record($0)?.spec.checkedColumns }),
            !origins.lineage.hasIDs(of: checked.origins.lineage)
        {
            throw .migrated(record.spec, "its columns are no longer those of this version")
        }
        if let whole = record.spec.wholeKey, let names = origins.lineage.firstNames {
            try store(firstNames: names, of: whole, record.acceptedColumns)
        }
        plan.origins = origins
    }

    /// Only its shards know which columns a sharded dataset had at its upgrade to 0.9. Its views are bound to those,
    /// so they are stored before a shard gets others.
    private func store(firstNames: [String], of whole: TenantName, _ accepted: SourceColumns?) throws(LeibrixError) {
        guard engine.record(whole)?.lineage.firstNames == nil else { return }
        try engine.revising { () throws(LeibrixError) in
            try engine.committing { () throws(LeibrixError) in
                guard let record = engine.record(whole), record.lineage.firstNames == nil else { return }
                var spec: DatasetSpec = record.spec
                spec.checkedColumns = spec.checkedColumns ?? accepted
                spec.checkedColumns?.origins.lineage.firstNames = firstNames
                try engine.save(spec)
            }
        }
    }

    /// Just before the commit, while the definition cannot change. Nobody waits for a migration, so grants, policies
    /// and options may have changed during its load.
    func settleMigration(_ plan: inout LoadOutline) throws(LeibrixError) {
        guard let migratedVersion, let next = plan.replacement else { return }
        let record: DatasetRecord = try unpinnedDataset().record
        guard record.spec.version == migratedVersion, record.spec.revision < next.revision else {
            throw LeibrixError(
                .serializationFailure, "dataset \"\(record.spec.name)\" got another version while this one loaded",
                hint: "It is loaded again by itself.")
        }
        try admitColumns(of: &plan, loading: record)
        var spec: DatasetSpec = record.spec
        let columns = SourceColumns(plan.columns, origins: plan.origins ?? record.origins)
        spec.advance(revision: next.revision, schema: next.sourceSchema, columns: columns)
        plan.replacement = spec
    }
}

extension SourceTable {
    func columnOrigins(of columns: [ColumnDefinition]) -> ColumnOrigins {
        var found = ColumnOrigins()
        (found.table, found.comments) = (identity, comments)
        for name in columns.map(\.foldedName) {
            found.ids[name] = columnNumbers[name] ?? origins[name]?.id
            found.collations[name] = collations[name]
        }
        if found.ids.isEmpty {
            let listed: Set<String> = Set(columns.map(\.foldedName))
            found.table = ""
            found.unlisted = self.columns.filter { !listed.contains($0.foldedName) }.map {
                ColumnDefinition($0.name, $0.type)
            }
        }
        found.order = self.columns.map(\.foldedName)
        return found
    }

    func sourceColumns(selectedBy spec: DatasetSpec) throws(LeibrixError) -> SourceColumns {
        let selected: [ColumnDefinition] = try columns(selectedBy: spec)
        return SourceColumns(selected, origins: columnOrigins(of: selected))
    }
}
