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
        paths(fields(metadata, snapshot: snapshot))
    }

    static func paths(_ columns: [JSON]) -> [Int64: [String]] {
        var paths: [Int64: [String]] = [:]
        func add(_ fields: [JSON], below parent: [String]) {
            for field in fields {
                guard let id = field["id"]?.integer, let name = field["name"]?.string else { continue }
                paths[id] = parent + [name]
                add(field["type"]?["fields"]?.array ?? [], below: parent + [name])
            }
        }
        add(columns, below: [])
        return paths
    }

    /// Folded names of the columns that partition values are computed from.
    static func partitionColumns(_ metadata: JSON) -> Set<String> {
        let paths = paths(metadata, snapshot: nil)
        let fields = (metadata["partition-specs"]?.array ?? []).flatMap { $0["fields"]?.array ?? [] }
        return Set(fields.compactMap { paths[$0["source-id"]?.integer ?? -1]?.first }.map(ColumnDefinition.folded))
    }

    /// The ids of the specs that divide files into partitions.
    static func partitionedSpecs(_ metadata: JSON) -> Set<Int64> {
        let specs: [JSON] = (metadata["partition-specs"]?.array ?? []).filter { spec in
            (spec["fields"]?.array ?? []).contains { $0["transform"]?.string != "void" }
        }
        return Set(specs.compactMap { $0["spec-id"]?.integer })
    }

    static func nameMappingText(_ metadata: JSON) -> String? {
        metadata["properties"]?["schema.name-mapping.default"]?.string
    }

    /// The entries by which files without field ids are read, by the ids of their columns.
    static func nameMapping(_ metadata: JSON) -> [Int64: JSON] {
        let entries: [JSON] = nameMappingEntries(metadata)
        return Dictionary(entries.map { ($0["field-id"]?.integer ?? -1, $0) }) { first, _ in first }
    }

    private static func nameMappingEntries(_ metadata: JSON) -> [JSON] {
        nameMappingText(metadata).flatMap { (try? JSON.parse($0))?.array } ?? []
    }

    /// Each name that the mapping has an id for, behind the names of what it is in.
    static func mappedPaths(_ metadata: JSON) -> [[String]] {
        func below(_ entries: [JSON]) -> [[String]] {
            var found: [[String]] = []
            for entry in entries where entry["field-id"]?.integer != nil {
                let inner: [[String]] = [[]] + below(entry["fields"]?.array ?? [])
                let names: [String] = (entry["names"]?.array ?? []).compactMap { $0.string }
                for name in names { found += inner.map { [name] + $0 } }
            }
            return found
        }
        return below(nameMappingEntries(metadata))
    }

    /// The mapping's entries as texts, by the columns' folded names.
    static func mappedNames(_ metadata: JSON, snapshot: String?) -> [String: String] {
        let mapping: [Int64: JSON] = nameMapping(metadata)
        var names: [String: String] = [:]
        for field in fields(metadata, snapshot: snapshot) {
            guard let name = field["name"]?.string, let id = field["id"]?.integer else { continue }
            names[ColumnDefinition.folded(name)] = mapping[id]?.text()
        }
        return names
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

    /// A description that was written after the snapshot counts, since that makes a new schema and no snapshot.
    static func comments(_ metadata: JSON, snapshot: String?) -> SourceComments {
        let current: [JSON] = fields(metadata, snapshot: nil)
        let columns: [(name: String, text: String?)] = fields(metadata, snapshot: snapshot).map { field in
            (field["name"]?.string ?? "", (current.first { $0["id"] == field["id"] } ?? field)["doc"]?.string)
        }
        return SourceComments([("", metadata["properties"]?["comment"]?.string)] + columns)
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
