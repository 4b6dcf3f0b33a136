// A snapshot with some of its manifests: metadata of our own that names a list of our own. DuckDB's extension reads every manifest of a table
// each time it is asked anything; of a table that thousands of small commits made it then reads no more than what is wanted.
internal import Base
internal import Catalog
internal import DuckDBKit
internal import LakeFormats
internal import Platform

struct IcebergExtract: Sendable {
    private let metadata: JSON
    private let snapshot: JSON
    private let manifests: IcebergManifestList
    private let isPinned: Bool
    private let connection: Connection

    /// nil for a snapshot without a list of manifests. If `isPinned`, the snapshot is read with its own schema, not with the table's newest.
    init?(_ metadata: JSON, snapshot: JSON, _ list: IcebergManifestList?, isPinned: Bool, _ connection: Connection) {
        guard let version = metadata["format-version"]?.integer, version >= 2, let list, list.hasAllFields,
            list.path != nil
        else {
            return nil
        }
        self.metadata = metadata
        self.snapshot = snapshot
        manifests = list
        self.isPinned = isPinned
        self.connection = connection
    }

    /// The snapshot's own list, as a FROM item.
    var list: String { manifests.relation }

    /// What stands behind a metadata file's path in a call of the extension's functions.
    var arguments: String { isPinned ? ", snapshot_from_id = \(snapshot["snapshot-id"]?.integer ?? 0)" : "" }

    /// Calls a function of the extension's over the manifests of which `condition` holds, an SQL expression over the list's columns.
    func call(_ function: String, where condition: String) throws(LeibrixError) -> String {
        let path = try write(where: condition)
        return "\(function)(\(sqlString(path))\(arguments))"
    }

    /// Returns the metadata file's path.
    private func write(where condition: String) throws(LeibrixError) -> String {
        let path = try manifests.write(where: condition, connection)
        let history = [
            "snapshots", "snapshot-log", "metadata-log", "refs", "statistics", "partition-statistics",
            "current-snapshot-id",
        ]
        var members = (metadata.members ?? []).filter { !history.contains($0.name) }
        let own = (snapshot.members ?? []).map { $0.name == "manifest-list" ? JSON.Member($0.name, .string(path)) : $0 }
        members += [JSON.Member("current-snapshot-id", snapshot["snapshot-id"] ?? .null), JSON.Member("snapshots", .array([.object(own)]))]
        try SourceFiles.write(Array(JSON.object(members).text().utf8), to: path + ".metadata.json")
        return path + ".metadata.json"
    }
}

extension IcebergManifestList {
    /// Writes a list of the manifests of which `condition` holds, for this request. Returns its path.
    func write(where condition: String, _ connection: Connection) throws(LeibrixError) -> String {
        let path = "\(try LoaderDatabase.notes(of: connection))/\(MarkHash.of([relation, condition])).avro"
        let (names, ids) = (Self.fields.map { $0.key }, Self.fields.map { "\($0.key): \($0.value)" })
        try connection.execute(
            """
            COPY (SELECT \(names.joined(separator: ", ")) FROM \(relation) WHERE \(condition)) TO \(sqlString(path))
            (FORMAT avro, FIELD_IDS {\(ids.joined(separator: ", "))})
            """)
        return path
    }
}

/// What manifests say of files and values. They never change, so each is read once: the instance keeps it.
struct IcebergFootprints {
    private static let files = "memory.main.__lbx_iceberg_files"
    private static let values = "memory.main.__lbx_iceberg_values"
    private static let wanted = "temp.main.__lbx_iceberg_wanted"

    /// FROM items with the columns of `iceberg_metadata` and `iceberg_column_stats`, without what was deleted.
    let entries: String
    let statistics: String
    let extract: IcebergExtract

    /// `schema` numbers what columns are called by.
    init(_ extract: IcebergExtract, schema: Int64?, _ connection: Connection) throws(LeibrixError) {
        self.extract = extract
        let schema = schema ?? 0
        try connection.execute(
            """
            CREATE TABLE IF NOT EXISTS \(Self.files) (manifest VARCHAR, status VARCHAR, manifest_content VARCHAR, content VARCHAR, file_path VARCHAR,
              file_format VARCHAR, record_count BIGINT, manifest_sequence_number BIGINT);
            CREATE TABLE IF NOT EXISTS \(Self.values) ("schema" BIGINT, status VARCHAR, file_path VARCHAR, column_name VARCHAR, lower_bound VARCHAR,
              upper_bound VARCHAR, column_size BIGINT, value_count BIGINT, null_value_count BIGINT);
            CREATE OR REPLACE TEMPORARY TABLE __lbx_iceberg_wanted AS SELECT manifest_path AS manifest FROM \(extract.list)
            """)
        if let count = try connection.rows("SELECT count(*) FROM \(Self.values)").first?.first?.int64, count > DatasetLimits.footerRowsMax {
            try connection.execute("DELETE FROM \(Self.values); DELETE FROM \(Self.files)")
        }
        // A manifest without files is read each time: there is nothing in it.
        let missing = try connection.rows("SELECT manifest FROM \(Self.wanted) ANTI JOIN \(Self.files) USING (manifest)").compactMap { $0[0].text }
        if !missing.isEmpty {
            let condition = "manifest_path IN (\(missing.map(sqlString).joined(separator: ", ")))"
            try connection.execute(
                """
                INSERT INTO \(Self.files) SELECT manifest_path, status, manifest_content, content, file_path, file_format, record_count, manifest_sequence_number
                FROM \(try extract.call("iceberg_metadata", where: condition))
                """)
        }
        try Self.readValues(extract, schema, connection)
        entries = "(SELECT f.* FROM \(Self.files) f SEMI JOIN \(Self.wanted) w USING (manifest))"
        let own = "SELECT file_path FROM \(Self.files) f SEMI JOIN \(Self.wanted) w USING (manifest) WHERE status <> 'DELETED'"
        statistics = "(SELECT * FROM \(Self.values) WHERE \"schema\" = \(schema) AND file_path IN (\(own)))"
    }

    /// By file and schema: a file may move from one manifest to another.
    private static func readValues(_ extract: IcebergExtract, _ schema: Int64, _ connection: Connection) throws(LeibrixError) {
        let known = "SELECT file_path FROM \(values) WHERE \"schema\" = \(schema)"
        let missing = try connection.rows(
            """
            SELECT DISTINCT f.manifest FROM \(files) f SEMI JOIN \(wanted) w USING (manifest)
            WHERE status <> 'DELETED' AND manifest_content = 'DATA' AND file_path NOT IN (\(known))
            """
        ).compactMap { $0[0].text }
        guard !missing.isEmpty else { return }
        let condition = "manifest_path IN (\(missing.map(sqlString).joined(separator: ", ")))"
        try connection.execute(
            """
            INSERT INTO \(values) SELECT \(schema), status, file_path, column_name, lower_bound, upper_bound, column_size, value_count, null_value_count
            FROM \(try extract.call("iceberg_column_stats", where: condition)) WHERE status <> 'DELETED' AND file_path NOT IN (\(known))
            """)
    }

    /// The part of the table that some files are in. Deletes count wherever they stand.
    func part(_ paths: [String], _ connection: Connection) throws(LeibrixError) -> String {
        let wanted = "SELECT DISTINCT manifest FROM \(Self.files) WHERE status <> 'DELETED' AND file_path IN (\(paths.map(sqlString).joined(separator: ", ")))"
        let manifests = try connection.rows(wanted).compactMap { $0[0].text.map(sqlString) }
        return try extract.call("iceberg_scan", where: "content = 1 OR manifest_path IN (\((["''"] + manifests).joined(separator: ", ")))")
    }
}
