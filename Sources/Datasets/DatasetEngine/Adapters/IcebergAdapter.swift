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
            ? SourcePoll(mark: mark, snapshotID: newest.snapshotID, location: location) : nil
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

    /// The path of a copy that the extension can read, where it cannot read the table's own metadata.
    private static func readable(
        _ document: IcebergMetadata, _ snapshot: JSON, _ list: IcebergManifestList?, _ connection: Connection
    ) throws(LeibrixError) -> String? {
        var changes: JSON = [:]
        if let list, list.path == nil || list.isRewritten {
            let path = try list.write(where: "true", connection)
            let listed = snapshot.merging(["manifest-list": .string(path)])
            changes = ["snapshots": [listed], "snapshot-log": [], "refs": [:]]
            changes = changes.merging(["current-snapshot-id": snapshot["snapshot-id"] ?? .null])
        } else if document.snapshots.contains(where: { $0["manifest-list"] == .none }) {
            changes = ["snapshots": .array(document.snapshots.filter { $0["manifest-list"] != .none })]
        }
        // The extension reads a list by the table's version, and an upgraded table still has lists of version 1.
        if let list, !list.hasAllFields || list.path == nil, snapshot["sequence-number"]?.integer ?? 0 == 0,
            document.json["format-version"]?.integer != 1
        {
            changes = changes.merging(["format-version": 1])
        }
        changes = changes.merging(IcebergTypes.changes(to: document.json))
        return document.isRepaired || changes != [:] ? try copy(document.json.merging(changes), connection) : nil
    }

    func describe(_ table: [String], _ poll: SourcePoll, for use: SourceUse, _ connection: Connection) throws(LeibrixError) -> SourceTable {
        try lakes.load(["avro", "iceberg"], for: catalog, connection)
        let lake = LoaderFiles(catalog, lakes, connection)
        let document = try IcebergMetadata(JSON.parse(utf8: lake.read(poll.location) ?? []), path: poll.location)
        let (metadata, snapshots) = (document.json.merging(IcebergTypes.changes(to: document.json)), document.snapshots)
        let current = metadata["current-snapshot-id"]?.integer.flatMap { $0 < 0 ? nil : String($0) }
        let snapshot = poll.snapshotID ?? current
        if let pinned = poll.snapshotID, !snapshots.contains(where: { $0["snapshot-id"]?.integer.map(String.init) == pinned }) {
            throw LeibrixError(
                .undefinedSourceTable, "the table has no snapshot \(pinned)", hint: "Its current snapshot is \(current ?? "none").")
        }
        let entry = snapshots.first { $0["snapshot-id"]?.integer.map(String.init) == snapshot } ?? .null
        let list = try lakes.manifests.list(of: entry, in: document, lake)
        let isPinned = poll.snapshotID != nil
        let location = try Self.readable(document, entry, list, connection) ?? poll.location
        var manifests = IcebergManifests(metadata: document, location: location, snapshot: snapshot, isPinned: isPinned)
        // An extract is a metadata file elsewhere, by which relative paths would lead nowhere.
        let whole = document.movedFolder == nil ? list : nil
        let extract = IcebergExtract(metadata, snapshot: entry, whole, isPinned: isPinned, connection)
        if let extract { manifests.footprints = try IcebergFootprints(extract, schema: IcebergSchema.number(metadata, snapshot: poll.snapshotID), connection) }
        var table = try manifests.table(mark: poll.mark, timeColumn: use.timeColumn, connection)
        table.refuse(IcebergTypes.refusedColumns(document.json, snapshot: poll.snapshotID))
        table.origins = IcebergSchema.origins(metadata, snapshot: poll.snapshotID)
        table.partitionColumns = IcebergSchema.partitionColumns(metadata)
        table.identifierColumns = IcebergSchema.identifierColumns(metadata, snapshot: poll.snapshotID)
        if table.hasDeletions, let extract {
            try IcebergEqualityDeletes.apply(to: &table, metadata, extract, isPinned ? snapshot : nil, connection)
        }
        table.sharedMark += metadata["table-uuid"]?.string ?? ""
        return table
    }
}

/// What the manifests of one snapshot say.
struct IcebergManifests {
    let metadata: IcebergMetadata
    /// A metadata.json.
    let location: String
    let snapshot: String?
    let isPinned: Bool
    /// What is known of them, and how they are read apart; without it the extension reads all of them whenever it is asked.
    var footprints: IcebergFootprints?

    private var entries: String { footprints?.entries ?? "iceberg_metadata(\(arguments))" }
    private var statistics: String { footprints?.statistics ?? "iceberg_column_stats(\(arguments))" }

    private var arguments: String {
        let pinned = isPinned ? ", snapshot_from_id = \(snapshot ?? "0")" : ""
        guard let folder = metadata.movedFolder else { return sqlString(location) + pinned }
        // The extension finds moved files only by the table's folder, and takes the metadata's path from there.
        let own = folder + "/metadata/"
        // It would append paths that begin with "data" whole: see moved_tables.hpp.
        let written: String = SourceAdapters.path(metadata.json["location"]?.string ?? "")
        let isMisread: Bool = SourceAdapters.isLocal(folder) && written.lowercased().hasPrefix("data")
        let detour: String = isMisread ? "/__lbx_moved/\(written)/__lbx_moved" : ""
        let root = String(repeating: "../", count: ((Files.resolved(own) ?? own) + detour).split(separator: "/").count)
        let version = location.hasPrefix(own) ? location.fileName : root + location.dropFirst()
        return
            "\(sqlString(folder + detour)), version = \(sqlString(version)), version_name_format = '%s%s', allow_moved_paths = true"
            + pinned
    }

    func table(mark: String, timeColumn: String?, _ connection: Connection) throws(LeibrixError) -> SourceTable {
        let relation = "iceberg_scan(\(arguments))"
        var table = SourceTable(
            snapshotID: snapshot, mark: mark, relation: relation,
            columns: try SourceAdapters.columns(of: footprints?.extract.call("iceberg_scan", where: "false") ?? relation, connection),
            rowsTotalOrigin: "the snapshot's manifests")
        if let footprints {
            table.part = { files throws(LeibrixError) in try footprints.part(files.map(\.uri), connection) }
        }
        let (data, deletes) = try files(connection)
        table.files = data
        if let timeColumn { try fillBounds(&table.files, timeColumn, connection) }
        let recorded = data.reduce(Int64(0)) { $0 + ($1.rows ?? 0) }
        if deletes.isEmpty {
            table.rowsTotal = recorded
        } else {
            table.sharedMark = MarkHash.of(deletes.sorted())
            table.hasDeletions = true
            try checkFooters(data, recorded, connection)
        }
        // Bounds that cannot be read leave a column without: its rows are counted all the same.
        table.ranges = (try? ranges(table.columns, recorded, connection)) ?? [:]
        return table
    }

    /// Texts are cut to a length of the writer's choice.
    /// A field inside a structure goes by its own name: where that is not the only one, nothing is known.
    private func ranges(
        _ columns: [ColumnDefinition], _ rows: Int64, _ connection: Connection
    ) throws(LeibrixError) -> [String: SourceRange] {
        let statistics = """
            SELECT column_name AS "column", value_count AS "rows", null_value_count AS nulls, nullif(lower_bound, 'NULL') AS low,
              nullif(upper_bound, 'NULL') AS high, true AS is_cut, column_size AS size
            FROM \(self.statistics) WHERE status <> 'DELETED' QUALIFY count(*) OVER (PARTITION BY file_path, column_name) = 1
            """
        return try StatedRanges(statistics: statistics, rowsTotal: rows, absentIsNull: false).read(columns, connection)
    }

    /// Live data files, and a mark for every live delete file.
    private func files(_ connection: Connection) throws(LeibrixError) -> (data: [SourceFile], deletes: [String]) {
        let rows = try connection.rows(
            """
            SELECT manifest_content, file_path, file_format, record_count, manifest_sequence_number FROM \(entries)
            WHERE status <> 'DELETED'
            """)
        var data: [SourceFile] = []
        var deletes: [String] = []
        for row in rows {
            guard let content = row[0].text, let path = row[1].text, let count = row[3].int64 else { continue }
            if content == "DATA" {
                let format = row[2].text?.lowercased() ?? "parquet"
                data.append(SourceFile(uri: path, format: format, rows: count, mark: "\(path)|\(count)", age: row[4].int64 ?? 0))
            } else {
                deletes.append("\(path)|\(count)")
            }
        }
        return (data, deletes)
    }

    /// A field inside a structure goes by its own name there: where the column's name is not the only one, its bounds are not known.
    private func fillBounds(_ files: inout [SourceFile], _ column: String, _ connection: Connection) throws(LeibrixError) {
        let rows = try connection.rows(
            """
            SELECT file_path, epoch_ms(TRY_CAST(lower_bound AS TIMESTAMP)), epoch_ms(TRY_CAST(upper_bound AS TIMESTAMP)),
              coalesce(null_value_count, 1) > 0
            FROM \(statistics) WHERE status <> 'DELETED' AND column_name = \(sqlString(column))
            QUALIFY count(*) OVER (PARTITION BY file_path) = 1
            """)
        var bounds: [String: (TimeBounds, Bool)] = [:]
        for row in rows {
            guard let path = row[0].text, let low = row[1].int64, let high = row[2].int64 else { continue }
            bounds[path.bytewise] = (TimeBounds(minMS: low - 1, maxMS: high + 1), row[3] != .boolean(false))
        }
        for index in files.indices {
            guard let found = bounds[files[index].uri.bytewise] else { continue }
            files[index].timeBounds = found.0
            files[index].mayHaveNullTimes = found.1
        }
    }

    /// With delete files the manifests do not tell how many rows are left; the data files' own footers must still agree
    /// with what the manifests say of them.
    private func checkFooters(_ data: [SourceFile], _ recorded: Int64, _ connection: Connection) throws(LeibrixError) {
        guard data.allSatisfy({ $0.format == "parquet" }) else { return }
        let counted = try ParquetFooters.rows(data.map { SourceAdapters.path(metadata.location($0.uri)) }, connection)
        guard counted == recorded else {
            throw LeibrixError(
                .validationFailed, "the manifests count \(recorded) rows in the data files, the files' footers \(counted)",
                hint: "The table's metadata is wrong: rewrite its manifests at the source.")
        }
    }
}
