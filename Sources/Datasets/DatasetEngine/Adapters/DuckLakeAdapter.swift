// A DuckLake, through DuckDB's extension. Its snapshots are of the whole catalog, so a table is marked by its own rows in the
// catalog's database: files, delete files, columns, and the rows and deletes that are inlined there. They also say how many
// rows it has. The catalog is attached for one request at a time, since a reader of a DuckDB file locks its writers out.
internal import Base
internal import Catalog
internal import Columnar
internal import ControlStore
internal import DuckDBKit
internal import Platform

struct DuckLakeAdapter: SourceAdapter {
    private static let defaultSchema = "main"

    let catalog: CatalogSpec
    let lakes: LakeContext
    /// A copy of the catalog's SQLite file, which is attached in its place.
    var copy: String?

    var extensions: [String] {
        ["ducklake"] + (catalog.metadataDatabase != nil ? ["postgres_scanner"] : isSQLite ? ["sqlite_scanner"] : [])
    }
    var readsInTransaction: Bool { false }
    var mayChangeWhileReading: Bool { false }
    var marksAreExact: Bool { true }

    private var path: String { copy ?? SourceAdapters.path(catalog["uri"] ?? "") }
    private var isSQLite: Bool {
        (try? File(path, .read).read(15, at: 0))?.elementsEqual("SQLite format 3".utf8) == true
    }
    private var attached: String { "lbx_lake_" + MarkHash.of([catalog.name, copy ?? ""]) }

    /// A table of the catalog's database.
    private func metadata(_ name: String) -> String {
        SQLText.names([attached + "_metadata"] + (catalog["metadata_schema"].map { [$0] } ?? []) + ["ducklake_" + name])
    }

    private func attach(_ connection: Connection) throws(LeibrixError) {
        guard !lakes.isAttached(attached) else { return }
        if catalog.metadataDatabase == nil, Files.status(path)?.isDirectory != false {
            throw SourceAdapters.unavailable(catalog, "there is no DuckDB or SQLite file \(path)")
        }
        lakes.detachAfterRequest(attached, connection)
        try attach(dataPath: catalog["data_path"].map(SourceAdapters.path), connection)
        guard catalog["data_path"] == nil, case let written = try dataPath(connection), !Place.isWhole(written) else {
            return
        }
        // It was relative to the writer's working directory: the longest ending that is beside the catalog counts.
        let (folder, steps) = (String(path.dropLast(path.fileName.count)), written.parts(between: "/"))
        let beside = steps.indices.map { folder + steps[$0...].joined(separator: "/") }
        guard catalog.metadataDatabase == nil, let found = beside.first(where: Files.exists) ?? beside.first else {
            throw LeibrixError(
                .invalidOption, "the DuckLake's data path \(written) is relative", hint: "Give the option data_path.")
        }
        try connection.execute("DETACH \(attached)")
        try attach(dataPath: found, connection)
    }

    private func attach(dataPath: String?, _ connection: Connection) throws(LeibrixError) {
        let database = catalog.metadataDatabase.map { "postgres:" + ServerAdapter.bounded($0) }
        let address = "ducklake:" + (database ?? (isSQLite ? "sqlite:" : "duckdb:") + path)
        var options = ["READ_ONLY", "CREATE_IF_NOT_EXISTS false", "METADATA_CATALOG '\(attached)_metadata'"]
        if let schema = catalog["metadata_schema"] { options.append("METADATA_SCHEMA \(sqlString(schema))") }
        if let dataPath { options += ["DATA_PATH \(sqlString(dataPath))", "OVERRIDE_DATA_PATH true"] }
        do throws(LeibrixError) {
            try connection.execute("ATTACH \(sqlString(address)) AS \(attached) (\(options.joined(separator: ", ")))")
        } catch { throw error.ofDatabase(of: catalog) }
    }

    private func dataPath(_ connection: Connection) throws(LeibrixError) -> String {
        try connection.rows("SELECT data_path FROM ducklake_settings('\(attached)')").first?.first?.text ?? ""
    }

    /// Of the tables or views that exist now.
    private func identifiers(of kind: String = "table", _ connection: Connection) throws(LeibrixError)
        -> [[String]: Int64]
    {
        let rows = try connection.rows(
            """
            SELECT schema_name, \(kind)_name, \(kind)_id
            FROM \(metadata(kind)) t JOIN \(metadata("schema")) s USING (schema_id)
            WHERE t.end_snapshot IS NULL AND s.end_snapshot IS NULL
            """)
        return Dictionary(rows.map { ([$0[0].text ?? "", $0[1].text ?? ""], $0[2].int64 ?? 0) }) { first, _ in first }
    }

    func tables(_ connection: Connection) throws(LeibrixError) -> [[String]] {
        try attach(connection)
        return try identifiers(connection).keys.map { $0[0] == Self.defaultSchema ? [$0[1]] : $0 }
            .sorted { $0.lexicographicallyPrecedes($1) }
    }

    func tables(in namespace: [String], _ connection: Connection) throws(LeibrixError) -> [[String]] {
        let all = try tables(connection)
        return namespace.isEmpty ? all : all.map(Self.qualified).filter { [$0[0]] == namespace }
    }

    private static func qualified(_ table: [String]) -> [String] { table.count == 1 ? [defaultSchema] + table : table }

    func poll(_ table: [String], pinned: String?, _ connection: Connection) throws(LeibrixError) -> SourcePoll {
        try attach(connection)
        try connection.execute("BEGIN TRANSACTION READ ONLY")
        defer { try? connection.execute("ROLLBACK") }
        let wanted = Self.qualified(table).map(ColumnDefinition.folded)
        guard
            let id = try identifiers(connection).first(where: { $0.key.map(ColumnDefinition.folded) == wanted })?.value
        else {
            let views = try identifiers(of: "view", connection).keys.map { $0.map(ColumnDefinition.folded) }
            if views.contains(wanted) { throw SourceAdapters.refusal(ofView: table, catalog) }
            throw try SourceAdapters.noTable(table, catalog, tables(connection))
        }
        let only = pinned.map { " WHERE snapshot_id = \(Int64($0) ?? -1)" } ?? ""
        guard
            let snapshot = try connection.rows("SELECT max(snapshot_id) FROM \(metadata("snapshot"))\(only)").first?[0]
                .int64
        else {
            throw LeibrixError(
                .undefinedSourceTable, "the DuckLake has no snapshot \(pinned ?? "")", hint: "It may have expired.")
        }
        guard pinned == nil else {
            return SourcePoll(mark: "snapshot \(snapshot)", snapshotID: String(snapshot), isSettled: false)
        }
        let parts = try connection.rows(try state(of: id, connection))
        let rows = parts.reduce(Int64(0)) { $0 + ($1[0].int64 ?? 0) }
        let mark = MarkHash.of(["\(id)"] + parts.map { $0[1].text ?? "" }.sorted())
        // The snapshot may expire while the mark stays.
        return SourcePoll(
            mark: mark, snapshotID: String(snapshot), isSettled: false, response: ["rows": .integer(rows)])
    }

    /// A query with a row for each part of the table's state: the rows that it adds, and a hash of it.
    private func state(of id: Int64, _ connection: Connection) throws(LeibrixError) -> String {
        let live = "WHERE table_id = \(id) AND end_snapshot IS NULL"
        let files = "(SELECT data_file_id FROM \(metadata("data_file")) \(live))"
        var parts = [
            ("sum(record_count)", "data_file_id, path", "\(metadata("data_file")) \(live)"),
            (
                "-sum(delete_count)", "path, delete_count",
                "\(metadata("delete_file")) \(live) AND data_file_id IN \(files)"
            ),
            ("0", "column_id, begin_snapshot", "\(metadata("column")) \(live)"),
            ("0", "table_uuid", "\(metadata("table")) \(live)"),
        ]
        let inlined = try connection.rows(
            "SELECT table_name FROM \(metadata("inlined_data_tables")) WHERE table_id = \(id)")
        for name in inlined.compactMap({ $0[0].text }) {
            let table = metadata(String(name.dropFirst("ducklake_".count)))
            parts.append(("count(*)", "row_id, begin_snapshot", "\(table) WHERE end_snapshot IS NULL"))
        }
        // This table is made by the first delete that is inlined.
        let deletes = metadata("inlined_delete_\(id)")
        if (try? SourceAdapters.columns(of: deletes, connection)) != nil {
            parts.append(("-count(*)", "file_id, row_id", "\(deletes) WHERE file_id IN \(files)"))
        }
        return parts.map { "SELECT (\($0))::BIGINT, \(RowDigest.sum(of: "json_array(\($1))::VARCHAR")) FROM \($2)" }
            .joined(separator: " UNION ALL ")
    }

    /// A statement holds SQLite's read lock until it has read all data files, and unless the database is in WAL mode,
    /// that lock makes its writers fail. So rows are read through a copy, which is at least as new as the poll.
    private func attachment(reading poll: SourcePoll, _ connection: Connection) throws(LeibrixError) -> String {
        // The header has the version of the file format at this offset, and 2 means WAL.
        guard isSQLite, try File(path, .read).read(1, at: 18) != [2] else { return attached }
        let name: String = MarkHash.of([catalog.name, poll.snapshotID ?? ""])
        let reader: Self = Self(
            catalog: catalog, lakes: lakes, copy: "\(try LoaderDatabase.notes(of: connection))/\(name).sqlite")
        guard !lakes.isAttached(reader.attached) else { return reader.attached }
        _ = try SQLiteDatabase(path, .readOnly).run("VACUUM INTO ?1", [.text(reader.path)])
        lakes.detachAfterRequest(reader.attached, connection)
        try reader.attach(dataPath: try dataPath(connection), connection)
        return reader.attached
    }

    func describe(_ table: [String], _ poll: SourcePoll, for use: SourceUse, _ connection: Connection)
        throws(LeibrixError) -> SourceTable
    {
        try ObjectStore(catalog, lakes).install(at: try dataPath(connection), connection)
        let name = SQLText.names([try attachment(reading: poll, connection)] + Self.qualified(table))
        let relation = "(FROM \(name) AT (VERSION => \(poll.snapshotID ?? "0")))"
        return SourceTable(
            snapshotID: poll.snapshotID, mark: poll.mark, relation: relation,
            columns: try SourceAdapters.columns(of: relation, connection), rowsTotal: poll.response?["rows"]?.integer,
            rowsTotalOrigin: "the DuckLake's catalog", sharedMark: poll.mark)
    }
}
