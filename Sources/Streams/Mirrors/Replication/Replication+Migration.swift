internal import Base
internal import Catalog
internal import Platform
internal import TableEngine

extension Replication {
    /// A renamed table is followed, until another one takes the name that it was mirrored under.
    func describe(_ mirror: MirroredTable, slot: String? = nil) throws(LeibrixError) -> SourceTable {
        guard let table = try locate(mirror, slot: slot ?? mirror.origin.slot) else {
            throw .mendable(mirror.absenceMessage, hint: "The mirror keeps its last rows until it is dropped.")
        }
        return table
    }

    func locate(_ mirror: MirroredTable, slot: String) throws(LeibrixError) -> SourceTable? {
        var found: SourceTable?
        let keeps = mirror.source.keepsDefinitions
        // One that has taken its table's new name has no claim to the old one, even before `followRenames` says so.
        let isRenamed: Bool =
            statements.base?.standsInForSource == true
            && [mirror.table.schema, mirror.table.name] == mirror.source.path
        for path in isRenamed ? [mirror.source.path] : mirror.source.paths where found == nil {
            found = try source.describe(path, slot: slot, keepsDefinitions: keeps)
        }
        if found == nil, let path = try source.path(ofRenamed: mirror.source), !isClaimed(path, besides: mirror.id) {
            found = try source.describe(path, slot: slot, keepsDefinitions: keeps)
        }
        guard var table = found else { return nil }
        if keeps { try addGeneratedColumns(to: &table, earlier: mirror.source, owner: mirror.table.owner) }
        table.adoptChoices(of: mirror.source)
        return table
    }

    func isClaimed(_ path: [String], besides id: TableID) -> Bool {
        mirrors.contains { $0.id != id && $0.source.paths.contains(path) }
    }

    func isUnchanged(_ mirror: MirroredTable) throws(LeibrixError) -> Bool {
        mirror.source.isDescribed(by: try describe(mirror))
    }

    /// The log names either a partition or the table above it, never both.
    func refuseOverlap(of table: SourceTable, with paths: [[String]], among others: [MirroredTable])
        throws(LeibrixError)
    {
        guard !paths.isEmpty, let other = others.first(where: { paths.contains($0.source.path) }) else { return }
        throw LeibrixError(
            .incompatibleSchema,
            "\(table.text) shares partitions with \(other.source.text), which has the mirror \"\(other.table.name)\"",
            hint: "Mirror the partitioned table only, and select the partition's rows in a view.")
    }

    /// Throws `incompatibleSchema` where something here reads a column that is gone or no longer fits.
    func migration(of mirror: MirroredTable, to current: SourceTable, _ alteration: Alteration?) throws(LeibrixError)
        -> Migration
    {
        let migration = try Migration(from: mirror.source, to: current, alteration)
        if (try? RowFilter.columnNames(mirror.state.filter, of: migration.table)) == nil {
            let read = (try? RowFilter.columnNames(mirror.state.filter, of: mirror.source)) ?? []
            let change = read.compactMap { migration.changes[$0] }.first ?? "\(current.text) was altered"
            throw Migration.incompatible("\(change), and the mirror's WHERE clause depends on it")
        }
        try SourceTypes(self).define(for: mirror.table, migration.table)
        _ = try change(of: mirror.id, migration, addsKey: true, in: engine.catalog)
        return migration
    }

    /// nil where the definition stays as it is, and for a mirror that is yet to be created.
    func change(of id: TableID, _ migration: Migration, addsKey: Bool, in catalog: TableCatalog) throws(LeibrixError)
        -> MirrorChange?
    {
        guard let stored = catalog.table(id) else { return nil }
        let shape = migration.reshape(stored, addsKey: addsKey, engine)
        return shape.new == shape.old ? nil : try Dependents(in: catalog, readers, migration).adapt(to: shape)
    }

    /// Gives a followed mirror its source's new description, in place where its rows stay valid.
    func migrate(_ mirror: MirroredTable) throws {
        let current = try blaming(mirror.id) { try describe(mirror) }
        if mirror.source.isDescribed(by: current) { throw mirror.unexplainedChange }
        try migrate(mirror, by: try planInPlace(mirror, to: current, nil), at: nil)
    }

    /// Throws `needsSnapshot` where the rows cannot stay.
    func planInPlace(_ mirror: MirroredTable, to current: SourceTable, _ alteration: Alteration?) throws -> Migration {
        try blaming(mirror.id) {
            let migration = try migration(of: mirror, to: current, alteration)
            // A column that is read here may get other values by taking another's name.
            let filtered = try RowFilter.columnNames(mirror.state.filter, of: mirror.source)
            let refiltered = filtered.compactMap { migration.renamedColumns.contains($0) ? migration.changes[$0] : nil }
            if let reason = migration.reloadReason ?? refiltered.first {
                throw MirrorInterruption.needsSnapshot(mirror.id, reason: reason)
            }
            return migration
        }
    }

    /// `position` is that of the logged statement, if there is one.
    func migrate(_ mirror: MirroredTable, by migration: Migration, at position: UInt64?) throws {
        try blaming(mirror.id) {
            do {
                try reshapeInPlace([(mirror.id, migration)], addsKey: true) { (transaction) throws(LeibrixError) in
                    if let position { try mirror.mark.skipStatement(endingAt: position, in: engine, transaction) }
                }
            } catch let error as LeibrixError where error.code == .streamRejected {
                // The other mirrors must not wait for a sink.
                throw MirrorInterruption.needsSnapshot(mirror.id, reason: error.message)
            }
        }
    }

    /// Commits new descriptions and definitions, and no new rows. `also` adds to that transaction.
    func reshapeInPlace(
        _ migrations: [(id: TableID, migration: Migration)], addsKey: Bool,
        also: (MirrorTransaction) throws(LeibrixError) -> Void
    ) throws {
        var (catalog, changes) = (engine.catalog, [MirrorChange]())
        let transaction = try MirrorTransaction(engine)
        for (id, migration) in migrations {
            let change = try change(of: id, migration, addsKey: addsKey, in: catalog)
            try transaction.reshape(id, migration, addsKey: addsKey)
            if let change {
                try transaction.adaptViews(change, from: catalog)
                catalog = change.catalog
                changes.append(change)
            }
            try transaction.update(id) { mirror in
                mirror.source = migration.table
                mirror.state.newPartitions += migration.newPartitions
                if let doubt = migration.doubt { mirror.state.raiseDoubt(doubt) }
            }
        }
        try also(transaction)
        try suspendingReaders(for: changes, transaction) { try transaction.commit() }
    }

    /// Runs the commit of a transaction that changes definitions, while the readers that cannot follow it rest.
    func suspendingReaders(for changes: [MirrorChange], _ transaction: MirrorTransaction, _ commit: () throws -> Void)
        throws
    {
        var suspended: [String] = []
        let outcome = Result<Void, any Error> {
            for change in changes {
                suspended += try blaming(change.old.id) { try readers.suspend(for: change) }
            }
            try commit()
        }
        if case .failure = outcome { transaction.base.rollback() }
        if !suspended.isEmpty { try readers.resume(suspended, check: check) }
        try outcome.get()
    }
}

extension MirroredTable {
    var absenceMessage: String { "\(source.text) no longer exists" }

    var unexplainedChange: MirrorInterruption { .needsSnapshot(id, reason: "\(source.text) was altered repeatedly") }

    var isDroppedAtSource: Bool { origin.failure?.hasPrefix(absenceMessage) == true }
}
