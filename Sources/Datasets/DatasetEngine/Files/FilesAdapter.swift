// A file, or whatever a folder or bucket holds: Parquet, CSV and JSON files, folders of them, and Delta and Iceberg
// tables. Those are left to their own adapters, since their folders also have files that no longer count.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import TextFiles

struct FilesAdapter: SourceAdapter {
    /// Parquet files with unlike names whose columns are compared.
    private static let comparedFilesMax = 20

    let catalog: CatalogSpec
    let lakes: LakeContext

    private var root: String { SourceAdapters.path(catalog["uri"] ?? "") }
    /// What the catalog's own file or folder is called as a table.
    private var rootTable: [String] { [DataFileName(root.fileName).stem] }
    private var warehouse: IcebergWarehouse { IcebergWarehouse(catalog: catalog) }

    var extensions: [String] { [] }
    var readsInTransaction: Bool { false }
    var mayChangeWhileReading: Bool { true }
    var marksAreExact: Bool { true }

    func tables(_ connection: Connection) throws(LeibrixError) -> [[String]] { try tables(in: [], connection) }

    func tables(in namespace: [String], _ connection: Connection) throws(LeibrixError) -> [[String]] {
        if try rootFile(connection) != nil { return namespace.isEmpty ? [rootTable] : [] }
        let registered = try warehouse.registeredTables()
        var tables = registered.filter { $0.dropLast().starts(with: namespace) }
        for folder in try folders(of: namespace) {
            let tree = try tree(folder, connection)
            if namespace.isEmpty, tree.isOneTable { return [rootTable] }
            guard tree.tableFormat == nil else { continue }
            let found = tree.tables {
                $0.tableFormat != .iceberg || !IcebergWarehouse.isDropped($0.path, besides: registered)
            }
            tables.formUnion(found.map { namespace + $0 })
        }
        return tables.sorted { $0.lexicographicallyPrecedes($1) }
    }

    /// nil where the catalog names a folder.
    private func rootFile(_ connection: Connection) throws(LeibrixError) -> SourceFile? {
        guard SourceAdapters.isLocal(root) || DataFileName(root.fileName).format != nil,
            var file = try SourceFiles.file(root, connection)
        else {
            try SourceAdapters.requireFolder(root, catalog)
            return nil
        }
        // A file that was named outright is meant as data, whatever its suffix.
        file.format = try DataFileName.dataFiles([file], connection).first?.format ?? "csv"
        return file
    }

    /// Where a table or namespace may lie. Hive adds .db to a namespace, and Spark's users .parquet to a table.
    private func folders(of path: [String]) throws(LeibrixError) -> [String] {
        guard let name = path.last else { return [root] }
        guard !path.contains(where: { $0 == ".." || $0.unicodeScalars.contains("/") }) else {
            throw LeibrixError(.invalidName, "a table's name is not a path", hint: "Write catalog.folder.table.")
        }
        let parent = ([root] + path.dropLast()).joined(separator: "/")
        return ["", ".parquet", ".db"].map { "\(parent)/\(name)\($0)" }
            + (path.count > 1 ? ["\(parent).db/\(name)"] : [])
    }

    private func tree(_ folder: String, _ connection: Connection) throws(LeibrixError) -> FolderTree {
        let files = try SourceFiles.list(below: folder, keeping: FolderTree.deltaLog, connection).filter {
            !$0.uri.hasPrefix(lakes.configuration.dataDirectory + "/") && $0.name != "_last_checkpoint"
        }
        return FolderTree(folder, try DataFileName.dataFiles(files, connection))
    }

    func poll(_ table: [String], pinned: String?, _ connection: Connection) throws(LeibrixError) -> SourcePoll {
        if let file = try rootFile(connection) {
            guard table == rootTable else { throw SourceAdapters.noTable(table, catalog, [rootTable]) }
            return try poll([file], pinned)
        }
        if table.count > 1, try warehouse.registeredTables().contains(table) {
            return icebergPoll(try warehouse.metadataLocation(table, connection), pinned)
        }
        for folder in try folders(of: table) {
            if let found = try poll(tableFormatIn: folder, pinned, connection) { return found }
            let tree = try tree(folder, connection)
            guard !tree.containsTableFormat else { throw Self.severalTables(table, catalog) }
            if case let files = tree.allFiles, !files.isEmpty { return try poll(files, pinned) }
            let name = folder.fileName
            let similar = try SourceFiles.list(in: String(folder.dropLast(name.count + 1)), prefix: name, connection)
            let files = try DataFileName.dataFiles(
                similar.filter { $0.name == name || DataFileName($0.name).stem == name }, connection)
            if let file = files.count == 1 ? files.first : files.first(where: { $0.name == name }) {
                return try poll([file], pinned)
            }
            guard files.isEmpty else { break }
        }
        if table == rootTable {
            if let found = try poll(tableFormatIn: root, pinned, connection) { return found }
            if case let tree = try tree(root, connection), tree.isOneTable { return try poll(tree.allFiles, pinned) }
        }
        throw try SourceAdapters.noTable(table, catalog, tables(connection))
    }

    private func poll(_ files: [SourceFile], _ pinned: String?) throws(LeibrixError) -> SourcePoll {
        try SourceAdapters.refuseSnapshot(pinned, catalog)
        let mark = MarkHash.of(files.map(\.mark) + [FileOptions(catalog.options).fingerprint])
        return SourcePoll(mark: mark, snapshotID: mark, files: files)
    }

    private func poll(tableFormatIn folder: String, _ pinned: String?, _ connection: Connection) throws(LeibrixError)
        -> SourcePoll?
    {
        guard try SourceFiles.names(in: "\(folder)/\(FolderTree.deltaLog)", suffix: ".json", connection).isEmpty else {
            let path = SourceFiles.steps(to: folder, from: root)
            var poll = try DeltaAdapter(catalog: catalog).poll(path, pinned: pinned, connection)
            poll.format = .delta
            return poll
        }
        return try warehouse.locationByFolder(folder + "/metadata", connection).map { icebergPoll($0, pinned) }
    }

    private func icebergPoll(_ location: String, _ pinned: String?) -> SourcePoll {
        SourcePoll(mark: "\(location)@\(pinned ?? "")", snapshotID: pinned, location: location, format: .iceberg)
    }

    private func adapter(_ format: CatalogType) -> any SourceAdapter {
        format == .delta ? DeltaAdapter(catalog: catalog) : IcebergAdapter(catalog: catalog)
    }

    func poll(_ table: [String], again mark: String, newest: SourcePoll, _ connection: Connection) throws(LeibrixError)
        -> SourcePoll?
    {
        var poll = try newest.format.map(adapter)?.poll(table, again: mark, newest: newest, connection)
        poll?.format = newest.format
        return poll
    }

    func describe(_ table: [String], _ poll: SourcePoll, for use: SourceUse, _ connection: Connection)
        throws(LeibrixError) -> SourceTable
    {
        if let adapter = poll.format.map(adapter) {
            try lakes.load(adapter.extensions, for: catalog, connection)
            return try adapter.describe(table, poll, for: use, connection)
        }
        guard Set(poll.files.map(\.format)).count == 1 else { throw Self.severalTables(table, catalog) }
        guard poll.files[0].format == "parquet" else { return try describeText(table, poll, use, connection) }
        let named =
            use.columns.isEmpty && poll.files.count > 1 ? poll.files.filter { !DataFileName($0.name).isPart } : []
        let headers = named.prefix(Self.comparedFilesMax).compactMap {
            try? SourceAdapters.columns(of: "read_parquet(\(SQLText.files([$0.uri])))", connection).map(\.name)
        }
        try requireRelated(headers, table)
        return try ParquetAdapter(catalog: catalog).describe(table, poll, for: use, connection)
    }

    private func describeText(_ table: [String], _ poll: SourcePoll, _ use: SourceUse, _ connection: Connection)
        throws(LeibrixError) -> SourceTable
    {
        var partitionColumns: Set<String> = []
        let texts = try poll.files.filter { $0.bytes != 0 }.map { file throws(LeibrixError) in
            if let codec = DataFileName(file.name).codec, codec != "gz", codec != "zst" {
                throw LeibrixError(.notSupported, "\(file.uri) is compressed as .\(codec)", hint: "Use .gz or .zst.")
            }
            let partitions = ParquetAdapter.partitions(file.uri.dropFirst(root.count))
            partitionColumns.formUnion(partitions)
            return TextFile(
                path: file.uri, pattern: SQLText.pattern(file.uri), format: file.format == "json" ? .json : .csv,
                version: "\(catalog.key)|\(file.mark)", partitions: partitions)
        }
        let text = try TextTable(
            texts, options: FileOptions(catalog.options).overridden(by: use.files), served: use.columns,
            scratch: LoaderDatabase.notes(of: connection), connection)
        if use.columns.isEmpty { try requireRelated(text.headers, table) }
        let files = poll.files.map { file in
            var file = file
            file.rows = text.rows(of: file.uri)
            file.mark += MarkHash.of([text.interpretation(of: file.uri)])
            if let time = use.timeColumn.map(ColumnDefinition.folded), text.partitions(of: file.uri).contains(time),
                let found = ParquetFooters.partition(file.uri, time)
            {
                (file.timeBounds, file.mayHaveNullTimes) = (found.bounds, found.nulls)
            }
            return file
        }
        return SourceTable(
            snapshotID: poll.snapshotID, mark: poll.mark, relation: try text.relation([]), columns: text.columns,
            files: files, part: { files throws(LeibrixError) in try text.relation(files.map(\.uri)) },
            isReadByParts: true, rowsTotal: files.reduce(0) { $0 + ($1.rows ?? 0) },
            rowsTotalOrigin: "the first pass over the files", partitionColumns: partitionColumns)
    }

    /// Files are one table if each has most of the widest one's columns, and the widest nearly all of its.
    private func requireRelated(_ headers: [[String]], _ table: [String]) throws(LeibrixError) {
        let sets = headers.map { Set($0.map(ColumnDefinition.folded)) }
        let widest = sets.max { $0.count < $1.count } ?? []
        for set in sets {
            let shared = set.intersection(widest).count
            guard shared * 2 >= widest.count, shared * 5 >= set.count * 4 else {
                throw Self.severalTables(table, catalog)
            }
        }
    }

    private static func severalTables(_ table: [String], _ catalog: CatalogSpec) -> LeibrixError {
        let name = ([catalog.name] + table).map(sqlIdentifierIfNeeded).joined(separator: ".")
        return LeibrixError(
            .ambiguousName, "the files of \(name) are not one table: their formats or columns differ",
            hint: "SHOW TABLES FROM \(name) lists them one by one.")
    }
}
