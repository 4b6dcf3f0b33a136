// One snapshot of an Iceberg table as a `SourceTable`: its files by our own reading of the manifests, their bounds by the
// extension's, and the scans that read all or some of them.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import LakeFormats

struct IcebergSnapshot {
    private let document: IcebergMetadata
    private let poll: SourcePoll
    /// nil for a table without snapshots.
    private let id: String?
    private let snapshot: JSON
    private let list: IcebergManifestList?
    private let dataManifests: [IcebergManifest]
    private let data: [IcebergEntry]
    private let deletes: IcebergDeletes
    private let known: KnownManifests
    private let connection: Connection

    init(_ document: IcebergMetadata, _ poll: SourcePoll, _ lake: LoaderFiles) throws(LeibrixError) {
        let (connection, metadata): (Connection, JSON) = (lake.connection(), document.json)
        let current: String? = metadata["current-snapshot-id"]?.integer.flatMap { $0 < 0 ? nil : String($0) }
        let id: String? = poll.snapshotID ?? current
        let found: JSON? = document.snapshots.first { $0["snapshot-id"]?.integer.map(String.init) == id }
        if let pinned = poll.snapshotID, found == .none {
            throw LeibrixError(
                .undefinedSourceTable, "the table has no snapshot \(pinned)",
                hint: "Its current snapshot is \(current ?? "none").")
        }
        (self.document, self.poll, self.id, self.connection) = (document, poll, id, connection)
        snapshot = found ?? .null
        known = try lake.lakes.knownManifests(in: connection)
        let listed = try lake.lakes.manifests.list(of: snapshot, in: document, lake)
        let manifests: [IcebergManifest] = listed?.manifests ?? []
        (list, dataManifests) = (listed?.list, manifests.filter { !$0.hasDeletes })
        let deleteManifests: [IcebergManifest] = manifests.filter(\.hasDeletes)
        // Partitions matter only to the deletes of their own spec.
        let specs: Set<Int64> = IcebergSchema.partitionedSpecs(metadata).intersection(deleteManifests.map(\.specID))
        let entries: [IcebergEntry] = try known.entries(of: manifests, partitionedSpecs: specs, connection)
        data = entries.filter { $0.content == .data }
        deletes = try IcebergDeletes(entries.filter { $0.content != .data }, of: document, known, connection)
    }

    func table(for use: SourceUse) throws(LeibrixError) -> SourceTable {
        let needsOwnReader: Bool = deletes.needsOwnReader(for: data)
        var extract: IcebergExtract?
        if let list, needsOwnReader || isReadByExtracts(list) {
            extract = IcebergExtract(document, snapshot: snapshot, list, pinned: poll.snapshotID, connection)
        }
        let arguments: String = document.arguments(file: try readableMetadata(), pinned: poll.snapshotID)
        let (whole, empty) = (document.scan(arguments), try extract?.call("iceberg_scan", manifests: []))
        var table = SourceTable(
            snapshotID: id, mark: poll.mark, relation: needsOwnReader ? empty ?? whole : whole,
            columns: try SourceAdapters.columns(of: empty ?? whole, connection), files: files(since: use.createdMS),
            rowsTotalOrigin: "the snapshot's manifests", hasDeletions: !deletes.isEmpty)
        if let extract {
            let reader: IcebergDeleteReader? =
                needsOwnReader ? try IcebergDeleteReader(deletes, extract, columns: table.columns, connection) : nil
            (table.part, table.isReadOnDemand) = (part(extract, reader), needsOwnReader)
        }
        let recorded: Int64 = data.reduce(0) { $0 + $1.rows }
        if deletes.isEmpty {
            table.rowsTotal = recorded
        } else {
            table.checkRowCounts = { [document, connection] (files) throws(LeibrixError) in
                try Self.checkFooters(files, of: document, connection)
            }
        }
        guard use.spec?.trustsStatistics != false else { return table }
        var statistics: String = "iceberg_column_stats(\(arguments))"
        if let extract { statistics = try known.statistics(of: dataManifests, data, extract, connection) }
        if let column = use.timeColumn { try fillBounds(&table.files, column, statistics) }
        // Bounds that cannot be read leave a column without: its rows are counted all the same.
        table.ranges = (try? ranges(table.columns, recorded, statistics)) ?? [:]
        return table
    }

    private func isReadByExtracts(_ list: IcebergManifestList) -> Bool {
        document.json["format-version"]?.integer ?? 1 >= 2 && list.hasAllFields && list.path != nil
            && document.movedFolder == nil
    }

    /// Reads all files of the manifests that some files are in, and opens only the deletes that may apply to those.
    private func part(_ extract: IcebergExtract, _ reader: IcebergDeleteReader?)
        -> @Sendable ([SourceFile]) throws(LeibrixError) -> String
    {
        { [data, deletes] (files) throws(LeibrixError) in
            let paths: Set<String> = Set(files.map(\.uri))
            let manifests: Set<String> = Set(data.filter { paths.contains($0.path) }.map(\.manifest))
            let read: [IcebergEntry] = data.filter { manifests.contains($0.manifest) }
            if let reader { return try reader.relation(of: read) }
            let all: Set<String> = manifests.union(deletes.applying(to: read).map(\.manifest))
            return try extract.call("iceberg_scan", manifests: Array(all))
        }
    }

    private func files(since createdMS: Int64) -> [SourceFile] {
        let hasOnlyGrown: Bool = hasOnlyGrown(since: createdMS)
        return data.map { entry in
            var file = SourceFile(
                uri: entry.path, format: entry.format, rows: entry.rows, mark: deletes.mark(of: entry), age: entry.age)
            // Writers put a UUID into a name so that it is used only once.
            let mayBeReused: Bool = !hasOnlyGrown && entry.path.fileName.utf8.count { $0 == UInt8(ascii: "-") } < 4
            file.formerMark = mayBeReused ? "" : deletes.formerMark(of: entry) ?? ""
            return file
        }
    }

    /// Whether the history proves that no file was removed since then, so that none was added twice.
    private func hasOnlyGrown(since createdMS: Int64) -> Bool {
        let all: [JSON] = document.snapshots
        guard let oldest = all.first, all.last?["snapshot-id"] == snapshot["snapshot-id"] else { return false }
        let isChain: Bool = zip(all, all.dropFirst()).allSatisfy {
            $0["snapshot-id"]?.integer == $1["parent-snapshot-id"]?.integer
        }
        let isFirst: Bool = oldest["parent-snapshot-id"]?.integer == nil && oldest["sequence-number"]?.integer == 1
        return isChain && all.allSatisfy { $0["summary"]?["operation"]?.string == "append" }
            && (isFirst || oldest["timestamp-ms"]?.integer ?? .max < createdMS)
    }

    /// The table's metadata file, or a copy where the extension cannot read that.
    private func readableMetadata() throws(LeibrixError) -> String {
        // The extension reaches no copy from a moved table in a bucket, so that gets one only if it must.
        var changes: JSON = IcebergTransforms.changes(
            to: document.json, columns: IcebergSchema.fields(document.json, snapshot: poll.snapshotID),
            keepsDropped: !SourceAdapters.isLocal(document.movedFolder ?? "/"))
        if let list, list.path == nil || list.isRewritten || changes["partition-specs"] != .none {
            let path: String = try list.write(where: "true", for: document, connection)
            changes = changes.merging([
                "snapshots": [snapshot.merging(["manifest-list": .string(path)])], "snapshot-log": [], "refs": [:],
                "current-snapshot-id": snapshot["snapshot-id"] ?? .null,
            ])
        } else if document.snapshots.contains(where: { $0["manifest-list"] == .none }) {
            changes = changes.merging(["snapshots": .array(document.snapshots.filter { $0["manifest-list"] != .none })])
        }
        // The extension reads a list by the table's version, and an upgraded table still has lists of version 1.
        if let list, !list.hasAllFields || list.path == nil, snapshot["sequence-number"]?.integer ?? 0 == 0,
            document.json["format-version"]?.integer != 1
        {
            changes = changes.merging(["format-version": 1])
        }
        changes = changes.merging(IcebergTypes.changes(to: document.json))
        guard document.isRepaired || changes != [:] else { return poll.location }
        return try IcebergAdapter.copy(document.json.merging(changes), connection)
    }

    /// A field inside a structure goes by its own name: where that is not the only one, nothing is known.
    private func ranges(_ columns: [ColumnDefinition], _ rows: Int64, _ statistics: String) throws(LeibrixError)
        -> [String: SourceRange]
    {
        let query: String = """
            SELECT column_name AS "column", value_count AS "rows", null_value_count AS nulls,
              nullif(lower_bound, 'NULL') AS low, nullif(upper_bound, 'NULL') AS high, column_size AS size
            FROM \(statistics) WHERE status <> 'DELETED'
            QUALIFY count(*) OVER (PARTITION BY file_path, column_name) = 1
            """
        return try StatedRanges(statistics: query, rowsTotal: rows, absentIsNull: false).read(columns, connection)
    }

    /// Likewise, the bounds of the time column are not known where its name is not the only one.
    private func fillBounds(_ files: inout [SourceFile], _ column: String, _ statistics: String) throws(LeibrixError) {
        let rows: [[Value]] = try connection.rows(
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
            (files[index].timeBounds, files[index].mayHaveNullTimes) = found
        }
    }

    /// With delete files the manifests do not tell how many rows are left. The data files' own footers must still
    /// agree with what the manifests say of them.
    private static func checkFooters(_ files: [SourceFile], of document: IcebergMetadata, _ connection: Connection)
        throws(LeibrixError)
    {
        guard files.allSatisfy({ $0.format == "parquet" }) else { return }
        let recorded: Int64 = files.reduce(0) { $0 + ($1.rows ?? 0) }
        let counted: Int64 = try ParquetFooters.rows(files.map { document.scanPath($0.uri) }, connection)
        guard counted == recorded else {
            throw LeibrixError(
                .validationFailed, "the manifests count \(recorded) rows in the data files, the files' footers \(counted)",
                hint: "The table's metadata is wrong: rewrite its manifests at the source.")
        }
    }
}
