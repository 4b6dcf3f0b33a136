// How materialized views are read where that differs from their definitions.
package import Base
package import Catalog
package import DuckDBKit
internal import Platform
internal import SQLSyntax

extension TableEngine {
    /// Has a view read by another query that gives the same rows; nil restores its own.
    package func substitute(_ query: String?, forView id: TableID) throws(LeibrixError) {
        let result = relations.withLock { attached -> Result<Void, LeibrixError> in
            attached?.substitutes[id] = query
            guard let shown = attached, let change = shown.shown.catalog.relation(ofView: id, query) else {
                return .success(())
            }
            return Result { () throws(LeibrixError) in _ = try shown.catalog.publish([change]) }
        }
        try result.get()
    }

    /// Shows relations to one transaction until it ends, in the place of those of an earlier call.
    package func override(_ changes: [RelationChange], for transaction: TableTransaction) throws(LeibrixError) {
        let token = transaction.scanToken
        relations.withLock { $0?.overrides[token] = changes }
        try overlay(transaction)
    }
}

extension AttachedRelations {
    func substitutedViews(_ new: TableCatalog, changedFrom old: TableCatalog) -> [RelationChange] {
        substitutes.compactMap { id, query in
            old.view(id) == new.view(id) && old.twins == new.twins ? nil : new.relation(ofView: id, query)
        }
    }

    /// Streams know committed definitions only, so a transaction with an overlay computes the views that they keep.
    func views(for transaction: TableTransaction) -> [RelationChange] {
        let tables = transaction.catalog
        let own = (overrides[transaction.scanToken] ?? []).filter { change in
            // The transaction may have given a dropped name to a relation of its own.
            guard case .drop(let schema, let name) = change else { return true }
            return tables.lookup(schema: schema, engineName: name) == nil
        }
        return substitutes.keys.compactMap { tables.relation(ofView: $0, nil) } + own
    }
}

extension TableCatalog {
    fileprivate func relation(ofView id: TableID, _ query: String?) -> RelationChange? {
        guard let view = view(id) else { return nil }
        return .view(
            schema: view.schema, name: twins.engineName(view.name), query: twins.applied(to: query ?? view.expandedSQL))
    }
}
