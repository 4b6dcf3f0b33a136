// A folder or bucket of Parquet files. Table NAME is NAME.parquet, or the files under NAME/ (hive partitions included).
//
// A snapshot is the list of files with size, modification time and inode (object stores: size, time and ETag). Files may be
// replaced under their names, so the list is taken again after reading. Row counts and bounds come from the footers.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform

struct ParquetAdapter: SourceAdapter {
    let catalog: CatalogSpec
    let lakes: LakeContext
    private var root: String { SourceAdapters.path(catalog["uri"] ?? "") }

    var extensions: [String] { [] }
    var readsInTransaction: Bool { false }
    var mayChangeWhileReading: Bool { true }
    var marksAreExact: Bool { true }


    func tables(_ connection: Connection) throws(LeibrixError) -> [[String]] {
        try SourceAdapters.requireFolder(root, catalog)
        let listing = try FolderListing(below: root, LoaderFiles(catalog, lakes, connection))
        if let table = listing.firstTable, table.folder == root { throw table.format.refusal(root) }
        // A table of another format is listed, so that its import says why it is not read.
        var names = Set(
            listing.formats.keys.compactMap { SourceFiles.steps(to: $0, from: root).first }.map(Self.tableName))
        for (name, files) in Dictionary(grouping: listing.files, by: { SourceFiles.steps(to: $0.uri, from: root)[0] }) {
            if try !parquet(files, connection).isEmpty { names.insert(Self.tableName(name)) }
        }
        return names.sorted().map { [$0] }
    }

    /// Of a file, or of a folder, which Spark's users like to call x.parquet.
    private static func tableName(_ name: String) -> String {
        DataFileName(name).format == "parquet" ? DataFileName(name).stem : name
    }

    private func parquet(_ files: [SourceFile], _ connection: Connection) throws(LeibrixError) -> [SourceFile] {
        try DataFileName.dataFiles(files, connection).filter { $0.format == "parquet" }
    }

    func poll(_ table: [String], pinned: String?, _ connection: Connection) throws(LeibrixError) -> SourcePoll {
        try SourceAdapters.refuseSnapshot(pinned, catalog)
        let files = try files(of: table, connection)
        guard !files.isEmpty else { throw try SourceAdapters.noTable(table, catalog, tables(connection)) }
        try TableFormat.refuseByNames(files)
        let mark = MarkHash.of(files.map(\.mark))
        return SourcePoll(mark: mark, snapshotID: mark, files: files)
    }

    /// A folder that has only grown is at an earlier state without its newest files.
    func poll(_ table: [String], again mark: String, newest: SourcePoll, _ connection: Connection) throws(LeibrixError)
        -> SourcePoll?
    {
        var files = newest.files
        for _ in 0..<DatasetLimits.laterFilesMax {
            guard files.count > 1, let last = files.indices.max(by: { (files[$0].age, $0) < (files[$1].age, $1) })
            else { break }
            files.remove(at: last)
            if MarkHash.of(files.map(\.mark)) == mark { return SourcePoll(mark: mark, snapshotID: mark, files: files) }
        }
        return nil
    }

    private func files(of table: [String], _ connection: Connection) throws(LeibrixError) -> [SourceFile] {
        try SourceAdapters.requireFolder(root, catalog)
        let base = ([root] + table).joined(separator: "/")
        let lake = LoaderFiles(catalog, lakes, connection)
        if let file = try lake.file(base + ".parquet", lists: true) { return [file] }
        for folder in [base, base + ".parquet"] {
            let listing = try FolderListing(below: folder, lake)
            if let table = listing.firstTable { throw table.format.refusal(table.folder) }
            let files = try parquet(listing.committedFiles(lake), connection)
            if !files.isEmpty { return files }
        }
        let parent = ([root] + table.dropLast()).joined(separator: "/")
        let similar = try lake.files(in: parent, prefix: base.fileName)
        return try parquet(similar.filter { Self.tableName($0.name) == base.fileName }, connection)
    }

    func explained(_ error: LeibrixError, _ table: [String], _ connection: Connection) -> LeibrixError {
        error.namingFile(connection) { () throws(LeibrixError) in try poll(table, pinned: nil, connection).files.map(\.uri) }
    }

    /// Throws for a folder that is only a part of a table with a format, such as one of its partitions.
    private func refusePart(_ table: [String], _ files: [SourceFile], _ connection: Connection) throws(LeibrixError) {
        let folder = ([root] + table).joined(separator: "/")
        guard files.contains(where: { $0.uri.hasPrefix(folder + "/") }) else { return }
        for count in table.indices {
            let parent = ([root] + table.prefix(count)).joined(separator: "/")
            let formats = try FolderListing.formats(of: parent, LoaderFiles(catalog, lakes, connection))
            if let format = formats.min() { throw format.refusal(parent) }
        }
    }

    func describe(_ table: [String], _ poll: SourcePoll, for use: SourceUse, _ connection: Connection) throws(LeibrixError) -> SourceTable {
        let nowMS: Int64 = lakes.configuration.clock.wallMicros() / 1_000
        return try PartitionFolders(poll: poll, use: use, nowMS: nowMS, connection: connection) {
            (poll) throws(LeibrixError) in
            try describeAll(table, poll, for: use, connection)
        }.table()
    }

    /// Opens every file of the poll.
    func describeAll(_ table: [String], _ poll: SourcePoll, for use: SourceUse, _ connection: Connection)
        throws(LeibrixError) -> SourceTable
    {
        try refusePart(table, poll.files, connection)
        let paths = poll.files.map(\.uri)
        var files = poll.files
        let footers = try ParquetFooters(files, lakes, connection)
        try footers.fill(&files, timeColumn: use.timeColumn)
        let rows = files.reduce(Int64(0)) { $0 + ($1.rows ?? 0) }
        // A file of each schema and of each folder tells all columns and their types.
        var seen: Set<[Substring]> = []
        let examples = paths.filter {
            seen.insert([
                $0[..<($0.utf8.lastIndex(of: UInt8(ascii: "/")) ?? $0.startIndex)],
                footers.forms[$0.bytewise]?.schema[...] ?? "",
            ]).inserted
        }
        let rootLength = root.count
        let folders = Set(examples.flatMap { Self.partitions($0.dropFirst(rootLength)) })
        let isUniform = Set(footers.forms.values.map(\.schema)).count == 1
        let open = { (paths: [String]) in "read_parquet(\(SQLText.files(paths)), union_by_name = \(!isUniform), hive_partitioning = \(!folders.isEmpty))" }
        // Columns can be had without a copy, unless it is the schema that needs one.
        var columns = (try? SourceAdapters.columns(of: open(examples), connection)) ?? []
        if columns.isEmpty { columns = try SourceAdapters.columns(of: open(footers.readable(examples)), connection) }
        let guessed = columns
        try PartitionTypes(examples.map { $0.dropFirst(rootLength) }).correct(&columns, for: use)
        if let time = columns.first(where: { $0.foldedName == use.timeColumn.map(ColumnDefinition.folded) }),
            folders.contains(time.foldedName) || ![.date, .timestamp, .timestampTZ].contains(time.type)
        {
            for index in files.indices { files[index].times = nil }
        }
        if !isUniform {
            try footers.refuseRounding(to: columns)
            try footers.refuseStrayTypes(in: columns, served: use.columns)
        }
        let reader = ParquetReader(
            footers: footers, columns: columns, folders: folders, isUniform: isUniform, isRetyped: columns != guessed,
            contradicted: try footers.contradicted(folders))
        return SourceTable(
            snapshotID: poll.snapshotID, mark: poll.mark, relation: reader.empty, columns: columns, files: files,
            part: { files throws(LeibrixError) in try reader.relation(files.map(\.uri)) }, isReadByParts: true,
            prunedColumn: isUniform ? use.timeColumn : nil, rowsTotal: rows, rowsTotalOrigin: "the files' footers",
            // Of a column that a folder names, the files do not know the values.
            ranges: try footers.ranges(columns.filter { !folders.contains($0.foldedName) }, rowsTotal: rows),
            partitionColumns: folders)
    }

    /// Columns that the folders of a path name.
    static func partitions(_ path: Substring) -> [String] {
        path.split(separator: "/").dropLast().compactMap { folder in
            folder.firstIndex(of: "=").map { ColumnDefinition.folded(String(folder[..<$0])) }
        }
    }
}

/// Reads some files of a table with the columns and types that all of them have together.
private struct ParquetReader: Sendable {
    let footers: ParquetFooters
    let columns: [ColumnDefinition]
    /// Folded names of the columns that folders name.
    let folders: Set<String>
    let isUniform: Bool
    /// Some folder's column has another type than DuckDB would give it.
    let isRetyped: Bool
    /// DuckDB gives these columns their folders' values, but plans with the statistics of the files' own.
    let contradicted: Set<String>

    var empty: String { "(SELECT \(columns.map { "NULL::\($0.type) AS \(sqlIdentifier($0.name))" }.joined(separator: ", ")) WHERE false)" }

    func relation(_ paths: [String]) throws(LeibrixError) -> String {
        guard !isUniform, paths.count < footers.forms.count else { return try scan(paths, isUniform: isUniform) }
        // Each schema goes to the table's types in one step: through a type between them, values might be rounded.
        let groups = Dictionary(grouping: paths) { footers.forms[$0.bytewise]?.schema ?? "" }.sorted { $0.key < $1.key }
        let scans = try groups.map { group throws(LeibrixError) in "(\(empty) UNION ALL BY NAME FROM \(try scan(group.value, isUniform: true)))" }
        return "(\(scans.joined(separator: " UNION ALL ")))"
    }

    private func scan(_ paths: [String], isUniform: Bool) throws(LeibrixError) -> String {
        let types = columns.filter { folders.contains($0.foldedName) }.map { "\(sqlIdentifier($0.name)): \(sqlString("\($0.type)"))" }
        let hive =
            types.isEmpty || paths.count == footers.forms.count && !isRetyped
            ? "" : ", hive_types = {\(types.joined(separator: ", "))}"
        let options: String = "union_by_name = \(!isUniform), hive_partitioning = \(!folders.isEmpty)\(hive)"
        let scan: String = "read_parquet(\(SQLText.files(try footers.readable(paths))), \(options))"
        // DuckDB cuts a condition's constant to each file's own type, which for a timestamp may be a date.
        let times: [DataType] = isUniform ? [] : [.timestamp, .timestampTZ, .timestampNanos]
        let unfiltered = columns.filter { contradicted.contains($0.foldedName) || times.contains($0.type) }
        let names: [String] = unfiltered.map { sqlIdentifier($0.name) }
        guard !names.isEmpty else { return scan }
        return
            "(SELECT * REPLACE (\(names.map { "\(SQLText.withoutPushdown($0)) AS \($0)" }.joined(separator: ", "))) FROM \(scan))"
    }
}
