// A sink compacts, expires and writes a checkpoint together, since all three need the table's files.
//
// The versions before a checkpoint expire with it. The log is deleted from its beginning and never past another
// writer's commit: a writer that finds a gap behind its last version would commit into it.
internal import Base
internal import Catalog
internal import Columnar
internal import IcebergWriter
internal import LakeFormats

extension DeltaTable {
    /// In a sink's `remove`: the version that removed the file, which a checkpoint would otherwise forget.
    static let removalTag = "leibrix.removedAt"
    private static let tombstoneMS: Int64 = 7 * 86_400_000

    private func currentState() throws(LeibrixError) -> DeltaState {
        guard var state = replayed.take() else {
            return try log.state(
                at: version, keeping: Set(DeltaState.Kind.allCases), actionsMax: LakeLimits.checkpointActionsMax)
        }
        try log.advance(&state, to: version)
        return state
    }

    func ownFiles(of writer: LakeWriter) throws(LeibrixError) -> OwnFiles {
        guard version >= checkpointDue else { return OwnFiles() }
        let state = try currentState()
        replayed = state
        var own = OwnFiles()
        for add in state.live.values where add["deletionVector"]?.members == nil {
            guard let path = add["path"]?.string, Self.owns(path, writer) else { continue }
            guard let rows = (try? JSON.parse(add["stats"]?.string ?? ""))?["numRecords"]?.integer else { continue }
            let day = writer.spec.field.flatMap { add["partitionValues"]?[$0.name]?.string }
            let partition = day.flatMap { Instant.parseMicros($0) }.map { Int($0 / 86_400_000_000) }
            guard (day == nil) == (partition == nil) else { continue }
            let file = DataFile(
                path: location + "/" + path, partition: partition, records: Int(rows),
                bytes: Int(add["size"]?.integer ?? .max))
            own.files.append((file, add["modificationTime"]?.integer ?? 0))
        }
        return own
    }

    private static func owns(_ path: String, _ writer: LakeWriter) -> Bool {
        writer.owns(path) && path == "data/" + path.fileName
    }

    func cleanUp(for writer: LakeWriter) throws(LeibrixError) {
        guard version >= checkpointDue else { return }
        var state = try currentState()
        if let retention = writer.retention { try expire(&state, writer, retention) }
        if metadata["configuration"]?["delta.deletedFileRetentionDuration"] == .none {
            let oldestMS = (JSON.nowMS.integer ?? 0) - Self.tombstoneMS
            state.tombstones = state.tombstones.filter { _, remove in
                remove["deletionTimestamp"]?.integer ?? 0 >= oldestMS
                    || writer.retention != nil && writer.owns(remove["path"]?.string ?? "")
            }
        }
        let rows = state.actions.map { [Value.string($0.text())] }
        try storage.withRelation(rows, [DataType.Field("action", .varchar)]) { (relation) throws(LeibrixError) in
            let structure = sqlString(DeltaState.checkpointStructure.text())
            try storage.writeParquet(
                "SELECT unnest(from_json(action, \(structure))) FROM \(relation)", to: checkpointPath(version))
        }
        let pointer: JSON = ["version": .integer(version), "size": .integer(Int64(rows.count))]
        try storage.write(log.folder + "/_last_checkpoint", Array(pointer.text().utf8), replacing: true)
        // A checkpoint of many files is worth its cost less often.
        checkpointDue = version + max(checkpointInterval, Int64(state.live.count / 500))
    }

    private func checkpointPath(_ version: Int64) -> String {
        "\(log.folder)/\(padded(Int(version), 20)).checkpoint.parquet"
    }

    private func versions(endingIn suffix: String) throws(LeibrixError) -> [Int64] {
        try storage.names(in: log.folder, containing: suffix).filter { $0.hasSuffix(suffix) }
            .compactMap { Int64($0.dropLast(suffix.count)) }.sorted()
    }

    private func isOwn(_ version: Int64, _ writer: LakeWriter) throws(LeibrixError) -> Bool {
        try (log.actions(of: version) ?? []).contains {
            ($0["commitInfo"]?["leibrixSink"] ?? $0["txn"]?["appId"])?.string == writer.identity
        }
    }

    private func expire(_ state: inout DeltaState, _ writer: LakeWriter, _ retention: Retention) throws(LeibrixError) {
        let checkpoints = try versions(endingIn: ".checkpoint.parquet")
        let oldestMS = (JSON.nowMS.integer ?? 0) - retention.ageMS
        var oldestKept: Int64 = 0
        for checkpoint in checkpoints where checkpoint <= version {
            if version - checkpoint < retention.versionsMax {
                let timeMS = try log.actions(of: checkpoint)?.compactMap { $0["commitInfo"]?["timestamp"]?.integer }
                    .first
                guard timeMS ?? .max < oldestMS else { break }
            }
            oldestKept = checkpoint
        }
        // A checkpoint is the sink's where its commit is, so these go first.
        for checkpoint in checkpoints where checkpoint < oldestKept {
            if try isOwn(checkpoint, writer) { try storage.remove(checkpointPath(checkpoint)) }
        }
        for number in try versions(endingIn: ".json") {
            guard number < oldestKept, try isOwn(number, writer) else { break }
            try storage.remove(log.path(of: number))
        }
        let live = Set(state.live.values.map { $0["path"]?.string })
        for (key, remove) in state.tombstones {
            guard let path = remove["path"]?.string, Self.owns(path, writer), !live.contains(path),
                let removedAt = remove["tags"]?[Self.removalTag]?.string.flatMap({ Int64($0) }),
                removedAt <= oldestKept
            else { continue }
            try storage.remove(location + "/" + path)
            state.tombstones[key] = .none
        }
    }
}
