package import Base
internal import Catalog

/// The actions that are in force at a version ("Action Reconciliation" of the Delta protocol).
package struct DeltaState {
    package enum Kind: String, CaseIterable, Sendable { case add, remove, metaData, `protocol`, txn, domainMetadata }
    package enum ColumnMapping: String { case name, id }

    /// What a table may ask of its readers.
    private static let readerFeatures: Set = [
        "columnMapping", "deletionVectors", "timestampNtz", "typeWidening", "typeWidening-preview", "v2Checkpoint",
        "vacuumProtocolCheck", "variantType",
    ]

    /// The kinds of actions that it keeps.
    package let kinds: Set<Kind>
    /// -1 before the first commit.
    package internal(set) var version: Int64 = -1
    /// The version of the checkpoint that it started from; -1 without one.
    package internal(set) var checkpointVersion: Int64 = -1
    /// `add` and `remove` actions, by path and deletion vector.
    package private(set) var live: [String: JSON] = [:]
    package var tombstones: [String: JSON] = [:]
    /// The newest action of each other kind, application or domain.
    private var others: [String: JSON] = [:]

    package init(keeping kinds: Set<Kind>) { self.kinds = kinds }

    package var metadata: JSON { others["metaData"]?["metaData"] ?? .null }
    /// The `protocol` action.
    package var requirements: JSON { others["protocol"]?["protocol"] ?? .null }
    package var files: [DeltaFile] { live.sorted { $0.key < $1.key }.compactMap { DeltaFile($0.value) } }

    package var columnMapping: ColumnMapping? {
        metadata["configuration"]?["delta.columnMapping.mode"]?.string.flatMap(ColumnMapping.init)
    }

    /// What the table asks of its readers and is not known here.
    package var unknownReaderFeatures: [String] {
        if let version = requirements["minReaderVersion"]?.integer, version > 3 { return ["reader version \(version)"] }
        return (requirements["readerFeatures"]?.array ?? []).compactMap(\.string).filter {
            !Self.readerFeatures.contains($0)
        }
    }

    /// Whether a catalog decides on the table's commits, so that the log may lack the newest ones.
    package var isCatalogManaged: Bool {
        let features: [JSON] = requirements["readerFeatures"]?.array ?? []
        return features.contains("catalogManaged") || features.contains("catalogOwned-preview")
            || metadata["configuration"]?["delta.coordinatedCommits.commitCoordinator-preview"]?.string != nil
    }

    package func transactionVersion(of application: String) -> Int64? {
        others["txn " + application]?["txn"]?["version"]?.integer
    }

    /// Applies the next commit.
    package mutating func advance(by actions: [JSON]) {
        apply(actions)
        version += 1
    }

    /// The actions of one commit have no order, so removals go first.
    mutating func apply(_ actions: [JSON]) {
        for remove in actions.compactMap({ $0["remove"] }) where !remove.isNull {
            live[Self.key(remove)] = .none
            if kinds.contains(.remove) { tombstones[Self.key(remove)] = remove }
        }
        for member in actions.flatMap({ $0.members ?? [] }) where !member.value.isNull {
            guard let kind = Kind(rawValue: member.name), kinds.contains(kind) else { continue }
            let action: JSON = [member.name: member.value]
            switch kind {
            case .remove: break
            case .add:
                live[Self.key(member.value)] = member.value
                tombstones[Self.key(member.value)] = .none
            case .metaData, .protocol: others[member.name] = action
            case .txn: others["txn " + (member.value["appId"]?.string ?? "")] = action
            case .domainMetadata:
                let key = "domain " + (member.value["domain"]?.string ?? "")
                if member.value["removed"]?.bool == true { others[key] = .none } else { others[key] = action }
            }
        }
    }

    private static func key(_ file: JSON) -> String {
        let (path, vector) = (file["path"]?.string?.bytewise ?? "", file["deletionVector"])
        guard let place = vector?["pathOrInlineDv"]?.string else { return path + "|" }
        return "\(path)|\(place)@\(vector?["offset"]?.integer ?? 0)"
    }

    /// The rows of a checkpoint.
    package var actions: [JSON] {
        let unchanged: JSON = ["dataChange": false]
        let adds: [JSON] = live.values.map { ["add": $0.merging(unchanged)] }
        let removes: [JSON] = tombstones.values.map { ["remove": $0.merging(unchanged)] }
        return Array(others.values) + adds + removes
    }

    /// A checkpoint's columns, as DuckDB's `from_json` takes them.
    package static var checkpointStructure: JSON {
        let map: JSON = "MAP(VARCHAR, VARCHAR)"
        let file: JSON = [
            "path": "VARCHAR", "partitionValues": map, "size": "BIGINT", "dataChange": "BOOLEAN", "tags": map,
            "deletionVector": [
                "storageType": "VARCHAR", "pathOrInlineDv": "VARCHAR", "offset": "INTEGER", "sizeInBytes": "INTEGER",
                "cardinality": "BIGINT",
            ],
        ]
        let metadata: JSON = [
            "id": "VARCHAR", "name": "VARCHAR", "description": "VARCHAR",
            "format": ["provider": "VARCHAR", "options": map],
            "schemaString": "VARCHAR", "partitionColumns": "VARCHAR[]", "configuration": map, "createdTime": "BIGINT",
        ]
        return [
            "txn": ["appId": "VARCHAR", "version": "BIGINT", "lastUpdated": "BIGINT"],
            "add": file.merging(["modificationTime": "BIGINT", "stats": "VARCHAR"]),
            "remove": file.merging(["deletionTimestamp": "BIGINT", "extendedFileMetadata": "BOOLEAN"]),
            "metaData": metadata,
            "protocol": [
                "minReaderVersion": "INTEGER", "minWriterVersion": "INTEGER", "readerFeatures": "VARCHAR[]",
                "writerFeatures": "VARCHAR[]",
            ],
            "domainMetadata": ["domain": "VARCHAR", "configuration": "VARCHAR", "removed": "BOOLEAN"],
        ]
    }
}
