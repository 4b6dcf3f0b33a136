// Equality deletes name rows by their values: what Flink writes for every row that it changes. DuckDB's extension compares each row with
// each of them. Here it reads the table by a list of manifests that has no deletes, and hash joins take the rows away.
//
// Such a delete counts for files of a lower sequence number: for those of its own partition, or for all where its file has none (Iceberg's
// specification, "Scan Planning"). A position delete names its file and row, a deletion vector its file.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import LakeFormats
internal import Platform

struct IcebergEqualityDeletes {
    /// A file of a manifest that is there.
    struct Entry {
        var path: String
        var sequence: Int64
        /// The partition's values behind their specification's number; nil for a file without a partition.
        var partition: String?
        var isEquality: Bool
        /// Field ids of the columns that an equality delete compares, as text.
        var fields: String
        var vector: (data: String, place: DeletionVector.Place)?
    }

    /// Deletes by the same columns, for one partition each or for the whole table.
    private struct Kind: Hashable {
        var fields: String
        var isGlobal: Bool
    }

    /// Has the table read by hash joins, by the schema of `written` or else by the newest, and moves its deletes from the
    /// shared mark to the marks of their data files. Does neither where the extension has to see to equality deletes.
    static func apply(
        to table: inout SourceTable, _ metadata: JSON, _ extract: IcebergExtract, _ written: String?,
        _ connection: Connection
    ) throws(LeibrixError) {
        do throws(LeibrixError) {
            guard let files = try IcebergEqualityDeletes(metadata, extract, connection) else { return }
            if files.deletes.contains(where: \.isEquality) {
                let paths: [Int64: [String]] = IcebergSchema.paths(metadata, snapshot: written)
                guard let relation = try files.relation(table.columns, paths) else { return }
                (table.relation, table.part) = (relation, nil)
            }
            let marks: IcebergDeleteMarks = try IcebergDeleteMarks(files.deletes, table: metadata, connection)
            if let marked = marks.marking(table.files, files.data) { (table.files, table.sharedMark) = (marked, "") }
        } catch  where error.code != .cancelled {
            // The extension's own way may do what this one does not: a catalog's credentials, for instance.
            Log.warning("iceberg.deletes", .text("error", error.message))
        }
    }

    private let metadata: JSON
    private let extract: IcebergExtract
    private let connection: Connection
    private var data: [Entry] = []
    private var deletes: [Entry] = []

    /// nil where a delete has a format that is not known here.
    private init?(_ metadata: JSON, _ extract: IcebergExtract, _ connection: Connection) throws(LeibrixError) {
        self.metadata = metadata
        self.extract = extract
        self.connection = connection
        guard let deletes = try entries(areDeletes: true), !deletes.isEmpty, let data = try entries(areDeletes: false)
        else { return nil }
        self.data = data
        self.deletes = deletes
    }

    /// nil where a delete is neither a Parquet file nor a vector.
    private func entries(areDeletes: Bool) throws(LeibrixError) -> [Entry]? {
        var manifests: [Int64: [String: Int64]] = [:]
        for row in try connection.rows("SELECT partition_spec_id, manifest_path, sequence_number FROM \(extract.list) WHERE content = \(areDeletes ? 1 : 0)") {
            guard let path = row[1].text else { continue }
            manifests[row[0].int64 ?? 0, default: [:]][SourceAdapters.path(path)] = row[2].int64 ?? 0
        }
        var found: [Entry] = []
        for (specification, sequences) in manifests {
            let isPartitioned = isPartitioned(specification)
            let more = areDeletes ? "data_file.content, data_file.file_format, array_to_string(list_sort(data_file.equality_ids), ',')" : "0, 'PARQUET', ''"
            // Manifests from before version 3 have no such fields, and are not read in one scan with those that do.
            let vector = areDeletes ? "to_json(data_file) ->> 'referenced_data_file', (to_json(data_file) ->> 'content_offset')::BIGINT" : "NULL, NULL"
            let scans = (areDeletes && metadata["format-version"]?.integer != 2 ? sequences.keys.map { [$0] } : [sequences.keys.sorted()]).map {
                "read_avro(\(SQLText.files($0)))"
            }
            let rows = try scans.map { scan throws(LeibrixError) in
                try connection.rows(
                    "SELECT filename, data_file.file_path, sequence_number, to_json(data_file.partition)::VARCHAR, \(more), \(vector) FROM \(scan) WHERE status <> 2")
            }
            for row in rows.joined() {
                guard let manifest = row[0].text, let path = row[1].text else { return nil }
                var vector: (data: String, place: DeletionVector.Place)?
                if row[5].text?.uppercased() != "PARQUET" {
                    guard let data = row[7].text, let offset = row[8].int64 else { return nil }
                    vector = (data, .file(SourceAdapters.path(path), offset: Int(offset)))
                }
                // A file that its manifest added has the manifest's number.
                found.append(
                    Entry(
                        path: path, sequence: row[2].int64 ?? sequences[manifest] ?? 0, partition: isPartitioned ? "\(specification) \(row[3].text ?? "")" : nil,
                        isEquality: row[4].int64 == 2, fields: row[6].text ?? "", vector: vector))
            }
        }
        return found
    }

    private func isPartitioned(_ specification: Int64) -> Bool {
        let found = metadata["partition-specs"]?.array?.first { $0["spec-id"]?.integer == specification }
        return (found?["fields"]?.array ?? []).contains { $0["transform"]?.string != "void" }
    }

    /// nil where a delete compares other columns than those of `paths`, by field id, or files are not known by the manifests' names.
    private func relation(_ columns: [ColumnDefinition], _ paths: [Int64: [String]]) throws(LeibrixError) -> String? {
        // These names are the scan's own.
        guard !columns.contains(where: { ["filename", "file_row_number"].contains($0.foldedName) }) else { return nil }
        let scan = try extract.call("iceberg_scan", where: "content = 0")
        let files = Self.list(data)
        let counted = try connection.rows("SELECT count(*), count(l.path) FROM \(scan) f LEFT JOIN (\(files)) l ON l.path = f.filename").first
        guard let counted, counted[0] == counted[1] else { return nil }
        var joins = ["\(scan) f JOIN (\(files)) l ON l.path = f.filename"]
        let positions = deletes.filter { !$0.isEquality && $0.vector == nil }.map { SourceAdapters.path($0.path) }
        if !positions.isEmpty {
            joins.append(
                "ANTI JOIN (SELECT file_path, pos FROM read_parquet(\(SQLText.files(positions)))) p ON p.file_path = f.filename AND p.pos = f.file_row_number")
        }
        let kinds = Dictionary(grouping: deletes.filter(\.isEquality)) { Kind(fields: $0.fields, isGlobal: $0.partition == nil) }
        for (number, kind) in kinds.enumerated() {
            let ids = kind.key.fields.split(separator: ",").compactMap { Int64($0) }
            let compared = ids.compactMap { paths[$0].map { Self.value($0, of: "f") } }
            guard !ids.isEmpty, compared.count == ids.count, let keys = try keys(ids, kind.value) else { return nil }
            joins.append(Self.join("e\(number)", kind.value, keys, compared, isGlobal: kind.key.isGlobal))
        }
        joins.append(try DeletionVector.filter(deletes.compactMap(\.vector), file: "f.filename", row: "f.file_row_number", connection))
        return "(SELECT \(columns.map { "f." + sqlIdentifier($0.name) }.joined(separator: ", ")) FROM \(joins.joined(separator: " ")))"
    }

    /// Rows whose values an equality delete of a later number has.
    private static func join(_ name: String, _ files: [Entry], _ keys: String, _ compared: [String], isGlobal: Bool) -> String {
        var conditions = ["l.sequence < \(name).sequence"] + compared.enumerated().map { "\($1) IS NOT DISTINCT FROM \(name).k\($0)" }
        if !isGlobal { conditions.append("l.\"partition\" = \(name).\"partition\"") }
        return """
            ANTI JOIN (SELECT r.* EXCLUDE (path), "partition", max(sequence) AS sequence
              FROM (\(keys)) r JOIN (\(list(files, isStripped: true))) d ON d.path = r.path GROUP BY ALL) \(name)
            ON \(conditions.joined(separator: " AND "))
            """
    }

    private static func list(_ files: [Entry], isStripped: Bool = false) -> String {
        let columns = [
            SQLText.unnested(files.map { .string(isStripped ? SourceAdapters.path($0.path) : $0.path) }, "VARCHAR", "path"),
            SQLText.unnested(files.map { .integer($0.sequence) }, "BIGINT", "sequence"),
            SQLText.unnested(files.map { .optional($0.partition) }, "VARCHAR", "partition"),
        ]
        return "SELECT " + columns.joined(separator: ", ")
    }

    private static func value(_ path: [String], of relation: String) -> String { SQLText.field(path.dropFirst(), of: "\(relation).\(sqlIdentifier(path[0]))") }

    /// A query of `path`, and the fields as k0, k1 and so on; nil where a file lacks one. Files have them under the names of their own day.
    private func keys(_ ids: [Int64], _ files: [Entry]) throws(LeibrixError) -> String? {
        let nodes = try connection.rows(
            """
            SELECT file_name, name, num_children, field_id FROM parquet_schema(\(SQLText.files(files.map { SourceAdapters.path($0.path) })))
            WHERE column_id > 0 ORDER BY column_id
            """)
        var filesByCells: [String: [String]] = [:]
        for (file, nodes) in Dictionary(grouping: nodes, by: { $0[0].text ?? "" }) {
            // Each node stands before its children.
            var (paths, parents): ([Int64: [String]], [[String]]) = ([:], [])
            for node in nodes {
                let path = (parents.popLast() ?? []) + [node[1].text ?? ""]
                if let id = node[3].int64 { paths[id] = path }
                parents += repeatElement(path, count: min(Int(max(node[2].int64 ?? 0, 0)), nodes.count))
            }
            let cells = ids.enumerated().compactMap { place, id in paths[id].map { "\(Self.value($0, of: "r")) AS k\(place)" } }
            guard cells.count == ids.count else { return nil }
            filesByCells[cells.joined(separator: ", "), default: []].append(file)
        }
        let options = "union_by_name = true, hive_partitioning = false, filename = '__lbx_path'"
        return filesByCells.map { "SELECT __lbx_path AS path, \($0) FROM read_parquet(\(SQLText.files($1)), \(options)) r" }.joined(separator: " UNION ALL ")
    }
}
