// What lies below a folder: plain files, and the folders of tables that have a format. Every reader of a folder's files
// begins here, so none can overlook a format. The files of such a table are left out, and where possible never listed.
internal import Base
internal import DuckDBKit
internal import Platform

struct FolderListing: Sendable {
    static let depthMax = 32
    /// With fewer folders, a request that may be in vain does not pay.
    private static let neighboursMin: Int = 3

    let folder: String
    /// Whether folders such as `_raw` are entered.
    let includesHidden: Bool
    /// In the order of their paths.
    private(set) var files: [SourceFile] = []
    /// By the path of the table's folder.
    private(set) var formats: [String: Set<TableFormat>] = [:]
    private(set) var markers = CommitMarkers()

    init(below folder: String, includesHidden: Bool = false, _ lake: LoaderFiles) throws(LeibrixError) {
        (self.folder, self.includesHidden) = (folder, includesHidden)
        guard !SourceAdapters.isLocal(folder) else {
            if Files.status(folder)?.isDirectory == true { try addLocal(folder, depth: 0, lake) }
            return
        }
        if let bucket = lake.bucket(at: folder) {
            try addLevels(of: bucket)
        } else {
            for file in try SourceFiles.matching(SQLText.pattern(folder) + "/**", lake.connection()) { add(file) }
        }
        dropContentsOfTables()
    }

    /// This needs no connection, so many folders can be listed side by side.
    init(below folder: String, _ bucket: BucketClient) throws(LeibrixError) {
        (self.folder, includesHidden) = (folder, false)
        try addLevels(of: bucket)
        dropContentsOfTables()
    }

    /// Lists neighbouring folders, such as the newest days of a table, by one request. The result lacks those that need
    /// a listing of their own: all if they do not fit on one page, and any that is empty or has folders in it.
    static func neighbours(_ folders: [String], _ bucket: BucketClient) -> [FolderListing] {
        let names: [String] = folders.map(\.fileName).sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
        guard folders.count >= neighboursMin, let first = names.first, let last = names.last else { return [] }
        let path: String = folders[0]
        let parent: String = String(decoding: path.utf8.dropLast(path.fileName.utf8.count + 1), as: UTF8.self)
        let prefix: String = String(zip(first, last).prefix { $0.isASCII && $0 == $1 }.map(\.0))
        // A store's policy may allow only the folders themselves to be listed.
        guard folders.allSatisfy({ $0.hasSameBytes(as: "\(parent)/\($0.fileName)") }),
            let page = try? bucket.page(in: parent, prefix: prefix, after: first, isRecursive: true), page.next == nil
        else { return [] }
        return folders.compactMap { (folder: String) -> FolderListing? in
            let own: [SourceFile] = page.files.filter { $0.uri.utf8.starts(with: (folder + "/").utf8) }
            let isFlat: Bool = own.allSatisfy { SourceFiles.steps(to: $0.uri, from: folder).count == 1 }
            return own.isEmpty || !isFlat ? nil : FolderListing(folder, files: own)
        }
    }

    private init(_ folder: String, files found: [SourceFile]) {
        (self.folder, includesHidden) = (folder, false)
        for file in SourceFiles.ordered(found) { add(file) }
        dropContentsOfTables()
    }

    /// The formats of one folder, without a look at its data.
    static func formats(of folder: String, _ lake: LoaderFiles) throws(LeibrixError) -> Set<TableFormat> {
        if let bucket = lake.bucket(at: folder) {
            let level = try bucket.page(in: folder)
            return try BucketLevel.formats(of: folder, among: level.next == nil ? level.folders : nil, bucket)
        }
        var found: Set<TableFormat> = []
        for format in TableFormat.allCases {
            let names = try SourceFiles.names(in: "\(folder)/\(format.metadataFolder)", suffix: "", lake.connection())
            if names.contains(where: format.isShown) { found.insert(format) }
        }
        return found
    }

    /// The paths, relative to `folder`, of the tables that have this format.
    func tables(of format: TableFormat) -> [[String]] {
        formats.filter { $0.value.contains(format) }.keys.sorted().map { SourceFiles.steps(to: $0, from: folder) }
    }

    /// The first table whose files cannot be read as plain ones.
    var firstTable: (folder: String, format: TableFormat)? {
        formats.sorted { $0.key < $1.key }.firstNonNil { path, formats in
            formats.filter(\.endsListing).min().map { (folder: path, format: $0) }
        }
    }

    private func isVisible(_ name: String) -> Bool { includesHidden || !SourceFiles.isHidden(name) }

    private mutating func addLocal(_ path: String, depth: Int, _ lake: LoaderFiles) throws(LeibrixError) {
        let entries = try Files.list(path)
        var found = try Self.formats(of: path, lake)
        found.formUnion(entries.compactMap { TableFormat(path: [$0.name]) })
        if !found.isEmpty { formats[path] = found }
        guard !found.contains(where: \.endsListing) else { return }
        for entry in entries where !isVisible(entry.name) { markers.note(path + "/" + entry.name) }
        for entry in entries where isVisible(entry.name) {
            let child = path + "/" + entry.name
            if entry.isDirectory {
                if depth + 1 < Self.depthMax { try addLocal(child, depth: depth + 1, lake) }
            } else if let file = try SourceFiles.file(child, lake.connection()) {
                files.append(file)
            }
        }
    }

    private mutating func addLevels(of bucket: BucketClient) throws(LeibrixError) {
        var pending = [folder]
        for _ in 0..<Self.depthMax where !pending.isEmpty {
            let levels = try SideBySide.map(pending) { [includesHidden] (path) throws(LeibrixError) in
                try BucketLevel(path, includesHidden: includesHidden, bucket)
            }
            for level in levels {
                if !level.formats.isEmpty { formats[level.folder, default: []].formUnion(level.formats) }
                for file in level.files { add(file) }
            }
            pending = levels.flatMap { level in level.rest.map { "\(level.folder)/\($0)" } }
        }
        files = SourceFiles.ordered(files)
    }

    private mutating func add(_ file: SourceFile) {
        let steps = SourceFiles.steps(to: file.uri, from: folder)
        for length in [1, 2] where length <= steps.count {
            let parents = steps.dropLast(length)
            guard let format = TableFormat(path: steps.suffix(length)), parents.allSatisfy(isVisible) else { continue }
            formats[([folder] + parents).joined(separator: "/"), default: []].insert(format)
        }
        if steps.allSatisfy(isVisible) { files.append(file) } else { markers.note(file.uri) }
    }

    private mutating func dropContentsOfTables() {
        let tables = Set(formats.filter { $0.value.contains(where: \.endsListing) }.keys)
        guard !tables.isEmpty else { return }
        let folder = folder
        func isInTable(_ path: String) -> Bool {
            var parent = folder
            for step in SourceFiles.steps(to: path, from: folder) {
                if tables.contains(parent) { return true }
                parent += "/" + step
            }
            return false
        }
        files.removeAll { isInTable($0.uri) }
        formats = formats.filter { !isInTable($0.key) }
    }
}
