// Iceberg tables of a REST catalog, through the extension's own attachment.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

struct RESTAdapter: SourceAdapter {
    let catalog: CatalogSpec

    var extensions: [String] { ["avro", "httpfs", "iceberg"] }
    var readsInTransaction: Bool { true }
    var mayChangeWhileReading: Bool { false }
    var marksAreExact: Bool { true }

    private var attached: String { "lbx_src_\(catalog.name)" }

    func setup(table: [String]) -> [String] {
        var options = ["TYPE iceberg", "ENDPOINT \(sqlString(catalog["uri"] ?? ""))", "READ_ONLY"]
        var statements = ObjectStore.setup(catalog)
        if let id = catalog["client_id"], let secret = catalog["client_secret"] {
            let server = catalog["oauth2_server_uri"].map { ", OAUTH2_SERVER_URI \(sqlString($0))" } ?? ""
            let name = sqlIdentifier(attached)
            statements.append(
                "CREATE OR REPLACE TEMPORARY SECRET \(name) (TYPE iceberg, CLIENT_ID \(sqlString(id)), CLIENT_SECRET \(sqlString(secret))\(server))")
            options.append("SECRET \(name)")
        } else if let token = catalog["token"] {
            options.append("TOKEN \(sqlString(token))")
        } else {
            options.append("AUTHORIZATION_TYPE 'none'")
        }
        let warehouse = sqlString(catalog["warehouse"] ?? "")
        return statements + ["ATTACH IF NOT EXISTS \(warehouse) AS \(sqlIdentifier(attached)) (\(options.joined(separator: ", ")))"]
    }

    func tables(_ connection: Connection) throws(LeibrixError) -> [[String]] {
        let rows = try connection.rows(
            "SELECT schema_name, table_name FROM duckdb_tables() WHERE database_name = \(sqlString(attached)) ORDER BY 1, 2")
        return rows.compactMap { row in
            guard let schema = row[0].text, let name = row[1].text else { return nil }
            return schema.split(separator: ".").map(String.init) + [name]
        }
    }

    private func qualified(_ table: [String]) -> String {
        SQLText.names([attached, table.dropLast().joined(separator: "."), table[table.count - 1]])
    }

    func poll(_ table: [String], pinned: String?, _ connection: Connection) throws(LeibrixError) -> SourcePoll {
        let metadata: JSON
        do throws(LeibrixError) {
            metadata = try self.metadata(qualified(table), connection)
        } catch {
            let known = try tables(connection)
            throw known.contains(table) ? SourceAdapters.unavailable(catalog, error.message) : SourceAdapters.noTable(table, catalog, known)
        }
        // The newest snapshot may be a branch's, or have been rolled back.
        let current = metadata["current-snapshot-id"]?.integer.flatMap { $0 < 0 ? nil : String($0) }
        let ids = (metadata["snapshots"]?.array ?? []).compactMap { $0["snapshot-id"]?.integer.map(String.init) }
        if let pinned, !ids.contains(pinned) {
            throw LeibrixError(
                .undefinedSourceTable, "the table has no snapshot \(pinned)", hint: "Its current snapshot is \(current ?? "none").")
        }
        let snapshot = pinned ?? current
        // A column can be added, renamed or dropped without a new snapshot.
        let written = metadata["snapshots"]?.array?.first { $0["snapshot-id"]?.integer.map(String.init) == snapshot }?["schema-id"]?.integer
        let newest = metadata["current-schema-id"]?.integer
        let hasNewer = pinned == nil && written != nil && written != newest
        let schema = (hasNewer ? newest : written ?? newest) ?? 0
        return SourcePoll(
            mark: "snapshot \(snapshot ?? "none")/schema \(schema)", snapshotID: snapshot, location: qualified(table), hasNewerSchema: hasNewer)
    }

    /// The table's metadata as the catalog's server gives it now.
    private func metadata(_ location: String, _ connection: Connection) throws(LeibrixError) -> JSON {
        let rows = try connection.rows(
            "SELECT metadata::JSON::VARCHAR FROM iceberg_load_table_response(\(sqlString(location)))")
        guard let text = rows.first?.first?.text else { throw SourceAdapters.unavailable(catalog, "it has no metadata for \(location)") }
        return try JSON.parse(text)
    }

    func poll(_ table: [String], again mark: String, newest: SourcePoll, _ connection: Connection) throws(LeibrixError) -> SourcePoll? {
        try poll(table, pinned: String(mark.drop { !$0.isNumber }.prefix(while: \.isNumber)), connection)
    }

    func describe(_ table: [String], _ poll: SourcePoll, for use: SourceUse, _ connection: Connection) throws(LeibrixError) -> SourceTable {
        let metadata = try metadata(poll.location, connection)
        try IcebergManifestGuard.check(metadata, snapshot: poll.snapshotID, connection)
        let manifests = IcebergManifests(location: poll.location, snapshot: poll.snapshotID, isPinned: poll.snapshotID != nil)
        var found = try manifests.table(mark: poll.mark, timeColumn: use.timeColumn, connection)
        // A version is read with its own schema. Without one, the transaction keeps what it reads first.
        let version = poll.hasNewerSchema ? "" : poll.snapshotID.map { " AT (VERSION => \($0))" } ?? ""
        found.relation = qualified(table) + version
        found.columns = try SourceAdapters.columns(of: found.relation, connection)
        found.origins = IcebergSchema.origins(metadata, snapshot: poll.hasNewerSchema ? nil : poll.snapshotID)
        let own = poll.hasNewerSchema ? nil : poll.snapshotID
        if found.hasDeletions, let extract = IcebergExtract(metadata, snapshot: poll.snapshotID, isPinned: own != nil, connection),
            let relation = try IcebergEqualityDeletes.relation(metadata, extract, own, found.columns, connection)
        {
            found.relation = relation
        }
        return found
    }
}
