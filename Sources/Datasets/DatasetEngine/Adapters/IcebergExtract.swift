// A snapshot with some of its manifests: metadata of our own that names a list of our own. DuckDB's extension reads every manifest of a table
// each time it is asked anything; of a table that thousands of small commits made it then reads no more than what is wanted.
internal import Base
internal import Catalog
internal import DuckDBKit
internal import LakeFormats
internal import Platform

struct IcebergExtract: Sendable {
    private static let history: Set<String> = [
        "snapshots", "snapshot-log", "metadata-log", "refs", "statistics", "partition-statistics",
    ]

    let document: IcebergMetadata
    /// The document's, with stand-ins for the types that the extension lacks.
    let metadata: JSON
    private let snapshot: JSON
    private let list: IcebergManifestList
    private let pinned: String?
    private let connection: Connection
    /// The schema that the extension reads by. Files know their columns by id, so it need not be one of the table's.
    var fields: [JSON]

    /// A `pinned` snapshot is read with its own schema, not with the table's newest.
    init(
        _ document: IcebergMetadata, snapshot: JSON, _ list: IcebergManifestList, pinned: String?,
        _ connection: Connection
    ) {
        (self.document, self.snapshot, self.list) = (document, snapshot, list)
        (self.pinned, self.connection) = (pinned, connection)
        metadata = document.json.merging(IcebergTypes.changes(to: document.json))
        fields = IcebergSchema.fields(metadata, snapshot: pinned)
    }

    /// Calls a function of the extension's over some manifests, by their `listedPath`.
    func call(_ function: String, manifests: [String]) throws(LeibrixError) -> String {
        let wanted: String = SQLText.unnested(manifests.sorted(), "path")
        let path: String = try list.write(where: "manifest_path IN (SELECT \(wanted))", for: document, connection)
        let schemaID: Int64? = IcebergSchema.number(metadata, snapshot: pinned)
        let schemas: [JSON] = (metadata["schemas"]?.array ?? []).map {
            $0["schema-id"]?.integer == schemaID ? $0.merging(["fields": .array(fields)]) : $0
        }
        let changes: JSON = [
            "current-snapshot-id": snapshot["snapshot-id"] ?? .null, "schemas": .array(schemas),
            "snapshots": [snapshot.merging(["manifest-list": .string(path)])],
        ]
        let extract: JSON = JSON.object((metadata.members ?? []).filter { !Self.history.contains($0.name) })
            .merging(changes).merging(IcebergTransforms.changes(to: metadata, columns: fields))
        let arguments: String = document.arguments(file: try IcebergAdapter.copy(extract, connection), pinned: pinned)
        return function == "iceberg_scan" ? document.scan(arguments) : "\(function)(\(arguments))"
    }
}

extension IcebergManifestList {
    /// Writes a list of the manifests of which `condition` holds, for this request. Returns what metadata names it by.
    func write(where condition: String, for document: IcebergMetadata, _ connection: Connection) throws(LeibrixError)
        -> String
    {
        let path = "\(try LoaderDatabase.notes(of: connection))/\(MarkHash.of([relation, condition])).avro"
        let (names, ids) = (Self.fields.map { $0.key }, Self.fields.map { "\($0.key): \($0.value)" })
        try connection.execute(
            """
            COPY (SELECT \(names.joined(separator: ", ")) FROM \(completeRelation) WHERE \(condition)) TO \(sqlString(path))
            (FORMAT avro, FIELD_IDS {\(ids.joined(separator: ", "))})
            """)
        return document.movedFolder == nil ? path : "/metadata/" + document.fromMetadataFolder(path)
    }
}

extension IcebergMetadata {
    /// The path by which DuckDB's own readers open a file that a manifest names.
    func scanPath(_ written: String) -> String { SourceAdapters.path(location(written)) }

    /// The arguments of the extension's functions for this table's metadata file, or for a copy of it.
    func arguments(file: String, pinned: String?) -> String {
        let snapshot: String = pinned.map { ", snapshot_from_id = \($0)" } ?? ""
        guard let folder = movedFolder else { return sqlString(file) + snapshot }
        // The extension finds moved files only by the table's folder, and takes the metadata's path from there.
        let version: String = file.hasPrefix(folder + "/metadata/") ? file.fileName : fromMetadataFolder(file)
        return "\(sqlString(folder + detour)), version = \(sqlString(version)), version_name_format = '%s%s', "
            + "allow_moved_paths = true" + snapshot
    }

    /// A scan must be told which names the table's mapping has: see unmapped_columns.hpp.
    func scan(_ arguments: String) -> String {
        let paths: [String] = IcebergSchema.mappedPaths(json).map { SQLText.list($0) }
        return "iceberg_scan(\(arguments), lbx_mapped_names = [\(paths.joined(separator: ", "))])"
    }

    /// The extension would append paths that begin with "data" whole: see moved_tables.hpp.
    private var detour: String {
        let written: String = SourceAdapters.path(json["location"]?.string ?? "")
        let isMisread: Bool = SourceAdapters.isLocal(movedFolder ?? "") && written.lowercased().hasPrefix("data")
        return isMisread ? "/__lbx_moved/\(written)/__lbx_moved" : ""
    }

    /// A local path, relative to the metadata folder of a moved table.
    fileprivate func fromMetadataFolder(_ path: String) -> String {
        let own: String = (movedFolder ?? "") + "/metadata/"
        let depth: Int = ((Files.resolved(own) ?? own) + detour).split(separator: "/").count
        return String(repeating: "../", count: depth) + path.dropFirst()
    }
}
