// Where a source has only names, a column that is dropped and added again looks like the old one. A failed refresh in
// between is the only witness, so it stores the names that it has missed, and `SourceMigration` doubts them afterwards.
internal import Base
internal import Catalog
internal import Platform

/// Every call blocks.
struct MissedColumns {
    let engine: DatasetEngine
    let key: TenantName

    /// Of the whole dataset, also for a shard.
    private var record: DatasetRecord? { engine.record(engine.record(key)?.spec.wholeKey ?? key) }

    func note(after failure: LeibrixError) {
        guard [.incompatibleSchema, .undefinedColumn].contains(failure.code), let record,
            let accepted = record.acceptedColumns, accepted.origins.ids.isEmpty,
            let catalog = engine.catalog(record.spec.catalog)
        else { return }
        // Whatever names a missing column would fail this check too.
        var bare: DatasetSpec = record.spec.withoutKeys
        (bare.selection.columns, bare.selection.filter, bare.dimensions, bare.quality.checks) = ([], nil, [], [])
        guard let found = try? engine.loader.check(bare, catalog, LoaderCall()).columns.columns else { return }
        let known: [String] = (accepted.columns + accepted.origins.unlisted).map(\.foldedName)
        // A new name may be the missing column's, and the rename may be taken back.
        guard found.allSatisfy({ known.contains($0.foldedName) }) else { return }
        let missing = Set<String>(accepted.columns.map(\.foldedName)).subtracting(found.map(\.foldedName))
        store(missing.union(record.spec.checkedColumns?.origins.missed ?? []).sorted(), accepted)
    }

    /// After a load whose columns have passed the gate.
    func forget() { if let accepted = record?.acceptedColumns { store([], accepted) } }

    private func store(_ names: [String], _ accepted: SourceColumns) {
        guard record?.spec.checkedColumns?.origins.missed ?? [] != names else { return }
        do throws(LeibrixError) {
            try engine.revising { () throws(LeibrixError) in
                try engine.committing { () throws(LeibrixError) in
                    guard var spec = record?.spec else { return }
                    spec.checkedColumns = spec.checkedColumns ?? accepted
                    spec.checkedColumns?.origins.missed = names
                    try engine.save(spec)
                }
            }
        } catch {
            Log.warning(
                "dataset.missed_columns", .text("tenant", key.tenant), .text("dataset", key.name),
                .text("error", error.description))
        }
    }
}
