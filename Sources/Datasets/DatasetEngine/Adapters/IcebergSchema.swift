// Iceberg knows columns by field ids: a name can move from one column to another while the data files stay.
internal import Base
internal import Catalog

enum IcebergSchema {
    /// Of the current schema, or of the one that a snapshot was written with.
    static func origins(_ metadata: JSON, snapshot: String?) -> [String: ColumnOrigin] {
        var origins: [String: ColumnOrigin] = [:]
        for field in fields(metadata, snapshot: snapshot) {
            guard let name = field["name"]?.string else { continue }
            let initial = field["initial-default"].map { !$0.isNull } ?? false
            origins[ColumnDefinition.folded(name)] = ColumnOrigin(id: id(field), hasDefault: initial)
        }
        return origins
    }

    /// Columns, and fields of structures behind the names of what they are in, by their ids.
    static func paths(_ metadata: JSON, snapshot: String?) -> [Int64: [String]] {
        var paths: [Int64: [String]] = [:]
        func add(_ fields: [JSON], below parent: [String]) {
            for field in fields {
                guard let id = field["id"]?.integer, let name = field["name"]?.string else { continue }
                paths[id] = parent + [name]
                add(field["type"]?["fields"]?.array ?? [], below: parent + [name])
            }
        }
        add(fields(metadata, snapshot: snapshot), below: [])
        return paths
    }

    /// Folded names of the columns that partition values are computed from.
    static func partitionColumns(_ metadata: JSON) -> Set<String> {
        let paths = paths(metadata, snapshot: nil)
        let fields = (metadata["partition-specs"]?.array ?? []).flatMap { $0["fields"]?.array ?? [] }
        return Set(fields.compactMap { paths[$0["source-id"]?.integer ?? -1]?.first }.map(ColumnDefinition.folded))
    }

    /// Of the schema that columns are called by.
    static func number(_ metadata: JSON, snapshot: String?) -> Int64? {
        let written = (metadata["snapshots"]?.array ?? []).first { $0["snapshot-id"]?.integer.map(String.init) == snapshot }
        return (snapshot == nil ? nil : written?["schema-id"]?.integer) ?? metadata["current-schema-id"]?.integer
    }

    /// The identifier fields; none if one of them is inside a structure.
    static func identifierColumns(_ metadata: JSON, snapshot: String?) -> [String] {
        let paths = paths(metadata, snapshot: snapshot)
        let ids = schema(metadata, snapshot: snapshot)?["identifier-field-ids"]?.array ?? []
        let found = ids.map { paths[$0.integer ?? -1] ?? [] }
        return found.allSatisfy { $0.count == 1 } ? found.map { $0[0] } : []
    }

    private static func schema(_ metadata: JSON, snapshot: String?) -> JSON? {
        let wanted = number(metadata, snapshot: snapshot)
        return metadata["schemas"]?.array?.first { $0["schema-id"]?.integer == wanted } ?? metadata["schema"]
    }

    static func fields(_ metadata: JSON, snapshot: String?) -> [JSON] {
        schema(metadata, snapshot: snapshot)?["fields"]?.array ?? []
    }

    /// A field's id with the names and ids of what is inside it.
    private static func id(_ field: JSON) -> String { "\(field["id"]?.integer ?? 0)" + inner(field["type"]) }

    private static func inner(_ type: JSON?) -> String {
        guard let type, type.string == nil else { return "" }
        if let fields = type["fields"]?.array {
            return "{" + fields.map { "\($0["name"]?.string ?? ""):\(id($0))" }.joined(separator: ",") + "}"
        }
        return ["element", "key", "value"].map { part in
            type["\(part)-id"]?.integer.map { "[\($0)\(inner(type[part]))]" } ?? ""
        }.joined()
    }
}
