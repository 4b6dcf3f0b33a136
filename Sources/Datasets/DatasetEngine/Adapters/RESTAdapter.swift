// Iceberg tables of a REST catalog. The extension's attachment speaks the protocol, in an instance of its own.
// A table is then read by its metadata like any other, so a tenant's buckets and the catalog's endpoint hold for it.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

struct RESTAdapter: SourceAdapter {
    let catalog: CatalogSpec
    let lakes: LakeContext

    var extensions: [String] { ["avro", "iceberg"] }
    var readsInTransaction: Bool { false }
    var mayChangeWhileReading: Bool { false }
    var marksAreExact: Bool { true }
    private var attached: String { "lbx_src_\(catalog.name)" }

    private var attachment: String {
        let uri = SourceAdapters.path(catalog["uri"] ?? "")
        var options: [(String, String?)] = [
            ("ENDPOINT", uri), ("ACCESS_DELEGATION_MODE", catalog["access_delegation"]),
            ("SUPPORT_NESTED_NAMESPACES", catalog["nested_namespaces"]),
        ]
        if let service = catalog["sigv4_service"] {
            options += [("AUTHORIZATION_TYPE", "sigv4"), ("SECRET", "signer")]
            options += [("SIGV4_SERVICE", service), ("SIGV4_REGION", catalog["region"])]
        } else if let id = catalog["client_id"], let secret = catalog["client_secret"] {
            options += [("CLIENT_ID", id), ("CLIENT_SECRET", secret), ("OAUTH2_SCOPE", catalog["oauth2_scope"])]
            options.append(("OAUTH2_SERVER_URI", catalog["oauth2_server_uri"] ?? uri + "/v1/oauth/tokens"))
        } else {
            options.append(catalog["token"].map { ("TOKEN", $0) } ?? ("AUTHORIZATION_TYPE", "none"))
        }
        let list = options.compactMap { name, value in value.map { ", \(name) \(sqlString($0))" } }.joined()
        let warehouse = sqlString(catalog["warehouse"] ?? "")
        return "ATTACH IF NOT EXISTS \(warehouse) AS \(sqlIdentifier(attached)) (TYPE iceberg, READ_ONLY\(list))"
    }

    private func ask(_ sql: String) throws(LeibrixError) -> [[Value]] {
        let session = try lakes.session(catalog)
        if catalog["sigv4_service"] != nil {
            try session.execute("CREATE OR REPLACE SECRET signer (\(ObjectStore(catalog, lakes).parameters(.s3)))")
        }
        do throws(LeibrixError) {
            try session.execute(attachment)
            return try session.rows(sql)
        } catch { throw SourceAdapters.unavailable(catalog, error.message) }
    }

    func tables(_ connection: Connection) throws(LeibrixError) -> [[String]] {
        let rows = try ask(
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
        let response: JSON
        do throws(LeibrixError) { response = try loadTable(qualified(table)) } catch {
            let known = try tables(connection)
            throw known.contains(table) ? error : SourceAdapters.noTable(table, catalog, known)
        }
        let metadata = response["metadata"] ?? .null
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
            mark: "snapshot \(snapshot ?? "none")/schema \(schema)", snapshotID: snapshot, location: qualified(table),
            hasNewerSchema: hasNewer, response: response)
    }

    /// The table's metadata as the catalog's server gives it now.
    private func loadTable(_ location: String) throws(LeibrixError) -> JSON {
        let rows = try ask(
            """
            SELECT json_object('metadata', metadata::JSON, 'config', config, 'credentials', storage_credentials)::TEXT
            FROM iceberg_load_table_response(\(sqlString(location)))
            """)
        guard let text = rows.first?.first?.text else { throw SourceAdapters.unavailable(catalog, "it has no metadata for \(location)") }
        return try JSON.parse(text)
    }

    func poll(_ table: [String], again mark: String, newest: SourcePoll, _ connection: Connection) throws(LeibrixError) -> SourcePoll? {
        try poll(table, pinned: String(mark.drop { !$0.isNumber }.prefix(while: \.isNumber)), connection)
    }

    func describe(_ table: [String], _ poll: SourcePoll, for use: SourceUse, _ connection: Connection) throws(LeibrixError) -> SourceTable {
        try installCredentials(of: poll.response, connection)
        let path = try IcebergAdapter.copy(poll.response?["metadata"] ?? .null, connection)
        // A snapshot that is named is read with its own schema.
        let copy = SourcePoll(mark: poll.mark, snapshotID: poll.hasNewerSchema ? nil : poll.snapshotID, location: path)
        return try IcebergAdapter(catalog: catalog).describe(table, copy, for: use, connection)
    }

    /// Asks the catalog for the table again, and returns its answer.
    func renewCredentials(_ table: [String], _ connection: Connection) throws(LeibrixError) -> JSON {
        let response = try loadTable(qualified(table))
        try installCredentials(of: response, connection)
        return response
    }

    private func installCredentials(of response: JSON?, _ connection: Connection) throws(LeibrixError) {
        let location = response?["metadata"]?["location"]?.string ?? ""
        let vended = catalog["access_delegation"] == "none" ? nil : response
        let store = try ObjectStore(catalog, lakes).applying(vended?["config"])
        // Of several prefixes that a file has, the longest counts.
        let credentials = (vended?["credentials"]?.array ?? [])
            .map { (prefix: $0["prefix"]?.string ?? "", store: store.applying($0["config"])) }
            .sorted { $0.prefix.count < $1.prefix.count }
        let own = credentials.last { (location + "/").hasPrefix($0.prefix) }?.store ?? store
        try own.install(at: location, connection)
        for (prefix, store) in credentials { try store.install(at: prefix, isDefault: false, connection) }
    }
}
