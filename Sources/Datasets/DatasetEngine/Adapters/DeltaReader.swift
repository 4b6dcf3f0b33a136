// Data files of a Delta table, read as Parquet with what the log says of them: names, partition values, deletion vectors.
//
// `delta_scan` reads a whole version, and most tables. This reads some of the files, and tables that it refuses (`void` columns) or
// misreads (lists as Hive and Spark's legacy format write them come as lists of NULLs).
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import LakeFormats

struct DeltaReader: Sendable {
    private let folder: String
    private let schema: DeltaSchema
    private let fields: [DeltaType.Field]
    private let lakes: LakeContext
    private let connection: Connection

    /// nil for a table with a feature or a type that is not known here.
    init?(folder: String, _ state: DeltaState, _ schema: DeltaSchema, _ lakes: LakeContext, _ connection: Connection) {
        guard state.unknownReaderFeatures.allSatisfy({ $0 == DeltaSchema.shredding }),
            case .structure(let fields)? = schema.type, !fields.isEmpty
        else { return nil }
        self.folder = folder
        self.fields = fields
        (self.lakes, self.connection) = (lakes, connection)
        self.schema = schema
    }

    /// The table's columns without a row.
    var empty: String { "(SELECT \(fields.map { "NULL::\($0.type.sql(by: \.name)) AS \(sqlIdentifier($0.name))" }.joined(separator: ", ")) WHERE false)" }

    /// A FROM item for these files. `scan` is another one for the same, which is preferred where it is right.
    func relation(_ files: [DeltaFile], scan: String?) throws(LeibrixError) -> String {
        guard !files.isEmpty else { return empty }
        let stored = files.map { SourceFile(uri: $0.location(in: folder), mark: "\(folder)|\($0.path)|\($0.bytes ?? 0)|\($0.modifiedMS ?? 0)") }
        let footers = try ParquetFooters(stored, lakes, connection)
        if let scan, !footers.forms.values.contains(where: { $0.needsRewrite || $0.hasLegacyLists }) { return scan }
        let paths = try footers.readable(stored.map(\.uri))
        var vectors: [(data: String, place: DeletionVector.Place)] = []
        for (file, path) in zip(files, paths) { if let place = try file.vectorPlace(in: folder) { vectors.append((path, place)) } }
        var (values, absent, log): ([String], [String], [String]) = ([], ["NULL AS __lbx_path"], [SQLText.unnested(paths, "__lbx_path")])
        for field in fields {
            let (name, type) = (sqlIdentifier(field.stored), field.type.sql(by: \.stored))
            let isPartition = schema.isPartition(field.name)
            if isPartition { log.append(SQLText.unnested(files.map { $0.partitionValue(field.stored) }, "VARCHAR", field.stored)) }
            // Columns and fields that came after all of these files.
            absent.append("NULL\(field.type.isNested ? "::" + type : "") AS \(name)")
            values.append("\(field.type.renamed("CAST(\(isPartition ? "l" : "f").\(name) AS \(type))")) AS \(sqlIdentifier(field.name))")
        }
        let options = "union_by_name = true, hive_partitioning = false, filename = '__lbx_path', file_row_number = \(!vectors.isEmpty)"
        return """
            (SELECT \(values.joined(separator: ", "))
            FROM (FROM read_parquet(\(SQLText.files(paths)), \(options)) UNION ALL BY NAME SELECT \(absent.joined(separator: ", ")) WHERE false) f
            \(log.count > 1 ? "JOIN (SELECT \(log.joined(separator: ", "))) l ON l.__lbx_path = f.__lbx_path" : "")
            \(try DeletionVector.filter(vectors, file: "f.__lbx_path", row: "f.file_row_number", connection)))
            """
    }
}
