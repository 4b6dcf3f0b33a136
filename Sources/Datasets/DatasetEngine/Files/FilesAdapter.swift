// A file, or whatever a folder or bucket holds: Parquet, CSV, JSON and Excel files, folders of them, and Delta and
// Iceberg tables. Those are left to their own adapters, since their folders also have files that no longer count.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import TextFiles

struct FilesAdapter: SourceAdapter {
    private static let skippedFilesMax = 100

    let catalog: CatalogSpec
    let lakes: LakeContext

    var root: String { SourceAdapters.path(catalog["uri"] ?? "") }
    /// What the catalog's own file or folder is called as a table.
    private var rootTable: [String] { [DataFileName(root.fileName).stem] }
    private var warehouse: IcebergWarehouse { IcebergWarehouse(catalog: catalog, lakes: lakes) }

    var extensions: [String] { [] }
    var readsInTransaction: Bool { false }
    var mayChangeWhileReading: Bool { true }
    var marksAreExact: Bool { true }

    func tables(_ connection: Connection) throws(LeibrixError) -> [[String]] { try tables(in: [], connection) }

    func tables(in namespace: [String], _ connection: Connection) throws(LeibrixError) -> [[String]] {
        try listing(in: namespace, connection).tables
    }

    /// With the first of the files that are in no table.
    func listing(in namespace: [String], _ connection: Connection) throws(LeibrixError)
        -> (tables: [[String]], skipped: [SourceFile])
    {
        // A workbook that cannot be read is one table, whose import says why.
        func sheets(_ file: SourceFile) -> [String] {
            let names = file.isWorkbook ? (try? self.sheets(of: file, connection))?.filled ?? [] : []
            return names.count > 1 ? names : []
        }
        if let file = try rootFile(connection) {
            let tables = sheets(file).map { rootTable + [$0] }
            return (
                namespace.isEmpty && tables.isEmpty
                    ? [rootTable] : tables.filter { $0.dropLast().starts(with: namespace) }, []
            )
        }
        let registered = try warehouse.registeredTables()
        var tables = registered.filter { $0.dropLast().starts(with: namespace) }
        var skipped: [SourceFile] = []
        for folder in try folders(of: namespace) {
            let tree = try tree(folder, connection)
            skipped += tree.skipped.prefix(Self.skippedFilesMax)
            let all = namespace.isEmpty ? tree.allFiles : []
            let hasSheets = all.allSatisfy(\.isWorkbook) && all.contains { !sheets($0).isEmpty }
            if namespace.isEmpty, tree.isOneTable, !hasSheets { return ([rootTable], skipped) }
            guard tree.tableFormat == nil else { continue }
            let found = tree.tables(sheets: sheets) {
                $0.tableFormat != .iceberg || !IcebergWarehouse.isDropped($0.path, besides: registered)
            }
            tables.formUnion(found.map { namespace + $0 })
        }
        if tables.isEmpty, let book = try workbook(namespace, connection) {
            tables.formUnion(sheets(book).map { namespace + [$0] })
        }
        return (tables.sorted { $0.lexicographicallyPrecedes($1) }, skipped)
    }

    func sheets(of file: SourceFile, _ connection: Connection) throws(LeibrixError) -> SheetNames {
        try Workbook.sheets(of: file.uri, version: "\(catalog.key)|\(file.mark)", connection)
    }

    private func workbook(_ path: [String], _ connection: Connection) throws(LeibrixError) -> SourceFile? {
        guard !path.isEmpty else { return nil }
        return try files(namedLike: folders(of: path)[0], connection).first(where: \.isWorkbook)
    }

    /// The data files that have the path, with or without their suffixes.
    private func files(namedLike path: String, _ connection: Connection) throws(LeibrixError) -> [SourceFile] {
        let name = path.fileName
        let similar = try LoaderFiles(catalog, lakes, connection).files(
            in: String(path.dropLast(name.count + 1)), prefix: name)
        return try DataFileName.dataFiles(
            similar.filter { $0.name == name || DataFileName($0.name).stem == name }, connection)
    }

    /// nil where the catalog names a folder.
    private func rootFile(_ connection: Connection) throws(LeibrixError) -> SourceFile? {
        guard SourceAdapters.isLocal(root) || DataFileName(root.fileName).format != nil,
            var file = try LoaderFiles(catalog, lakes, connection).file(root)
        else {
            try SourceAdapters.requireFolder(root, catalog)
            return nil
        }
        // A file that was named outright is meant as data, whatever its suffix.
        let found: String? = try DataFileName.dataFiles([file], connection).first?.format
        file.format = found ?? DataFileName(file.name).format ?? "csv"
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

    /// With `isRead`, the files are to be loaded, so the logs of Spark's streams are followed.
    private func tree(_ folder: String, isRead: Bool = false, _ connection: Connection) throws(LeibrixError)
        -> FolderTree
    {
        let (lake, own) = (LoaderFiles(catalog, lakes, connection), lakes.configuration.dataDirectory + "/")
        let listing = try FolderListing(below: folder, lake)
        let files = try (isRead ? listing.committedFiles(lake) : listing.files).filter { !$0.uri.hasPrefix(own) }
        let data = try DataFileName.dataFiles(files, connection)
        var tree = FolderTree(folder, data, formats: listing.formats.filter { !$0.key.hasPrefix(own) })
        guard data.count < files.count else { return tree }
        let paths = Set(data.map(\.uri))
        tree.skipped = files.filter { !paths.contains($0.uri) && $0.bytes != 0 && !$0.name.hasPrefix("~$") }
        return tree
    }

    func poll(_ table: [String], pinned: String?, _ connection: Connection) throws(LeibrixError) -> SourcePoll {
        if let file = try rootFile(connection) {
            if file.isWorkbook, table.dropLast() == rootTable { return try poll([file], sheet: table.last, pinned) }
            guard table == rootTable else { throw try SourceAdapters.noTable(table, catalog, tables(connection)) }
            return try poll([file], pinned)
        }
        if table.count > 1, try warehouse.registeredTables().contains(table) {
            return icebergPoll(try warehouse.currentVersion(table, connection), pinned)
        }
        for folder in try folders(of: table) {
            let tree = try tree(folder, isRead: true, connection)
            if let found = try poll(tableFormatOf: tree, pinned, connection) { return found }
            guard !tree.containsTableFormat else { throw Self.severalTables(table, catalog) }
            if case let files = tree.allFiles, !files.isEmpty { return try poll(files, skipped: tree.skipped, pinned) }
            let (name, named) = (folder.fileName, try self.files(namedLike: folder, connection))
            let files = named.allSatisfy(\.isWorkbook) ? named : named.filter { !$0.isWorkbook }
            if let file = files.count == 1 ? files.first : files.first(where: { $0.name == name }) {
                return try poll([file], pinned)
            }
            guard files.isEmpty else { break }
        }
        if let book = try workbook(table.dropLast(), connection) { return try poll([book], sheet: table.last, pinned) }
        if table == rootTable {
            let tree = try tree(root, isRead: true, connection)
            if let found = try poll(tableFormatOf: tree, pinned, connection) { return found }
            if tree.isOneTable, tree.tableFormat == nil {
                return try poll(tree.allFiles, skipped: tree.skipped, pinned)
            }
        }
        throw try SourceAdapters.noTable(table, catalog, tables(connection))
    }

    func poll(_ table: [String], since mark: String, _ connection: Connection) throws(LeibrixError) -> SourcePoll? {
        let all = try folders(of: table) + (table == rootTable ? [root] : [])
        if mark.hasSuffix("@"), case let known = IcebergVersion.location(inMark: mark) {
            guard all.contains(where: { known == "\($0)/metadata/\(known.fileName)" }) else { return nil }
            return try warehouse.currentVersion(since: known, connection).map { icebergPoll($0, nil) }
        }
        // The usual places of a Delta table.
        for folder in [all[0], all[all.count - 1]] {
            guard
                var poll = try adapter(.delta).poll(SourceFiles.steps(to: folder, from: root), since: mark, connection)
            else { continue }
            poll.format = .delta
            return poll
        }
        return nil
    }

    private func poll(_ files: [SourceFile], sheet: String? = nil, skipped: [SourceFile] = [], _ pinned: String?)
        throws(LeibrixError) -> SourcePoll
    {
        try SourceAdapters.refuseSnapshot(pinned, catalog)
        if files.first?.uri != root { try TableFormat.refuseByNames(files) }
        // A table in a format that is not read is worth a new report, and a writer's temporary file is not.
        let tables = skipped.filter { DataFileName($0.name).mayBeTable }.prefix(Self.skippedFilesMax).map(\.uri)
        // The marks of releases that kept no sheet's name differ, so their datasets are loaded once more, and get one.
        let binding = files.contains(where: \.isWorkbook) ? ["sheets by name"] : []
        let mark = MarkHash.of(files.map(\.mark) + [FileOptions(catalog.options).fingerprint] + tables + binding)
        return SourcePoll(mark: mark, snapshotID: mark, files: files, sheet: sheet, skippedFiles: tables)
    }

    private func poll(tableFormatOf tree: FolderTree, _ pinned: String?, _ connection: Connection)
        throws(LeibrixError) -> SourcePoll?
    {
        guard let format = tree.tableFormat else { return nil }
        switch format {
        case .delta:
            var poll = try adapter(.delta).poll(
                SourceFiles.steps(to: tree.path, from: root), pinned: pinned, connection)
            poll.format = .delta
            return poll
        case .iceberg:
            return try warehouse.currentVersion(in: tree.path + "/metadata", connection).map { icebergPoll($0, pinned) }
        case .hudi, .paimon, .sparkStream: throw format.refusal(tree.path)
        }
    }

    private func icebergPoll(_ version: IcebergVersion, _ pinned: String?) -> SourcePoll {
        let mark = version.mark(pinned: pinned) + (pinned == nil ? "@" : "")
        return SourcePoll(mark: mark, snapshotID: pinned, location: version.location, format: .iceberg)
    }

    private func adapter(_ format: CatalogType) -> any SourceAdapter {
        format == .delta ? DeltaAdapter(catalog: catalog, lakes: lakes) : IcebergAdapter(catalog: catalog, lakes: lakes)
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
        if let adapter = poll.format.map(adapter) { return try adapter.describe(table, poll, for: use, connection) }
        return try describeFiles(table, poll, use, connection)
    }

    static func severalTables(_ table: [String], _ catalog: CatalogSpec, _ cause: String? = nil) -> LeibrixError {
        let name = ([catalog.name] + table).map(sqlIdentifierIfNeeded).joined(separator: ".")
        return LeibrixError(
            .ambiguousName, "the files of \(name) are not one table: \(cause ?? "their formats or columns differ")",
            hint: "SHOW TABLES FROM \(name) lists them one by one."
                + (cause == nil ? " union_files = true reads files of one format as one table." : ""))
    }
}
