// A bucket is listed level by level, many folders side by side, and not below a table's folder. Where folders are small,
// as partitions often are, a recursive listing has several on each page, and is used for as long as that holds.
internal import Base
internal import Catalog

/// What one folder of a bucket adds to a listing.
struct BucketLevel: Sendable {
    private static let foldersPerPageMin = 8
    private static let probeKeys = 100

    let folder: String
    private(set) var formats: Set<TableFormat> = []
    /// Also from the folders in it that are not among `rest`.
    private(set) var files: [SourceFile] = []
    /// The names of the folders that have yet to be listed.
    private(set) var rest: [String] = []

    init(_ folder: String, includesHidden: Bool, _ bucket: BucketClient) throws(LeibrixError) {
        self.folder = folder
        var level = try bucket.page(in: folder)
        // A table may have many pages of data files before its metadata.
        formats = try Self.formats(of: folder, among: level.next == nil ? level.folders : nil, bucket)
        guard !formats.contains(where: \.endsListing) else { return }
        level = try bucket.completed(level, in: folder)
        files = level.files
        rest = level.folders.filter { includesHidden || !SourceFiles.isHidden($0) }
        if rest.count > 1 { try listSmallFolders(bucket) }
    }

    /// `folders` are the names of all folders in it, where they are known.
    static func formats(of folder: String, among folders: [String]?, _ bucket: BucketClient) throws(LeibrixError)
        -> Set<TableFormat>
    {
        var found: Set<TableFormat> = []
        for format in TableFormat.allCases where folders?.contains(format.metadataFolder) ?? !found.contains(.delta) {
            let isSure = folders != nil && SourceFiles.isHidden(format.metadataFolder)
            let isShown = isSure ? true : try shows(format, "\(folder)/\(format.metadataFolder)", bucket)
            if isShown { found.insert(format) }
        }
        return found
    }

    private static func shows(_ format: TableFormat, _ folder: String, _ bucket: BucketClient) throws(LeibrixError)
        -> Bool
    {
        func shows(_ page: BucketClient.Page) -> Bool { page.files.contains { format.isShown(by: $0.name) } }
        let first = try bucket.page(in: folder, count: probeKeys)
        if shows(first) || first.next == nil { return shows(first) }
        // v1.metadata.json comes after all manifests.
        if shows(try bucket.page(in: folder, prefix: "v", count: probeKeys)) { return true }
        return shows(try bucket.completed(try bucket.page(in: folder), in: folder))
    }

    /// Takes from `rest` the folders that a recursive listing is seen to have whole.
    private mutating func listSmallFolders(_ bucket: BucketClient) throws(LeibrixError) {
        let first = rest.min { $0.utf8.lexicographicallyPrecedes($1.utf8) }
        var page = try bucket.page(in: folder, after: first, isRecursive: true)
        var (found, names, last): ([SourceFile], Set<String>, String?) = ([], [], nil)
        while true {
            var onPage: Set<String> = []
            for file in page.files {
                let steps = SourceFiles.steps(to: file.uri, from: folder)
                last = steps.count > 1 ? steps[0] : nil
                guard let name = last else { continue }
                found.append(file)
                onPage.insert(name.bytewise)
            }
            names.formUnion(onPage)
            guard let next = page.next, onPage.count >= Self.foldersPerPageMin else { break }
            page = try bucket.page(in: folder, next)
        }
        // Of an unfinished listing that has no order, no folder is known to be whole.
        let isOrdered = !zip(found, found.dropFirst()).contains { $1.uri.utf8.lexicographicallyPrecedes($0.uri.utf8) }
        guard isOrdered || page.next == nil else { return }
        // The folder that a page ends in is listed again by itself.
        if page.next != nil, let last {
            names.remove(last.bytewise)
            found.removeAll { $0.uri.utf8.starts(with: "\(folder)/\(last)/".utf8) }
        }
        files += found
        rest.removeAll { names.contains($0.bytewise) }
    }
}
