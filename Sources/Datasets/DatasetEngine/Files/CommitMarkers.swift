// Databricks writes plain files in transactions, and leaves those that were overwritten or never committed until a VACUUM.
//
//   part-00000-tid-ID-….parquet    a data file of transaction ID
//   _started_ID                    beside it: the transaction has begun
//   _committed_ID                  it has ended: {"added": [names], "removed": [names]}
internal import Base

struct CommitMarkers {
    private static let started = "_started_"
    private static let committed = "_committed_"

    /// The markers' names, by their folder with its slash.
    private var names: [String: Set<String>] = [:]

    /// Does nothing for a file that is no marker.
    mutating func note(_ path: String) {
        guard case let name = path.fileName, [Self.started, Self.committed].contains(where: name.hasPrefix) else {
            return
        }
        names[Self.folder(of: path), default: []].insert(name)
    }

    /// `files` without those that do not count.
    func committed(_ files: [SourceFile], _ lake: LoaderFiles) throws(LeibrixError) -> [SourceFile] {
        guard !names.isEmpty else { return files }
        var dropped: Set<String> = []
        for (folder, inside) in Dictionary(grouping: files, by: { Self.folder(of: $0.uri) }) {
            guard let markers = names[folder] else { continue }
            dropped.formUnion(try Self.leftOver(inside.map(\.name), markers, in: folder, lake).map { folder + $0 })
        }
        return files.filter { !dropped.contains($0.uri) }
    }

    private static func leftOver(_ files: [String], _ markers: Set<String>, in folder: String, _ lake: LoaderFiles)
        throws(LeibrixError) -> [String]
    {
        let commits = markers.filter { $0.hasPrefix(committed) }
        // The usual folder has one commit, of tasks that each wrote once. Its poll reads no marker.
        let isPlain =
            commits.count == 1 && Set(files.map { $0.prefix("part-00000".count) }).count == files.count
            && files.allSatisfy { file in transaction(of: file).map { commits.contains(committed + $0) } ?? false }
        guard !isPlain else { return [] }
        var (added, removed): ([String: Set<String>], Set<String>) = ([:], [])
        for name in commits {
            let commit = try JSON.parse(utf8: try lake.read(folder + name) ?? [])
            added[name] = Set(commit["added"]?.array?.compactMap(\.string) ?? [])
            removed.formUnion(commit["removed"]?.array?.compactMap(\.string) ?? [])
        }
        return files.filter { file in
            guard !removed.contains(file), let id = transaction(of: file) else { return removed.contains(file) }
            // Old markers are deleted, so a file without any counts.
            return added[committed + id].map { !$0.contains(file) } ?? markers.contains(started + id)
        }
    }

    private static func transaction(of name: String) -> String? {
        name.firstRange(of: "-tid-").map { String(name[$0.upperBound...].prefix(while: \.isNumber)) }
    }

    private static func folder(of path: String) -> String {
        String(decoding: path.utf8.dropLast(path.fileName.utf8.count), as: UTF8.self)
    }
}
