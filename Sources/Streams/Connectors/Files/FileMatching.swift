// Which of the files that are there continue the files that were read. A name says little: logs are rotated, exports
// are replaced, and inodes are used again. So a file must begin with what was read, and be, in this order:
//
//   1. the same inode under the same name
//   2. the same inode under another name, followed or in the same folder    (renamed)
//   3. another inode under the same name                                    (replaced by a longer version)
//   4. named after it, as app.log.1 is after app.log                        (copied, to be truncated)
//
// Every other file is new.
internal import Base
internal import Platform

struct FileMatching {
    /// Progress by the present names.
    private(set) var progress: [String: FileProgress] = [:]
    /// Files that go on under another name.
    private(set) var moved: [ListedFile] = []
    /// Former names of the files that were not found.
    private(set) var lost: [String] = []
    /// Whether records are read by bytes; otherwise progress covers the whole file.
    private let readsRecords: Bool

    /// `isUnchanged` tells the files that need not be opened.
    init(
        _ known: [String: FileProgress], _ listed: [ListedFile], readsRecords: Bool, isUnchanged: (ListedFile) -> Bool
    ) throws(LeibrixError) {
        self.readsRecords = readsRecords
        var missing = known
        for file in listed {
            guard let old = known[file.path], old.inode == file.inode || old.fingerprint == nil else { continue }
            if isUnchanged(file) { progress[file.path] = old } else if try !claim(file, old) { continue }
            missing[file.path] = nil
        }
        let new = listed.filter { progress[$0.path] == nil }
        let others = new + neighbours(of: missing.keys)
        let byInode = Dictionary(grouping: others, by: \.inode)
        let byPath = Dictionary(grouping: new, by: \.path)
        for (path, old) in missing where try claim(anyOf: byInode[old.inode], old, from: path) { missing[path] = nil }
        for (path, old) in missing where try claim(anyOf: byPath[path], old, from: path) { missing[path] = nil }
        for (index, file) in others.enumerated() {
            for path in Self.stems(of: file.path) where index < new.count || missing[path] != nil {
                // A header alone is what all rotated files begin with.
                guard let old = known[path], old.rows > 0, old.fingerprint != nil else { continue }
                if try claim(anyOf: [file], old, from: path) { missing[path] = nil }
            }
        }
        for (path, old) in missing {
            // An empty file may be in the middle of being written again, with the same beginning.
            if progress[path] == nil, byPath[path]?.first?.size == 0 { progress[path] = old } else { lost.append(path) }
        }
    }

    private mutating func claim(
        anyOf files: [ListedFile]?, _ old: FileProgress, from path: String
    ) throws(LeibrixError) -> Bool {
        for file in files ?? [] where try claim(file, old) {
            if file.path != path { moved.append(file) }
            return true
        }
        return false
    }

    private mutating func claim(_ file: ListedFile, _ old: FileProgress) throws(LeibrixError) -> Bool {
        guard progress[file.path] == nil, try old.isContinued(by: file) else { return false }
        var continued = old
        continued.inode = file.inode
        if old.fingerprint == nil {
            if old.isWhole || !readsRecords { continued.bytes = file.size }
            continued.fingerprint = try FileProgress.fingerprint(of: file.path, bytes: continued.bytes)
        }
        progress[file.path] = continued
        return true
    }

    /// The unclaimed files in the folders of these paths.
    private func neighbours(of paths: some Sequence<String>) -> [ListedFile] {
        let folders = Set(paths.map { path in path.lastIndex(of: "/").map { String(path[...$0]) } ?? "" })
        return folders.sorted()
            .flatMap { folder in ((try? Files.list(folder + ".")) ?? []).map { folder + $0.name } }
            .filter { progress[$0] == nil }.compactMap(ListedFile.init)
    }

    /// "app" and "app.log" of "app.log-20260101".
    private static func stems(of path: String) -> [String] {
        path.indices.filter { ".-".contains(path[$0]) }.map { String(path[..<$0]) }
    }
}
