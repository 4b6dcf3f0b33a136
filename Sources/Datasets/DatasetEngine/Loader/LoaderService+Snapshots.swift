// Branches, tags and named snapshots, in a loader.
internal import Base
internal import Catalog
internal import DuckDBKit
internal import LakeFormats
internal import RefreshRules

extension LoaderService {
    /// The snapshot that a dataset is to read now; nil for the table's newest.
    func pin(of spec: DatasetSpec, _ adapter: any SourceAdapter, _ connection: Connection) throws(LeibrixError)
        -> String?
    {
        guard spec.snapshot == nil, let ref = spec.selection.ref else { return spec.snapshot }
        guard let history = try history(of: spec, adapter, connection) else {
            throw LeibrixError(.invalidOption, "option \"ref\" needs an Iceberg table", hint: "Leave it out.")
        }
        return try history.head(of: ref)
    }

    /// Answers `standing`.
    func standing(_ request: JSON, _ adapter: any SourceAdapter, _ connection: Connection) throws(LeibrixError) -> JSON
    {
        guard let spec = request["spec"].flatMap({ DatasetSpec(json: $0) }), let snapshot = request["snapshot"]?.string
        else { throw Self.unknown(request) }
        let served: String? = request["served"]?.string
        var standing: SnapshotStanding = .awaited
        if let history = try history(of: spec, adapter, connection) {
            standing = history.standing(of: snapshot, on: spec.selection.ref, served: served)
        } else {
            do throws(LeibrixError) {
                _ = try adapter.poll(Array(spec.source.dropFirst()), pinned: snapshot, connection)
                standing = SnapshotStanding(ofVersion: snapshot, served: served)
            } catch  where error.code == .undefinedSourceTable {}
        }
        return ["standing": .string(standing.rawValue)]
    }

    /// nil for a table of another format than Iceberg.
    private func history(of spec: DatasetSpec, _ adapter: any SourceAdapter, _ connection: Connection)
        throws(LeibrixError) -> SnapshotHistory?
    {
        let catalog: CatalogSpec = adapter.catalog
        let poll: SourcePoll = try adapter.poll(Array(spec.source.dropFirst()), pinned: nil, connection)
        guard poll.format ?? catalog.type == .iceberg else { return nil }
        let metadata: JSON =
            if catalog.type == .iceberg, catalog.isREST { poll.response?["metadata"] ?? .null } else {
                try JSON.parse(utf8: LoaderFiles(catalog, database.lakes, connection).read(poll.location) ?? [])
            }
        return SnapshotHistory(metadata: try IcebergMetadata(metadata).json)
    }
}
