// DuckDB's extension reads a table's manifests one after another, several times for one load. Those in an object store are
// fetched here instead, side by side and once, since they never change. The extension gets a list that names local copies.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import LakeFormats
internal import Platform

final class ManifestCopies: Sendable {
    /// Manifests that are in memory at once while they are fetched.
    private static let batchMax = 128

    private let known = Lock<(files: [String: [UInt8]], bytes: Int)>(([:], 0))

    /// A snapshot's list, whose manifests the extension can read. nil for a snapshot without manifests.
    func list(of snapshot: JSON, in metadata: IcebergMetadata, _ lake: LoaderFiles) throws(LeibrixError)
        -> (list: IcebergManifestList, manifests: [IcebergManifest])?
    {
        var lake = lake
        // The extension resolves relative paths by itself.
        let isMoved = metadata.movedFolder != nil
        if !isMoved {
            let named = (snapshot["manifests"]?.array ?? []) + [snapshot["manifest-list"] ?? .null]
            try copy(named.compactMap(\.string), of: metadata, &lake)
        }
        guard var list = try IcebergManifestList(of: snapshot, in: metadata, lake) else { return nil }
        let manifests: [JSON] = try lake.objects("FROM \(list.relation)").filter { $0["manifest_path"]?.string != nil }
        let paths: [String] = manifests.compactMap { $0["manifest_path"]?.string }
        if !isMoved { try copy(paths, of: metadata, &lake) }
        let table = metadata.json["table-uuid"]?.string ?? ""
        let keys: [(path: String, key: String)] = zip(paths.map(metadata.location), manifests).map { path, manifest in
            let facts: [String] = ["manifest_length", "added_snapshot_id", "sequence_number"].map {
                manifest[$0]?.text() ?? ""
            }
            return (path, ([table, path.bytewise] + facts).joined(separator: "|"))
        }
        let schemas: [IcebergManifest.Schema] = try IcebergManifestGuard.schemas(of: keys, lake) { path in
            known.withLock { $0.files[table + path] }
        }
        do throws(LeibrixError) {
            try IcebergTruncation.check(listOf: snapshot, manifests: manifests.count)
            for manifest in manifests { try Self.refuseTruncated(manifest, in: metadata, lake) }
        } catch {
            // A file that is restored must be fetched again.
            known.withLock { known in
                for path in lake.copies.keys {
                    known.bytes -= known.files.removeValue(forKey: table + path)?.count ?? 0
                }
            }
            throw error
        }
        let copies = lake.copies
        if paths.contains(where: { copies[$0] != nil }) {
            list.use(copies: Dictionary(paths.map { ($0, copies[$0] ?? $0) }) { first, _ in first })
        }
        let described: [IcebergManifest] = manifests.enumerated().map { place, manifest in
            IcebergManifest(
                listedPath: copies[paths[place]] ?? paths[place], scanPath: lake.scanPath(keys[place].path),
                key: keys[place].key, hasDeletes: manifest["content"]?.integer == 1,
                specID: manifest["partition_spec_id"]?.integer ?? 0,
                sequence: manifest["sequence_number"]?.integer ?? 0,
                snapshotID: manifest["added_snapshot_id"]?.integer ?? 0, schema: schemas[place])
        }
        return (list, described)
    }

    /// Reads only a manifest whose local file or copy is too short, since a table may have thousands.
    private static func refuseTruncated(_ manifest: JSON, in metadata: IcebergMetadata, _ lake: LoaderFiles)
        throws(LeibrixError)
    {
        let location: String = metadata.location(manifest["manifest_path"]?.string ?? "")
        let stated: (liveFiles: Int128, bytes: Int64) = IcebergTruncation.stated(by: manifest)
        guard let local = Files.status(SourceAdapters.path(lake.copies[location] ?? location)),
            local.size < stated.bytes
        else { return }
        let query: String = "SELECT count(*) FROM read_avro(\(try lake.scanList([location]))) WHERE status <> 2"
        let liveFiles: Int64 = try lake.connection().rows(query).first?.first?.int64 ?? 0
        try IcebergTruncation.check(manifest: location, liveFiles: Int(liveFiles), stated: stated, lake)
    }

    private func copy(_ paths: [String], of metadata: IcebergMetadata, _ lake: inout LoaderFiles) throws(LeibrixError) {
        let remote = paths.filter { ObjectStore.Kind(uri: $0) != nil && lake.copies[$0] == nil }
        guard !remote.isEmpty else { return }
        // Two stores may have the same path.
        let (folder, table) = (
            try LoaderDatabase.notes(of: lake.connection()), metadata.json["table-uuid"]?.string ?? ""
        )
        for start in stride(from: 0, to: remote.count, by: Self.batchMax) {
            let batch = Array(remote[start...].prefix(Self.batchMax))
            var found: [String: [UInt8]] = [:]
            for path in batch { found[path] = known.withLock { $0.files[table + path] } }
            for (path, bytes) in try Self.fetch(batch.filter { found[$0] == nil }, lake) {
                found[path] = bytes
                remember(bytes, as: table + path)
            }
            for path in batch {
                guard let bytes = found[path] else { throw lake.missing(path) }
                let copy = "\(folder)/\(MarkHash.of([table, path])).manifest.avro"
                try SourceFiles.write(bytes, to: copy)
                lake.copies[path] = copy
            }
        }
    }

    private func remember(_ bytes: [UInt8], as key: String) {
        known.withLock { known in
            if known.bytes + bytes.count > DatasetLimits.manifestBytesMax { known = ([:], 0) }
            known.files[key] = bytes
            known.bytes += bytes.count
        }
    }

    /// Without those that do not exist.
    private static func fetch(_ paths: [String], _ lake: LoaderFiles) throws(LeibrixError) -> [String: [UInt8]] {
        let direct = paths.compactMap { path in lake.bucket(at: path).map { (path: path, bucket: $0) } }
        let contents = try SideBySide.map(direct) { (file) throws(LeibrixError) -> [[UInt8]] in
            try file.bucket.read(file.path).map { [$0] } ?? []
        }
        var found: [String: [UInt8]] = [:]
        for (file, bytes) in zip(direct, contents) { found[file.path] = bytes.first }
        let others = Set(paths).subtracting(direct.map { $0.path }).sorted()
        guard !others.isEmpty else { return found }
        for row in try lake.connection().rows("SELECT filename, content FROM read_blob(\(SQLText.files(others)))") {
            if let path = row[0].text, case .blob(let bytes) = row[1] { found[path] = bytes }
        }
        return found
    }
}
