internal import Base
internal import Catalog

/// The files below a folder, and which tables they make up.
struct FolderTree {
    static let deltaLog = "_delta_log"

    let path: String
    /// Directly in it.
    private(set) var files: [SourceFile] = []
    private(set) var folders: [String: FolderTree] = [:]

    init(_ path: String, _ all: [SourceFile] = []) {
        self.path = path
        for file in all { add(file, SourceFiles.steps(to: file.uri, from: path).dropLast()) }
    }

    private mutating func add(_ file: SourceFile, _ steps: ArraySlice<String>) {
        guard let name = steps.first else { return files.append(file) }
        let child = "\(path)/\(name)"
        folders[name, default: FolderTree(child)].add(file, steps.dropFirst())
    }

    var allFiles: [SourceFile] { files + folders.sorted { $0.key < $1.key }.flatMap(\.value.allFiles) }

    /// Of a table whose metadata says which of its files count.
    var tableFormat: CatalogType? {
        if folders[Self.deltaLog] != nil { return .delta }
        return folders["metadata"]?.files.contains { $0.name.contains(".metadata.json") } == true ? .iceberg : nil
    }

    var containsTableFormat: Bool { tableFormat != nil || folders.values.contains(where: \.containsTableFormat) }

    /// Whether its folders are all partitions, `day=2024-01-31` or `2024/01`, and its files of one format.
    private var isUniform: Bool {
        folders.keys.allSatisfy { $0.contains("=") || !$0.contains(where: \.isLetter) } && !containsTableFormat
            && Set(allFiles.map(\.format)).count == 1
    }

    /// Whether a catalog's own folder is one table. It takes more than for a folder inside it.
    var isOneTable: Bool { tableFormat != nil || isUniform && files.allSatisfy { DataFileName($0.name).isPart } }

    /// The tables inside it. A file goes by its whole name where its stem would also mean something else.
    func tables(where isWanted: (FolderTree) -> Bool) -> [[String]] {
        func stem(_ folder: String) -> String {
            folder.hasSuffix(".parquet") ? DataFileName(folder).stem : IcebergWarehouse.namespace(folder)
        }
        let stems = Dictionary(grouping: files.map { DataFileName($0.name).stem } + folders.keys.map(stem)) { $0 }
        func shortest(_ name: String, _ stem: String) -> String { stems[stem]?.count == 1 ? stem : name }
        var tables = files.map { [shortest($0.name, DataFileName($0.name).stem)] }
        for (name, folder) in folders where isWanted(folder) {
            let inside = folder.tableFormat != nil || folder.isUniform ? [[]] : folder.tables(where: isWanted)
            tables += inside.map { [shortest(name, stem(name))] + $0 }
        }
        return tables
    }
}
