// Tables in DuckDB's catalog: each under its schema and name, as a live relation. What a transaction has defined and not committed is
// an overlay of the catalog that only its own scan token sees.
public import Base
public import Catalog
internal import Columnar
public import DuckDBKit
internal import Platform
internal import SQLSyntax

/// The DuckDB instance whose catalog shows the tables.
struct AttachedRelations {
    let catalog: RelationCatalog
    /// What is published: the store and the definition behind each name.
    var shown: CatalogVersion
    /// What else a transaction's own definitions show it.
    var described: (@Sendable (TableCatalog, _ token: UInt64, _ hidden: [String]) -> [RelationChange])?
    /// Queries that materialized views are read by in the place of their own, while streams keep their rows.
    var substitutes: [TableID: String] = [:]
    /// What else single transactions are shown, by scan token.
    var overrides: [UInt64: [RelationChange]] = [:]
}

extension TableEngine {
    /// Shows every table, now and from now on, in a DuckDB instance's catalog. `described` makes the relations that describe definitions
    /// to a transaction that has changed some: they are shown to it alone.
    /// `hidden` are the streams' views that it has dropped.
    public func attach(
        _ relations: RelationCatalog,
        described: (@Sendable (TableCatalog, _ token: UInt64, _ hidden: [String]) -> [RelationChange])? = nil
    ) throws(LeibrixError) {
        let version = published.withLock { $0 }
        for schema in version.catalog.schemas { relations.addSchema(schema.name) }
        let nothing = CatalogVersion(TableCatalog(), [:], validFrom: 0)
        let changes = changes(from: nothing, to: version)
        if !changes.isEmpty { try relations.publish(changes, otherNames: version.catalog.twins.engineNames) }
        self.relations.withLock { $0 = AttachedRelations(catalog: relations, shown: version, described: described) }
        // Definitions committed between the look and the note.
        let newest = published.withLock { $0 }
        if newest !== version { announce(newest) }
    }

    /// Shows nothing more there. For an engine that is closed.
    public func detach() {
        let gone = relations.withLock { attached in
            defer { attached = nil }
            return attached
        }
        _ = gone
    }

    /// Definitions that everybody sees from now on.
    func announce(_ version: CatalogVersion) {
        relations.withLock { attached in
            guard let shown = attached?.shown, let catalog = attached?.catalog, version.catalog.version >= shown.catalog.version else { return }
            for schema in version.catalog.schemas { catalog.addSchema(schema.name) }
            do throws(LeibrixError) {
                let substituted = attached?.substitutedViews(version.catalog, changedFrom: shown.catalog) ?? []
                try catalog.publish(
                    changes(from: shown, to: version) + substituted,
                    otherNames: Self.otherNames(from: shown, to: version))
                attached?.shown = version
            } catch {
                refuseWrites(error)
            }
        }
    }

    /// For a statement that has met definitions which their commit has yet to announce.
    package func announceNewest() { announce(published.withLock { $0 }) }

    /// Definitions that a transaction alone sees. One that writes mirrors runs no queries, and may define a thousand
    /// tables: it gets its overlay only at its commit, which finds names that other relations have.
    func overlay(_ transaction: TableTransaction, isCommitting: Bool = false) throws(LeibrixError) {
        guard isCommitting || !transaction.writesMirrors else { return }
        let result = relations.withLock { attached -> Result<Bool, LeibrixError> in
            guard let attached else { return .success(false) }
            for schema in transaction.catalog.schemas { attached.catalog.addSchema(schema.name) }
            do throws(LeibrixError) {
                // An overlay stands on what is published; it is made anew from there.
                try attached.catalog.publish([], ended: transaction.scanToken)
                let hidden = (attached.overrides[transaction.scanToken] ?? []).compactMap { change -> String? in
                    if case .drop(_, let name) = change { name } else { nil }
                }
                let described = attached.described?(transaction.catalog, transaction.scanToken, hidden) ?? []
                try attached.catalog.publish(
                    changes(from: transaction.version, to: transaction.current) + described
                        + attached.views(for: transaction), overlay: transaction.scanToken,
                    otherNames: Self.otherNames(from: transaction.version, to: transaction.current))
                return .success(true)
            } catch {
                return .failure(error)
            }
        }
        if try result.get() { transaction.hasOverlay = true }
    }

    /// A transaction's overlay goes without having become everybody's.
    func dropOverlay(_ token: UInt64) {
        relations.withLock { attached in
            _ = try? attached?.catalog.publish([], ended: token)
            attached?.overrides[token] = nil
        }
    }

    /// Plans made with narrower bounds are made again.
    func boundsWidened() { relations.withLock { $0?.catalog.factsChanged() } }

    /// A sequence is a relation of one row, as in PostgreSQL: where it stands.
    private func relation(of sequence: SequenceDefinition, _ twins: TwinNames) -> RelationChange {
        let columns = [
            RelationColumn("last_value", .bigInt, notNull: true), RelationColumn("log_cnt", .bigInt, notNull: true), RelationColumn("is_called", .boolean, notNull: true),
        ]
        let (sequences, id, start) = (sequences, sequence.id, sequence.start)
        return .virtual(schema: sequence.schema, name: twins.engineName(sequence.name), columns: columns) { () throws(LeibrixError) in
            let position = sequences.position(id) ?? SequencePosition(last: start, isCalled: false)
            return [[.integer(position.last), .integer(0), .boolean(position.isCalled)]]
        }
    }

    /// Those of datasets' and streams' columns too: a statement's names are the engine's whatever relation they belong to.
    private static func otherNames(from old: CatalogVersion, to new: CatalogVersion) -> [String: String]? {
        old.catalog.twins == new.catalog.twins ? nil : new.catalog.twins.engineNames
    }

    private func changes(from old: CatalogVersion, to new: CatalogVersion) -> [RelationChange] {
        var changes: [RelationChange] = []
        let (before, after) = (old.catalog.twins, new.catalog.twins)
        func drop(_ schema: String, _ name: String, unless kept: (schema: String, name: String)?) {
            if let kept, kept.schema == schema, after.engineName(kept.name) == before.engineName(name) { return }
            changes.append(.drop(schema: schema, name: before.engineName(name)))
        }
        for table in old.catalog.tables { drop(table.schema, table.name, unless: new.catalog.table(table.id).map { ($0.schema, $0.name) }) }
        for view in old.catalog.views { drop(view.schema, view.name, unless: new.catalog.view(view.id).map { ($0.schema, $0.name) }) }
        for sequence in old.catalog.sequences { drop(sequence.schema, sequence.name, unless: new.catalog.sequence(sequence.id).map { ($0.schema, $0.name) }) }
        for sequence in new.catalog.sequences {
            if let kept = old.catalog.sequence(sequence.id), kept.schema == sequence.schema, kept.name == sequence.name, before == after { continue }
            changes.append(relation(of: sequence, after))
        }
        for view in new.catalog.views where old.catalog.view(view.id) != view || before != after {
            let query: String = after.applied(to: view.expandedSQL)
            changes.append(.view(schema: view.schema, name: after.engineName(view.name), query: query))
        }
        for table in new.catalog.tables {
            guard let store = new.stores[table.id] else { continue }
            if old.stores[table.id] === store, old.catalog.table(table.id) == table, before == after { continue }
            func engineText(_ sql: String) -> String? {
                // The engine would take one of two columns whose names differ by case for the other.
                guard table.columns.allSatisfy({ after.engineName($0.name) == $0.name }) else { return nil }
                return (try? SQLText(sql).rewritten())?.assemble(session: { _ in "NULL" }).sql
            }
            let columns: [RelationColumn] = TableRelation.columns(table, after, engineText: engineText)
            if let error = store.damage?.error {
                // The statistics of its empty store would answer some queries without a scan.
                let name = after.engineName(table.name)
                changes.append(
                    .virtual(schema: table.schema, name: name, columns: columns) { () throws(LeibrixError) in
                        throw error
                    })
                continue
            }
            let relation: TableRelation = TableRelation(
                store, table, columnCount: columns.count, self, engineText: engineText)
            changes.append(.live(schema: table.schema, name: after.engineName(table.name), columns: columns, relation))
        }
        return changes
    }
}
