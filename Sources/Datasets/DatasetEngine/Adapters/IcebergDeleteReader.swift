// Applies an Iceberg table's deletes with hash joins. DuckDB's extension reads only the data files here, by a list that has
// no deletes: it would compare each row with each equality delete, and apply some of them to the wrong files.
//
//   SELECT columns FROM (iceberg_scan(data manifests), with each row's file, sequence number and partition) f
//   ANTI JOIN position deletes ON file and position, and f.sequence <= theirs
//   ANTI JOIN equality deletes ON their columns, and partition, and f.sequence < theirs     for each set of columns
//   LEFT JOIN deletion vectors … WHERE the row's bit is not set
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import LakeFormats
internal import Platform

final class IcebergDeleteReader: Sendable {
    /// Deletes by the same columns, for one partition each or for the whole table.
    private struct Kind: Hashable {
        var ids: [Int64]
        var isGlobal: Bool
    }

    /// A column of one of these names would hide the scan's own.
    private static let scanNames: Set<String> = ["filename", "file_row_number"]

    private let deletes: IcebergDeletes
    private let extract: IcebergExtract
    /// One for each of the extract's fields.
    private let columns: [ColumnDefinition]
    private let connection: Connection
    /// The fields of the equality deletes that were opened: by `bytewise` path, then by id.
    private let openedFields: Lock<[String: [Int64: [String]]]> = Lock([:])

    init(_ deletes: IcebergDeletes, _ extract: IcebergExtract, columns: [ColumnDefinition], _ connection: Connection)
        throws(LeibrixError)
    {
        (self.deletes, self.extract, self.columns, self.connection) = (deletes, extract, columns, connection)
        guard let folder = extract.document.movedFolder, !SourceAdapters.isLocal(folder) else { return }
        throw LeibrixError(
            .notSupported, "the Iceberg table \(folder) has both relative paths and equality deletes",
            hint: "Such a table is read only from a disk. Rewrite its paths, or compact it at the source.")
    }

    /// A FROM item for all files of some manifests.
    func relation(of data: [IcebergEntry]) throws(LeibrixError) -> String {
        let (manifests, applying) = (Array(Set(data.map(\.manifest))), deletes.applying(to: data))
        guard !applying.isEmpty else { return try extract.call("iceberg_scan", manifests: manifests) }
        var reading: IcebergExtract = extract
        reading.fields = try fields(with: Set(applying.flatMap { $0.equalityIDs ?? [] }))
        let scan: String = try reading.call("iceberg_scan", manifests: manifests)
        let scanned: [ColumnDefinition] = try SourceAdapters.columns(of: scan, connection)
        try Invariant.require(scanned.count == reading.fields.count, "a scan has a column for each field of its schema")
        let files: [IcebergEntry] = try Self.distinct(data)
        var clauses: [String] = [rows(of: scan, files), positionJoin(applying.filter { $0.content == .positions })]
        let kinds: [Kind: [IcebergEntry]] = Dictionary(grouping: applying.filter { $0.equalityIDs != nil }) {
            Kind(ids: $0.equalityIDs ?? [], isGlobal: $0.partition == nil)
        }
        let values: [Int64: String] = Self.values(of: reading.fields, scanned)
        for (number, kind) in kinds.enumerated() {
            let compared: [String] = kind.key.ids.compactMap { values[$0] }
            clauses.append(try equalityJoin("e\(number)", kind.key, kind.value, compared, scan: scan))
        }
        let vectors: [(data: String, place: DeletionVector.Place)] = files.flatMap { file in
            deletes.vectors(of: file).map {
                (IcebergDeletes.plainPath(file.path), .file(extract.document.scanPath($0.path), offset: $0.offset))
            }
        }
        clauses.append(try DeletionVector.filter(vectors, file: "f.__lbx_file", row: "f.__lbx_row", connection))
        // The cast takes out the dropped fields that were put back into a structure.
        let cells: [String] = zip(columns, scanned).map { column, read in
            let cell: String = "f." + sqlIdentifier(read.name)
            return (read.type == column.type ? cell : "CAST(\(cell) AS \(column.type))")
                + " AS \(sqlIdentifier(column.name))"
        }
        return "(SELECT \(cells.joined(separator: ", ")) FROM \(clauses.joined(separator: " ")))"
    }

    /// A row names only its file's path, so the entries of one path must agree in what decides their deletes.
    private static func distinct(_ data: [IcebergEntry]) throws(LeibrixError) -> [IcebergEntry] {
        var byPath: [String: IcebergEntry] = [:]
        for file in data {
            guard let other = byPath.updateValue(file, forKey: IcebergDeletes.plainPath(file.path).bytewise),
                other.sequence != file.sequence || other.partition != file.partition
            else { continue }
            throw LeibrixError(
                .sourceCorrupt, "the table has deletes, and lists the data file \(file.path) twice",
                hint: "Remove one of the two entries at the source.")
        }
        return Array(byPath.values)
    }

    /// The scan's rows as `f`. A row of an unknown file fails the statement, since its deletes would be missed.
    private func rows(of scan: String, _ files: [IcebergEntry]) -> String {
        // The scan puts a moved table's folder in the place of what stands before "data".
        let prefix: String = extract.document.movedFolder == nil ? "^file:(//)?" : "(?i)^(.*/)?data/"
        func known(_ cell: String) -> String {
            "CASE WHEN l.path IS NULL THEN error('no manifest lists ' || s.filename) ELSE l.\(cell) END"
        }
        return """
            (SELECT s.*, s.file_row_number AS __lbx_row, \(known("path")) AS __lbx_file,
              \(known("sequence")) AS __lbx_sequence, l.tuple AS __lbx_partition
            FROM \(scan) s LEFT JOIN (\(Self.list(files, path: IcebergDeletes.plainPath))) l
              ON regexp_replace(l.path, '\(prefix)', '') = regexp_replace(s.filename, '\(prefix)', '')) f
            """
    }

    private func positionJoin(_ files: [IcebergEntry]) -> String {
        guard !files.isEmpty else { return "" }
        let paths: String = SQLText.files(files.map { extract.document.scanPath($0.path) })
        return """
            ANTI JOIN (SELECT regexp_replace(file_path, '^file:(//)?', '') AS path, pos,
              \(files.map(\.sequence))[file_index::BIGINT + 1] AS sequence
              FROM read_parquet(\(paths), hive_partitioning = false)) p
            ON p.path = f.__lbx_file AND p.pos = f.__lbx_row AND f.__lbx_sequence <= p.sequence
            """
    }

    private func equalityJoin(_ name: String, _ kind: Kind, _ files: [IcebergEntry], _ compared: [String], scan: String)
        throws(LeibrixError) -> String
    {
        let named: String = compared.enumerated().map { "\($1) AS k\($0)" }.joined(separator: ", ")
        let types: [DataType] = try SourceAdapters.columns(of: "(SELECT \(named) FROM \(scan) f)", connection).map(
            \.type)
        var conditions: [String] = zip(compared, types).enumerated().map {
            "\(Self.key($1.0, $1.1)) IS NOT DISTINCT FROM \(name).k\($0)"
        }
        conditions.append("f.__lbx_sequence < \(name).sequence")
        if !kind.isGlobal { conditions.append("f.__lbx_partition = \(name).tuple") }
        return """
            ANTI JOIN (SELECT r.* EXCLUDE (path), tuple, max(sequence) AS sequence
              FROM (\(try keys(kind.ids, types, files))) r
              JOIN (\(Self.list(files, path: extract.document.scanPath))) d ON d.path = r.path GROUP BY ALL) \(name)
            ON \(conditions.joined(separator: " AND "))
            """
    }

    /// The specification forbids floats as delete columns. Writers that allow them mean Java's equality, in which -0.0 is
    /// not 0.0, and all NaNs are one.
    private static func key(_ value: String, _ type: DataType) -> String {
        type == .real || type == .double ? "replace(CAST(\(value) AS VARCHAR), '-nan', 'nan')" : value
    }

    private static func list(_ files: [IcebergEntry], path: (String) -> String) -> String {
        let columns: [String] = [
            SQLText.unnested(files.map { path($0.path) }, "path"),
            SQLText.unnested(files.map { .integer($0.sequence) }, "BIGINT", "sequence"),
            SQLText.unnested(files.map { .optional($0.partition) }, "VARCHAR", "tuple"),
        ]
        return "SELECT " + columns.joined(separator: ", ")
    }
}

// The schema that data files are read by.
extension IcebergDeleteReader {
    /// The extract's fields, and behind them the compared ones that were dropped: a delete still applies to those.
    private func fields(with compared: Set<Int64>) throws(LeibrixError) -> [JSON] {
        var fields: [JSON] = extract.fields.map {
            Self.scanNames.contains(ColumnDefinition.folded($0["name"]?.string ?? "")) ? Self.renamed($0) : $0
        }
        let schemas: [[JSON]] = (extract.metadata["schemas"]?.array ?? []).map { $0["fields"]?.array ?? [] }
        for id in compared.sorted() where IcebergSchema.paths(fields)[id] == nil {
            guard let earlier = schemas.last(where: { IcebergSchema.paths($0)[id] != nil }) else {
                throw LeibrixError(
                    .notSupported, "an equality delete compares the field \(id), which none of the table's schemas has",
                    hint: "Compact the table at the source, which applies its deletes.")
            }
            fields = Self.restoring(id, from: earlier, into: fields)
        }
        return fields
    }

    private static func restoring(_ id: Int64, from earlier: [JSON], into fields: [JSON]) -> [JSON] {
        guard let old = earlier.first(where: { IcebergSchema.paths([$0])[id] != nil }) else { return fields }
        guard let place = fields.firstIndex(where: { $0["id"]?.integer == old["id"]?.integer }) else {
            return fields + [renamed(old).merging(["required": false])]
        }
        let type: JSON = fields[place]["type"] ?? .null
        let inner: [JSON] = restoring(id, from: old["type"]?["fields"]?.array ?? [], into: type["fields"]?.array ?? [])
        var changed: [JSON] = fields
        changed[place] = fields[place].merging(["type": type.merging(["fields": .array(inner)])])
        return changed
    }

    private static func renamed(_ field: JSON) -> JSON {
        field.merging(["name": .string("__lbx_field_\(field["id"]?.integer ?? 0)")])
    }

    /// An expression over `f` for each field, by id.
    private static func values(of fields: [JSON], _ scanned: [ColumnDefinition]) -> [Int64: String] {
        var values: [Int64: String] = [:]
        for (field, column) in zip(fields, scanned) {
            for (id, path) in IcebergSchema.paths([field]) {
                values[id] = SQLText.field(path.dropFirst(), of: "f." + sqlIdentifier(column.name))
            }
        }
        return values
    }
}

// The rows of equality deletes.
extension IcebergDeleteReader {
    /// A query of `path`, and the fields as k0, k1 and so on. Files have them under the names and types of their own day.
    private func keys(_ ids: [Int64], _ types: [DataType], _ files: [IcebergEntry]) throws(LeibrixError) -> String {
        let paths: [String] = files.map { extract.document.scanPath($0.path) }
        try open(openedFields.withLock { opened in paths.filter { opened[$0.bytewise] == nil } })
        var filesByCells: [String: [String]] = [:]
        for path in paths {
            let fields: [Int64: [String]] = openedFields.withLock { $0[path.bytewise] } ?? [:]
            var cells: [String] = []
            for (id, type) in zip(ids, types) {
                guard let names = fields[id] else {
                    throw LeibrixError(
                        .sourceCorrupt, "the equality delete \(path) lacks the field \(id), which it is to compare",
                        hint: "Repair the table at the source.")
                }
                let cell: String = SQLText.field(names.dropFirst(), of: "r." + sqlIdentifier(names[0]))
                cells.append("\(Self.key("CAST(\(cell) AS \(type))", type)) AS k\(cells.count)")
            }
            filesByCells[cells.joined(separator: ", "), default: []].append(path)
        }
        let options: String = "union_by_name = true, hive_partitioning = false, filename = '__lbx_path'"
        return filesByCells.map {
            "SELECT __lbx_path AS path, \($0) FROM read_parquet(\(SQLText.files($1)), \(options)) r"
        }
        .joined(separator: " UNION ALL ")
    }

    private func open(_ paths: [String]) throws(LeibrixError) {
        guard !paths.isEmpty else { return }
        let nodes: [[Value]] = try connection.rows(
            """
            SELECT DISTINCT file_name, name, num_children, field_id, column_id FROM parquet_schema(\(SQLText.files(paths)))
            WHERE column_id > 0 ORDER BY column_id
            """)
        for (file, nodes) in Dictionary(grouping: nodes, by: { ($0[0].text ?? "").bytewise }) {
            // Each node stands before its children.
            var (fields, parents, names): ([Int64: [String]], [[String]], Set<[String]>) = ([:], [], [])
            for node in nodes {
                let path: [String] = (parents.popLast() ?? []) + [node[1].text ?? ""]
                if let id = node[3].int64 { fields[id] = path }
                names.insert(path)
                parents += repeatElement(path, count: min(Int(max(node[2].int64 ?? 0, 0)), nodes.count))
            }
            let found: [Int64: [String]] = fields.isEmpty ? fieldsByName(among: names) : fields
            openedFields.withLock { $0[file] = found }
        }
    }

    /// For a file without field ids: by the table's name mapping, or else by its schema.
    private func fieldsByName(among names: Set<[String]>) -> [Int64: [String]] {
        var fields: [Int64: [String]] = IcebergSchema.paths(extract.fields).filter { names.contains($0.value) }
        for (id, entry) in IcebergSchema.nameMapping(extract.metadata) {
            fields[id] = (entry["names"]?.array ?? []).map { [$0.string ?? ""] }.first(where: names.contains)
        }
        return fields
    }
}
