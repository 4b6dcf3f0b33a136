// Expiry of a sink's own snapshots.
//
// 1. Choose them: never the one that holds its epoch, nor one that a tag or a branch retains.
// 2. Remove them from the metadata, and load that again: only what is really gone counts.
// 3. Delete the sink's files that they referred to and no remaining snapshot does. A crash here leaves orphans.
internal import Base
internal import IcebergWriter

extension IcebergTable {
    private var snapshots: [JSON] { metadata["snapshots"]?.array ?? [] }

    func cleanUp(for writer: LakeWriter) throws(LeibrixError) {
        guard let retention = writer.retention, metadata["properties"]?["gc.enabled"] != "false" else { return }
        let expired = expiredSnapshots(of: writer, retention)
        // In batches, since each is a commit of its own.
        guard !expired.isEmpty, expired.count >= snapshots.count / 10 else { return }
        let ids = Set(expired.compactMap { $0["snapshot-id"]?.integer })
        guard try catalog.remove(snapshots: ids, from: metadata, by: writer) else { return }
        try requireExisting()
        guard !snapshots.contains(where: { ids.contains($0["snapshot-id"]?.integer ?? 0) }) else {
            throw LeibrixError(
                .notSupported, "the catalog does not remove snapshots", hint: "Say expire_snapshots = false.")
        }
        for path in try unreferencedFiles(of: expired, writer) {
            try storage.remove(path)
            manifests.forget(path)
        }
    }

    private func expiredSnapshots(of writer: LakeWriter, _ retention: Retention) -> [JSON] {
        let own = snapshots.filter { Self.writer(of: $0) == writer.identity }
            .sorted { $0["sequence-number"]?.integer ?? 0 > $1["sequence-number"]?.integer ?? 0 }
        let position = history.first { Self.writer(of: $0) == writer.identity }
        var pinned: Set = [version, position?["snapshot-id"]?.integer, own.first?["snapshot-id"]?.integer]
        for ref in metadata["refs"]?.members ?? [] { pinned.insert(ref.value["snapshot-id"]?.integer) }
        for branch in metadata["refs"]?.members ?? [] where branch.value["type"] == "branch" {
            pinned.formUnion(retained(by: branch))
        }
        let oldestMS =
            (JSON.nowMS.integer ?? 0) - (retention.ageMS ?? setting("max-snapshot-age-ms") ?? LakeLimits.retentionMS)
        return own.enumerated().filter { rank, snapshot in
            (rank >= retention.versionsMax || snapshot["timestamp-ms"]?.integer ?? .max < oldestMS)
                && !pinned.contains(snapshot["snapshot-id"]?.integer)
        }.map(\.element)
    }

    private func setting(_ name: String, of branch: JSON? = nil) -> Int64? {
        let property = metadata["properties"]?["history.expire." + name]?.string.flatMap { Int64($0) }
        return (branch?[name]?.integer ?? property).map { max($0, 0) }
    }

    /// The ancestors that a branch keeps ("Snapshot Retention Policy" of the specification). Where neither it nor the
    /// table names an age, the main branch leaves that to the sink.
    private func retained(by branch: JSON.Member) -> [Int64?] {
        let ageMS =
            setting("max-snapshot-age-ms", of: branch.value) ?? (branch.name == "main" ? nil : LakeLimits.branchAgeMS)
        let oldestMS = ageMS.map { (JSON.nowMS.integer ?? 0) - $0 } ?? .max
        let count = setting("min-snapshots-to-keep", of: branch.value) ?? 1
        var left = Dictionary(snapshots.map { ($0["snapshot-id"]?.integer, $0) }) { $1 }
        var (kept, next) = ([Int64?](), branch.value["snapshot-id"]?.integer)
        while let snapshot = left.removeValue(forKey: next),
            kept.count < count || snapshot["timestamp-ms"]?.integer ?? .max >= oldestMS
        {
            kept.append(next)
            next = snapshot["parent-snapshot-id"]?.integer
        }
        return kept
    }

    /// Data files first, and lists last.
    private func unreferencedFiles(of expired: [JSON], _ writer: LakeWriter) throws(LeibrixError) -> [String] {
        let kept = try listed(in: snapshots)
        let ids = Set(expired.map { $0["snapshot-id"]?.integer })
        let dropped = try listed(in: expired).values.filter { manifest in
            kept[manifest.path] == nil && (writer.owns(manifest.path) || ids.contains(manifest.snapshotID))
        }
        // By name, since other writers may spell a path with its scheme.
        var files: [Substring: String] = [:]
        for manifest in dropped {
            for path in try manifests.livePaths(of: manifest) where writer.owns(path) { files[path.fileName] = path }
        }
        // A manifest that is older than all of these files cannot name one.
        let oldest = dropped.map(\.minSequence).min() ?? 0
        for manifest in kept.values where manifest.sequence >= oldest && !files.isEmpty {
            for path in try manifests.livePaths(of: manifest) { files[path.fileName] = nil }
        }
        return files.values.sorted() + dropped.map(\.path) + expired.compactMap { $0["manifest-list"]?.string }
    }

    private func listed(in snapshots: [JSON]) throws(LeibrixError) -> [String: ManifestFile] {
        var found: [String: ManifestFile] = [:]
        for snapshot in snapshots {
            for manifest in try manifests.manifests(of: snapshot) { found[manifest.path] = manifest }
        }
        return found
    }
}
