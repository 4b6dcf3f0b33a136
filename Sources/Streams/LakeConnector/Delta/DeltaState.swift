internal import Base

/// The actions that are in force at a version ("Action Reconciliation" of the Delta protocol).
struct DeltaState {
    /// In a sink's `remove`: the version that removed the file, which a checkpoint would otherwise forget.
    static let removalTag = "leibrix.removedAt"

    private(set) var version: Int64 = -1
    /// By path.
    private(set) var live: [String: JSON] = [:]
    /// By path and deletion vector.
    var tombstones: [String: JSON] = [:]
    /// The newest of each kind, application or domain.
    private var others: [String: JSON] = [:]

    /// A commit may remove a path, and add it again with a deletion vector, in either order.
    mutating func apply(_ actions: [JSON], of version: Int64) {
        self.version = version
        for remove in actions.compactMap({ $0["remove"] }) {
            guard let path = remove["path"]?.string else { continue }
            live[path] = .none
            tombstones[Self.key(remove)] = remove
        }
        for member in actions.flatMap({ $0.members ?? [] }) where !member.value.isNull {
            let action: JSON = [member.name: member.value]
            switch member.name {
            case "add":
                live[member.value["path"]?.string ?? ""] = member.value
                tombstones[Self.key(member.value)] = .none
            case "metaData", "protocol": others[member.name] = action
            case "txn": others["txn " + (member.value["appId"]?.string ?? "")] = action
            case "domainMetadata":
                let key = "domain " + (member.value["domain"]?.string ?? "")
                if member.value["removed"]?.bool == true { others[key] = .none } else { others[key] = action }
            default: break
            }
        }
    }

    private static func key(_ file: JSON) -> String {
        let vector = file["deletionVector"]
        return
            "\(file["path"]?.string ?? "") \(vector?["pathOrInlineDv"]?.string ?? "") \(vector?["offset"]?.integer ?? 0)"
    }

    /// The rows of a checkpoint.
    var actions: [JSON] {
        let unchanged: JSON = ["dataChange": false]
        let adds: [JSON] = live.values.map { ["add": $0.merging(unchanged)] }
        let removes: [JSON] = tombstones.values.map { ["remove": $0.merging(unchanged)] }
        return Array(others.values) + adds + removes
    }

    /// A checkpoint's columns, as DuckDB's `from_json` takes them.
    static var checkpointStructure: JSON {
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
