package import Catalog
package import DuckDBKit

/// What a transaction has done to materialized views. Streams learn of it when it commits.
package struct ViewChanges: Sendable, Equatable {
    /// Views of the catalog that get a new backing stream, with the settings of the session.
    package var created: [TableID: QueryMeaning] = [:]
    /// The numbers of the host's own views that are dropped, by name.
    package var dropped: [String: Int64] = [:]
    /// The queries by which those are read that were refreshed after a write, by name.
    package var recomputed: [String: String] = [:]

    /// The view whose CREATE began a transaction that is no block. It goes again if its filling is cancelled.
    package var standalone: TableID?

    package init() {}

    package var isEmpty: Bool { created.isEmpty && dropped.isEmpty && recomputed.isEmpty }

    /// What the transaction sees in the place of the committed views.
    package var relations: [RelationChange] {
        recomputed.filter { dropped[$0.key] == nil }.map { .view(schema: "public", name: $0, query: $1) }
            + dropped.keys.map { .drop(schema: "public", name: $0) }
    }
}
