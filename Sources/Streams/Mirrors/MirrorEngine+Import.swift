package import Base
package import Catalog
internal import Platform

/// IMPORT MIRRORS
extension MirrorEngine {
    /// With the mirror that each has already. Throws where the source is not set up for mirrors.
    package func importableTables(of catalog: String, check: @escaping CancellationCheck) async throws(LeibrixError)
        -> [(path: [String], isImplied: Bool, mirror: DatasetName?)]
    {
        try await runTask(of: catalog, check: check) { replication in
            try replication.requireSetup()
            let names = replication.mirrors.map {
                ($0.source.path, DatasetName(schema: $0.table.schema, name: $0.table.name))
            }
            let mirrors = Dictionary(names) { $1 }
            return try replication.source.tables().map { ($0.path, $0.isImplied, mirrors[$0.path]) }
        }
    }

    /// A column list or a WHERE clause belongs to one table.
    package func checkImport(_ options: [SpecOption]) throws(LeibrixError) {
        _ = try MirrorOptions(options, isNew: false)
    }

    /// Returns when the snapshot is committed: for each mirror, why it could not be created.
    package func create(
        _ mirrors: [(table: [String], dataset: DatasetName)], from catalog: String, owner: String,
        options: [SpecOption], check: @escaping CancellationCheck
    ) async throws(LeibrixError) -> [LeibrixError?] {
        let options = try MirrorOptions(options, isNew: false)
        let wanted = mirrors.map { (empty: emptyTable($0.dataset, owner: owner), source: $0.table) }
        return try await runTask(of: catalog, check: check) { try $0.create(wanted, options) }
    }

    /// nil until a snapshot of the catalog reads rows, and after it.
    package func progress(of catalog: String) -> SnapshotProgress? { state(of: catalog)?.progress.withLock { $0 } }
}
