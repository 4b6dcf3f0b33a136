// Reads Parquet files as the table that their metastore defines. Columns are matched by name whatever their case, a
// column that a file lacks is NULL, and the values of partition keys come from the metastore.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Metastores

struct HiveReader: Sendable {
    private let snapshot: HiveSnapshot
    private let footers: ParquetFooters
    private let stored: [ColumnDefinition]
    /// The partition keys, each with its place among a partition's values.
    private let keys: [(place: Int, column: ColumnDefinition)]
    /// The columns of the files, by `KnownFooters.Form.schema`.
    private var written: [String: [DataType.Field]] = [:]

    init(_ snapshot: HiveSnapshot, _ files: [SourceFile], _ lakes: LakeContext, _ connection: Connection)
        throws(LeibrixError)
    {
        self.snapshot = snapshot
        stored = snapshot.schema.columns.compactMap(\.definition)
        keys = snapshot.schema.partitionKeys.enumerated().compactMap { place, key in key.definition.map { (place, $0) }
        }
        footers = try ParquetFooters(SourceFiles.ordered(files), lakes, connection)
        var counted: [SourceFile] = files
        try footers.fill(&counted, timeColumn: nil)
        // Writers leave files without rows, whose columns do not matter.
        for file in counted where file.rows != 0 {
            guard let form = footers.forms[file.uri.bytewise], written[form.schema] == nil else { continue }
            let scan: String =
                "read_parquet(\(SQLText.files(try footers.readable([form.path]))), hive_partitioning = false)"
            let columns: [ColumnDefinition] = try SourceAdapters.columns(of: scan, connection)
            guard !Set(columns.map(\.foldedName)).isDisjoint(with: stored.map(\.foldedName)) else {
                throw LeibrixError(
                    .incompatibleSchema, "\(form.path) has none of the columns that the catalog lists for its table",
                    hint:
                        "Columns are matched by name. A catalog of type 'files' reads the files with their own columns."
                )
            }
            try refuseAmbiguous(columns, of: form.path, connection)
            written[form.schema] = columns.map { DataType.Field($0.name, $0.type) }
        }
    }

    /// Of a file's "ID" and "id", DuckDB calls the second "id_1", and the first would pass for the table's column.
    private func refuseAmbiguous(_ found: [ColumnDefinition], of path: String, _ connection: Connection)
        throws(LeibrixError)
    {
        let renamed: Set<String> = Set(stored.map { $0.foldedName + "_1" })
        for column in found where renamed.contains(column.foldedName) {
            let schema: String = "parquet_schema(\(SQLText.files(try footers.readable([path]))))"
            guard try connection.rows("SELECT 1 FROM \(schema) WHERE name = \(sqlString(column.name))").isEmpty else {
                continue
            }
            throw LeibrixError(
                .incompatibleSchema, "\(path) has several columns named \"\(column.name.dropLast(2))\"",
                hint: "Columns are matched whatever their case. A catalog of type 'files' reads all of them.")
        }
    }

    private var columns: [ColumnDefinition] { stored + keys.map(\.column) }

    func table(_ poll: SourcePoll, timeColumn: String?) throws(LeibrixError) -> SourceTable {
        // Footers have statistics by the files' own names and types.
        let stated: [ColumnDefinition] = stored.filter { column in
            written.values.allSatisfy { $0.contains(DataType.Field(column.name, column.type)) }
        }
        let time: String? = timeColumn.map(ColumnDefinition.folded)
        var files: [SourceFile] = poll.files
        // Glue spells names in lower case, and each file has one spelling of its own.
        let isStored: Bool = stored.contains { $0.foldedName == time }
        let spellings: [String?] = Set(written.values.joined().map(\.name)).filter {
            isStored && ColumnDefinition.folded($0) == time
        }.sorted()
        for name in spellings.isEmpty ? [nil] : spellings {
            try footers.fill(&files, timeColumn: name, readsFolders: false)
        }
        let key: Int? = keys.first { $0.column.foldedName == time && $0.column.type == .date }?.place
        let hasExactTimes: Bool = stated.contains { $0.foldedName == time }
        for index in files.indices where !hasExactTimes {
            files[index].times = nil
            guard let key, let text = snapshot.values[files[index].mark]?[key],
                let day = Instant.parse(String(text.prefix(10)))
            else { continue }
            (files[index].timeBounds, files[index].mayHaveNullTimes) = (
                TimeBounds(minMS: day - 1, maxMS: day + 1), false
            )
        }
        let rows: Int64 = files.reduce(0) { $0 + ($1.rows ?? 0) }
        var table: SourceTable = SourceTable(
            snapshotID: poll.snapshotID, mark: poll.mark, relation: try relation([]), columns: columns, files: files,
            part: { (files) throws(LeibrixError) in try relation(files) }, isReadByParts: true, rowsTotal: rows,
            rowsTotalOrigin: "the files' footers", sharedMark: snapshot.definition,
            partitionColumns: Set(keys.map(\.column.foldedName)))
        if files.count == footers.forms.count { table.ranges = try footers.ranges(stated, rowsTotal: rows) }
        let unknown: [HiveSchema.Column] = (snapshot.schema.columns + snapshot.schema.partitionKeys).filter {
            $0.type == nil
        }
        table.refuse(unknown.map { RefusedColumn(name: $0.name, feature: "the type \($0.typeName)") })
        return table
    }

    private func relation(_ files: [SourceFile]) throws(LeibrixError) -> String {
        let files: [SourceFile] = files.filter { $0.rows != 0 }
        guard !files.isEmpty else {
            return
                "(SELECT \(columns.map { "NULL::\($0.type) AS \(sqlIdentifier($0.name))" }.joined(separator: ", ")) WHERE false)"
        }
        let groups: [String: [SourceFile]] = Dictionary(grouping: files) {
            footers.forms[$0.uri.bytewise]?.schema ?? ""
        }
        let scans: [String] = try groups.sorted { $0.key < $1.key }.map { (group) throws(LeibrixError) in
            try scan(group.value, written[group.key] ?? [])
        }
        return "(\(scans.joined(separator: " UNION ALL ")))"
    }

    /// Returns a query of files that have the same `fields`.
    private func scan(_ files: [SourceFile], _ fields: [DataType.Field]) throws(LeibrixError) -> String {
        var cells: [String] = stored.map { column in
            HiveConversion(column: column.name, file: files[0].uri)
                .member(DataType.Field(column.name, column.type), among: fields) { "f." + sqlIdentifier($0) }
        }
        var lists: [String] = [SQLText.unnested(try footers.readable(files.map(\.uri)), "path")]
        for (place, column) in keys {
            lists.append(
                SQLText.unnested(files.map { .optional(snapshot.values[$0.mark]?[place]) }, "VARCHAR", "p\(place)"))
            cells.append("CAST(p.p\(place) AS \(column.type))")
        }
        let paths: [String] = try footers.readable(SourceFiles.ordered(files).map(\.uri))
        return """
            SELECT \(zip(cells, columns).map { "\($0) AS \(sqlIdentifier($1.name))" }.joined(separator: ", "))
            FROM read_parquet(\(SQLText.files(paths)), hive_partitioning = false, filename = '__lbx_path') f
            \(keys.isEmpty ? "" : "JOIN (SELECT \(lists.joined(separator: ", "))) p ON p.path = f.__lbx_path")
            """
    }
}
