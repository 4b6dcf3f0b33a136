internal import Base
internal import Catalog
internal import ColumnBinding
internal import Columnar

/// Decides whether what is defined on a mirror can stay when its columns change. Views keep their columns, or
/// become invalid. Streams go by names: one is in the way if it reads a name that is gone. Either is in the way if a
/// column gets a type which its stored form does not fit.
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
        let rebinding = Rebinding(reshaping, migration, in: catalog)
        try adaptViews(to: changes, of: reshaping, rebinding, &later)
        try requireSameNames(in: old, rebinding)
        for function in rebinding.hasChanges ? catalog.functions : [] {
            if let bound = function.bound(toMirror: old, in: catalog) { later.put(bound) }
        }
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

    private func adaptViews(
        to changes: [ColumnChange], of reshaping: Reshaping, _ rebinding: Rebinding, _ later: inout TableCatalog
    ) throws(LeibrixError) {
        let (old, new) = (reshaping.old, reshaping.new)
        let retyped: [ColumnChange] = old.columns.enumerated().compactMap { place, column in
            let type: DataType? = new.columns.first { $0.name == migration.successor(of: column.name) }?.type
            return type.flatMap {
                $0 == column.type ? nil : ColumnChange(name: column.name, place: place, old: column.type, new: $0)
            }
        }
        for stored in validViews(reading: old.id) {
            switch rebinding.hasChanges ? rebinding.outcome(of: stored) : .kept(stored) {
            case .obstacle(let column): try suspend(stored, because: column, &later)
            case .invalid(let view):
                let gone: String? = old.columns.first { migration.successor(of: $0.name) == nil }?.name
                if view.mirror == nil { later.put(view) } else { try suspend(stored, because: gone, &later) }
            case .kept(let view):
                let isRebound: Bool = !rebinding.isMaintained(stored)
                try adapt(
                    stored, to: isRebound ? retyped : changes, of: old.id, cause: nil, isRebound: isRebound, &later)
                guard view != stored, var adapted = later.view(view.id), adapted.reads.contains(old.id) else {
                    continue
                }
                (adapted.sql, adapted.definition) = (view.sql, view.definition)
                later.put(adapted)
            }
        }
    }

    private func validViews(reading relation: TableID) -> [ViewDefinition] {
        catalog.views.filter { $0.reads.contains(relation) && ColumnBindings.failure(writtenIn: $0.sql) == nil }
    }

    /// Gives a view and those above it their new types. `cause` is the mirror's column, where the relation is a view.
    private func adapt(
        _ stored: ViewDefinition, to changes: [ColumnChange], of relation: TableID, cause: String?, isRebound: Bool,
        _ later: inout TableCatalog
    ) throws(LeibrixError) {
        guard !changes.isEmpty, var view = later.view(stored.id), view.reads.contains(relation) else { return }
        let reads = ColumnReads(stored, in: catalog)
        let read = changes.filter { reads.reads($0.name, at: $0.place, of: relation, width: stored.columns.count) }
        if read.isEmpty, isRebound || reads.keepsNames(in: later) { return }
        let unfit = read.first { !reads.survives($0, of: relation, in: later) }
        guard let first = read.first, unfit == nil, let columns = reads.retyped(view.columns, after: read, in: later)
        else { return try suspend(view, because: cause ?? (unfit ?? read.first ?? changes[0]).name, &later) }
        let passedOn = ColumnChange.all(from: view.columns, to: columns)
        view.columns = columns
        later.put(view)
        for reader in validViews(reading: view.id) {
            try adapt(reader, to: passedOn, of: view.id, cause: cause ?? first.name, isRebound: false, &later)
        }
    }

    /// The source has changed an imported view too, which is imported again once the mirror has its new columns. Throws
    /// for any other.
    private func suspend(_ view: ViewDefinition, because column: String?, _ later: inout TableCatalog)
        throws(LeibrixError)
    {
        guard let imported = ImportedView(view) else { throw refusal(column, "view \(view.name)") }
        later.put(imported.suspended(because: cause(column)))
    }

    /// A function's body is not part of the commit, so no name in it may pass to another column.
    private func requireSameNames(in table: TableDefinition, _ rebinding: Rebinding) throws(LeibrixError) {
        let returned: [String] = rebinding.addedNames.filter { name in
            let number: Int? = migration.table.columns.first { $0.name == name }?.number
            return migration.table.formerColumns.contains { $0.name == name && $0.number != number }
        }
        for name in rebinding.reassignedNames + returned {
            let reader: FunctionDefinition? = catalog.functions.first {
                $0.mirror == nil && $0.body.mayName(table.name) && $0.body.mayName(name)
            }
            guard let reader else { continue }
            throw .mendable(
                "\"\(name)\" of \(migration.table.text) is another column now, and function \(reader.name) names it",
                hint: "Change or drop that, and the mirror goes on.")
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
