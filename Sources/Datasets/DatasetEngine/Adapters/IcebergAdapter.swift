// Iceberg tables of a warehouse folder or bucket. The current metadata.json is found by a SQLite catalog in the
// warehouse (pyiceberg's SqlCatalog), by version-hint.text, or as the newest metadata file; it names the snapshot, so
// reading through it reads exactly that snapshot. Row counts and bounds come from the manifests.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import LakeFormats
internal import Platform

struct IcebergAdapter: SourceAdapter {
    let catalog: CatalogSpec
    let lakes: LakeContext

    var extensions: [String] { [] }
    var readsInTransaction: Bool { false }
    var mayChangeWhileReading: Bool { false }
    var marksAreExact: Bool { true }


    func tables(_ connection: Connection) throws(LeibrixError) -> [[String]] {
        try IcebergWarehouse(catalog: catalog, lakes: lakes).tables(connection)
    }

    func poll(_ table: [String], pinned: String?, _ connection: Connection) throws(LeibrixError) -> SourcePoll {
        let version = try IcebergWarehouse(catalog: catalog, lakes: lakes).currentVersion(table, connection)
        guard try LoaderFiles(catalog, lakes, connection).file(version.location) != nil else {
            throw SourceFiles.missing(version.location)
        }
        return SourcePoll(mark: version.mark(pinned: pinned), snapshotID: pinned, location: version.location)
    }

    func poll(_ table: [String], since mark: String, _ connection: Connection) throws(LeibrixError) -> SourcePoll? {
        let (warehouse, known) = (
            IcebergWarehouse(catalog: catalog, lakes: lakes), IcebergVersion.location(inMark: mark)
        )
        guard warehouse.findsByFolder(table, known),
            let version = try warehouse.currentVersion(since: known, connection)
        else { return nil }
        return SourcePoll(mark: version.mark(pinned: nil), location: version.location)
    }

    func poll(_ table: [String], again mark: String, newest: SourcePoll, _ connection: Connection) throws(LeibrixError) -> SourcePoll? {
        let location = IcebergVersion.location(inMark: mark)
        return try LoaderFiles(catalog, lakes, connection).file(location) != nil
            ? SourcePoll(mark: mark, snapshotID: IcebergVersion.snapshot(inMark: mark), location: location) : nil
    }

    func explained(_ error: LeibrixError, _ table: [String], _ connection: Connection) -> LeibrixError {
        error.namingFile(connection) { () throws(LeibrixError) in
            let location = try poll(table, pinned: nil, connection).location
            let files = "SELECT file_path FROM iceberg_metadata(\(sqlString(location))) WHERE status <> 'DELETED' AND file_format = 'PARQUET'"
            return try connection.rows(files).compactMap { $0[0].text.map(SourceAdapters.path) }
        }
    }

    /// The path of a file with this metadata, which is there until the request is done.
    static func copy(_ metadata: JSON, _ connection: Connection) throws(LeibrixError) -> String {
        let text = metadata.text()
        let path = "\(try LoaderDatabase.notes(of: connection))/\(MarkHash.of([text])).metadata.json"
        try SourceFiles.write(Array(text.utf8), to: path)
        return path
    }

    func describe(_ table: [String], _ poll: SourcePoll, for use: SourceUse, _ connection: Connection) throws(LeibrixError) -> SourceTable {
        try lakes.load(["avro", "iceberg"], for: catalog, connection)
        let lake = LoaderFiles(catalog, lakes, connection)
        let document = try IcebergMetadata(JSON.parse(utf8: lake.read(poll.location) ?? []), path: poll.location)
        let snapshot = try IcebergSnapshot(document, poll, lake)
        let metadata: JSON = document.json.merging(IcebergTypes.changes(to: document.json))
        var table: SourceTable = try snapshot.table(for: use)
        table.refuse(IcebergTypes.refusedColumns(document.json, snapshot: poll.snapshotID))
        table.origins = IcebergSchema.origins(metadata, snapshot: poll.snapshotID)
        table.mappedNames = IcebergSchema.mappedNames(metadata, snapshot: poll.snapshotID)
        table.columnsReadByName = Set(table.mappedNames.keys)
        table.identity = metadata["table-uuid"]?.string ?? ""
        table.partitionColumns = IcebergSchema.partitionColumns(metadata)
        table.identifierColumns = IcebergSchema.identifierColumns(metadata, snapshot: poll.snapshotID)
        table.comments = IcebergSchema.comments(metadata, snapshot: poll.snapshotID)
        table.sharedMark = metadata["table-uuid"]?.string ?? ""
        return table
    }
}
