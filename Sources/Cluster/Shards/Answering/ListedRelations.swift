internal import Base
internal import Catalog
internal import DatasetEngine
internal import DuckDBKit
internal import Platform

/// The shards and replicas that parts have read, in the catalog of a `StageEngine`. A stage brings its own rows. Stored
/// subqueries are built from these, and compared with them.
final class ListedRelations: Sendable {
    let catalog: RelationCatalog
    private let tenant: String
    private let datasets: DatasetEngine
    /// By the keys of the datasets. It is held during a publication, so that an older state never follows a newer one.
    private let listed: Lock<[String: RelationSnapshot]> = Lock([:])

    init(_ catalog: RelationCatalog, _ tenant: String, _ datasets: DatasetEngine) {
        (self.catalog, self.tenant, self.datasets) = (catalog, tenant, datasets)
    }

    /// Brings these names, and all earlier ones, to the rows that the worker serves now.
    func follow(_ added: [String]) {
        let before: [String: RelationSnapshot] = listed.withLock { listed in
            let before: [String: RelationSnapshot] = listed
            var changes: [RelationChange] = []
            for name in Set(listed.keys).union(added) {
                let rows: RelationSnapshot? = datasets.servedRows(TenantName(tenant, name))?.rows
                guard rows !== listed[name] else { continue }
                listed[name] = rows
                changes.append(
                    rows.map { .put(schema: "public", name: name, $0) } ?? .drop(schema: "public", name: name))
            }
            // Parts then read rows of their own, and store nothing.
            if !changes.isEmpty, (try? catalog.publish(changes)) == nil { listed = before }
            return before
        }
        extendLifetime(before)
    }
}
