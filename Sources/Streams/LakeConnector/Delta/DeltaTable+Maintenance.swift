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
            guard let rows = Self.statistics(of: add)?["numRecords"]?.integer else { continue }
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
        let rows = state.actions.map { [Value.string(checkpointRow($0).text())] }
        try storage.withRelation(rows, [DataType.Field("action", .varchar)]) { (relation) throws(LeibrixError) in
            let structure = sqlString(checkpointStructure.text())
            try storage.writeParquet(
                "SELECT unnest(from_json(action, \(structure))) FROM \(relation)", to: checkpointPath(version))
        }
        let pointer: JSON = ["version": .integer(version), "size": .integer(Int64(rows.count))]
        try storage.write(log.folder + "/_last_checkpoint", Array(pointer.text().utf8), replacing: true)
        // A checkpoint of many files is worth its cost less often.
        checkpointDue = version + max(checkpointInterval, Int64(state.live.count / 500))
    }

    private func setting(_ name: String) -> String? {
        metadata["configuration"]?["delta." + name]?.string?.lowercased()
    }

    private static func statistics(of add: JSON) -> JSON? {
        add["stats"]?.string.flatMap { try? JSON.parse($0) } ?? add["stats_parsed"]
    }

    /// An `add` with its statistics in both forms, of which `checkpointStructure` chooses.
    private func checkpointRow(_ action: JSON) -> JSON {
        guard let add = action["add"],
            setting("checkpoint.writeStatsAsStruct") == "true" || add["stats_parsed"] != .none
        else { return action }
        let statistics = Self.statistics(of: add)
        let forms: JSON = [
            "stats": .optional(add["stats"]?.string ?? statistics?.text()), "stats_parsed": statistics ?? .null,
            "partitionValues_parsed": add["partitionValues"] ?? .null,
        ]
        return ["add": add.merging(forms)]
    }

    /// "Checkpoint Schema" of the protocol.
    private var checkpointStructure: JSON {
        let plain = DeltaState.checkpointStructure
        let hasText = setting("checkpoint.writeStatsAsJson") != "false"
        var add = (plain["add"]?.members ?? []).filter { hasText || $0.name != "stats" }
        if setting("checkpoint.writeStatsAsStruct") == "true" {
            let partitioning = metadata["partitionColumns"]?.array?.compactMap(\.string) ?? []
            let typed = columns.compactMap { column in column.type.map { (name: column.name, type: $0) } }
            let values = typed.filter { !partitioning.contains($0.name) }
            // JSON's numbers are read as doubles, which would move a longer bound.
            let bounded = values.filter { column in
                if case .decimal(let width, _) = column.type { width <= 15 } else { column.type != .blob }
            }
            func structure(_ name: String, _ fields: [(name: String, type: DataType)]) -> [JSON.Member] {
                fields.isEmpty ? [] : [.init(name, .object(fields.map { JSON.Member($0.name, .string("\($0.type)")) }))]
            }
            let statistics =
                [JSON.Member("numRecords", "BIGINT")] + structure("minValues", bounded)
                + structure("maxValues", bounded)
                + structure("nullCount", values.map { ($0.name, DataType.bigInt) })
            add.append(.init("stats_parsed", .object(statistics)))
            add += structure("partitionValues_parsed", typed.filter { partitioning.contains($0.name) })
        }
        return plain.merging(["add": .object(add)])
    }

    /// The time before which a property such as 'interval 30 days' lets things go. One that cannot be read keeps all.
    private func horizonMS(_ name: String) -> Int64? {
        setting(name).map { text in
            let words = text.split(separator: " ").drop { $0 == "interval" }
            let lengthMS = words.first == "0" ? 0 : CalendarDuration(words.joined(separator: " "))?.millisecondsMax
            return lengthMS.map { (JSON.nowMS.integer ?? 0) - $0 } ?? .min
        }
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
        if setting("enableExpiredLogCleanup") == "false" { return }
        // The table's own retention is a promise to its readers, which no option of a sink shortens.
        let promisedMS = horizonMS("logRetentionDuration")
        let oldestMS =
            retention.ageMS.map { (JSON.nowMS.integer ?? 0) - $0 } ?? promisedMS ?? (JSON.nowMS.integer ?? 0)
            - LakeLimits.retentionMS
        var oldestKept: Int64 = 0
        for checkpoint in checkpoints where checkpoint <= version {
            let isRecent = version - checkpoint < retention.versionsMax
            if let limitMS = isRecent ? min(oldestMS, promisedMS ?? .max) : promisedMS {
                let timeMS = try log.actions(of: checkpoint)?.compactMap { $0["commitInfo"]?["timestamp"]?.integer }
                    .first
                guard timeMS ?? .max < limitMS else { break }
            }
            oldestKept = checkpoint
        }
        // A checkpoint is the sink's where its commit is, so these go first.
        for checkpoint in checkpoints where checkpoint < oldestKept {
            if try isOwn(checkpoint, writer) { try storage.remove(checkpointPath(checkpoint)) }
        }
        for number in try versions(endingIn: ".json") {
            guard number < oldestKept, try isOwn(number, writer) else { break }
            try storage.remove("\(log.folder)/\(padded(Int(number), 20)).crc")
            try storage.remove(log.path(of: number))
        }
        let deletedBeforeMS = horizonMS("deletedFileRetentionDuration") ?? .max
        let live = Set(state.live.values.map { $0["path"]?.string })
        for (key, remove) in state.tombstones {
            guard let path = remove["path"]?.string, Self.owns(path, writer), !live.contains(path),
                let removedAt = remove["tags"]?[Self.removalTag]?.string.flatMap({ Int64($0) }),
                removedAt <= oldestKept, remove["deletionTimestamp"]?.integer ?? 0 < deletedBeforeMS
            else { continue }
            try storage.remove(location + "/" + path)
            state.tombstones[key] = .none
        }
    }
}
