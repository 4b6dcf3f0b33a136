internal import Base
internal import Catalog
internal import Columnar

/// Decides whether what is defined on a mirror can stay when its columns change. Queries go by names: one is in the way
/// if it reads a name that is gone, or that has a type which its stored form does not fit.
struct Dependents {
    private let catalog: TableCatalog
    private let readers: any MirrorReaders
    private let migration: Migration

    init(in catalog: TableCatalog, _ readers: any MirrorReaders, _ migration: Migration) {
        (self.catalog, self.readers, self.migration) = (catalog, readers, migration)
    }

    /// The change with its consequences for views. Throws `incompatibleSchema`.
    func adapt(to reshaping: Reshaping) throws(LeibrixError) -> MirrorChange {
        let (old, new) = (reshaping.old, reshaping.new)
        var later = catalog
        later.put(new)
        let changes = ColumnChange.all(from: old.columns.map(\.definition), to: new.columns.map(\.definition))
        try adaptViews(to: changes, of: old.id, cause: nil, &later)
        for reader in changes.isEmpty ? [] : readers.queries(reading: old) {
            let reads = ColumnReads(reader.query, searchPath: reader.searchPath, in: catalog)
            for change in changes where change.new != nil && reads.reads(change.name, at: change.place, of: old.id) {
                guard reads.survives(change, of: old.id, in: later) else { throw refusal(change.name, reader.name) }
            }
        }
        for column in migration.changes.keys.sorted() {
            if let policy = readers.policy(using: column, of: old) { throw refusal(column, policy) }
        }
        let key = old.columnNames(old.primaryKey?.columns ?? [])
        if old.keys != new.keys || changes.contains(where: { key.contains($0.name) }),
            let child = catalog.foreignKeys(referencing: old.id).first
        {
            throw refusal(key.first { migration.changes[$0] != nil }, "table \(child.table.name)")
        }
        let change = MirrorChange(old: old, new: new, catalog: later)
        if let obstacle = readers.obstacle(to: change) {
            throw .mendable("\(cause(changes.first?.name)), and \(obstacle.message)", hint: obstacle.hint)
        }
        return change
    }

    /// `cause` is the mirror's column, where the relation is a view of it.
    private func adaptViews(
        to changes: [ColumnChange], of relation: TableID, cause: String?, _ later: inout TableCatalog
    ) throws(LeibrixError) {
        for stored in changes.isEmpty ? [] : catalog.views where stored.reads.contains(relation) {
            let reads = ColumnReads(stored, in: catalog)
            let read = changes.filter { reads.reads($0.name, at: $0.place, of: relation, width: stored.columns.count) }
            guard var view = later.view(stored.id), view.reads.contains(relation) else { continue }
            if read.isEmpty, reads.keepsNames(in: later) { continue }
            let unfit = read.first { !reads.survives($0, of: relation, in: later) }
            guard let first = read.first, unfit == nil,
                let columns = reads.retyped(view.columns, after: read, in: later)
            else {
                let column = cause ?? (unfit ?? read.first ?? changes[0]).name
                guard let imported = ImportedView(view) else { throw refusal(column, "view \(view.name)") }
                // The source has changed its view too, which is imported again once the mirror has its new columns.
                later.put(imported.suspended(because: self.cause(column)))
                continue
            }
            let passedOn = ColumnChange.all(from: view.columns, to: columns)
            view.columns = columns
            later.put(view)
            try adaptViews(to: passedOn, of: view.id, cause: cause ?? first.name, &later)
        }
    }

    private func cause(_ column: String?) -> String {
        column.flatMap { migration.changes[$0] } ?? migration.changes.values.min() ?? migration.reloadReason
            ?? "\(migration.table.text) was altered"
    }

    private func refusal(_ column: String?, _ object: String) -> LeibrixError {
        .mendable("\(cause(column)), and \(object) depends on it", hint: "Change or drop that, and the mirror goes on.")
    }
}
