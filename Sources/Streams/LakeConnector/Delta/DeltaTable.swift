// A Delta table's log (Delta Transaction Log Protocol). Version N is the file _delta_log/N.json, which only one writer
// can create. A sink's epoch is the protocol's own `txn` action.
internal import Base
internal import Catalog
internal import Columnar
internal import IcebergWriter
internal import LakeFormats
internal import Platform

final class DeltaTable: LakeTable {
    private static let types: [String: DataType] = [
        "boolean": .boolean, "byte": .tinyInt, "short": .smallInt, "integer": .integer, "long": .bigInt, "float": .real,
        "double": .double,
        "string": .varchar, "binary": .blob, "date": .date, "timestamp": .timestampTZ, "timestamp_ntz": .timestamp,
    ]
    /// Features that ask nothing of a writer of appends, or whose use is checked for separately.
    private static let harmless: Set<JSON> = [
        "appendOnly", "invariants", "checkConstraints", "generatedColumns", "changeDataFeed", "columnMapping",
        "timestampNtz", "deletionVectors", "vacuumProtocolCheck", "domainMetadata", "v2Checkpoint",
    ]

    let storage: LakeStorage
    let location: String
    let log: DeltaLog
    let readNotice: String? = nil
    /// The version at which the next checkpoint is due.
    var checkpointDue: Int64 = 0
    /// Kept from a compaction to the checkpoint that follows it.
    var replayed: DeltaState?
    /// The newest version, without its files.
    private var head = DeltaState(keeping: [.metaData, .protocol, .txn])
    private var newest: [JSON]?

    init(_ location: String, _ storage: LakeStorage) {
        (self.location, self.storage, log) = (location, storage, DeltaLog(table: location, storage))
    }

    var version: Int64 { head.version }
    var metadata: JSON { head.metadata }
    private var fields: [JSON] { (try? JSON.parse(metadata["schemaString"]?.string ?? ""))?["fields"]?.array ?? [] }

    var identity: String { metadata["id"]?.string ?? "" }

    var isMaintained: Bool { metadata["configuration"]?[Self.maintenanceProperty] == "true" }

    var columns: [LakeColumn] {
        fields.map { field in
            var column = LakeColumn(
                name: field["name"]?.string ?? "", type: LakeColumn.type(field["type"], names: Self.types),
                isRequired: field["nullable"]?.bool == false)
            guard let mapping = head.columnMapping else { return column }
            column.mappedNames = [DeltaType.physicalName(field) ?? column.name]
            if mapping == .id { column.fieldID = field["metadata"]?["delta.columnMapping.id"]?.integer.map(Int.init) }
            if column.type == nil { column.mappedType = field["type"] }
            return column
        }
    }

    var writeObstacle: String? {
        if head.columnMapping != nil { return "it uses column mapping" }
        let constraints = metadata["configuration"]?.members?.filter { $0.name.hasPrefix("delta.constraints.") } ?? []
        let rules = fields.flatMap { $0["metadata"]?.members ?? [] }.filter { $0.name.hasPrefix("delta.") }
        let feature = head.requirements["writerFeatures"]?.array?.first { !Self.harmless.contains($0) }
        return (constraints + rules).first.map { "it uses \($0.name)" }
            ?? feature.map { "it uses the feature \($0.text())" }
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

    func refresh() throws(LeibrixError) -> Bool {
        // The log may have been cleaned up or replaced since the last look.
        if try log.actions(of: max(version, 0)) != newest || newest == nil {
            (newest, replayed) = (nil, nil)
            head = try log.checkpointState(atMost: .max, keeping: head.kinds)
            checkpointDue = max(version, 0) + checkpointInterval
            if version >= 0 { newest = try log.actions(of: version) }
        }
        while let actions = try log.actions(of: version + 1) {
            head.advance(by: actions)
            newest = actions
        }
        return version >= 0
    }

    func files(at version: Int64) throws(LeibrixError) -> [LakeFile] {
        try readable(try log.state(at: version, keeping: [.add]).files)
    }

    func commit(after version: Int64) throws(LeibrixError) -> (version: Int64, files: [LakeFile]?) {
        let actions = try log.requiredActions(of: version + 1)
        if actions.contains(where: { $0["remove"]?["dataChange"]?.bool == true }) { return (version + 1, nil) }
        let adds = actions.compactMap { $0["add"] }.filter { $0["dataChange"]?.bool == true }
        return (version + 1, try readable(adds.compactMap(DeltaFile.init)))
    }

    private func readable(_ files: [DeltaFile]) throws(LeibrixError) -> [LakeFile] {
        if let feature = head.unknownReaderFeatures.first { throw unreadable("it uses the feature \"\(feature)\"") }
        let names = columns.map { (own: $0.name, stored: $0.mappedNames?.first ?? $0.name) }
        return try files.map { (file) throws(LeibrixError) in
            let constants = names.filter { file.partitionValues?[$0.stored] != .none }
                .map { JSON.Member($0.own, file.partitionValue($0.stored)) }
            return LakeFile(
                path: file.location(in: location), constants: .object(constants),
                deletes: try file.vectorPlace(in: location).map { [.vector($0)] } ?? [])
        }
    }

    func create(for writer: LakeWriter) throws(LeibrixError) {
        let columns = writer.schema.fields
        guard try storage.names(in: log.folder, containing: ".json").allSatisfy({ $0.hasPrefix(".") }) else { return }
        let schema: JSON = ["type": "struct", "fields": .array(columns.map(Self.field))]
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
        try storage.createFolder(log.folder)
        _ = try write("CREATE TABLE", [["protocol": needs], ["metaData": metadata]], by: writer)
    }

    private static func field(_ column: TableSchema.Field) -> JSON {
        let type = types.first { $0.value == column.type }?.key ?? "\(column.type)".lowercased()
        return ["name": .string(column.name), "type": .string(type), "nullable": true, "metadata": [:]]
    }

    /// Without column mapping, columns can only be added.
    func evolve(to wanted: SchemaWish, by writer: LakeWriter) throws(LeibrixError) -> Bool {
        let names = Set(columns.map { $0.name.lowercased() })
        let added = wanted.schema.fields.filter { !names.contains($0.name.lowercased()) }
        if added.isEmpty { return true }
        if let column = added.first(where: { $0.type == .timestamp }),
            head.requirements["writerFeatures"]?.array?.contains("timestampNtz") != true
        {
            throw refusal("column \"\(column.name)\" needs the feature timestampNtz, which it lacks")
        }
        let schema: JSON = ["type": "struct", "fields": .array(fields + added.map(Self.field))]
        let changed = metadata.merging(["schemaString": .string(schema.text())])
        return try write("ADD COLUMNS", [["metaData": changed]], by: writer)
    }

    func epoch(of writer: String) -> Int64? { head.transactionVersion(of: writer) }

    func hasLost(epoch: Int64, of writer: String) -> Bool {
        self.epoch(of: writer).map { $0 < epoch }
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
            "tags": [Self.removalTag: .string("\(version + 1)")],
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
        return try storage.commit(
            log.path(of: version + 1), ([information] + actions).flatMap { ($0.text() + "\n").utf8 }, toTable: location)
    }
}

extension JSON {
    static var nowMS: JSON { .integer(Clock.system.wallMicros() / 1_000) }
}
