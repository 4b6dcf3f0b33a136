// Manifests are read by field id, since writers differ in the names and in the optional fields that they give them.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import LakeFormats

/// A manifest as its snapshot's list describes it.
struct IcebergManifest: Sendable {
    /// The Avro schema in a manifest's header.
    struct Schema: Sendable {
        let digest: String
        let json: JSON
    }

    /// As the list that the extension gets names it. For a manifest in a bucket this is a local copy.
    let listedPath: String
    /// For DuckDB's own readers.
    let scanPath: String
    /// Equal only for the same content.
    let key: String
    let hasDeletes: Bool
    let specID: Int64
    let sequence: Int64
    let snapshotID: Int64
    let schema: Schema
}

/// A data file or delete file that a snapshot has.
struct IcebergEntry: Sendable {
    enum Content: Sendable, Equatable {
        case data
        case positions
        /// The ids of the compared fields, in ascending order.
        case equality([Int64])
        case vector(data: String, offset: Int)
    }

    let path: String
    /// In lower case.
    let format: String
    let content: Content
    let rows: Int64
    let bytes: Int64
    /// The data sequence number, which decides what a delete applies to.
    let sequence: Int64
    /// Of the snapshot that added it.
    let snapshotID: Int64
    /// The spec's id and the values. nil for a file without a partition, and where partitions were not asked for.
    let partition: String?
    /// Its manifest's `listedPath`, and that manifest's sequence number.
    let manifest: String
    let age: Int64

    /// A file that is removed and added again may have other rows under the same name, but it has another commit.
    var mark: String { "\(path.bytewise)|\(rows)|\(bytes)|\(sequence)|\(snapshotID)" }

    var equalityIDs: [Int64]? { if case .equality(let ids) = content { ids } else { nil } }
}

extension IcebergManifest {
    /// The live entries of each manifest. All have the same schema, content and spec.
    static func entries(of manifests: [IcebergManifest], withPartitions: Bool, _ connection: Connection)
        throws(LeibrixError) -> [[IcebergEntry]]
    {
        guard let first = manifests.first else { return [] }
        let fileField: JSON? = field(2, "data_file", in: first.schema.json)
        let file: String = sqlIdentifier(fileField?["name"]?.string ?? "data_file")
        func own(_ id: Int64, _ name: String) -> String {
            field(id, name, in: first.schema.json)?["name"]?.string.map(sqlIdentifier) ?? "NULL"
        }
        func ofFile(_ id: Int64, _ name: String) -> String {
            field(id, name, in: fileField?["type"])?["name"]?.string.map { SQLText.field([$0], of: file) } ?? "NULL"
        }
        var partition: String = "NULL"
        if withPartitions {
            let fields: [JSON] = fields(of: field(102, "partition", in: fileField?["type"])?["type"])
            partition = try first.partitionText(fields, of: ofFile(102, "partition"), connection)
        }
        let rows: [[Value]] = try connection.rows(
            """
            SELECT file_index::BIGINT, \(ofFile(100, "file_path")), lower(\(ofFile(101, "file_format"))::VARCHAR),
              \(ofFile(103, "record_count")), \(ofFile(104, "file_size_in_bytes")), \(own(3, "sequence_number")),
              \(own(1, "snapshot_id")), \(partition), \(ofFile(134, "content")),
              array_to_string(list_sort(\(ofFile(135, "equality_ids"))::BIGINT[]), ','),
              \(ofFile(143, "referenced_data_file")), \(ofFile(144, "content_offset"))
            FROM read_avro(\(SQLText.list(manifests.map(\.scanPath)))) WHERE \(own(0, "status")) IS DISTINCT FROM 2
            """)
        var entries: [[IcebergEntry]] = manifests.map { _ in [] }
        for row in rows {
            let place = Int(row[0].int64 ?? 0)
            entries[place].append(try manifests[place].entry(row))
        }
        return entries
    }

    private func entry(_ row: [Value]) throws(LeibrixError) -> IcebergEntry {
        guard let path = row[1].text, let rows = row[3].int64 else { throw damaged("a file without a path or a count") }
        let format: String = row[2].text ?? "parquet"
        var content: IcebergEntry.Content = hasDeletes ? .positions : .data
        if hasDeletes, format == "puffin" {
            guard let data = row[10].text, let offset = row[11].int64 else {
                throw damaged("the deletion vector \(path) without its data file or offset")
            }
            content = .vector(data: data, offset: Int(offset))
        } else if hasDeletes, row[8].int64 == 2 {
            let ids: [Int64] = (row[9].text ?? "").split(separator: ",").compactMap { Int64($0) }
            guard !ids.isEmpty else { throw damaged("the equality delete \(path) without its columns") }
            content = .equality(ids)
        }
        // A file that this manifest added inherits the manifest's numbers.
        return IcebergEntry(
            path: path, format: format, content: content, rows: rows, bytes: row[4].int64 ?? 0,
            sequence: row[5].int64 ?? sequence, snapshotID: row[6].int64 ?? snapshotID,
            partition: row[7].text.map { "\(specID) \($0.bytewise)" }, manifest: listedPath, age: sequence)
    }

    /// An expression that is equal for equal partition values. Writers name and order the fields as they like, may
    /// give a day as a date or as its number, and keep a type that the table has widened since.
    private func partitionText(_ fields: [JSON], of partition: String, _ connection: Connection) throws(LeibrixError)
        -> String
    {
        guard !fields.isEmpty else { throw damaged("no partition values") }
        let ordered = fields.enumerated().sorted {
            ($0.element["field-id"]?.integer ?? 0, $0.offset) < ($1.element["field-id"]?.integer ?? 0, $1.offset)
        }
        let cells: [String] = ordered.map { SQLText.field([$0.element["name"]?.string ?? ""], of: partition) }
        let named: String = cells.enumerated().map { "\($1) AS p\($0)" }.joined(separator: ", ")
        let columns: [ColumnDefinition] = try SourceAdapters.columns(
            of: "(SELECT \(named) FROM read_avro(\(SQLText.list([scanPath]))))", connection)
        let values: [String] = zip(cells, columns).map { cell, column in
            switch column.type.base {
            case .date: "(\(cell) - DATE '1970-01-01')"
            case .time, .timestamp, .timestampTZ: "epoch_us(\(cell))"
            case .timestampNanos: "epoch_ns(\(cell))"
            case .real: "\(cell)::DOUBLE"
            case .uuid: "replace(\(cell)::VARCHAR, '-', '')"
            case .blob: "lower(hex(\(cell)))"
            default: cell
            }
        }
        return "to_json([\(values.map { "\($0)::VARCHAR" }.joined(separator: ", "))])::VARCHAR"
    }

    private func damaged(_ what: String) -> LeibrixError {
        LeibrixError(
            .sourceCorrupt, "a manifest of snapshot \(snapshotID) has \(what)",
            hint: "Rewrite the table's manifests at the source.")
    }

    /// Of an Avro record, which may be optional.
    private static func fields(of type: JSON?) -> [JSON] {
        (type?.array ?? [type ?? .null]).firstNonNil { $0["fields"]?.array } ?? []
    }

    private static func field(_ id: Int64, _ name: String, in type: JSON?) -> JSON? {
        let all: [JSON] = fields(of: type)
        return all.first { $0["field-id"]?.integer == id } ?? all.first { $0["name"]?.string == name }
    }
}
