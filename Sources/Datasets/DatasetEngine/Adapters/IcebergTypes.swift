// DuckDB's extension refuses a whole table for one type that it does not know, even in a schema of the past. It is given
// metadata in which a type with the same encoding stands in, and such a column is never read.
internal import Base

enum IcebergTypes {
    private static let known: Set = [
        "boolean", "int", "long", "float", "double", "decimal", "date", "time", "timestamp", "timestamptz",
        "timestamp_ns", "string", "uuid", "fixed", "binary", "variant", "geometry",
    ]
    private static let standIns: [String: JSON] = ["timestamptz_ns": "timestamp_ns", "unknown": "int"]
    /// The members of a field, a list or a map that are types.
    private static let typeMembers = ["type", "element", "key", "value"]

    private static func isKnown(_ type: String) -> Bool {
        known.contains(String(type.prefix { $0 != "(" && $0 != "[" })) || ["struct", "list", "map"].contains(type)
    }

    /// Of the current schema, or of the one that a snapshot was written with.
    static func refusedColumns(_ metadata: JSON, snapshot: String?) -> [RefusedColumn] {
        IcebergSchema.fields(metadata, snapshot: snapshot).compactMap { field in
            unknownType(in: field).map { RefusedColumn(name: field["name"]?.string ?? "", feature: "the type \($0)") }
        }
    }

    private static func unknownType(in node: JSON) -> String? {
        if let type = node.string { return isKnown(type) ? nil : type }
        let inner = typeMembers.compactMap { node[$0] } + (node["fields"]?.array ?? [])
        return inner.compactMap { unknownType(in: $0) }.first
    }

    /// The members of the metadata that have to change; none for most tables.
    static func changes(to metadata: JSON) -> JSON {
        let schemas = metadata["schemas"]?.array ?? []
        guard schemas.contains(where: { unknownType(in: $0) != nil }) else { return [:] }
        return ["schemas": .array(schemas.map(withStandIns))]
    }

    private static func withStandIns(_ node: JSON) -> JSON {
        guard let type = unknownType(in: node) else { return node }
        guard let members = node.members else { return standIns[type] ?? "binary" }
        return .object(
            members.filter { !$0.name.hasSuffix("-default") }.map { member in
                if member.name == "fields", let fields = member.value.array {
                    return JSON.Member(member.name, .array(fields.map(withStandIns)))
                }
                return typeMembers.contains(member.name) ? JSON.Member(member.name, withStandIns(member.value)) : member
            })
    }
}
