internal import Catalog
internal import DuckDBKit

/// Publications by a dataset's key.
extension RelationChange {
    static func put(dataset key: String, _ snapshot: RelationSnapshot) -> RelationChange {
        let name = DatasetName(key: key)
        return .put(schema: name.schema, name: name.name, snapshot)
    }

    static func drop(dataset key: String) -> RelationChange {
        let name = DatasetName(key: key)
        return .drop(schema: name.schema, name: name.name)
    }
}
