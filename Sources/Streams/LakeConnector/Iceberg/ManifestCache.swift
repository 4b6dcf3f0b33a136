internal import Base
internal import IcebergWriter
internal import LakeFormats

/// What a sink has read or written of manifest lists and manifests, which never change.
final class ManifestCache {
    private static let listsMax = 4_096
    private static let pathsMax = 500_000

    private let storage: LakeStorage
    private var lists: [String: [ManifestFile]] = [:]
    private var listedCount = 0
    /// Of the sink's open manifests in the current snapshot.
    private var entries: [String: [ManifestEntry]] = [:]
    private var paths: [String: [String]] = [:]
    private var pathCount = 0

    init(_ storage: LakeStorage) { self.storage = storage }

    func manifests(of snapshot: JSON?) throws(LeibrixError) -> [ManifestFile] {
        guard let snapshot, let path = snapshot["manifest-list"]?.string else { return [] }
        if let known = lists[path] { return known }
        let list = try storage.avroRecords(path).map { (record) throws(LeibrixError) in try ManifestFile(record: record)
        }
        try IcebergTruncation.check(listOf: snapshot, manifests: list.count)
        add(list, at: path)
        return list
    }

    func add(_ list: [ManifestFile], at path: String) {
        if lists.count >= Self.listsMax || listedCount >= Self.pathsMax / 4 { (lists, listedCount) = ([:], 0) }
        lists[path] = list
        listedCount += list.count
    }

    /// The live entries of a manifest that a sink has written.
    func liveEntries(of manifest: ManifestFile) throws(LeibrixError) -> [ManifestEntry] {
        if let known = entries[manifest.path] { return known }
        let all = try storage.avroRecords(manifest.path).map { (record) throws(LeibrixError) in
            try ManifestEntry(record: record, in: manifest)
        }
        try refuseTruncated(manifest, liveFiles: all.count(where: { $0.status != .deleted }))
        add(all, of: manifest)
        return entries[manifest.path] ?? []
    }

    func add(_ all: [ManifestEntry], of manifest: ManifestFile) {
        let live = all.filter { $0.status != .deleted }
        entries[manifest.path] = live
        add(paths: live.map(\.file.path), of: manifest)
    }

    /// Forgets the entries of all other manifests.
    func keepEntries(of manifests: [ManifestFile]) {
        let kept = Set(manifests.map(\.path))
        entries = entries.filter { kept.contains($0.key) }
    }

    /// The live files of any writer's manifest.
    func livePaths(of manifest: ManifestFile) throws(LeibrixError) -> [String] {
        if let known = paths[manifest.path] { return known }
        let relation = "read_avro(\(sqlString(try storage.resolve(manifest.path))))"
        let found = try storage.objects("SELECT data_file.file_path FROM \(relation) WHERE status <> 2")
            .compactMap { $0["file_path"]?.string }
        try refuseTruncated(manifest, liveFiles: found.count)
        add(paths: found, of: manifest)
        return found
    }

    /// A merge would make the loss permanent, and expiry would delete the files that the manifest no longer names.
    private func refuseTruncated(_ manifest: ManifestFile, liveFiles: Int) throws(LeibrixError) {
        try IcebergTruncation.check(
            manifest: manifest.path, liveFiles: liveFiles,
            stated: (Int128(manifest.liveFileCount), Int64(manifest.length)), storage)
    }

    private func add(paths found: [String], of manifest: ManifestFile) {
        if pathCount >= Self.pathsMax { (paths, pathCount) = ([:], 0) }
        paths[manifest.path] = found
        pathCount += found.count + 1
    }

    /// For a list or manifest that was deleted.
    func forget(_ path: String) {
        listedCount -= lists.removeValue(forKey: path)?.count ?? 0
        if let found = paths.removeValue(forKey: path) { pathCount -= found.count + 1 }
    }
}
