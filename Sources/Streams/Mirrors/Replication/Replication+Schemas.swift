// A log does not show every change of a schema, and some only with the table's next write. So the source is asked.
internal import Base
internal import Catalog
internal import Platform
internal import TableEngine

/// Differences that were seen, with the position by which the log should have explained them.
struct SchemaCheck {
    fileprivate var explainedBy: [TableID: UInt64] = [:]
}

extension Replication {
    func describe(_ mirror: MirroredTable, slot: String? = nil) throws(LeibrixError) -> SourceTable {
        guard let table = try source.describe(mirror.source.path, slot: slot ?? mirror.origin.slot) else {
            throw LeibrixError(.incompatibleSchema, "\(mirror.source.text) no longer exists")
        }
        return table
    }

    func isUnchanged(_ mirror: MirroredTable) throws(LeibrixError) -> Bool {
        mirror.source.isDescribed(by: try describe(mirror))
    }

    /// Checks that each table may still be captured, and releases all others at the source. With the `position` that
    /// the log is applied to, it also interrupts a followed mirror whose source has changed.
    func inspect(_ schemas: inout SchemaCheck, at position: UInt64?) throws {
        let (claim, running) = (shared.claim.withLock { $0 }, running)
        var captured: [SourceTable] = []
        for table in claim.map({ Array($0.tables.values) }) ?? [] {
            do throws(LeibrixError) {
                if try source.describe(table.path, slot: "") != nil { captured.append(table) }
            } catch {
                // The snapshot finds that out itself.
                guard error.code == .incompatibleSchema else { throw error }
            }
        }
        for mirror in running where mirror.isFollowed || claim?.tables[mirror.id] == nil {
            captured.append(mirror.source)
            let current = try blaming(mirror.id) { try source.describe(mirror.source.path, slot: mirror.origin.slot) }
            guard mirror.isFollowed, let position else { continue }
            let table = try blaming(mirror.id) { try current ?? describe(mirror) }
            try blaming(mirror.id) { try refuseOverlap(of: table, with: table.ancestors, among: running) }
            if mirror.source.isDescribed(by: table) { continue }
            if schemas.explainedBy[mirror.id] == nil { schemas.explainedBy[mirror.id] = try source.schemaHorizon() }
            if position >= schemas.explainedBy[mirror.id] ?? 0 { throw MirrorInterruption.altered(mirror.id, nil) }
        }
        for mark in SlotMark.all(in: engine) where mark.catalog == catalog {
            try source.capture(only: captured, slot: mark.slot)
        }
    }

    /// The log names either a partition or the table above it, never both.
    func refuseOverlap(of table: SourceTable, with paths: [[String]], among others: [MirroredTable])
        throws(LeibrixError)
    {
        guard let other = others.first(where: { paths.contains($0.source.path) }) else { return }
        throw LeibrixError(
            .incompatibleSchema,
            "\(table.text) shares partitions with \(other.source.text), which has the mirror \"\(other.table.name)\"",
            hint: "Mirror the partitioned table only, and select the partition's rows in a view.")
    }

    /// Throws `incompatibleSchema` where something here depends on a column that would change.
    func migration(of mirror: MirroredTable, to current: SourceTable, _ alteration: Alteration?) throws(LeibrixError)
        -> Migration
    {
        let migration = try Migration(from: mirror.source, to: current, alteration)
        let filtered = try RowMapping(mirror).filter?.columns.map { mirror.table.columns[$0].name } ?? []
        for (column, change) in migration.changes + migration.relabelings {
            // The filter sees labels as text.
            let isChanged = migration.changes.contains { $0.column == column }
            let own = isChanged && filtered.contains(column) ? "the mirror's WHERE clause" : nil
            guard
                let object = own ?? engine.catalog.dependent(on: column, of: mirror.table)
                    ?? dependent(mirror.table, column)
            else { continue }
            throw LeibrixError(
                .incompatibleSchema, "\(change), and \(object) depends on it",
                hint: own == nil ? "Drop that, then REFRESH MIRROR." : "Drop the mirror and create it again.")
        }
        return migration
    }

    /// Gives a followed mirror its source's new description, in place where its rows stay valid.
    func migrate(_ mirror: MirroredTable, _ alteration: Alteration?) throws {
        let current = try blaming(mirror.id) { try describe(mirror) }
        let unexplained = MirrorInterruption.needsSnapshot(mirror.id, reason: "\(current.text) was altered repeatedly")
        if let alteration {
            // The description is that of the log's end.
            if try source.isAltered(mirror.source, after: alteration.position) { throw unexplained }
        } else if mirror.source.isDescribed(by: current) {
            throw unexplained
        }
        try blaming(mirror.id) {
            let migration = try migration(of: mirror, to: current, alteration)
            if let reason = migration.reloadReason { throw MirrorInterruption.needsSnapshot(mirror.id, reason: reason) }
            let transaction = try MirrorTransaction(engine)
            try transaction.reshape(mirror.id, migration)
            try transaction.update(mirror.id) { mirror in
                mirror.source = migration.table
                if let doubt = migration.doubt { mirror.state.raiseDoubt(doubt) }
            }
            if let alteration {
                try mirror.mark.advance(to: alteration.position, nil, in: engine, transaction)
                try mirror.mark.setLastTransaction(nil, in: engine, transaction)
            }
            try transaction.commit()
        }
    }
}

extension TableCatalog {
    /// A view or foreign key that may use a column. A view counts if its text has the name, or a star.
    fileprivate func dependent(on column: String, of table: TableDefinition) -> String? {
        if let view = views.first(where: { $0.reads.contains(table.id) && $0.definition.mayRead(column: column) }) {
            return "view \(view.name)"
        }
        let keys = table.keys.flatMap { table.columnNames($0.columns) }
        guard keys.contains(column) else { return nil }
        return tables.first { $0.foreignKeys.contains { $0.referencedTable == table.id } }.map { "table \($0.name)" }
    }
}

extension String {
    /// Whether this SQL has all words of a name.
    package func mayName(_ name: String) -> Bool {
        func words(_ text: String) -> Set<Substring> {
            Set(text.lowercased().split { !$0.isLetter && !$0.isNumber && $0 != "_" })
        }
        return words(name).isSubset(of: words(self))
    }

    /// Whether this SQL may read a column: by its name, by TABLE, or by a star other than that of count(*).
    package func mayRead(column: String) -> Bool {
        let marks = Array(filter { !$0.isWhitespace })
        let hasStar = marks.indices.contains { marks[$0] == "*" && ($0 == 0 || marks[$0 - 1] != "(") }
        return hasStar || mayName(column) || mayName("table") || mayName("natural")
    }
}
