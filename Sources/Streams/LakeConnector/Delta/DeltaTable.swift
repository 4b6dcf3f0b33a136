// A Delta table's log (Delta Transaction Log Protocol). Version N is the file _delta_log/N.json, which only one writer
// can create. A sink's epoch is the protocol's own `txn` action.
internal import Base
internal import Catalog
internal import Columnar
internal import IcebergWriter
internal import Platform

final class DeltaTable: LakeTable {
    private static let types: [String: DataType] = [
        "boolean": .boolean, "byte": .tinyInt, "short": .smallInt, "integer": .integer, "long": .bigInt, "float": .real,
        "double": .double,
        "string": .varchar, "binary": .blob, "date": .date, "timestamp": .timestampTZ, "timestamp_ntz": .timestamp,
    ]
    /// Features that ask nothing of a reader or writer of appends, or whose use is checked for separately.
    private static let harmless: Set<JSON> = [
        "appendOnly", "invariants", "checkConstraints", "generatedColumns", "changeDataFeed", "columnMapping",
        "timestampNtz", "deletionVectors", "vacuumProtocolCheck", "domainMetadata",
    ]

    let storage: LakeStorage
    let location: String
    private(set) var version: Int64 = -1
    private(set) var metadata = JSON.null
    private var features = JSON.null
    let readNotice: String? = nil
    /// The version at which the next checkpoint is due.
    var checkpointDue: Int64 = 0
    /// Kept from a compaction to the checkpoint that follows it.
    var replayed: DeltaState?
    private var epochs: [String: Int64] = [:]
    private var newest: [JSON]?

    init(_ location: String, _ storage: LakeStorage) { (self.location, self.storage) = (location, storage) }

    var log: String { location + "/_delta_log" }
    func path(of version: Int64) -> String { "\(log)/\(padded(Int(version), 20)).json" }
    private var fields: [JSON] { (try? JSON.parse(metadata["schemaString"]?.string ?? ""))?["fields"]?.array ?? [] }

    var identity: String { metadata["id"]?.string ?? "" }

    var isMaintained: Bool { metadata["configuration"]?[Self.maintenanceProperty] == "true" }

    var columns: [LakeColumn] {
        fields.map {
            LakeColumn(
                name: $0["name"]?.string ?? "", type: LakeColumn.type($0["type"], names: Self.types),
                isRequired: $0["nullable"]?.bool == false)
        }
    }

    var writeObstacle: String? {
        let constraints = metadata["configuration"]?.members?.filter { $0.name.hasPrefix("delta.constraints.") } ?? []
        let rules = fields.flatMap { $0["metadata"]?.members ?? [] }.filter { $0.name.hasPrefix("delta.") }
        return (constraints + rules).first.map { "it uses \($0.name)" } ?? obstacle("writerFeatures")
    }

    var checkpointInterval: Int64 {
        let asked = metadata["configuration"]?["delta.checkpointInterval"]?.string.flatMap { Int32($0) }
        return asked.map { Int64(max($0, 1)) } ?? LakeLimits.checkpointInterval
    }

    func partitionSpec(for schema: TableSchema) -> PartitionSpec? {
        let names = metadata["partitionColumns"]?.array ?? []
        if names.isEmpty { return PartitionSpec.none }
        guard names.count == 1, let source = schema.field(names[0].string ?? ""), source.type == .date else {
            return nil
        }
        return PartitionSpec(PartitionSpec.Field(.identity, of: source))
    }

    private func obstacle(_ list: String) -> String? {
        if metadata["configuration"]?["delta.columnMapping.mode"]?.string ?? "none" != "none" {
            return "it uses column mapping"
        }
        return features[list]?.array?.first { !Self.harmless.contains($0) }.map { "it uses the feature \($0.text())" }
    }

    func refresh() throws(LeibrixError) -> Bool {
        // The log may have been cleaned up or replaced since the last look.
        if try actions(of: max(version, 0)) != newest || newest == nil {
            (epochs, newest, replayed) = ([:], nil, nil)
            version = try readCheckpoint(atMost: .max, kinds: "metaData|protocol|txn", apply)
            checkpointDue = max(version, 0) + checkpointInterval
            if version >= 0 { newest = try actions(of: version) }
        }
        while let actions = try actions(of: version + 1) {
            for action in actions { apply(action) }
            (version, newest) = (version + 1, actions)
        }
        return version >= 0
    }

    private func apply(_ action: JSON) {
        if let new = action["metaData"], !new.isNull { metadata = new }
        if let new = action["protocol"], !new.isNull { features = new }
        if let writer = action["txn"]?["appId"]?.string { epochs[writer] = action["txn"]?["version"]?.integer }
    }

    func actions(of version: Int64) throws(LeibrixError) -> [JSON]? {
        try storage.read(path(of: version))?.split(separator: 10).map { (line) throws(LeibrixError) in
            try JSON.parse(utf8: Array(line))
        }
    }

    private func requiredActions(of version: Int64) throws(LeibrixError) -> [JSON] {
        guard let actions = try actions(of: version) else {
            throw unreadable("version \(version) is no longer in its log")
        }
        return actions
    }

    /// Reads the newest complete checkpoint, N.checkpoint[.PART.PARTS].parquet, and returns N; -1 without one.
    private func readCheckpoint(atMost limit: Int64, kinds: String, actionsMax: Int? = nil, _ apply: (JSON) -> Void)
        throws(LeibrixError)
        -> Int64
    {
        let names = try storage.names(in: log, matching: "*.checkpoint*.parquet").map { $0.parts(between: ".") }.filter
        { $0.count != 4 }
        let groups = Dictionary(grouping: names) {
            [Int64(UInt32($0[0]) ?? .max), $0.count == 5 ? Int64($0[3]) ?? 0 : 1]
        }
        guard
            let (key, parts) = groups.filter({ $0.key[0] <= limit && $0.key[1] == $0.value.count }).max(by: {
                $0.key[0] < $1.key[0]
            })
        else { return -1 }
        for part in parts {
            let (file, wanted) = (
                sqlString(try storage.resolve(log + "/" + part.joined(separator: "."))), "COLUMNS('^(\(kinds))$')"
            )
            let query = "SELECT \(wanted) FROM read_parquet(\(file)) WHERE concat(*\(wanted)) <> ''"
            if let actionsMax,
                let count = try storage.objects("SELECT count(*) AS n FROM read_parquet(\(file))").first?["n"]?.integer,
                count * key[1] > actionsMax
            {
                throw LeibrixError(
                    .limitExceeded, "its checkpoint has over \(actionsMax) actions",
                    hint: "Maintain it with your lake's tools.")
            }
            for action in try storage.objects(query) { apply(action) }
        }
        return key[0]
    }

    func files(at version: Int64) throws(LeibrixError) -> [LakeFile] {
        try replay(to: version, kinds: "add").live.values.map(file)
    }

    /// Goes on from `start`, or from the actions of these kinds in the newest checkpoint.
    func replay(to version: Int64, kinds: String, from start: DeltaState? = nil, actionsMax: Int? = nil)
        throws(LeibrixError) -> DeltaState
    {
        var state = start ?? DeltaState()
        if start == nil {
            var actions: [JSON] = []
            let number = try readCheckpoint(atMost: version, kinds: kinds, actionsMax: actionsMax) {
                actions.append($0)
            }
            state.apply(actions, of: number)
        }
        while state.version < version { state.apply(try requiredActions(of: state.version + 1), of: state.version + 1) }
        return state
    }

    func commit(after version: Int64) throws(LeibrixError) -> (version: Int64, files: [LakeFile]?) {
        let actions = try requiredActions(of: version + 1)
        if actions.contains(where: { $0["remove"]?["dataChange"]?.bool == true }) { return (version + 1, nil) }
        return (version + 1, try actions.compactMap { $0["add"] }.filter { $0["dataChange"]?.bool == true }.map(file))
    }

    private func file(_ add: JSON) throws(LeibrixError) -> LakeFile {
        if let reason = add["deletionVector"]?.members == nil ? obstacle("readerFeatures") : "it has deletion vectors" {
            throw unreadable(reason)
        }
        let path = Place.unescaped(add["path"]?.string ?? "")
        return LakeFile(
            path: Place.isWhole(path) ? path : location + "/" + path, constants: add["partitionValues"] ?? [:])
    }

    func create(for writer: LakeWriter) throws(LeibrixError) {
        let columns = writer.schema.fields
        guard try storage.names(in: log, matching: "*.json").isEmpty else { return }
        let fields: [JSON] = columns.map { column in
            let type = Self.types.first { $0.value == column.type }?.key ?? "\(column.type)".lowercased()
            return ["name": .string(column.name), "type": .string(type), "nullable": true, "metadata": [:]]
        }
        let schema: JSON = ["type": "struct", "fields": .array(fields)]
        var needs: JSON = ["minReaderVersion": 1, "minWriterVersion": 2]
        if columns.contains(where: { $0.type == .timestamp }) {
            needs = [
                "minReaderVersion": 3, "minWriterVersion": 7, "readerFeatures": ["timestampNtz"],
                "writerFeatures": ["timestampNtz"],
            ]
        }
        let metadata: JSON = [
            "id": .string(IcebergTableWriter.uuid()), "format": ["provider": "parquet", "options": [:]],
            "schemaString": .string(schema.text()), "createdTime": .nowMS,
            "partitionColumns": .array(writer.spec.field.map { [.string($0.name)] } ?? []),
            "configuration": [Self.maintenanceProperty: "true"],
        ]
        try storage.createFolder(log)
        _ = try write("CREATE TABLE", [["protocol": needs], ["metaData": metadata]], by: writer)
    }

    func epoch(of writer: String) -> Int64? { epochs[writer] }

    func hasLost(epoch: Int64, of writer: String) -> Bool {
        epochs[writer].map { $0 < epoch }
            ?? (metadata["configuration"]?["delta.setTransactionRetentionDuration"] == .none)
    }

    func commit(_ files: [DataFile], replacing replaced: [DataFile], by writer: LakeWriter, epoch: Int64)
        throws(LeibrixError) -> Bool
    {
        let isAppend = replaced.isEmpty
        func action(_ file: DataFile) -> JSON {
            let day = JSON.optional(file.partition.map { CivilDate(daysSinceEpoch: $0).iso })
            return [
                "path": .string(String(file.path.dropFirst(location.count + 1))), "size": .integer(Int64(file.bytes)),
                "partitionValues": writer.spec.field.map { [$0.name: day] } ?? [:], "dataChange": .bool(isAppend),
            ]
        }
        let removal: JSON = [
            "deletionTimestamp": .nowMS, "extendedFileMetadata": true,
            "tags": [DeltaState.removalTag: .string("\(version + 1)")],
        ]
        var actions: [JSON] = replaced.map { ["remove": action($0).merging(removal)] }
        for file in files {
            let stats = DeltaStatistics.text(of: file, writer.schema.fields.filter { $0 != writer.spec.field?.source })
            actions.append(["add": action(file).merging(["modificationTime": .nowMS, "stats": .string(stats)])])
        }
        if isAppend {
            actions.append([
                "txn": ["appId": .string(writer.identity), "version": .integer(epoch), "lastUpdated": .nowMS]
            ])
        }
        return try write(isAppend ? "STREAMING UPDATE" : "OPTIMIZE", actions, by: writer)
    }

    private func write(_ operation: JSON, _ actions: [JSON], by writer: LakeWriter) throws(LeibrixError) -> Bool {
        let information: JSON = [
            "commitInfo": [
                "timestamp": .nowMS, "operation": operation, "isBlindAppend": .bool(operation != "OPTIMIZE"),
                "engineInfo": "Leibrix", "leibrixSink": .string(writer.identity),
            ]
        ]
        return try storage.write(path(of: version + 1), ([information] + actions).flatMap { ($0.text() + "\n").utf8 })
    }
}

extension JSON {
    static var nowMS: JSON { .integer(Clock.system.wallMicros() / 1_000) }
}
