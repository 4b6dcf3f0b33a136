// A sink's snapshots. A commit adds a manifest, and a list that also names the parent's. When the sink has many
// manifests, or replaces files, it merges those of its own that are still open into the new one.
internal import Base
internal import IcebergWriter
internal import LakeFormats
internal import Platform

extension IcebergTable {
    /// The writer's manifests that are small enough to be rewritten, and the others.
    private func currentManifests(_ writer: LakeWriter) throws(LeibrixError) -> (
        open: [ManifestFile], others: [ManifestFile]
    ) {
        let specID = metadata["default-spec-id"]?.integer.map(Int.init) ?? 0
        // Earlier releases did not put the identity into names.
        lazy var ownSnapshots = Set(
            history.filter { Self.writer(of: $0) == writer.identity }.map { $0["snapshot-id"]?.integer })
        var (open, others) = ([ManifestFile](), [ManifestFile]())
        for manifest in try manifests.manifests(of: history.first) {
            let isOpen =
                open.count < LakeLimits.mergedManifestsMax && manifest.specID == specID
                && manifest.liveFileCount < LakeLimits.sealedManifestFiles
                && (writer.owns(manifest.path) || ownSnapshots.contains(manifest.snapshotID))
            if isOpen { open.append(manifest) } else { others.append(manifest) }
        }
        return (open, others)
    }

    private func liveEntries(of list: [ManifestFile]) throws(LeibrixError) -> [ManifestEntry] {
        try list.map(manifests.liveEntries).flatMap(\.self)
    }

    func ownFiles(of writer: LakeWriter) throws(LeibrixError) -> OwnFiles {
        let (open, others) = try currentManifests(writer)
        // Compacted rows get a new sequence number. That would free them from other writers' deletes, and the deletes
        // of upserts would then apply to other writers' rows.
        let barrier =
            others.filter { $0.liveFileCount > 0 && ($0.isDeletes || !writer.key.isEmpty) }.map(\.sequence).max() ?? -1
        let entries = try liveEntries(of: open)
        let own = entries.filter { $0.sequence > barrier && writer.owns($0.file.path) }
        return OwnFiles(
            files: own.map { ($0.file, $0.sequence) }, hasOthers: !others.isEmpty || own.count < entries.count)
    }

    func commit(_ files: [DataFile], replacing replaced: [DataFile], by writer: LakeWriter, epoch: Int64)
        throws(LeibrixError) -> Bool
    {
        try commit(files, replacing: replaced, isWhole: false, by: writer, epoch: epoch)
    }

    /// A snapshot that has these files and no others.
    func overwrite(with files: [DataFile], by writer: LakeWriter, epoch: Int64) throws(LeibrixError) -> Bool {
        try commit(files, replacing: [], isWhole: true, by: writer, epoch: epoch)
    }

    private func commit(
        _ files: [DataFile], replacing replaced: [DataFile], isWhole: Bool, by writer: LakeWriter, epoch: Int64
    ) throws(LeibrixError) -> Bool {
        let (id, sequence) = (
            Int64(Random.integer(UInt64.self) >> 2), (metadata["last-sequence-number"]?.integer ?? 0) &+ 1
        )
        let (open, others) = isWhole ? ([], []) : try currentManifests(writer)
        var kept = open
        var entries = files.map { ManifestEntry(.added, snapshotID: id, sequence: sequence, file: $0) }
        if !replaced.isEmpty || kept.count >= LakeLimits.mergedManifestsMin * (writer.key.isEmpty ? 1 : 2) {
            let paths = Set(replaced.map(\.path))
            for var entry in try liveEntries(of: exchange(&kept, with: [])) {
                entry.status = paths.contains(entry.file.path) ? .deleted : .existing
                if entry.status == .deleted { entry.snapshotID = id }
                entries.append(entry)
            }
        }
        let prefix = "\(try storage.resolve(location))/metadata/"
        let name = writer.makeUUID()
        var list: [ManifestFile] = []
        for group in [entries.filter { !$0.file.isDeletes }, entries.filter(\.file.isDeletes)] where !group.isEmpty {
            let manifest = Manifest(schema: writer.schema, spec: writer.spec, entries: group)
            let (path, bytes) = ("\(prefix)\(name)-m\(list.count).avro", manifest.encoded())
            try storage.write(path, bytes, replacing: true)
            list.append(manifest.described(path: path, length: bytes.count, snapshotID: id, sequence: sequence))
            manifests.add(group, of: list[list.count - 1])
        }
        list += kept.filter { $0.liveFileCount > 0 }
        manifests.keepEntries(of: list)
        list += others
        let (listPath, parent) = ("\(prefix)snap-\(id)-0-\(name).avro", history.isEmpty ? nil : version)
        try storage.write(
            listPath, ManifestFile.list(list, snapshotID: id, parentID: parent, sequence: sequence), replacing: true)
        manifests.add(list, at: listPath)
        let operation: JSON =
            !replaced.isEmpty
            ? "replace" : isWhole && parent != nil || files.contains(where: \.isDeletes) ? "overwrite" : "append"
        var snapshot: JSON = [
            "snapshot-id": .integer(id), "sequence-number": .integer(sequence), "timestamp-ms": .nowMS,
            "manifest-list": .string(listPath), "schema-id": metadata["current-schema-id"] ?? 0,
            "summary": totals(added: files, removed: replaced, onto: isWhole ? .none : history.first).merging([
                "operation": operation, "leibrix.sink": .string(writer.identity), "leibrix.epoch": .string("\(epoch)"),
            ]),
        ]
        if let parent { snapshot = snapshot.merging(["parent-snapshot-id": .integer(parent)]) }
        return try catalog.commit(snapshot, onto: metadata, by: writer)
    }

    private func totals(added: [DataFile], removed: [DataFile], onto parent: JSON?) -> JSON {
        let measures: [(name: String, removal: String, of: (DataFile) -> Int)] = [
            ("data-files", "deleted", { $0.isDeletes ? 0 : 1 }),
            ("records", "deleted", { $0.isDeletes ? 0 : $0.records }),
            ("files-size", "removed", { $0.bytes }), ("delete-files", "removed", { $0.isDeletes ? 1 : 0 }),
            ("position-deletes", "removed", { _ in 0 }),
            ("equality-deletes", "removed", { $0.isDeletes ? $0.records : 0 }),
        ]
        var members: [JSON.Member] = []
        for (name, removal, measure) in measures {
            let (more, fewer) = (added.map(measure).reduce(0, +), removed.map(measure).reduce(0, +))
            if more > 0 { members.append(.init("added-" + name, .string("\(more)"))) }
            if fewer > 0 { members.append(.init("\(removal)-\(name)", .string("\(fewer)"))) }
            let before = parent == .none ? 0 : parent?["summary"]?["total-" + name]?.string.flatMap { Int($0) }
            if let before { members.append(.init("total-" + name, .string("\(before &+ more &- fewer)"))) }
        }
        return .object(members)
    }
}
