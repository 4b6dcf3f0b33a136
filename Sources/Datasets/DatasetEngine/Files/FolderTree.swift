internal import Base
internal import Catalog

/// The files below a folder, and which tables they make up.
struct FolderTree {
    let path: String
    /// Directly in it.
    private(set) var files: [SourceFile] = []
    private(set) var folders: [String: FolderTree] = [:]

    /// Of a table whose metadata says which of its files count. The tree has none of them.
    private(set) var tableFormat: TableFormat?

    /// Of the top folder alone: the files below it that hold no data.
    var skipped: [SourceFile] = []

    init(_ path: String, _ all: [SourceFile] = [], formats: [String: Set<TableFormat>] = [:]) {
        self.path = path
        for (folder, found) in formats {
            if let format = found.filter(\.endsListing).min() {
                add(format, SourceFiles.steps(to: folder, from: path)[...])
            }
        }
        for file in all { add(file, SourceFiles.steps(to: file.uri, from: path).dropLast()) }
    }

    private mutating func add(_ file: SourceFile, _ steps: ArraySlice<String>) {
        guard let name = steps.first else { return files.append(file) }
        let child = "\(path)/\(name)"
        folders[name, default: FolderTree(child)].add(file, steps.dropFirst())
    }

    private mutating func add(_ format: TableFormat, _ steps: ArraySlice<String>) {
        guard let name = steps.first else {
            tableFormat = format
            return
        }
        let child = "\(path)/\(name)"
        folders[name, default: FolderTree(child)].add(format, steps.dropFirst())
    }

    var allFiles: [SourceFile] { files + folders.sorted { $0.key < $1.key }.flatMap(\.value.allFiles) }

    var containsTableFormat: Bool { tableFormat != nil || folders.values.contains(where: \.containsTableFormat) }

    /// Whether its folders are all partitions, `day=2024-01-31` or `2024/01`, and its files of one format.
    private var isUniform: Bool {
        folders.keys.allSatisfy { $0.contains("=") || !$0.contains(where: \.isLetter) } && !containsTableFormat
            && Set(allFiles.map(\.format)).count == 1
    }

    /// Whether a catalog's own folder is one table. It takes more than for a folder inside it.
    var isOneTable: Bool {
        let tree = withoutStrayWorkbooks
        return tableFormat != nil || tree.isUniform && tree.files.allSatisfy { DataFileName($0.name).isPart }
    }

    /// A workbook among a table's files is left out of it, and does not make a namespace of the folder.
    private var withoutStrayWorkbooks: FolderTree {
        let (all, others) = (allFiles, allFiles.filter { !$0.isWorkbook })
        let isTable = others.count > 1 || others.contains { DataFileName($0.name).isPart }
        return isTable && others.count < all.count && !containsTableFormat ? FolderTree(path, others) : self
    }

    /// The tables inside it. A file goes by its whole name where its stem would also mean something else.
    /// `sheets` gives those of a workbook that has several.
    func tables(sheets: (SourceFile) -> [String], where isWanted: (FolderTree) -> Bool) -> [[String]] {
        func stem(_ folder: String) -> String {
            folder.hasSuffix(".parquet") ? DataFileName(folder).stem : IcebergWarehouse.namespace(folder)
        }
        let (books, others) = (files.filter(\.isWorkbook), files.filter { !$0.isWorkbook })
        let stems = Dictionary(grouping: others.map { DataFileName($0.name).stem } + folders.keys.map(stem)) { $0 }
        func shortest(_ name: String, _ stem: String) -> String { stems[stem]?.count == 1 ? stem : name }
        var tables = others.map { [shortest($0.name, DataFileName($0.name).stem)] }
        for book in books {
            let name = stems[DataFileName(book.name).stem] == nil ? DataFileName(book.name).stem : book.name
            let sheets = sheets(book)
            tables += sheets.isEmpty ? [[name]] : sheets.map { [name, $0] }
        }
        for (name, folder) in folders where isWanted(folder) {
            let isTable = folder.tableFormat != nil || folder.withoutStrayWorkbooks.isUniform
            let inside = isTable ? [[]] : folder.tables(sheets: sheets, where: isWanted)
            tables += inside.map { [shortest(name, stem(name))] + $0 }
        }
        return tables
    }
}
